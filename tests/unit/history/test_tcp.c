/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the records of TCP connections and their range sets. */
#include "fixture.h"

#include "net/connections.h"
#include "net/track/track.h"

#define SIZE 512

static void test_ranges_match_a_bitmap(void **state)
{
    struct kafka_ranges ranges = {0};
    bool is_set[SIZE + 16] = {false};

    for (int64_t i = 0; i < 200; i++) {
        const struct kafka_tcp_span span = {i * 197 % SIZE, i * 197 % SIZE + i % 9};
        kafka_ranges_add(&ranges, *state, span);
        memset(&is_set[span.start], true, (size_t)(span.end - span.start));
        for (int64_t at = sizeof is_set - 1, gap = at, bytes = 0; at >= 0; at--) {
            gap = is_set[at] ? gap : at;
            bytes += is_set[at];
            assert_int_equal(kafka_ranges_next_gap(&ranges, at), gap);
            assert_int_equal(kafka_ranges_overlap(&ranges, (struct kafka_tcp_span){at, sizeof is_set}), bytes);
        }
    }
}

static void test_ranges_limit_insertions_at_the_start(void **state)
{
    struct kafka_ranges ranges = {0};

    for (int64_t i = 100000; i > 0; i -= 2) {
        kafka_ranges_add(&ranges, *state, (struct kafka_tcp_span){i, i + 1});
    }
    assert_int_equal(ranges.count, KAFKA_RANGES_REACH + 1);
}

static struct kafka_tcp_flow *track(struct kafka_tcp_connections *all, uint32_t frame, bool by_client, uint8_t flags,
                                    uint32_t sequence, uint32_t length)
{
    const struct kafka_endpoint ends[] = {{{10, 0, 0, 2}, 4, 9092}, {{10, 0, 0, 1}, 4, 50000}};
    const struct kafka_tcp_segment segment = {
        .at = {frame, {.secs = frame / 10}},
        .source = ends[by_client],
        .destination = ends[!by_client],
        .flags = flags,
        .sequence = sequence,
        .length = length,
    };

    return kafka_tcp_track(all, &segment);
}

static void test_refused_attempt_and_reused_ports(void **state)
{
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);
    const struct kafka_tcp_flow *client = track(all, 1, true, KAFKA_TCP_SYN, 100, 0);

    track(all, 2, true, KAFKA_TCP_SYN, 100, 0);  /* a copy from another interface */
    track(all, 10, true, KAFKA_TCP_SYN, 100, 0); /* a second later */
    track(all, 11, false, KAFKA_TCP_RST | KAFKA_TCP_ACK, 0, 0);
    assert_ptr_equal(all->newest->client, client);
    assert_int_equal(client->syn.frame, 1);
    assert_int_equal(client->syn_count, 2);
    assert_int_equal(kafka_tcp_peer(client)->syn.frame, 0);
    assert_int_equal(kafka_tcp_peer(client)->rst.frame, 11);
    assert_ptr_equal(track(all, 12, true, KAFKA_TCP_SYN, 900, 0)->tcp->previous, client->tcp);
}

static void test_keep_alive_is_not_a_retransmission(void **state)
{
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);
    const struct kafka_tcp_flow *flow = track(all, 1, true, 0, UINT32_MAX - 9, 30);

    track(all, 2, true, 0, UINT32_MAX - 9, 30);
    track(all, 3, true, 0, 19, 1);
    assert_int_equal(flow->delivery.last_retransmission.frame, 2);
    assert_int_equal(flow->last.frame, 3);
    assert_int_equal(flow->defects.late.count, 0);
}

static void test_offsets_beyond_4_gib(void **state)
{
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);

    for (uint32_t i = 0; i < 100000; i++) {
        track(all, i + 1, true, 0, i * 60000, 60000);
    }
    assert_int_equal(kafka_ranges_next_gap(&all->newest->flows[0].captured, 0), INT64_C(6000000000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_ranges_match_a_bitmap),
        CAPTURE_TEST(test_ranges_limit_insertions_at_the_start),
        CAPTURE_TEST(test_refused_attempt_and_reused_ports),
        CAPTURE_TEST(test_keep_alive_is_not_a_retransmission),
        CAPTURE_TEST(test_offsets_beyond_4_gib),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
