/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes Protobuf schemas in all forms, and values. The input is a schema, optionally followed by "@@" and a value. */
#include "fuzz.h"

#include "wire/payload/protobuf/decode.h"
#include "wire/payload/text.h"

#define BUDGET 2000

struct state {
    size_t size;
    unsigned depth;
    bool in_object[KAFKA_VALUE_MAX_DEPTH + 1];
};

static void check_event(void *context, const struct kafka_value_event *event)
{
    struct state *state = context;

    REQUIRE(event->offset <= state->size && event->length <= state->size - event->offset);
    if (event->kind == KAFKA_VALUE_END) {
        REQUIRE(state->depth-- > 0);
        return;
    }
    REQUIRE((event->name != NULL) == state->in_object[state->depth]);
    REQUIRE(event->name == NULL || kafka_value_is_utf8((const uint8_t *)event->name, event->name_length));
    REQUIRE(event->kind != KAFKA_VALUE_STRING || kafka_value_is_utf8(event->bytes, event->size));
    touch_span(event->bytes, &(struct kafka_span){.length = event->size}, event->size);
    if (event->kind == KAFKA_VALUE_OBJECT || event->kind == KAFKA_VALUE_ARRAY) {
        REQUIRE(state->depth < KAFKA_VALUE_MAX_DEPTH);
        state->in_object[++state->depth] = event->kind == KAFKA_VALUE_OBJECT;
    }
}

static void check_value(const struct kafka_protobuf_message *type, const uint8_t *data, size_t size)
{
    struct state state = {.size = size};
    struct kafka_value_walk walk = {.callback = check_event, .context = &state, .budget = BUDGET};
    struct kafka_value_walk silent = {.budget = BUDGET};
    enum kafka_value_status status = kafka_protobuf_decode(type, data, size, &walk);

    REQUIRE(kafka_protobuf_decode(type, data, size, &silent) == status && silent.budget == walk.budget);
    REQUIRE(status == KAFKA_VALUE_OK ? state.depth == 0 : walk.error[0] != '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_protobuf_source source = {(const char *)data, size};
    char error[KAFKA_VALUE_ERROR_SIZE] = "";
    size_t value = size;

    for (size_t i = 0; i + 1 < source.size; i++) {
        if (data[i] == '@' && data[i + 1] == '@') {
            source.size = i;
            value = i + 2;
        }
    }
    struct kafka_protobuf_schema *schema = kafka_protobuf_schema_new(&source, 1, error);
    REQUIRE((schema == NULL) == (error[0] != '\0') && g_str_is_ascii(error));
    const struct kafka_protobuf_message *type =
        schema != NULL ? kafka_protobuf_find_indexes(schema, NULL, 0, false) : NULL;
    if (type != NULL) {
        check_value(type, data + value, size - value);
    }
    kafka_protobuf_schema_free(schema);
    return 0;
}
