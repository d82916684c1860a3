/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the keys and values of control records and internal topic records. The first byte is the key length. */
#include <string.h>

#include "fuzz.h"
#include "wire/record/control.h"
#include "wire/record/internal.h"

/* Parses the record with the schema of each internal topic and masks its secrets. */
static void read_internal(const uint8_t *data, const struct kafka_span *key, const struct kafka_span *value)
{
    static uint8_t copy[1 << 16];

    for (size_t i = 0; i < kafka_record_topic_count; i++) {
        const struct kafka_record_topic *topic = &kafka_record_topics[i];
        (void)kafka_internal_walk(topic, data, key, value, &kafka_noop_visitor, NULL);
        if (value->length <= sizeof copy && kafka_internal_may_be_secret(topic, data, key, value)) {
            memcpy(copy, data + value->offset, value->length);
            kafka_internal_mask(topic, data, key, value, copy);
            for (size_t k = 0; k < value->length; k++) {
                REQUIRE(copy[k] == '*' || copy[k] == data[value->offset + k]);
            }
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_control_key key;
    struct kafka_control_value value;

    if (size < 1 || data[0] > size - 1) {
        return 0;
    }
    struct kafka_span key_span = {1, data[0], data[0] == 0};
    struct kafka_span value_span = {1 + (size_t)data[0], size - 1 - data[0], false};
    enum kafka_status status = kafka_control_key_read(data, &key_span, &key);
    REQUIRE((status == KAFKA_OK) == (key_span.length >= KAFKA_CONTROL_KEY_SIZE));
    REQUIRE(key.definition == NULL || key.definition->type == key.type);
    if (key.definition != NULL) {
        status = kafka_control_value_read(data, &value_span, key.definition, &value);
        REQUIRE((status == KAFKA_OK) == (value_span.length >= 2));
        REQUIRE(value.body_start <= value.end && value.end == size);
    }
    read_internal(data, &key_span, &value_span);
    return 0;
}
