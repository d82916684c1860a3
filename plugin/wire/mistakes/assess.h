/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Assesses the values that a body has under one reading. Kafka messages have many zeros, so many readings fit. */
#ifndef KAFKA_WIRE_MISTAKES_ASSESS_H
#define KAFKA_WIRE_MISTAKES_ASSESS_H

#include "wire/body.h"

/* Ordered, so values can be compared. */
enum kafka_credibility {
    KAFKA_REFUTED, /* a nested message or a record set is invalid, or an integer does not fit its proper type */
    KAFKA_UNUSUAL, /* a value or a tag is one that real clients and brokers do not send */
    KAFKA_CREDIBLE,
};

struct kafka_assessment {
    enum kafka_credibility credibility;
    uint64_t layout;      /* equal for readings that assign the same bytes to the same fields */
    unsigned owner_count; /* instances of `owner` */
};

/* Walks a body, and ignores its problems. `owner` is a field with members, or NULL. */
struct kafka_assessment kafka_assess(const struct kafka_body *body, bool is_request, const struct kafka_field *owner);

#endif
