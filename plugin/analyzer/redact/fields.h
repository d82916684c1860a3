/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Redacts anything that has a schema, field by field, as schema/privacy.tsv prescribes. */
#ifndef KAFKA_ANALYZER_REDACT_FIELDS_H
#define KAFKA_ANALYZER_REDACT_FIELDS_H

#include "analyzer/redact/copy.h"
#include "wire/body.h"
#include "wire/nested.h"
#include "wire/partitions.h"

/* What is known about a body. */
struct kafka_body_context {
    bool is_request;                   /* trailing bytes are allowed */
    bool is_certain;                   /* neither its position nor its layout was guessed */
    struct kafka_group_protocol group; /* unless the body names it */
    /* Redacts records, a SASL token or the message in an Envelope, which may be truncated. May be NULL. */
    void (*on_embedded)(void *context, const struct kafka_leaf *leaf, const struct kafka_topic_ref *topic);
    void *context;
};

/*
 * Copies the safe parts of a body, whose cursor must point into copy->data. A wrong length could make a secret look
 * like a name or a number, so this copies nothing and returns false if the body is malformed. If it is truncated, has
 * trailing bytes or is not certain, its values must also be plausible.
 */
bool kafka_redact_body(struct kafka_copy *copy, const struct kafka_body *body,
                       const struct kafka_body_context *context);

/* Copies the framing of the header's tagged fields at the cursor. They must be complete and valid. */
void kafka_redact_header_tags(struct kafka_copy *copy, const struct kafka_cursor *tags);

#endif
