/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Preferences. The "kafka" module is shared with the built-in dissector, if present. */
#ifndef KAFKA_HOST_PREFERENCES_H
#define KAFKA_HOST_PREFERENCES_H

#include "model/topic_ids.h"
#include "wire/options.h"

/* Call once, during handoff. */
void kafka_preferences_register(void);

/* Returns the current settings. Sizes are clamped to what a tvbuff can hold. */
struct kafka_options kafka_options(void);

/* Adds the names in the preference table kafka.topic_ids to `topic_ids`. */
void kafka_preferences_apply_topic_ids(struct kafka_topic_ids *topic_ids);

/* Returns the maximum number of items per packet: kafka.max_items, capped below Wireshark's gui.max_tree_items. */
uint32_t kafka_max_items(void);

/* Returns the item count at which even message headers are omitted, just below gui.max_tree_items. */
uint32_t kafka_hard_item_limit(void);

/* Returns the bytes that the incomplete messages of all connections may use. */
uint32_t kafka_max_reassembly_size(void);

/* Returns the preference tcp.desegment_tcp_streams, which the plugin's own reassembly follows. */
bool kafka_tcp_reassembles(void);

/*
 * Returns whether strings get a length item, as byte arrays always do. This is the built-in dissector's preference
 * kafka.show_string_bytes_lengths.
 */
bool kafka_shows_string_lengths(void);

/* Returns kafka.schema_path, which is empty if unset. It is valid until the preferences change. */
const char *kafka_schema_folder(void);

/* Returns whether a visible tree shows decoded keys and values that nothing references: kafka.decode_payloads. */
bool kafka_decodes_payloads(void);

/* Returns the value of the preference kafka.overlap_frames. */
uint32_t kafka_overlap_frames(void);

/* Returns whether a text in a table may contain frame numbers (kafka.cite_frames). */
bool kafka_cites_frames(void);

/* Returns the value of the preference tcp.relative_sequence_numbers. */
bool kafka_tcp_uses_relative_sequence(void);

/* Returns the value of the preference tcp.reassemble_out_of_order. */
bool kafka_tcp_reassembles_out_of_order(void);

/* Returns the value of the preference tls.keylog_file, which Wireshark owns. NULL or empty if it is not set. */
const char *kafka_tls_key_log(void);

/* Returns whether kafka.detect_findings is not off. */
bool kafka_allows_findings(void);

/* Returns whether kafka.detect_findings is on, or is auto either in the GUI or after kafka_request_findings(). */
bool kafka_wants_findings(void);
void kafka_request_findings(void);

/*
 * Returns whether a table may have to hide unconfirmed names (history/unconfirmed.h). Always true in the GUI, where a
 * table may be opened after the first pass.
 */
bool kafka_wants_unconfirmed_names(void);
void kafka_request_unconfirmed_names(void);

#endif
