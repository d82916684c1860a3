/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fixture for detector tests, which call a detector's hooks directly. Use it with CAPTURE_TEST. */
#ifndef KAFKA_TESTS_UNIT_FINDINGS_FIXTURE_H
#define KAFKA_TESTS_UNIT_FINDINGS_FIXTURE_H

#include "history/fixture.h"

#include "findings/detector.h"

struct rig {
    const struct kafka_detector *detector;
    void *state; /* of the detector */
    struct kafka_history *history;
    struct kafka_connection *connection; /* of the next observation */
    struct kafka_sender *sender;         /* of the next observation */
    struct kafka_exchange *exchange;     /* of the latest observation; it has a state */
    struct kafka_frame_time now;
};

static inline struct rig make_rig(wmem_allocator_t *scope, const struct kafka_detector *detector)
{
    struct rig rig = {.detector = detector,
                      .history = kafka_history_new(scope),
                      .connection = kafka_connection_new(scope),
                      .sender = wmem_new(scope, struct kafka_sender)};

    *rig.sender = (struct kafka_sender){.address = "10.0.0.9", .client_id = "app"};
    rig.state = detector->create(rig.history);
    return rig;
}

/* Returns a message without a body in the next frame. A response belongs to the latest unanswered request, if any. */
static inline struct kafka_observation rig_observe(struct rig *rig, int16_t api_key, bool is_request, int64_t time_ms)
{
    rig->now =
        (struct kafka_frame_time){rig->now.frame + 1, {(time_t)(time_ms / 1000), (int)(time_ms % 1000) * 1000000}};
    if (is_request || rig->exchange == NULL || rig->exchange->response_frame != 0) {
        rig->exchange = wmem_new0(rig->history->scope, struct kafka_exchange);
        rig->exchange->api_key = api_key;
        rig->exchange->request_frame = rig->now.frame;
        rig->exchange->request_time = rig->now.time;
    }
    rig->exchange->response_frame = is_request ? 0 : rig->now.frame;
    return (struct kafka_observation){
        .history = rig->history,
        .pool = rig->history->scope,
        .connection = rig->connection,
        .exchange = rig->exchange,
        .state = kafka_exchange_state_ensure(rig->history, rig->exchange),
        .sender = rig->sender,
        .info = {.at = rig->now, .api_key = api_key, .is_request = is_request},
    };
}

static inline const struct kafka_topic *rig_topic(const struct rig *rig, const char *name)
{
    const struct kafka_topic_ref ref = make_topic_ref(name);

    return kafka_topic_intern(rig->history->model->topics, &ref);
}

/* Asserts that the detector reports `count` findings, and returns the first one or NULL. */
static inline const struct kafka_finding *rig_expect(const struct rig *rig, unsigned count)
{
    wmem_allocator_t *scope = rig->history->scope;
    struct kafka_finding_report report = {scope, rig->history, rig->now.time, wmem_array_new(scope, sizeof(void *)),
                                          NULL};

    rig->detector->report(rig->state, &report);
    assert_int_equal(wmem_array_get_count(report.findings), count);
    return count > 0 ? *(struct kafka_finding **)wmem_array_index(report.findings, 0) : NULL;
}

#endif
