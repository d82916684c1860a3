/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that what is known about a partition stays attached to it when its topic's name and ID are linked. */
#include "history/fixture.h"

#include "model/partitions.h"
#include "model/progress.h"

struct rig {
    struct kafka_history *history;
    struct kafka_model *model;
    struct kafka_partition *by_name;
    struct kafka_partition *by_id[2];
    unsigned events[KAFKA_EVENT_CONNECTION_CLOSED + 1];
};

static void count_event(void *rig, const struct kafka_event *event)
{
    ((struct rig *)rig)->events[event->kind]++;
}

static struct rig *make_rig(void **state)
{
    struct rig *rig = wmem_new0(*state, struct rig);

    rig->history = kafka_history_new(*state);
    rig->model = rig->history->model;
    rig->by_name = make_partition(rig->history, "orders", 3);
    for (uint8_t i = 0; i < 2; i++) {
        const uint8_t id[KAFKA_UUID_SIZE] = {7, i};
        rig->by_id[i] =
            kafka_partition_intern(rig->model->topics, &(struct kafka_partition_ref){{id, sizeof id, true}, 3});
    }
    kafka_events_subscribe(rig->model, count_event, rig);
    return rig;
}

static void learn_name_in(const struct rig *rig, int id, const char *cluster)
{
    kafka_topics_add_name(rig->model->topics,
                          &(struct kafka_topic_mapping){rig->by_id[id]->topic->ref.bytes, "orders", 6}, cluster, 50);
}

static void learn_name(const struct rig *rig, int id)
{
    learn_name_in(rig, id, NULL);
}

static void assert_lag(const struct kafka_partition *partition, int64_t committed, uint32_t frame, int64_t lag,
                       uint32_t source)
{
    const struct kafka_log_offset found = kafka_partition_lag(partition, committed, frame);

    assert_int_equal(found.frame, source);
    assert_int_equal(found.offset, lag);
}

static void test_late_name_keeps_identity(void **state)
{
    const struct rig *rig = make_rig(state);

    assert_false(kafka_partitions_equal(rig->by_name, rig->by_id[0]));
    assert_int_equal(kafka_partition_forms(rig->by_id[0]).count, 1);
    learn_name(rig, 0);
    assert_ptr_equal(kafka_partition_resolve(rig->by_id[0]), rig->by_id[0]);
    assert_ptr_equal(kafka_partition_resolve(rig->by_name), rig->by_id[0]);
    assert_ptr_equal(kafka_partition_forms(rig->by_id[0]).all[1], rig->by_name);
    assert_string_equal(kafka_topic_named(rig->by_id[0]->topic)->text, "orders");
    assert_false(kafka_partitions_equal(make_partition(rig->history, "orders", 4), rig->by_id[0]));
}

static void test_recreated_topic_is_new(void **state)
{
    const struct rig *rig = make_rig(state);

    learn_name(rig, 0);
    learn_name(rig, 1);
    learn_name(rig, 0); /* stale metadata */
    assert_false(kafka_partitions_equal(rig->by_id[0], rig->by_id[1]));
    assert_ptr_equal(kafka_partition_resolve(rig->by_name), rig->by_id[1]);
    assert_int_equal(kafka_partition_forms(rig->by_id[0]).count, 1);
    assert_ptr_equal(kafka_topic_named(rig->by_id[0]->topic), rig->by_name->topic);
    assert_ptr_equal(kafka_topic_predecessor(rig->by_id[1]->topic), rig->by_id[0]->topic);
    assert_null(kafka_topic_predecessor(rig->by_id[0]->topic));
}

static void test_name_in_two_clusters(void **state)
{
    const struct rig *rig = make_rig(state);

    learn_name_in(rig, 0, "main");
    learn_name_in(rig, 1, "standby");
    assert_ptr_equal(kafka_partition_resolve(rig->by_id[0]), rig->by_name);
    assert_ptr_equal(kafka_partition_resolve(rig->by_id[1]), rig->by_name);
    assert_int_equal(kafka_partition_forms(rig->by_name).count, 3);
    assert_int_equal(kafka_partition_forms(rig->by_id[0]).count, 2);
    assert_null(kafka_topic_predecessor(rig->by_id[1]->topic));
    kafka_partition_set_watermark(rig->model, rig->by_name, 30, 60);
    assert_lag(rig->by_id[1], 10, 61, 0, 0);
}

static void test_withdrawn_name_does_not_replace_another(void **state)
{
    const struct rig *rig = make_rig(state);

    kafka_topics_infer_name(rig->model->topics, rig->by_id[0]->topic, &rig->by_name->topic->ref, 8);
    kafka_topics_infer_name(rig->model->topics, rig->by_id[1]->topic, &rig->by_name->topic->ref, 9);
    learn_name(rig, 0);
    assert_ptr_equal(kafka_partition_resolve(rig->by_name), rig->by_id[0]);
}

