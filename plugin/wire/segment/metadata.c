/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/metadata.h"

#include <string.h>

#include "wire/record/control.h"
#include "wire/record/internal.h"
#include "wire/record/record.h"
#include "wire/record/record_set.h"
#include "wire/segment/chunks.h"

/* Twice the size of the largest batch that a controller writes. */
#define MAX_PROBE_SIZE ((size_t)16 << 20)

/* Each record scores 1 if it is metadata and -1 if it is not. A total this far from 0 ends the search. */
#define CONCLUSIVE 32

struct probe {
    struct kafka_read_ahead *input;
    size_t position;
};

/*
 * A kafka_read_cb that copies from the read-ahead buffer without consuming it, so that the file can be read again after
 * the probe. Returns 0 at the end of the file or after MAX_PROBE_SIZE bytes.
 */
static size_t on_peek(void *context, uint8_t *out, size_t size)
{
    struct probe *probe = context;

    if (probe->position >= MAX_PROBE_SIZE || !kafka_read_ahead_fill(probe->input, probe->position + 1)) {
        return 0;
    }
    size_t available = kafka_read_ahead_size(probe->input) - probe->position;
    if (size > available) {
        size = available;
    }
    memcpy(out, kafka_read_ahead_bytes(probe->input) + probe->position, size);
    probe->position += size;
    return size;
}

/* A record that is framed like metadata but has an unknown type or version scores 0. The value may be truncated. */
static int score_record(const uint8_t *data, const struct kafka_record *record)
{
    const struct kafka_record_topic *topic =
        kafka_record_topic_find(KAFKA_METADATA_TOPIC, strlen(KAFKA_METADATA_TOPIC));
    struct kafka_internal_record internal;
    size_t captured = record->value.offset + record->value.length;
    size_t end = record->parts > KAFKA_RECORD_VALUE ? captured : record->end;

    if (!record->key.is_null || kafka_internal_read(topic, data, &record->key, &record->value, &internal) != KAFKA_OK) {
        return -1;
    }
    if (internal.definition == NULL ||
        !kafka_versions_has(internal.definition->value->versions, internal.version.value)) {
        return 0;
    }
    const struct kafka_cursor body = {data, internal.value_start, end, captured};
    enum kafka_walk_result result = kafka_check_fit(&body, internal.definition->value, (int16_t)internal.version.value);
    return result != KAFKA_WALK_MALFORMED ? 1 : -1;
}

/* A corrupt entry can only count in favor of metadata, so that corruption does not unmask secrets. */
static int score_entry(const struct kafka_chunk *chunk)
{
    const struct kafka_cursor bytes = {
        .data = chunk->data, .limit = KAFKA_CHUNK_MAX_SIZE, .captured = (size_t)chunk->size};
    struct kafka_cursor cursor = bytes;
    struct kafka_record_set_entry entry;
    struct kafka_record_iterator records;
    struct kafka_record record;
    bool is_intact = false;
    int score = 0;

    if (kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_END || !kafka_entry_has_header(&entry)) {
        return 0;
    }
    (void)kafka_entry_verify_crc(&entry, bytes.data, &is_intact);
    /* Controllers write uncompressed batches without a producer ID. */
    if (entry.kind != KAFKA_ENTRY_BATCH || entry.batch.producer_id >= 0 ||
        kafka_attributes_codec(entry.batch.attributes) != KAFKA_CODEC_NONE) {
        return is_intact ? -CONCLUSIVE : 0;
    }
    if (kafka_entry_is_control(&entry)) {
        int16_t type = kafka_control_batch_type(bytes.data, &entry.batch);
        /* All control records other than transaction markers belong to KRaft. */
        return is_intact && type > KAFKA_CONTROL_COMMIT && type < KAFKA_CONTROL_TYPES ? CONCLUSIVE : 0;
    }
    if (!is_intact) {
        /* The length field itself may be corrupt. */
        entry.batch.size = bytes.limit;
        entry.batch.captured = bytes.captured;
    }
    kafka_records_init(&records, &entry.batch, &bytes);
    for (int i = 0; i < CONCLUSIVE && kafka_records_next(&records, &record) != KAFKA_ITEM_END; i++) {
        int points = score_record(bytes.data, &record);
        score += is_intact || points > 0 ? points : 0;
    }
    return score;
}

bool kafka_is_metadata_log(struct kafka_read_ahead *input)
{
    struct probe probe = {.input = input};
    struct kafka_chunk_reader reader;
    struct kafka_chunk chunk;
    int score = 0;

    kafka_chunk_reader_init(&reader, on_peek, &probe);
    while (score > -CONCLUSIVE && score < CONCLUSIVE && kafka_chunk_reader_next(&reader, &chunk)) {
        score += kafka_chunk_has_bytes(chunk.kind) ? score_entry(&chunk) : 0;
    }
    kafka_chunk_reader_free(&reader);
    return score > 0;
}
