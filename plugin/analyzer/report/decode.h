/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives tables the decoded keys, values and headers of records. */
#ifndef KAFKA_ANALYZER_REPORT_DECODE_H
#define KAFKA_ANALYZER_REPORT_DECODE_H

#include "payload/resolve.h"
#include "analyzer/report/row.h"
#include "analyzer/report/scan.h"

/* Must be zero-initialized. Owns no memory. */
struct kafka_decoder {
    struct kafka_payload payload; /* the result of the last kafka_decoder_resolve() */
    struct kafka_payload_input input;
    struct kafka_account account;
    uint64_t packet; /* that `account` belongs to; see struct kafka_tapped */
    struct kafka_unchecked unchecked;
    char schema_problem[512];
};

/* Call before the records of each set. The sets of a frame share its budget. */
void kafka_decoder_begin(struct kafka_decoder *decoder, const struct kafka_tapped *message,
                         const struct kafka_record_set *set);

/* Sets `payload`. `header` is used only for KAFKA_PART_HEADER. Returns false, with an empty payload, for null. */
bool kafka_decoder_resolve(struct kafka_decoder *decoder, const struct kafka_data_record *record,
                           enum kafka_payload_part part, const struct kafka_record_header *header);

/* Appends the payload as JSON. If it cannot be decoded, appends nothing and returns false. */
bool kafka_decoder_append_json(struct kafka_decoder *decoder, GString *json);

/* Returns the payload's schema GUID or Avro fingerprint as a string that is valid for the current packet, or null. */
struct kafka_cell kafka_decoder_guid(const struct kafka_decoder *decoder);

/* Warns about keys and values that could not be checked, if there are any. */
void kafka_warn_about_unchecked(const struct kafka_unchecked *unchecked, struct kafka_warnings *warnings);

/* Warns if schemas could not be loaded, or payloads could not be checked. */
void kafka_decoder_warn(const struct kafka_decoder *decoder, struct kafka_warnings *warnings);

#endif