static void test_inferred_name_is_withdrawn(void **state)
{
    const struct rig *rig = make_rig(state);

    kafka_partition_set_watermark(rig->model, rig->by_id[0], 25, 1);
    kafka_topics_infer_name(rig->model->topics, rig->by_id[0]->topic, &rig->by_name->topic->ref, 9);
    assert_ptr_equal(kafka_partition_resolve(rig->by_id[0]), rig->by_name);
    assert_int_equal(kafka_topic_inferred_frame(rig->by_id[0]->topic), 9);
    assert_true(kafka_partition_lag(rig->by_name, 10, 2).is_inferred);
    /* The name turns out to belong to another ID. */
    learn_name(rig, 1);
    assert_false(kafka_partitions_equal(rig->by_name, rig->by_id[0]));
    assert_int_equal(kafka_topic_inferred_frame(rig->by_id[0]->topic), 0);
    assert_lag(rig->by_name, 10, 2, 0, 0);
}

static void test_lag(void **state)
{
    const struct rig *rig = make_rig(state);

    kafka_partition_set_watermark(rig->model, rig->by_id[0], 25, 2);
    kafka_partition_set_watermark(rig->model, rig->by_name, 30, 4);
    kafka_partition_set_watermark(rig->model, rig->by_id[0], 40, 6);
    assert_lag(rig->by_name, 10, 3, 0, 0);
    learn_name(rig, 0);
    assert_lag(rig->by_name, 10, 1, 0, 0);
    assert_lag(rig->by_name, 10, 3, 15, 2);
    assert_lag(rig->by_id[0], 10, 5, 20, 4);
    assert_lag(rig->by_name, 40, 7, 0, 6);
    assert_lag(rig->by_name, 41, 7, 0, 0);
    assert_lag(rig->by_name, -1, 7, 0, 0);
    /* From here on, the name may mean either topic. */
    kafka_partition_set_watermark(rig->model, rig->by_id[1], 12, 8);
    learn_name(rig, 1);
    assert_lag(rig->by_name, 10, 7, 30, 6);
    assert_lag(rig->by_name, 10, 9, 0, 0);
    assert_lag(rig->by_id[1], 10, 9, 2, 8);
    assert_lag(rig->by_id[1], 10, 7, 0, 0);
    kafka_partition_set_watermark(rig->model, rig->by_name, 15, 60);
    assert_lag(rig->by_id[1], 10, 61, 5, 60);
}

static void test_log_end(void **state)
{
    const struct rig *rig = make_rig(state);

    learn_name(rig, 0);
    assert_int_equal(kafka_partition_log_end(rig->by_id[0]).frame, 0);
    kafka_partition_set_written(rig->model, rig->by_name, 20, 1);
    kafka_partition_set_watermark(rig->model, rig->by_id[0], 18, 2);
    assert_int_equal(kafka_partition_log_end(rig->by_id[0]).offset, 20);
    kafka_partition_set_watermark(rig->model, rig->by_id[0], 21, 3);
    assert_int_equal(kafka_partition_log_end(rig->by_name).offset, 21);
}

static const struct kafka_broker_peer brokers[] = {{.known.node.id = 1}, {.known.node.id = 2}};

/* `isr` has a digit for each broker. Frames are a second apart. */
static void update_from(const struct kafka_broker_peer *source, const struct rig *rig,
                        struct kafka_partition *partition, int32_t leader, int32_t epoch, const char *isr,
                        uint32_t frame)
{
    struct builder ids = {.size = 0};

    for (const char *id = isr; *id != '\0'; id++) {
        put32(&ids, *id - '0');
    }
    (void)kafka_partition_update(
        rig->model, partition,
        &(struct kafka_leadership_update){leader, epoch, ids.data, (uint32_t)strlen(isr), source},
        &(struct kafka_frame_time){.frame = frame, .time.secs = frame});
}

static void update(const struct rig *rig, struct kafka_partition *partition, int32_t leader, int32_t epoch,
                   const char *isr, uint32_t frame)
{
    update_from(&brokers[0], rig, partition, leader, epoch, isr, frame);
}

static void test_older_epoch_under_a_name(void **state)
{
    const struct rig *rig = make_rig(state);

    update_from(&brokers[0], rig, rig->by_name, 2, 6, "23", 1);
    update_from(&brokers[1], rig, rig->by_name, 1, 5, "123", 60);
    assert_int_equal(rig->events[KAFKA_EVENT_LEADER_CHANGED] + rig->events[KAFKA_EVENT_ISR_CHANGED], 0);
    /* The topic was recreated: the newer epoch is no longer confirmed, or the same broker has gone back. */
    update_from(&brokers[1], rig, rig->by_name, 1, 1, "123", 61);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->leader, 1);
    update_from(&brokers[1], rig, rig->by_name, 3, 0, "123", 62);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->leader, 3);
}

