/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks the PDUs on standard input, and prints the events and then the work of each group, as lines of JSON.
 *
 * Each PDU follows a header of big-endian numbers: connection (4 bytes), frame (4), time in nanoseconds (8), and
 * whether it is a request (1). All connections come from one address. Names must not need escaping.
 */
#include <inttypes.h>
#include <stdio.h>

#include "history/pairing/pending.h"
#include "history/track.h"
#include "model/partitions.h"
#include "model/progress.h"

#define HEADER_SIZE 17

static const char *const kinds[] = {"write", "committed", "fetched",  "acknowledged", "joined",
                                    "left",  "evicted",   "assigned", "rebalanced",   "leader",
                                    "isr",   "listed",    "unlisted", "closed"};
G_STATIC_ASSERT(G_N_ELEMENTS(kinds) == KAFKA_EVENT_CONNECTION_CLOSED + 1);

static void print_text(const char *key, const char *text)
{
    if (text != NULL) {
        printf(", \"%s\": \"%s\"", key, text);
    }
}

static void print_number(const char *key, int64_t number)
{
    printf(", \"%s\": %" PRId64, key, number);
}

static void print_partition(const struct kafka_partition *partition)
{
    if (partition != NULL && partition->topic != NULL) {
        print_text("topic", kafka_topic_named(partition->topic)->text);
        print_number("partition", partition->index);
    }
}

static void print_details(const struct kafka_event *event)
{
    switch (event->kind) {
    case KAFKA_EVENT_WRITE_ACKNOWLEDGED:
        print_number("first", event->write.first);
        print_number("end", event->write.end);
        break;
    case KAFKA_EVENT_OFFSET_COMMITTED:
        print_number("offset", event->offset.value);
        break;
    case KAFKA_EVENT_REBALANCE_COMPLETED:
        print_number("members", event->group->active.length);
        print_number("epoch", event->rebalance.epoch);
        print_number("duration", event->rebalance.duration);
        if (event->rebalance.cause != NULL) {
            print_text("cause", event->rebalance.cause->is_leave ? "leave" : "join");
            print_text("cause_member", event->rebalance.cause->member);
        }
        break;
    case KAFKA_EVENT_LEADER_CHANGED:
        print_number("from", event->previous->leader);
        print_number("to", kafka_partition_leadership(event->partition)->leader);
        break;
    default:
        break;
    }
}

/* Also adds the event's partition to the set `partitions`. */
static void print_event(void *partitions, const struct kafka_event *event)
{
    printf("{\"kind\": \"%s\"", kinds[event->kind]);
    print_number("frame", event->at.frame);
    print_text("group", event->group != NULL ? event->group->id : NULL);
    print_text("member", event->member != NULL ? event->member->id : NULL);
    print_partition(event->partition);
    print_details(event);
    puts("}");
    if (event->partition != NULL) {
        g_hash_table_add(partitions, (void *)event->partition);
    }
}

static void print_mark(const char *key, struct kafka_mark mark)
{
    if (mark.at.frame != 0) {
        print_number(key, mark.offset);
    }
}

static void print_work(const struct kafka_model *model, const struct kafka_group *group,
                       const struct kafka_partition *partition)
{
    const struct kafka_progress progress = kafka_group_progress(model, group, partition);

    printf("{\"kind\": \"work\"");
    print_text("group", group->id);
    print_number("type", group->type);
    print_number("members", group->active.length);
    print_partition(partition);
    print_text("owner", progress.owner != NULL ? progress.owner->id : NULL);
    print_mark("committed", progress.committed);
    print_number("log_end", kafka_partition_log_end(partition).offset);
    print_number("acquired", progress.acquired);
    print_number("released", progress.released);
    print_number("rejected", progress.rejected);
    puts("}");
}

static void print_groups(const struct kafka_model *model, GHashTable *partitions)
{
    wmem_list_t *names = wmem_map_get_keys(model->scope, model->groups);

    for (wmem_list_frame_t *name = wmem_list_head(names); name != NULL; name = wmem_list_frame_next(name)) {
        GHashTableIter iterator;
        void *partition;
        for (g_hash_table_iter_init(&iterator, partitions); g_hash_table_iter_next(&iterator, &partition, NULL);) {
            print_work(model, wmem_map_lookup(model->groups, wmem_list_frame_data(name)), partition);
        }
    }
}

static void track(struct kafka_history *history, struct kafka_connection *connection, const uint8_t *header,
                  size_t size)
{
    uint64_t time = kafka_load64(header + 8);
    const struct kafka_frame_time now = {kafka_load32(header + 4),
                                         {(time_t)(time / 1000000000), (int)(time % 1000000000)}};
    bool is_request = header[HEADER_SIZE - 1] != 0;
    const struct kafka_received_pdu received = {
        .connection = connection,
        .pdu = kafka_pdu_store(connection, now.frame, is_request ? KAFKA_PDU_REQUEST : KAFKA_PDU_RESPONSE, 0),
        .arrival = {.first = now.time, .last = now},
        .bytes = {header + HEADER_SIZE, KAFKA_LENGTH_SIZE, size, size},
        .to_broker = is_request,
    };

    received.pdu->exchange = is_request ? kafka_connection_add_request(connection, &now, &received.bytes)
                                        : kafka_pending_match_response(connection, now.frame, 0, &received.bytes);
    (void)kafka_track(history, history->scope, &received);
}

int main(void)
{
    wmem_init(); /* seeds the hash tables */
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    struct kafka_history *history = kafka_history_new(scope);
    wmem_tree_t *connections = wmem_tree_new(scope);
    GHashTable *partitions = g_hash_table_new(g_direct_hash, g_direct_equal);
    uint8_t start[HEADER_SIZE + KAFKA_LENGTH_SIZE];

    kafka_events_subscribe(history->model, print_event, partitions);
    while (fread(start, sizeof start, 1, stdin) == 1) {
        size_t length = kafka_load32(start + HEADER_SIZE);
        uint8_t *bytes = memcpy(wmem_alloc(scope, sizeof start + length), start, sizeof start);
        struct kafka_connection *connection = wmem_tree_lookup32(connections, kafka_load32(start));
        if (fread(bytes + sizeof start, length, 1, stdin) != 1) {
            break;
        }
        if (connection == NULL) {
            connection = kafka_connection_new(scope);
            connection->client_endpoint = (struct kafka_endpoint){.address = {10, 0, 0, 1}, .length = 4};
            wmem_tree_insert32(connections, kafka_load32(start), connection);
        }
        track(history, connection, bytes, KAFKA_LENGTH_SIZE + length);
    }
    if (history->model->groups != NULL) {
        print_groups(history->model, partitions);
    }
    printf("{\"kind\": \"dropped\", \"count\": %" PRIu64 "}\n", history->findings_dropped);
    g_hash_table_destroy(partitions);
    wmem_destroy_allocator(scope);
    wmem_cleanup();
    return 0;
}
