/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes framings, message indexes and rules. The first byte selects a rule's format; the rest is a value. */
#include "fuzz.h"

#include "payload/resolve.h"
#include "payload/rules.h"
#include "payload/store/store.h"
#include "history/track.h"

static void check_event(void *context, const struct kafka_value_event *event)
{
    const struct kafka_payload *payload = context;

    touch_span(payload->body, &(struct kafka_span){.offset = event->offset, .length = event->length},
               payload->body_size);
}

static void check_message_types(const uint8_t *data, size_t size)
{
    struct kafka_message_indexes indexes;
    struct kafka_span name;

    for (int is_zigzag = 0; is_zigzag <= 1; is_zigzag++) {
        if (kafka_message_indexes_read(data, size, is_zigzag, &indexes)) {
            REQUIRE(indexes.size <= size && indexes.path[indexes.count - 1] >= 0);
        }
    }
    if (kafka_message_name_read(data, size, &name)) {
        touch_span(data, &name, size);
    }
}

/* Reads the input as a record's only header. */
static void check_header(const uint8_t *data, size_t size)
{
    const struct kafka_record record = {
        .parts = KAFKA_RECORD_PARTS, .end = size, .header_count = 1, .bounds[KAFKA_RECORD_PARTS] = size};
    struct kafka_framing framing = kafka_framing_of_headers(&record, data, false);

    REQUIRE(framing.kind == KAFKA_FRAMING_NONE ||
            framing.id_bytes + framing.id_size + framing.indexes_size <= data + size);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    struct kafka_budget budget;
    struct kafka_account account = {.captured = size};
    struct kafka_payload payload;
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    const struct kafka_payload_input input = {
        .history = kafka_history_new(scope),
        .scope = scope,
        .account = &account,
        .part = KAFKA_PART_VALUE,
        .bytes = data + 1,
        .size = size - 1,
    };
    kafka_budget_init(&budget, &(struct kafka_options){.max_decompressed_batch = 1 << 20,
                                                       .max_decompressed_packet = 1 << 20,
                                                       .max_payload_work = 16});
    input.history->budget = &budget;
    input.history->schemas = kafka_store_new("", &budget.options);
    if (data[0] <= KAFKA_PAYLOAD_SESSION_WINDOW) {
        kafka_payload_rules_add(input.history,
                                &(struct kafka_payload_rule){"*", KAFKA_PART_VALUE, "", data[0], "", ""});
    }
    kafka_payload_resolve(&input, &payload);
    REQUIRE((payload.problem == KAFKA_PAYLOAD_OK) == (payload.error == NULL));
    size_t end = payload.body_offset + payload.body_size;
    REQUIRE(payload.is_decompressed || end == input.size ||
            (payload.framing.kind == KAFKA_FRAMING_AVRO_CONTAINER && end < input.size));
    REQUIRE(!payload.is_id_inferred || (input.size != 4 && input.size != 8));
    REQUIRE(!payload.is_decodable || kafka_payload_walk(&input, &payload, check_event, &payload));
    check_message_types(input.bytes, input.size);
    check_header(input.bytes, input.size);
    kafka_store_free(input.history->schemas);
    kafka_budget_clear(&budget);
    wmem_destroy_allocator(scope);
    return 0;
}
