/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the events of connections and evicted members. See tests/history/test_model.py for those in real captures. */
#include "fixture.h"

#include "history/group/rebalances.h"
#include "history/segments.h"
#include "history/track.h"

struct recorder {
    struct kafka_history *history;
    uint32_t frame;
    char kinds[16]; /* a letter for each event */
};

static void record(void *context, const struct kafka_event *event)
{
    static const char letters[] = {[KAFKA_EVENT_CONNECTION_CLOSED] = 'C', [KAFKA_EVENT_MEMBER_EVICTED] = 'E'};
    struct recorder *recorder = context;
    char *next = recorder->kinds + strlen(recorder->kinds);

    *next = '?';
    if (event->kind < sizeof letters && letters[event->kind] != '\0') {
        *next = letters[event->kind];
    }
}

static bool is_kafka_port(uint16_t port)
{
    return port == 9092;
}

static struct recorder *make_recorder(void **state)
{
    struct recorder *recorder = wmem_new0(*state, struct recorder);

    recorder->history = kafka_history_new(*state);
    recorder->history->tcp->is_kafka_port = is_kafka_port;
    kafka_events_subscribe(recorder->history->model, record, recorder);
    return recorder;
}

/* Each letter is a segment: S for SYN, A for ACK, F for FIN and R for RST. The server's are in lowercase. */
static const char *play(void **state, uint16_t port, const char *segments)
{
    struct recorder *recorder = make_recorder(state);
    const struct kafka_endpoint client = {{10, 0, 0, 9}, 4, 50000};
    const struct kafka_endpoint server = {{10, 0, 0, 1}, 4, port};

    for (const char *letter = segments; *letter != '\0'; letter++) {
        bool is_client = g_ascii_isupper(*letter);
        char kind = g_ascii_toupper(*letter);
        uint32_t frame = ++recorder->frame;
        struct kafka_tcp_segment segment = {
            .at = {frame, {.secs = frame}},
            .source = is_client ? client : server,
            .destination = is_client ? server : client,
            .sequence = kind != 'S',
            .acknowledgment = 1,
            .flags = (uint8_t)((kind == 'S' ? KAFKA_TCP_SYN : 0) | (kind == 'F' ? KAFKA_TCP_FIN : 0) |
                               (kind == 'R' ? KAFKA_TCP_RST : 0) | (*letter != 'S' ? KAFKA_TCP_ACK : 0)),
            .window = 1,
        };
        kafka_segments_end(recorder->history, &segment, kafka_segments_begin(recorder->history, &segment));
    }
    return recorder->kinds;
}

static void test_connections(void **state)
{
    assert_string_equal(play(state, 9092, "SsA"), "");
    assert_string_equal(play(state, 9092, "Sr"), "");
    assert_string_equal(play(state, 9092, "SSsAFfA"), "C");
    assert_string_equal(play(state, 9092, "SsArr"), "C");
    assert_string_equal(play(state, 443, "SSsAFfA"), "");
}

static void heartbeat(struct recorder *recorder, const struct kafka_identity *sender, int error, uint32_t second)
{
    struct builder body = {.size = 0};

    put16(&body, error);
    struct kafka_decoded *response = make_message(recorder->history, &body, KAFKA_API_HEARTBEAT, false, 0, second);
    response->sender = sender;
    kafka_rebalances_track_answer(response);
}

static void test_eviction_is_published_once(void **state)
{
    struct recorder *recorder = make_recorder(state);
    const struct kafka_identity *sender = make_sender(recorder->history, "billing", "one");

    heartbeat(recorder, sender, 0, 1);
    heartbeat(recorder, sender, KAFKA_ERROR_REBALANCE_IN_PROGRESS, 2);
    assert_true(sender->member->is_active);
    heartbeat(recorder, sender, KAFKA_ERROR_UNKNOWN_MEMBER_ID, 3);
    heartbeat(recorder, sender, KAFKA_ERROR_UNKNOWN_MEMBER_ID, 4);
    assert_false(sender->member->is_active);
    assert_string_equal(recorder->kinds, "E");
}

static void test_silent_member_expires(void **state)
{
    struct recorder *recorder = make_recorder(state);
    const struct kafka_identity *silent = make_sender(recorder->history, "billing", "one");
    const struct kafka_identity *other = make_sender(recorder->history, "billing", "two");

    heartbeat(recorder, silent, 0, 1);
    heartbeat(recorder, other, 0, 61);
    assert_int_equal(other->group->active.length, 2);
    heartbeat(recorder, other, 0, 62);
    assert_int_equal(other->group->active.length, 1);
    assert_false(silent->member->is_active);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_connections),
        CAPTURE_TEST(test_eviction_is_published_once),
        CAPTURE_TEST(test_silent_member_expires),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
