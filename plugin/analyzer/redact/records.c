/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/redact/records.h"

#include "analyzer/redact/fields.h"
#include "wire/crc.h"
#include "wire/fit.h"
#include "wire/record/control.h"
#include "wire/record/internal.h"

#define CRC_SIZE 4

/* What the records keep. A compressed entry has the first level that fits. */
enum level {
    ALL_SERIALS,
    KEY_SERIALS,
    NO_SERIALS,
    ZEROS, /* instead of filler, because they form runs with the adjacent fields, as the original's may have done */
    NO_HEADER_NAMES,
    LEVELS
};

struct job {
    struct kafka_redactor *redactor;
    struct kafka_copy *copy;
    const struct kafka_record_topic *topic;
    enum level level;
    bool is_inner;     /* inside a legacy wrapper */
    bool may_be_value; /* after an entry of uncertain length, even a valid batch may be part of a record */
    /* Of the current entry. Both are false if its checksum cannot be verified. */
    bool is_valid;
    bool is_corrupt;
};

void kafka_redactor_init(struct kafka_redactor *redactor, const struct kafka_options *options)
{
    *redactor = (struct kafka_redactor){.options = *options, .compressor = kafka_compressor_new()};
    kafka_serials_init(&redactor->serials);
}

void kafka_redactor_clear(struct kafka_redactor *redactor)
{
    kafka_serials_clear(&redactor->serials);
    kafka_compressor_free(redactor->compressor);
}

/* Redacts a key or value whose message begins at `start`, after a prefix with its type or version. */
static bool redact_message(const struct job *job, const struct kafka_span *span, size_t start,
                           const struct kafka_message *message, int32_t version)
{
    struct kafka_cursor cursor = kafka_open_span(job->copy->data, span);

    if (message == NULL || !kafka_versions_has(message->versions, version)) {
        return false;
    }
    cursor.offset = start;
    const struct kafka_body body = {kafka_fit_layout(&cursor, message, (int16_t)version), (int16_t)version, cursor};
    if (!kafka_redact_body(job->copy, &body, &(struct kafka_body_context){.is_certain = job->is_valid})) {
        return false;
    }
    kafka_keep(job->copy, span->offset, start);
    return true;
}

static void redact_control(const struct job *job, const struct kafka_span *key, const struct kafka_span *value)
{
    struct kafka_control_key type;
    struct kafka_control_value body;

    if (kafka_control_key_read(job->copy->data, key, &type) != KAFKA_OK || type.definition == NULL) {
        return;
    }
    kafka_keep(job->copy, key->offset, key->offset + KAFKA_CONTROL_KEY_SIZE);
    if (kafka_control_value_read(job->copy->data, value, type.definition, &body) == KAFKA_OK) {
        (void)redact_message(job, value, body.body_start, kafka_data_message_find(type.definition->message),
                             body.version);
    }
}

/* Returns false, having copied nothing, if the record is not one that the internal topic defines. */
static bool redact_internal(const struct job *job, const struct kafka_span *key, const struct kafka_span *value)
{
    struct kafka_internal_record record;

    if (kafka_internal_read(job->topic, job->copy->data, key, value, &record) != KAFKA_OK ||
        record.definition == NULL) {
        return false;
    }
    const struct kafka_message *in_key = record.definition->key;
    if (in_key != NULL && !redact_message(job, key, record.key_start, in_key, in_key->versions.first)) {
        return false;
    }
    return redact_message(job, value, record.value_start, record.definition->value, record.version.value) ||
           in_key != NULL;
}

static void write_serial(const struct job *job, const struct kafka_span *value, enum level up_to)
{
    if (job->level <= up_to) {
        kafka_write_serial(&job->redactor->serials, job->copy, value);
    }
}

/* Redacts the key and value of a complete record. */
static void redact_contents(const struct job *job, const struct kafka_span *key, const struct kafka_span *value,
                            uint16_t attributes)
{
    if ((attributes & KAFKA_ATTRIBUTE_CONTROL) != 0) {
        redact_control(job, key, value);
    } else if (job->topic == NULL || job->is_corrupt || !redact_internal(job, key, value)) {
        write_serial(job, key, KEY_SERIALS);
        write_serial(job, value, ALL_SERIALS);
    }
}

