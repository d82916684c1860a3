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
 * Marks tshark's -e fields as referenced in a visible `tree`, as a filter would and as tshark does itself from 4.4 on.
 * If only their values are printed and no expert infos are wanted, also makes the tree invisible. Returns whether it
 * changed anything; pass the result to kafka_restore_unprinted(), even after an exception. `tree` may be NULL.
 */
bool kafka_hide_unprinted(const packet_info *pinfo, proto_tree *tree);
void kafka_restore_unprinted(proto_tree *tree, bool is_changed);

/* Returns whether an -e option names the field. Before 4.4, that does not make it referenced. `info` may be NULL. */
bool kafka_is_printed_field(const header_field_info *info);

/* Returns whether the command line is known to have a short option, such as 'l' for -l. */
bool kafka_has_flag(char letter);

/* Returns true only if no packet will be dissected twice, as in tshark without -2. */
bool kafka_is_single_pass(void);

/* Returns true only if each packet of a pass references the same fields, as in tshark without a script. */
bool kafka_has_fixed_references(void);

/* Returns true only in the first pass of tshark -2, if nothing reads the tree and the columns that it builds. */
bool kafka_is_tree_unread(const packet_info *pinfo);

/* Returns whether hidden items in a visible tree can appear in the output. By default, "tshark -V" omits them. */
bool kafka_shows_hidden_items(void);

/* Returns whether a visible tree shows the text of JSON instead of its members, as "tshark -V" does by default. */
bool kafka_prints_json_as_text(void);

/* Returns false only if the output is known to be the same whether or not the detectors run. */
bool kafka_output_may_use_analysis(void);

/* Returns whether the command line seems to print a kafka.finding field. This is a guess, fit only for a warning. */
bool kafka_prints_finding_fields(void);

/* Returns whether tshark's read filter (-R) is known to name a field of the findings. */
bool kafka_read_filter_has_findings(void);

#endif
