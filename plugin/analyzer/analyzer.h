/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The dissector's only interface to the analyzer: findings, measurements, tables and redaction. The dissector passes on
 * what it has decoded, and decodes the same with or without an analyzer. disabled.c implements this header for a build
 * of the dissector alone (-DKAFKA_ANALYZER=OFF).
 *
 * Pointers that are passed in stay owned by the caller, and what they refer to must be valid for the current packet.
 */
#ifndef KAFKA_ANALYZER_ANALYZER_H
#define KAFKA_ANALYZER_ANALYZER_H

#include "compat.h"

struct kafka_assumption;
struct kafka_call;
struct kafka_cursor;
struct kafka_decoded;
struct kafka_partition_ref;
struct kafka_pdu;
struct kafka_pseudo_header;
struct kafka_request_start;
struct kafka_tls_failure;

/* The part of a log segment file that is one packet. */
struct kafka_analyzed_chunk {
    const struct kafka_pseudo_header *header;
    const struct kafka_partition_ref *partition;
    const struct kafka_cursor *bytes;
    wmem_array_t *sets; /* the chunk as one struct kafka_record_set */
    bool is_corrupt;    /* it does not start with an entry of known size */
};

/* Registers the fields of findings, the tap, the tables and the menus. Call once, when the protocol is registered. */
void kafka_analyzer_register(int proto);

/* Findings (marks.c). The detectors run in the first pass, and later passes show their results. */

/* Returns whether the detectors run, starting them if needed. Call in the first pass, before tracking a message. */
bool kafka_analyzer_start_detectors(packet_info *pinfo);

/* These pass a tracked message or chunk to the detectors, which must be running. */
void kafka_analyzer_examine_message(packet_info *pinfo, const struct kafka_decoded *message);
void kafka_analyzer_examine_chunk(packet_info *pinfo, const struct kafka_analyzed_chunk *chunk);

/*
 * Adds the findings for which the packet is evidence to the top-level `tree`, which may be NULL. In the GUI, the first
 * Kafka packet also gets a line that counts all findings. Call in every pass.
 */
void kafka_analyzer_show_findings(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree);

/* Tables (report/message.c, report/scan.c). They listen to the "kafka" tap, in any pass. */

/* Returns whether a table, an export or the redaction needs the messages of this pass. */
bool kafka_analyzer_is_listening(void);

/*
 * Sets the capture's read_cache, so that the trackers, detectors and tables decompress each batch only once. Call in
 * the first pass, before tracking a message or chunk.
 */
void kafka_analyzer_share_reads(packet_info *pinfo);

/*
 * Queues a message for the tables. `bytes` is positioned after the length prefix. `assumption` is the inferred layout
 * of a response without a request, or NULL.
 */
void kafka_analyzer_tap_message(packet_info *pinfo, const struct kafka_decoded *message,
                                const struct kafka_cursor *bytes, const struct kafka_assumption *assumption);

/* Queues a chunk for the tables. */
void kafka_analyzer_tap_chunk(packet_info *pinfo, const struct kafka_analyzed_chunk *chunk);

/* Queues the first segment of a request, which may never be completed. */
void kafka_analyzer_tap_request_start(packet_info *pinfo, const struct kafka_request_start *start);

/* Queues a failed TLS handshake, so that the tables receive it in frame order and subject to their filters. */
void kafka_analyzer_tap_tls_failure(packet_info *pinfo, const struct kafka_tls_failure *failure);

/* Redaction (redaction.c). These do nothing without -z kafka,redaction, or after the first pass. */

/*
 * Writes the redaction of `tvb`, which starts with the length prefix at `offset` in the call. Its reported length is
 * the size of the message. `assumption` may be NULL.
 */
void kafka_analyzer_redact(const struct kafka_call *call, size_t offset, tvbuff_t *tvb, const struct kafka_pdu *pdu,
                           const struct kafka_assumption *assumption);

/* Like kafka_analyzer_redact(), for the start of a message whose rest may never arrive, or for an invalid length. */
void kafka_analyzer_redact_start(const struct kafka_call *call, size_t offset, bool has_valid_length);

#endif
