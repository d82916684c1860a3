/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows a key, value or header together with its decoded contents. */
#ifndef KAFKA_VIEW_PAYLOAD_DECODE_H
#define KAFKA_VIEW_PAYLOAD_DECODE_H

#include "view/record/payload.h"

/* The record that a payload belongs to. */
struct kafka_payload_origin {
    bool is_complete;                     /* the record is neither truncated nor malformed */
    int64_t offset;                       /* of the record in the log */
    const struct kafka_record *record;    /* NULL for a legacy record */
    const struct kafka_span *header_name; /* NULL for a key or value */
};

/*
 * Like kafka_add_payload(), but also adds what is wanted of the encoding and the contents, and may set raw->preview.
 * Without a tree, only reports problems.
 */
proto_item *kafka_show_payload(const struct kafka_records_view *records, const struct kafka_payload_field *field,
                               struct kafka_raw_payload *raw, const struct kafka_payload_origin *origin);

#endif
