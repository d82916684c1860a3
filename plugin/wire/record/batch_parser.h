/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the data records of a record set in any format: checksums, decompression within a budget, legacy wrappers,
 * offsets and masking. The tree iterates by itself, because it also shows what is malformed, but shares these rules.
 */
#ifndef KAFKA_WIRE_RECORD_BATCH_PARSER_H
#define KAFKA_WIRE_RECORD_BATCH_PARSER_H

#include "wire/options.h"
#include "wire/record/read_cache.h"
#include "wire/record/rejection.h"
#include "wire/schema/schema.h"

/* Work done for one packet so far. Zero it for each packet. */
struct kafka_read_budget {
    size_t decompressed; /* bytes of decompressed output */
    size_t searched;     /* bytes scanned for a valid batch after a corrupt one */
    uint32_t records;    /* records parsed */
};

/* Set `options`, `max_records` and optionally `cache`, zero the rest, and release `buffer` with kafka_buffer_free(). */
struct kafka_batch_parser {
    struct kafka_options options;
    uint32_t max_records; /* limit for budget.records */
    struct kafka_read_budget budget;
    struct kafka_read_cache *cache; /* saves work, but changes neither results nor `budget`; may be NULL */
    struct kafka_buffer buffer;
    size_t decompressed_size; /* of the last compressed entry, in bytes */
    /* Set by kafka_parser_read(). */
    struct kafka_batch_contents contents;
    const char *corruption; /* a static clause if the result was KAFKA_READ_CORRUPT, otherwise NULL */
    const char *mistake;    /* the result of kafka_name_records_mistake() for a corrupt batch, otherwise NULL */
};

/* What all parsers have computed since the process started, for tests. Excludes the records inside legacy wrappers. */
extern uint64_t kafka_parser_checksums;
extern uint64_t kafka_parser_decompressions;

enum kafka_read_result {
    KAFKA_READ_OK,
    KAFKA_READ_PARTIAL,   /* the entry extends past the record set, which is normal at the end of a Fetch response */
    KAFKA_READ_TRUNCATED, /* the capture lacks bytes */
    KAFKA_READ_CORRUPT,   /* bad checksum, length, compressed data or record */
    KAFKA_READ_OVERSIZED, /* a limit was reached */
    KAFKA_READ_RESULTS,
};

/* A complete data record. All pointers are valid only during the callback. */
struct kafka_data_record {
    const uint8_t *data; /* base of `key`, `value` and `v2` */
    struct kafka_span key;
    struct kafka_span value;       /* unmasked; never output it */
    const uint8_t *value_bytes;    /* value.length bytes, with secrets masked unless options.show_passwords */
    int64_t offset;                /* as on the wire, made absolute; -1 in an incomplete magic 1 wrapper */
    int64_t index;                 /* position within the entry, from 0 */
    int64_t timestamp;             /* milliseconds since the Unix epoch; -1 if there is none */
    const struct kafka_record *v2; /* for the headers; NULL for a legacy record */
};

typedef void kafka_data_record_cb(void *context, const struct kafka_data_record *record);

/*
 * Returns the number of records that may be parsed for a packet with `captured` bytes of Kafka messages. A real record
 * takes about a byte even when compressed, because its offset is unique. `max_items` allows for more, within reason.
 */
uint32_t kafka_parser_max_records(uint32_t max_items, size_t captured);

/* Like kafka_record_set_find_batch(), charging the packet's budget. */
bool kafka_parser_find_batch(struct kafka_read_budget *budget, struct kafka_cursor *cursor, size_t end);

/* Returns whether the packet's searches have reached their limit, so a partial entry may hide valid batches. */
static inline bool kafka_parser_has_stopped_searching(const struct kafka_read_budget *budget)
{
    return budget->searched == KAFKA_FIND_MAX_BYTES;
}

/*
 * An entry with a corrupt length would swallow the rest of the record set. If a valid batch starts inside the entry
 * just read from `cursor`, shortens the entry, moves the cursor to that batch and returns true.
 */
bool kafka_parser_resynchronize(struct kafka_read_budget *budget, struct kafka_cursor *cursor,
                                struct kafka_record_set_entry *entry);

/* Returns the number of bytes that the next entry may decompress to. */
size_t kafka_parser_output_limit(const struct kafka_options *options, const struct kafka_read_budget *budget);

/* Like kafka_decompress(), within kafka_parser_output_limit() and charging the budget. */
bool kafka_parser_decompress(const struct kafka_options *options, struct kafka_read_budget *budget,
                             enum kafka_codec codec, const uint8_t *input, size_t size, struct kafka_buffer *output,
                             struct kafka_decompress_result *result);

/*
 * Returns the internal topic to pass to kafka_internal_mask() for a record's value, or NULL if it needs no masking.
 * `topic` is the record's internal topic, or NULL for any other topic.
 */
const struct kafka_record_topic *kafka_parser_masking_topic(const struct kafka_options *options,
                                                            const struct kafka_record_topic *topic, const uint8_t *data,
                                                            const struct kafka_span *key,
                                                            const struct kafka_span *value);

/* Like kafka_entry_verify_crc(), using the parser's cache. */
bool kafka_parser_verify_crc(const struct kafka_batch_parser *parser, const struct kafka_record_set_entry *entry,
                             const uint8_t *data, bool *is_valid);

/* Validates an entry by its header and, if the options ask for it, its checksum. `data` is the entry's buffer. */
enum kafka_read_result kafka_parser_check(const struct kafka_batch_parser *parser,
                                          const struct kafka_record_set_entry *entry, const uint8_t *data);

/* Returns a static clause on why kafka_parser_check() did not pass an entry that is not truncated. */
const char *kafka_parser_explain_check(const struct kafka_record_set_entry *entry);

/*
 * Invokes `callback` for each complete data record of an entry that is complete or truncated. Does not repeat
 * kafka_parser_check(). `topic` is the internal topic, or NULL. Any result but KAFKA_READ_OK means that records are
 * missing.
 */
enum kafka_read_result kafka_parser_read(struct kafka_batch_parser *parser, const struct kafka_record_set_entry *entry,
                                         const uint8_t *data, const struct kafka_record_topic *topic,
                                         kafka_data_record_cb *callback, void *context);

#endif