/* Copies the length of a header's name or value, and skips its bytes. Returns false if they are truncated. */
static bool keep_length(struct kafka_copy *copy, struct kafka_cursor *cursor, struct kafka_span *span)
{
    size_t start = cursor->offset;
    int32_t length;

    if (kafka_read_varint(cursor, &length) != KAFKA_OK) {
        return false;
    }
    kafka_keep(copy, start, cursor->offset);
    *span = (struct kafka_span){.offset = cursor->offset, .length = (size_t)MAX(length, 0)};
    if (kafka_need(cursor, span->length) != KAFKA_OK) {
        return false;
    }
    cursor->offset += span->length;
    return true;
}

/* Redacts a record that is complete, or valid as far as it was captured. */
static void redact_record(const struct job *job, const struct kafka_record *record,
                          const struct kafka_record_iterator *records)
{
    struct kafka_cursor headers = records->cursor;
    struct kafka_span span;

    for (unsigned part = 0; part < MIN(record->parts, KAFKA_RECORD_HEADERS); part++) {
        if (part != KAFKA_RECORD_KEY && part != KAFKA_RECORD_VALUE) {
            kafka_keep(job->copy, record->bounds[part], record->bounds[part + 1]);
        }
    }
    if (record->parts < KAFKA_RECORD_HEADERS) {
        return;
    }
    redact_contents(job, &record->key, &record->value, records->batch->attributes);
    headers.offset = record->bounds[KAFKA_RECORD_HEADERS];
    for (int32_t i = 0; i < record->header_count && keep_length(job->copy, &headers, &span); i++) {
        if (!job->is_corrupt && !job->may_be_value && job->level < NO_HEADER_NAMES) {
            kafka_keep_text(job->copy, &span);
        }
        if (!keep_length(job->copy, &headers, &span)) {
            break;
        }
        write_serial(job, &span, ALL_SERIALS);
    }
}

/* Stops at a malformed record, after which anything could be taken for one. Returns whether they fill the batch. */
static bool redact_batch_records(const struct job *job, struct kafka_record_iterator *records)
{
    struct kafka_record record;
    enum kafka_item_status status;

    while ((status = kafka_records_next(records, &record)) != KAFKA_ITEM_END && status != KAFKA_ITEM_MALFORMED) {
        redact_record(job, &record, records);
    }
    return status == KAFKA_ITEM_END && records->stats.trailing_bytes == 0 &&
           records->stats.count == records->batch->record_count;
}

static void redact_set(struct job job, struct kafka_cursor cursor, bool is_aligned);

/* Redacts the decompressed records of an entry into `out`. */
static void redact_decompressed(struct job job, const struct kafka_record_set_entry *entry,
                                const struct kafka_buffer *plain, uint8_t *out)
{
    struct kafka_copy copy = {plain->data, memset(out, job.level < ZEROS ? KAFKA_FILLER : 0, plain->size), 0,
                              job.copy->hosts};
    struct kafka_record_iterator records;

    job.copy = &copy;
    job.is_inner = true;
    if (entry->kind == KAFKA_ENTRY_BATCH) {
        kafka_records_init_decompressed(&records, &entry->batch, plain->data, plain->size,
                                        entry->status == KAFKA_ITEM_COMPLETE);
        (void)redact_batch_records(&job, &records);
    } else {
        redact_set(job, (struct kafka_cursor){plain->data, 0, plain->size, plain->size}, true);
    }
}

/*
 * Decompresses the captured data, redacts it, and recompresses it to the same size. Each further level keeps less, so
 * that the result may fit. Returns false, leaving filler, if the data is unreadable or no level fits.
 */
