/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/topic_records.h"

#include "wire/record/record_set.h"

/* A metadata record starts with the frame version, the record type and the record version. */
#define FRAME_VERSION 1
#define TOPIC_RECORD  2

bool kafka_topic_record_read(const uint8_t *data, const struct kafka_span *value, struct kafka_topic_mapping *mapping)
{
    struct kafka_cursor cursor = kafka_open_span(data, value);
    uint32_t frame;
    uint32_t type;
    uint32_t version;
    int32_t length;

    if (value->is_null || kafka_read_uvarint(&cursor, &frame) != KAFKA_OK || frame != FRAME_VERSION ||
        kafka_read_uvarint(&cursor, &type) != KAFKA_OK || type != TOPIC_RECORD ||
        kafka_read_uvarint(&cursor, &version) != KAFKA_OK ||
        kafka_read_length_compact(&cursor, false, &length) != KAFKA_OK ||
        kafka_need(&cursor, (size_t)length + KAFKA_UUID_SIZE) != KAFKA_OK) {
        return false;
    }
    mapping->name = (const char *)data + cursor.offset;
    mapping->name_length = (size_t)length;
    mapping->id = data + cursor.offset + length;
    return kafka_is_valid_topic_name(mapping->name, mapping->name_length) && !kafka_topic_id_is_reserved(mapping->id);
}

void kafka_find_records(const struct kafka_cursor *records, size_t *budget, kafka_data_record_cb *callback,
                        void *context)
{
    struct kafka_cursor cursor = *records;
    struct kafka_batch_parser parser = {.options.show_passwords = true, .max_records = UINT32_MAX};
    struct kafka_record_set_entry entry;

    while (kafka_record_set_find_batch(&cursor, cursor.limit, budget) &&
           kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_COMPLETE) {
        if (kafka_attributes_codec(entry.batch.attributes) == KAFKA_CODEC_NONE) {
            (void)kafka_parser_read(&parser, &entry, cursor.data, NULL, callback, context);
        }
    }
}
