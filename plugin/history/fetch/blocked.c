/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/blocked.h"

#include "containers/list.h"

struct kafka_connection_blocks {
    wmem_map_t *current; /* struct kafka_topic_partition → struct kafka_block that has not ended */
    wmem_queue_t *queue; /* struct kafka_block that may still be in the fetch session, oldest first */
};

static struct kafka_connection_blocks *ensure_blocks(const struct kafka_tracking *tracking)
{
    wmem_allocator_t *scope = tracking->history->scope;
    struct kafka_connection *connection = tracking->connection;

    if (connection->blocks == NULL) {
        connection->blocks = wmem_new(scope, struct kafka_connection_blocks);
        connection->blocks->current = wmem_map_new(scope, kafka_topic_partition_hash, kafka_topic_partitions_equal);
        connection->blocks->queue = wmem_queue_new(scope);
    }
    return connection->blocks;
}

static struct kafka_block *begin_block(const struct kafka_tracking *tracking, const struct kafka_topic_partition *key)
{
    struct kafka_history *history = tracking->history;
    struct kafka_block *block = wmem_new(history->scope, struct kafka_block);

    *block = (struct kafka_block){
        .topic_partition = *key,
        .connection = tracking->connection,
        .exchange = tracking->exchange,
        .first = tracking->info.at,
    };
    wmem_map_insert(tracking->connection->blocks->current, &block->topic_partition, block);
    kafka_list_add(&history->blocks, history->scope, &block, sizeof(struct kafka_block *));
    return block;
}

/* Returns the number of offsets withheld from the consumer, or 0 if it still has others to read. */
static int64_t count_waiting(const struct kafka_read_progress *progress)
{
    int64_t position = progress->position >= 0 ? progress->position : progress->last_stable_offset;

    return position >= progress->last_stable_offset ? MAX(progress->high_watermark - position, 0) : 0;
}

static void add_to_response(const struct kafka_tracking *tracking, const struct kafka_block *block, size_t offset)
{
    struct kafka_blocked_fetch fetch = {.offset = offset, .block = block, .waiting = count_waiting(&block->progress)};

    nstime_delta(&fetch.duration, &tracking->info.at.time, &block->first.time);
    kafka_list_add(&tracking->exchange->state->blocked, tracking->history->scope, &fetch, sizeof fetch);
}

void kafka_blocked_track_partition(const struct kafka_tracking *tracking, const struct kafka_partition_ref *ref,
                                   size_t offset, const struct kafka_read_progress *progress)
{
    bool is_blocked = count_waiting(progress) > 0;

    if (ref->topic.bytes == NULL || (!is_blocked && tracking->connection->blocks == NULL)) {
        return;
    }
    const struct kafka_topic_partition key = {kafka_topic_intern(tracking->history->topics, &ref->topic),
                                              ref->partition};
    struct kafka_connection_blocks *blocks = ensure_blocks(tracking);
    struct kafka_block *block = wmem_map_lookup(blocks->current, &key);
    if (block != NULL && (!is_blocked || block->progress.last_stable_offset != progress->last_stable_offset)) {
        block->end_frame = tracking->info.at.frame;
        wmem_map_remove(blocks->current, &key);
        block = NULL;
    }
    if (!is_blocked) {
        return;
    }
    block = block != NULL ? block : begin_block(tracking, &key);
    block->progress = *progress;
    block->last = tracking->info.at;
    if (!block->is_queued) {
        block->is_queued = true;
        wmem_queue_push(blocks->queue, block);
    }
    add_to_response(tracking, block, offset);
}

static bool is_still_fetched(const struct kafka_tracking *tracking, const struct kafka_block *block)
{
    const struct kafka_partition_ref ref = {.topic = block->topic_partition.topic->ref,
                                            .partition = block->topic_partition.partition};
    const struct kafka_sessions *sessions = tracking->history->sessions;
    const struct kafka_session_snapshot *session = tracking->exchange->state->fetch.session;
    int64_t fetch_offset;

    return session != NULL && kafka_session_find_added_frame(sessions, session, &ref.topic, ref.partition) != 0 &&
           kafka_sessions_fetch_offset(sessions, session, NULL, &ref, &fetch_offset) &&
           fetch_offset == block->progress.position;
}

void kafka_blocked_track_unchanged(const struct kafka_tracking *tracking, bool has_partitions)
{
    const struct kafka_connection_blocks *blocks = tracking->connection->blocks;

    while (blocks != NULL && wmem_queue_count(blocks->queue) > 0) {
        struct kafka_block *block = wmem_queue_peek(blocks->queue);
        bool is_listed = has_partitions && block->last.frame == tracking->info.at.frame;
        if (block->end_frame == 0 && (is_listed || is_still_fetched(tracking, block))) {
            block->last = tracking->info.at;
            if (!has_partitions) {
                add_to_response(tracking, block, KAFKA_BLOCK_UNCHANGED);
            }
            return;
        }
        block->is_queued = false;
        (void)wmem_queue_pop(blocks->queue);
    }
}
