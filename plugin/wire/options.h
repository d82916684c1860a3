/* SPDX-License-Identifier: GPL-2.0-or-later */
/* User settings that affect decoding. host/preferences.h fills them in from the preferences of the same names. */
#ifndef KAFKA_WIRE_OPTIONS_H
#define KAFKA_WIRE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

struct kafka_options {
    bool use_builtin; /* leave Kafka traffic to Wireshark's built-in dissector */
    bool verify_checksums;
    bool show_passwords;              /* do not mask secrets */
    uint32_t max_request_size;        /* bytes, excluding the length prefix */
    uint32_t max_response_size;       /* bytes, excluding the length prefix */
    uint32_t max_records;             /* records displayed per packet */
    uint32_t max_decompressed_batch;  /* decompressed bytes per batch */
    uint32_t max_decompressed_packet; /* decompressed bytes per packet */
    uint32_t max_payload_work;        /* units per captured byte; see payload/budget.h */
    uint32_t slow_response;           /* milliseconds from which Info explains a response time; 0 for never */
};

#endif