static bool redact_compressed(struct job job, const struct kafka_record_set_entry *entry, size_t offset, size_t size)
{
    struct kafka_redactor *redactor = job.redactor;
    struct kafka_compression compression = {.codec = kafka_attributes_codec(kafka_entry_attributes(entry)),
                                            .original = job.copy->data + offset,
                                            .output = job.copy->out + offset};
    struct kafka_buffer plain = {0};
    struct kafka_decompress_result result;
    bool is_complete = kafka_parser_decompress(&redactor->options, &redactor->budget, compression.codec,
                                               compression.original, size, &plain, &result);
    bool is_too_large = result.error == KAFKA_DECOMPRESS_LIMIT || result.error == KAFKA_DECOMPRESS_WINDOW ||
                        result.error == KAFKA_DECOMPRESS_MEMORY;
    bool is_readable = is_complete || (entry->status == KAFKA_ITEM_TRUNCATED && plain.size > 0);
    uint8_t *redacted = g_malloc(plain.size + 1);

    compression.input = redacted;
    compression.input_size = plain.size;
    compression.size = is_complete ? result.consumed : size;
    for (job.level = is_readable ? ALL_SERIALS : LEVELS; job.level < LEVELS; job.level++) {
        redact_decompressed(job, entry, &plain, redacted);
        if (kafka_compress_exactly(redactor->compressor, &compression)) {
            break;
        }
    }
    if (job.level == LEVELS) {
        memset(compression.output, KAFKA_FILLER, size);
    }
    if (job.is_valid && (is_complete || is_too_large)) {
        redactor->compressed++;
        if (job.level == LEVELS) {
            redactor->unreadable++;
        } else if (job.level > ALL_SERIALS) {
            redactor->without_serials++;
        }
        if (job.level == NO_HEADER_NAMES) {
            redactor->without_header_names++;
        }
    }
    g_free(redacted);
    kafka_buffer_free(&plain);
    return job.level < LEVELS;
}

/* The original checksum would confirm a guessed value. If it cannot be verified, equal ones at least stay equal. */
static void write_crc(const struct job *job, const struct kafka_record_set_entry *entry, size_t offset,
                      enum kafka_crc_type type)
{
    size_t start = offset + CRC_SIZE;

    if (job->is_valid || job->is_corrupt) {
        uint32_t crc = kafka_crc(type, job->copy->out + start, entry->offset + entry->size - start);
        /* One flipped bit keeps a corrupt entry corrupt, and resembles none of the mistakes in wire/mistakes/. */
        kafka_store(job->copy->out + offset, job->is_valid ? crc : crc ^ 1U, CRC_SIZE);
    } else if (start <= entry->offset + entry->captured) {
        write_serial(job, &(struct kafka_span){.offset = offset, .length = CRC_SIZE}, NO_SERIALS);
    }
}

static bool redact_batch(const struct job *job, const struct kafka_record_set_entry *entry)
{
    const struct kafka_batch *batch = &entry->batch;
    size_t start = entry->offset;
    size_t end = start + entry->captured;
    bool has_records = kafka_batch_has_header(batch) &&
                       (entry->status == KAFKA_ITEM_COMPLETE || entry->status == KAFKA_ITEM_TRUNCATED);
    bool is_confirmed = false;

    kafka_keep(job->copy, start, start + KAFKA_BATCH_CRC);
    kafka_keep(job->copy, start + KAFKA_BATCH_ATTRIBUTES, MIN(start + KAFKA_BATCH_RECORDS, end));
    if (has_records &&
        (kafka_attributes_codec(batch->attributes) == KAFKA_CODEC_NONE || batch->size == KAFKA_BATCH_RECORDS)) {
        struct kafka_record_iterator records;
        kafka_records_init(&records, batch, &(struct kafka_cursor){job->copy->data, start, start + batch->size, end});
        is_confirmed = redact_batch_records(job, &records);
    } else if (has_records && !job->is_inner) {
        is_confirmed =
            redact_compressed(*job, entry, start + KAFKA_BATCH_RECORDS, entry->captured - KAFKA_BATCH_RECORDS);
    }
    write_crc(job, entry, start + KAFKA_BATCH_CRC, KAFKA_CRC32C);
    return is_confirmed;
}

