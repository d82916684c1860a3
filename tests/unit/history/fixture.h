/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fixture for the plugin/history tests: a capture-scoped allocator and helpers to build messages. */
#ifndef KAFKA_TESTS_UNIT_HISTORY_FIXTURE_H
#define KAFKA_TESTS_UNIT_HISTORY_FIXTURE_H

#include "builder.h"

#include <wsutil/wmem/wmem.h>

#include "wire/partitions.h"
#include "history/decoded.h"
#include "history/track.h"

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

/* Like make_info(), for a whole message from an unknown sender on a new connection. */
static inline struct kafka_decoded *make_message(struct kafka_history *history, const struct builder *body,
                                                 int16_t api_key, bool is_request, int16_t version, uint32_t frame)
{
    const struct kafka_message_info info = make_info(body, api_key, is_request, version, frame);
    struct kafka_decoded *message = kafka_decoded_new(history->scope, history, &info.at);

    message->info = info;
    message->connection = kafka_connection_new(history->scope);
    message->exchange = wmem_new0(history->scope, struct kafka_exchange);
    return message;
}

/* Returns the sender of a request that names a group and a member, either of which may be NULL. */
static inline struct kafka_identity *make_sender(struct kafka_history *history, const char *group, const char *member)
{
    struct kafka_identity *sender = wmem_new0(history->scope, struct kafka_identity);

    sender->names[KAFKA_IDENTITY_GROUP_ID] = kafka_name_of(group);
    sender->names[KAFKA_IDENTITY_MEMBER_ID] = kafka_name_of(member);
    kafka_model_identify(history->model, sender, &(struct kafka_endpoint){0});
    return sender;
}

/* Returns a reference to a topic by name. The name is not copied. */
static inline struct kafka_topic_ref make_topic_ref(const char *name)
{
    return (struct kafka_topic_ref){(const uint8_t *)name, strlen(name), false};
}

static inline struct kafka_partition *make_partition(const struct kafka_history *history, const char *topic,
                                                     int32_t index)
{
    return kafka_partition_intern(history->model->topics, &(struct kafka_partition_ref){make_topic_ref(topic), index});
}

#endif
