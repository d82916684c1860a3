/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Avoids building the parts of the tree that tshark will not print.
 *
 * Before 4.4, "tshark -T fields" requests a fully visible tree and does not expose which fields it prints. Labels would
 * be formatted, checksums computed and records decompressed for nothing.
 */
#ifndef KAFKA_HOST_PRINTED_FIELDS_H
#define KAFKA_HOST_PRINTED_FIELDS_H

#include "compat.h"

/*
 * If tshark prints only the values of its -e fields, makes `tree` invisible and marks those fields as referenced, as a
 * filter would. Does nothing if `tree` is NULL or expert infos are wanted, since they can concern any field. Returns
 * whether it hid the tree; pass the result to kafka_restore_unprinted(), even after an exception.
 */
bool kafka_hide_unprinted(const packet_info *pinfo, proto_tree *tree);
void kafka_restore_unprinted(proto_tree *tree, bool is_hidden);

/* Returns whether hidden items in a visible tree can appear in the output. By default, "tshark -V" omits them. */
bool kafka_shows_hidden_items(void);

/*
 * Returns whether this pass must run all checks: expert infos are referenced, or tshark's second pass will print those
 * of keys and values, which depend on later records. `tree` may be NULL.
 */
bool kafka_wants_expert(const packet_info *pinfo, proto_tree *tree);

/* Returns whether tshark runs with -2 and an argument, such as a field or filter, mentions kafka.finding. */
bool kafka_second_pass_names_findings(void);

#endif
