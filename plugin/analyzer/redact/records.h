/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Redacts record sets. Entries keep their size and codec, and a checksum is correct only if it was. */
#ifndef KAFKA_ANALYZER_REDACT_RECORDS_H
#define KAFKA_ANALYZER_REDACT_RECORDS_H

#include "analyzer/redact/serials.h"
#include "analyzer/redact/compress.h"
#include "wire/record/batch_parser.h"

/* The state of one capture's redaction. */
struct kafka_redactor {
    struct kafka_options options;
    struct kafka_serials serials;
    struct kafka_compressor *compressor;
    struct kafka_read_budget budget; /* of the current message */
    uint64_t compressed;             /* valid compressed entries */
    uint64_t without_serials;        /* those in which not all serial numbers fit */
    uint64_t without_header_names;   /* those in which the names of headers did not fit either */
    uint64_t unreadable;             /* those that were too large or did not fit at all, and are now filler */
};

void kafka_redactor_init(struct kafka_redactor *redactor, const struct kafka_options *options);
void kafka_redactor_clear(struct kafka_redactor *redactor);

/*
 * Redacts the record set at the cursor, which must point into copy->data and may be truncated. `topic` is NULL unless
 * the topic is internal. `is_aligned` says that the set begins with an entry.
 */
void kafka_redact_records(struct kafka_redactor *redactor, struct kafka_copy *copy, const struct kafka_cursor *records,
                          const struct kafka_record_topic *topic, bool is_aligned);

#endif