static void test_metadata_trails_the_log(void **state)
{
    const struct rig *rig = make_rig(state);

    learn_name(rig, 0);
    update(rig, rig->by_name, 1, 5, "123", 100);
    update_from(NULL, rig, rig->by_id[0], 2, -1, "23", 101);
    update(rig, rig->by_name, 1, 5, "123", 102);
    update(rig, rig->by_name, 2, 6, "23", 103);
    update_from(NULL, rig, rig->by_id[0], KAFKA_LEADER_UNKNOWN, -1, "123", 104);
    update(rig, rig->by_name, 2, 6, "23", 163);
    assert_int_equal(rig->events[KAFKA_EVENT_LEADER_CHANGED], 1);
    assert_int_equal(rig->events[KAFKA_EVENT_ISR_CHANGED], 2);
    /* The capture lacks records of the log: the last one is old, or a new leader has a newer epoch. */
    update(rig, rig->by_name, 2, 6, "23", 164);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->isr_count, 2);
    update_from(NULL, rig, rig->by_id[0], KAFKA_LEADER_UNKNOWN, -1, "123", 165);
    update(rig, rig->by_name, 3, 7, "3", 166);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->leader, 3);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->isr_count, 1);
}

static void test_leadership_events(void **state)
{
    const struct rig *rig = make_rig(state);

    assert_int_equal(kafka_partition_leadership(rig->by_name)->leader, KAFKA_LEADER_UNKNOWN);
    update(rig, rig->by_name, 1, 5, "123", 1);
    learn_name(rig, 0);
    update(rig, rig->by_id[0], 1, 5, "321", 2);
    assert_int_equal(rig->events[KAFKA_EVENT_LEADER_CHANGED] + rig->events[KAFKA_EVENT_ISR_CHANGED], 0);
    update(rig, rig->by_id[0], 2, 6, "23", 3);
    update(rig, rig->by_id[0], 1, 5, "123", 4); /* from a broker with stale metadata */
    assert_int_equal(rig->events[KAFKA_EVENT_LEADER_CHANGED], 1);
    assert_int_equal(rig->events[KAFKA_EVENT_ISR_CHANGED], 1);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->leader, 2);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->isr_count, 2);
}

static void test_recreated_topic_inherits_nothing(void **state)
{
    const struct rig *rig = make_rig(state);
    const struct kafka_group *group = make_sender(rig->history, "billing", NULL)->group;

    learn_name(rig, 0);
    update(rig, rig->by_name, 1, 7, "1", 1);
    kafka_partition_set_written(rig->model, rig->by_name, 5000, 2);
    kafka_progress_ensure(rig->model, group, rig->by_name)->committed = (struct kafka_mark){10, {.frame = 3}};
    learn_name(rig, 1);
    assert_int_equal(kafka_partition_leadership(rig->by_id[1])->leader, KAFKA_LEADER_UNKNOWN);
    assert_int_equal(kafka_partition_log_end(rig->by_id[1]).frame, 0);
    assert_int_equal(kafka_group_progress(rig->model, group, rig->by_id[1]).committed.at.frame, 0);
}

/* The first ID in a capture may already be that of a recreated topic. */
static void test_epoch_under_a_name_is_not_compared(void **state)
{
    const struct rig *rig = make_rig(state);

    update(rig, rig->by_name, 1, 7, "1", 1);
    learn_name(rig, 0);
    update(rig, rig->by_id[0], 2, 0, "2", 60);
    assert_int_equal(kafka_partition_leadership(rig->by_name)->leader, 2);
}

static void test_new_leader_may_truncate(void **state)
{
    const struct rig *rig = make_rig(state);

    update(rig, rig->by_name, 1, 0, "1", 1);
    kafka_partition_set_written(rig->model, rig->by_name, 20, 2);
    kafka_partition_set_watermark(rig->model, rig->by_name, 15, 3);
    update(rig, rig->by_name, 2, 1, "2", 4);
    assert_int_equal(kafka_partition_log_end(rig->by_name).offset, 15);
}

static void test_progress_of_both_forms(void **state)
{
    const struct rig *rig = make_rig(state);
    const struct kafka_identity *sender = make_sender(rig->history, "billing", NULL);

    kafka_progress_ensure(rig->model, sender->group, rig->by_name)->committed = (struct kafka_mark){10, {.frame = 2}};
    assert_int_equal(kafka_group_progress(rig->model, sender->group, rig->by_id[0]).committed.at.frame, 0);
    learn_name(rig, 0);
    assert_int_equal(kafka_group_progress(rig->model, sender->group, rig->by_id[0]).committed.offset, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_late_name_keeps_identity),
        CAPTURE_TEST(test_recreated_topic_is_new),
        CAPTURE_TEST(test_inferred_name_is_withdrawn),
        CAPTURE_TEST(test_lag),
        CAPTURE_TEST(test_name_in_two_clusters),
        CAPTURE_TEST(test_withdrawn_name_does_not_replace_another),
        CAPTURE_TEST(test_recreated_topic_inherits_nothing),
        CAPTURE_TEST(test_epoch_under_a_name_is_not_compared),
        CAPTURE_TEST(test_new_leader_may_truncate),
        CAPTURE_TEST(test_log_end),
        CAPTURE_TEST(test_leadership_events),
        CAPTURE_TEST(test_older_epoch_under_a_name),
        CAPTURE_TEST(test_metadata_trails_the_log),
        CAPTURE_TEST(test_progress_of_both_forms),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
