/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The format rules for which a broker rejects the records of a Produce request, as observed with Kafka 4.4 and default
 * settings (tests/wire/rejections). Corrupt data is left to the parsers, because brokers overlook some of it.
 */
#ifndef KAFKA_WIRE_RECORD_REJECTION_H
#define KAFKA_WIRE_RECORD_REJECTION_H

#include "wire/record/record.h"
#include "wire/record/record_set.h"

/* A broken rule. All are static, and the functions below return the first that applies, or NULL. */
struct kafka_rejection {
    const char *rule;              /* a clause without a period */
    enum kafka_batch_layout field; /* the offending one; KAFKA_BATCH_RECORDS is the data after the header */
    int16_t error;                 /* the code that the broker returns */
};

/* The request that carries the records. When zeroed, it stands for any other source, to which no rule applies. */
struct kafka_produce_request {
    int16_t version;
    bool lacks_transactional_id;
};

/* What reading the records of a batch has shown. Zeroed if they were not read. */
struct kafka_batch_contents {
    enum kafka_decompress_error error;
    unsigned notes; /* bitmask of enum kafka_decompress_note */
    struct kafka_record_stats stats;
};

/* Checks the declared size of a partition's record set, in bytes. Pass 0 for null. */
const struct kafka_rejection *kafka_rejection_of_set(struct kafka_produce_request request, size_t size);

/* Checks an entry without reading its records. `data` is its buffer. `is_first`: it starts the record set. */
const struct kafka_rejection *kafka_rejection_of_entry(struct kafka_produce_request request,
                                                       const struct kafka_record_set_entry *entry, const uint8_t *data,
                                                       bool is_first);

/* Checks the contents of a batch for which kafka_rejection_of_entry() returned NULL. */
const struct kafka_rejection *kafka_rejection_of_contents(struct kafka_produce_request request,
                                                          const struct kafka_batch *batch,
                                                          const struct kafka_batch_contents *contents);

/* Returns whether a code may mean defective records. Which one a broker uses depends on its release and the check. */
bool kafka_is_format_error(int16_t code);

/* Returns whether a broker may return `code` because of a broken rule, which may be NULL. */
bool kafka_rejection_may_cause(const struct kafka_rejection *rejection, int16_t code);

#endif