/*
 * Keeps a legacy record's metadata and lengths, redacts its key and value or its compressed inner records, and rewrites
 * its CRC. Returns whether the record is complete, which confirms its length.
 */
static bool redact_legacy_record(const struct job *job, const struct kafka_record_set_entry *entry)
{
    const struct kafka_legacy_record *record = &entry->legacy_record;
    unsigned parts = entry->status == KAFKA_ITEM_MALFORMED ? MIN(record->parts, KAFKA_LEGACY_KEY) : record->parts;
    bool is_wrapper = kafka_attributes_codec(record->attributes) != KAFKA_CODEC_NONE;
    bool is_well_formed = entry->status == KAFKA_ITEM_COMPLETE || entry->status == KAFKA_ITEM_TRUNCATED;
    bool has_inner_records = is_wrapper && !job->is_inner && record->value.length > 0;

    for (unsigned part = 0; part < parts; part++) {
        if (part != KAFKA_LEGACY_CRC && part != KAFKA_LEGACY_KEY && part != KAFKA_LEGACY_VALUE) {
            kafka_keep(job->copy, record->bounds[part], record->bounds[part + 1]);
        }
    }
    if (!is_wrapper && entry->status == KAFKA_ITEM_COMPLETE) {
        redact_contents(job, &record->key, &record->value, 0);
    } else if (has_inner_records && is_well_formed) {
        (void)redact_compressed(*job, entry, record->value.offset, record->value.length);
    }
    write_crc(job, entry, entry->offset + KAFKA_BATCH_LEADER_EPOCH, KAFKA_CRC32);
    return entry->status == KAFKA_ITEM_COMPLETE;
}

/* Without a valid checksum, the header might really be a part of some record. */
static bool has_plausible_header(const struct kafka_record_set_entry *entry, const uint8_t *data)
{
    size_t size = entry->kind == KAFKA_ENTRY_BATCH ? KAFKA_BATCH_RECORDS : KAFKA_BATCH_MAGIC + 1;
    const uint8_t *header = data + entry->offset;
    unsigned run = 0;

    return entry->captured >= KAFKA_BATCH_LEADER_EPOCH &&
           (kafka_load16(header) == 0 || kafka_load16(header) == UINT16_MAX) &&
           kafka_looks_like_numbers(header, MIN(size, entry->captured), &run);
}

/* Returns whether the entry's contents confirm its length. */
static bool redact_entry(const struct job *job, const struct kafka_record_set_entry *entry)
{
    if (entry->kind == KAFKA_ENTRY_OTHER || entry->captured <= KAFKA_BATCH_MAGIC) {
        /* In the legacy formats, a checksum lies between the length and the magic. */
        kafka_keep(job->copy, entry->offset, entry->offset + KAFKA_BATCH_LEADER_EPOCH);
        return false;
    }
    return entry->kind == KAFKA_ENTRY_BATCH ? redact_batch(job, entry) : redact_legacy_record(job, entry);
}

static void redact_set(struct job job, struct kafka_cursor cursor, bool is_aligned)
{
    struct kafka_record_set_entry entry;

    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        job.may_be_value = job.may_be_value || !is_aligned;
        job.is_corrupt = kafka_entry_verify_crc(&entry, cursor.data, &job.is_valid) && !job.is_valid;
        bool is_entry = job.is_valid || (is_aligned && has_plausible_header(&entry, cursor.data));
        is_aligned = (is_entry && redact_entry(&job, &entry)) || job.is_valid;
        struct kafka_cursor next = cursor;
        next.offset = entry.offset + 1;
        if (!is_aligned && !(is_entry && entry.status == KAFKA_ITEM_TRUNCATED) &&
            kafka_parser_find_batch(&job.redactor->budget, &next, cursor.offset)) {
            cursor = next;
        }
    }
}

void kafka_redact_records(struct kafka_redactor *redactor, struct kafka_copy *copy, const struct kafka_cursor *records,
                          const struct kafka_record_topic *topic, bool is_aligned)
{
    redact_set((struct job){.redactor = redactor, .copy = copy, .topic = topic}, *records, is_aligned);
}
