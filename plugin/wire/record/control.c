/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/control.h"

#include "wire/record/record.h"

static const struct kafka_control_type types[KAFKA_CONTROL_TYPES] = {
    {"Abort", "EndTxnMarker", KAFKA_CONTROL_ABORT, false},
    {"Commit", "EndTxnMarker", KAFKA_CONTROL_COMMIT, false},
    {"Leader Change", "LeaderChangeMessage", KAFKA_CONTROL_LEADER_CHANGE, true},
    {"Snapshot Header", "SnapshotHeaderRecord", KAFKA_CONTROL_SNAPSHOT_HEADER, true},
    {"Snapshot Footer", "SnapshotFooterRecord", KAFKA_CONTROL_SNAPSHOT_FOOTER, true},
    {"KRaft Version", "KRaftVersionRecord", KAFKA_CONTROL_KRAFT_VERSION, true},
    {"KRaft Voters", "VotersRecord", KAFKA_CONTROL_KRAFT_VOTERS, true},
};

const struct kafka_control_type *kafka_control_type_find(int16_t type)
{
    return type >= 0 && type < KAFKA_CONTROL_TYPES ? &types[type] : NULL;
}

enum kafka_status kafka_control_key_read(const uint8_t *data, const struct kafka_span *span,
                                         struct kafka_control_key *key)
{
    struct kafka_cursor cursor = kafka_open_span(data, span);
    enum kafka_status status = kafka_need(&cursor, KAFKA_CONTROL_KEY_SIZE);

    *key = (struct kafka_control_key){.type = -1};
    if (status == KAFKA_OK) {
        (void)kafka_read_int16(&cursor, &key->version);
        (void)kafka_read_int16(&cursor, &key->type);
        key->definition = kafka_control_type_find(key->type);
    }
    return status;
}

int16_t kafka_control_batch_type(const uint8_t *data, const struct kafka_batch *batch)
{
    const struct kafka_cursor cursor = {
        .data = data, .limit = batch->offset + batch->size, .captured = batch->offset + batch->captured};
    struct kafka_record_iterator records;
    struct kafka_record record;
    struct kafka_control_key key = {.type = -1};

    if (batch->size != 0 && kafka_attributes_codec(batch->attributes) == KAFKA_CODEC_NONE) {
        kafka_records_init(&records, batch, &cursor);
        if (kafka_records_next(&records, &record) == KAFKA_ITEM_COMPLETE) {
            (void)kafka_control_key_read(data, &record.key, &key);
        }
    }
    return key.type;
}

enum kafka_status kafka_control_value_read(const uint8_t *data, const struct kafka_span *span,
                                           const struct kafka_control_type *type, struct kafka_control_value *value)
{
    struct kafka_cursor cursor = kafka_open_span(data, span);
    enum kafka_status status;

    *value = (struct kafka_control_value){.body_start = span->offset, .end = cursor.limit};
    status = kafka_read_int16(&cursor, &value->version);
    if (status == KAFKA_OK && !type->has_version_in_message) {
        value->body_start = cursor.offset;
    }
    return status;
}
