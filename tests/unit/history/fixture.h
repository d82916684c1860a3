/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fixture for the plugin/history tests: a capture-scoped allocator and helpers to build messages. */
#ifndef KAFKA_TESTS_UNIT_HISTORY_FIXTURE_H
#define KAFKA_TESTS_UNIT_HISTORY_FIXTURE_H

#include "builder.h"

#include <wsutil/wmem/wmem.h>

#include "history/message_info.h"
#include "wire/partitions.h"

/* cmocka setup function. Stores the capture's wmem_allocator_t in *state. */
static inline int setup_capture(void **state)
{
    *state = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    return 0;
}

static inline int teardown_capture(void **state)
{
    wmem_destroy_allocator(*state);
    return 0;
}

#define CAPTURE_TEST(function) cmocka_unit_test_setup_teardown(function, setup_capture, teardown_capture)

static inline void put_string(struct builder *builder, const char *text)
{
    put16(builder, text == NULL ? -1 : (int)strlen(text));
    if (text != NULL) {
        put_text(builder, text);
    }
}

/* Returns message info that points into `body`. The timestamp in seconds equals the frame number. */
static inline struct kafka_message_info make_info(const struct builder *body, int16_t api_key, bool is_request,
                                                  int16_t version, uint32_t frame)
{
    const struct kafka_api *api = kafka_api_find(api_key);

    return (struct kafka_message_info){
        .at = {.frame = frame, .time = {.secs = (time_t)frame}},
        .api_key = api_key,
        .is_request = is_request,
        .body = {.message = is_request ? api->request : api->response,
                 .version = version,
                 .cursor = {.data = body->data, .limit = body->size, .captured = body->size}},
    };
}

/* Returns a reference to a topic by name. The name is not copied. */
static inline struct kafka_topic_ref make_topic_ref(const char *name)
{
    return (struct kafka_topic_ref){(const uint8_t *)name, strlen(name), false};
}

#endif
