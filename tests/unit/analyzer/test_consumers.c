/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The detectors that are driven by the events of a group. */
#include "analyzer/fixture.h"

#include "net/connections.h"

static void publish_offset(struct rig *rig, enum kafka_event_kind kind, int64_t offset, int64_t time_ms)
{
    rig_publish(rig, kind == KAFKA_EVENT_OFFSET_FETCHED ? KAFKA_API_OFFSET_FETCH : KAFKA_API_OFFSET_COMMIT, time_ms,
                (struct kafka_event){kind, .offset = {offset, offset - 1}});
}

/* Resumes at offset 5 on a new connection, receives a record, and perhaps closes the connection. */
static void attempt(struct rig *rig, bool closes)
{
    const struct kafka_record_set set = {.origin = KAFKA_SET_FETCH, .partition = rig->partition, .fetch_offset = 5};
    struct kafka_tcp *tcp = wmem_new0(rig->history->scope, struct kafka_tcp);

    rig_connect(rig, 9092);
    rig->connection->tcp = tcp;
    tcp->client = &tcp->flows[0];
    publish_offset(rig, KAFKA_EVENT_OFFSET_FETCHED, 5, 0);
    rig->detector->on_entry_end(rig->state, rig_message(rig, KAFKA_API_FETCH, false, 0),
                                &(struct kafka_entries){.set = &set, .entry.kind = KAFKA_ENTRY_LEGACY_RECORD});
    tcp->flows[0].fin.frame = closes ? rig->now.frame : UINT32_MAX;
}

static void test_a_loop_that_ends_needs_more_restarts(void **state)
{
    struct rig rig = make_rig(*state, &kafka_restart_loop_detector);

    attempt(&rig, true);
    attempt(&rig, true);
    rig_expect(&rig, 0);
    attempt(&rig, true);
    assert_string_equal(rig_expect(&rig, 1)->group, "billing");
    publish_offset(&rig, KAFKA_EVENT_OFFSET_COMMITTED, 6, 0);
    rig_expect(&rig, 0);
}

static void test_a_connection_that_closes_later_is_no_restart(void **state)
{
    struct rig rig = make_rig(*state, &kafka_restart_loop_detector);

    for (int i = 0; i < 3; i++) {
        attempt(&rig, false);
    }
    rig_expect(&rig, 0);
}

static struct kafka_member_event *make_request(const struct rig *rig, struct kafka_member_event request)
{
    request.at = rig->now;
    return wmem_memdup(rig->history->scope, &request, sizeof request);
}

static void join(struct rig *rig, int64_t time_ms)
{
    const struct kafka_decoded *message = rig_message(rig, KAFKA_API_JOIN_GROUP, true, time_ms);

    rig->exchange->state->member_event = make_request(rig, (struct kafka_member_event){.rebalance_timeout = 10000});
    rig->detector->on_message(rig->state, message);
}

static void leave(struct rig *rig, int64_t time_ms, const char *reason, bool is_removal)
{
    const struct kafka_decoded *message = rig_message(rig, KAFKA_API_LEAVE_GROUP, true, time_ms);
    const struct kafka_member_event request = {.is_leave = true, .is_removal = is_removal, .reason = reason};

    kafka_decoded_publish(message,
                          (struct kafka_event){KAFKA_EVENT_MEMBER_LEFT, .request = make_request(rig, request)});
}

static void test_one_stated_poll_timeout_suffices(void **state)
{
    struct rig rig = make_rig(*state, &kafka_poll_interval_detector);
    const struct kafka_assigned assigned = {.ref = kafka_partition_to_ref(rig.partition)};

    kafka_list_add(&rig.sender->member->assignment, *state, &assigned, sizeof assigned);
    rig_publish(&rig, KAFKA_API_SYNC_GROUP, 0, (struct kafka_event){.kind = KAFKA_EVENT_ASSIGNMENT_CHANGED});
    leave(&rig, 0, "the consumer is being closed", false);
    leave(&rig, 0, "consumer poll timeout has expired.", true);
    rig_expect(&rig, 0);
    leave(&rig, 0, "consumer poll timeout has expired.", false);
    const struct kafka_finding *finding = rig_expect(&rig, 1);
    assert_string_equal(finding->topic, "orders");
    assert_int_equal(finding->advice, KAFKA_ADVICE_POLL_INTERVAL);
}

static void test_a_consumer_that_keeps_committing_is_not_stuck(void **state)
{
    for (int commits = 2; commits <= 3; commits++) {
        struct rig rig = make_rig(*state, &kafka_poll_interval_detector);
        for (int64_t start = 0; start < 20000; start += 10000) {
            join(&rig, start);
            for (int i = 0; i < commits; i++) {
                publish_offset(&rig, KAFKA_EVENT_OFFSET_COMMITTED, start + i, start + 5000);
            }
            leave(&rig, start + 10000, NULL, false);
        }
        join(&rig, 20000);
        rig_expect(&rig, commits == 2 ? 1 : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_a_loop_that_ends_needs_more_restarts),
        CAPTURE_TEST(test_a_connection_that_closes_later_is_no_restart),
        CAPTURE_TEST(test_one_stated_poll_timeout_suffices),
        CAPTURE_TEST(test_a_consumer_that_keeps_committing_is_not_stuck),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
