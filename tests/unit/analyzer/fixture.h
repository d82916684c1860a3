/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fixture for detector tests: it publishes events to one detector, or calls its hooks. Use it with CAPTURE_TEST. */
#ifndef KAFKA_TESTS_UNIT_ANALYZER_FIXTURE_H
#define KAFKA_TESTS_UNIT_ANALYZER_FIXTURE_H

#include "history/fixture.h"

#include "analyzer/findings/detector.h"

struct rig {
    const struct kafka_detector *detector;
    void *state; /* of the detector */
    struct kafka_history *history;
    /* Of the next message or event: */
    struct kafka_connection *connection;
    struct kafka_identity *sender; /* a member of the group "billing" */
    struct kafka_partition *partition;
    /* Of the latest one: */
    struct kafka_exchange *exchange; /* has a state */
    struct kafka_frame_time now;
};

/* Replaces the connection with a new one to the broker with this port. */
static inline void rig_connect(struct rig *rig, uint16_t port)
{
    rig->connection = kafka_connection_new(rig->history->scope);
    rig->connection->broker.endpoint = (struct kafka_endpoint){{10, 0, 0, 1}, 4, port};
    kafka_peer_update(rig->history->model, &rig->connection->broker, rig->now.frame);
    rig->connection->first_frame = rig->now.frame + 1;
}

static inline struct rig make_rig(wmem_allocator_t *scope, const struct kafka_detector *detector)
{
    struct rig rig = {.detector = detector, .history = kafka_history_new(scope)};

    rig_connect(&rig, 9092);
    rig.sender = make_sender(rig.history, "billing", "member");
    rig.partition = make_partition(rig.history, "orders", 0);
    rig.state = detector->create != NULL ? detector->create(rig.history) : NULL;
    if (detector->on_event != NULL) {
        kafka_events_subscribe(rig.history->model, detector->on_event, rig.state);
    }
    return rig;
}

/* Returns a message without a body in a later frame. A response belongs to the latest unanswered request, if any. */
static inline struct kafka_decoded *rig_message(struct rig *rig, int16_t api_key, bool is_request, int64_t time_ms)
{
    rig->now =
        (struct kafka_frame_time){rig->now.frame + 1, {(time_t)(time_ms / 1000), (int)(time_ms % 1000) * 1000000}};
    if (is_request || rig->exchange == NULL || rig->exchange->response_frame != 0 ||
        rig->exchange->api_key != api_key) {
        rig->exchange = wmem_new0(rig->history->scope, struct kafka_exchange);
        rig->exchange->api_key = api_key;
        rig->exchange->request_frame = rig->now.frame;
        rig->exchange->request_time = rig->now.time;
        (void)kafka_exchange_state_ensure(rig->history, rig->exchange);
    }
    rig->exchange->response_frame = is_request ? 0 : rig->now.frame;
    struct kafka_decoded *message = kafka_decoded_new(rig->history->scope, rig->history, &rig->now);
    message->connection = rig->connection;
    message->exchange = rig->exchange;
    message->sender = rig->sender;
    message->info.api_key = api_key;
    message->info.is_request = is_request;
    return message;
}

/* Publishes an event about the rig's partition, as shown by a response. */
static inline void rig_publish(struct rig *rig, int16_t api_key, int64_t time_ms, struct kafka_event event)
{
    event.partition = rig->partition;
    kafka_decoded_publish(rig_message(rig, api_key, false, time_ms), event);
}

/* Returns partition 0 of the topic whose ID consists of this byte. */
static inline struct kafka_partition *rig_partition_by_id(const struct rig *rig, uint8_t byte)
{
    uint8_t id[KAFKA_UUID_SIZE];

    memset(id, byte, sizeof id);
    return kafka_partition_intern(rig->history->model->topics, &(struct kafka_partition_ref){{id, sizeof id, true}, 0});
}

/* Makes "orders" the name of a partition's topic ID. */
static inline void rig_learn_name(const struct rig *rig, const struct kafka_partition *partition)
{
    const struct kafka_topic_mapping mapping = {partition->topic->ref.bytes, "orders", strlen("orders")};

    kafka_topics_add_name(rig->history->model->topics, &mapping, NULL, rig->now.frame + 1);
}

/* Asserts that the detector reports `count` findings, and returns the first one or NULL. */
static inline const struct kafka_finding *rig_expect(const struct rig *rig, unsigned count)
{
    wmem_allocator_t *scope = rig->history->scope;
    struct kafka_finding_report report = {
        .scope = scope, .history = rig->history, .findings = wmem_array_new(scope, sizeof(void *))};

    kafka_backlogs_flush(rig->history, false);
    rig->detector->report(rig->state, &report);
    assert_int_equal(wmem_array_get_count(report.findings), count);
    return count > 0 ? kafka_finding_at(report.findings, 0) : NULL;
}

#endif
