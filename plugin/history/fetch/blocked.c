/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/blocked.h"

#include "containers/list.h"
#include "containers/hash.h"

struct kafka_connection_blocks {
    wmem_map_t *current; /* struct kafka_partition → struct kafka_block that has not ended */
    wmem_queue_t *queue; /* struct kafka_block that may still be in the fetch session, oldest first */
};

static struct kafka_connection_blocks *ensure_blocks(const struct kafka_decoded *message)
{
    wmem_allocator_t *scope = message->history->scope;
    struct kafka_connection *connection = message->connection;

    if (connection->blocks == NULL) {
        connection->blocks = wmem_new(scope, struct kafka_connection_blocks);
        connection->blocks->current = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
        connection->blocks->queue = wmem_queue_new(scope);
    }
    return connection->blocks;
}

static struct kafka_block *begin_block(const struct kafka_decoded *message, const struct kafka_partition *partition)
{
    struct kafka_history *history = message->history;
    struct kafka_block *block = wmem_new(history->scope, struct kafka_block);

    *block = (struct kafka_block){
        .partition = partition,
        .exchange = message->exchange,
        .first = message->info.at,
    };
    wmem_map_insert(message->connection->blocks->current, partition, block);
    kafka_list_add(&history->blocks, history->scope, &block, sizeof(struct kafka_block *));
    return block;
}

/* Returns the number of offsets withheld from the consumer, or 0 if it still has others to read. */
static int64_t count_waiting(const struct kafka_read_progress *progress)
{
    int64_t position = progress->position >= 0 ? progress->position : progress->last_stable_offset;

    return position >= progress->last_stable_offset ? MAX(progress->high_watermark - position, 0) : 0;
}

static void add_to_response(const struct kafka_decoded *message, const struct kafka_block *block, size_t offset)
{
    struct kafka_blocked_fetch fetch = {.offset = offset, .block = block, .waiting = count_waiting(&block->progress)};

    nstime_delta(&fetch.duration, &message->info.at.time, &block->first.time);
    kafka_list_add(&message->exchange->state->blocked, message->history->scope, &fetch, sizeof fetch);
}

void kafka_blocked_track_partition(const struct kafka_decoded *message, const struct kafka_partition *partition,
                                   size_t offset, const struct kafka_read_progress *progress)
{
    bool is_blocked = count_waiting(progress) > 0;

    if (partition->topic == NULL || (!is_blocked && message->connection->blocks == NULL)) {
        return;
    }

    struct kafka_connection_blocks *blocks = ensure_blocks(message);
    struct kafka_block *block = wmem_map_lookup(blocks->current, partition);
    if (block != NULL && (!is_blocked || block->progress.last_stable_offset != progress->last_stable_offset)) {
        block->end_frame = message->info.at.frame;
        wmem_map_remove(blocks->current, partition);
        block = NULL;
    }
    if (!is_blocked) {
        return;
    }
    if (block == NULL) {
        block = begin_block(message, partition);
    }
    block->progress = *progress;
    block->last = message->info.at;
    /* Queue the block for kafka_blocked_track_unchanged(), because later responses may omit its partition. */
    if (!block->is_queued) {
        block->is_queued = true;
        wmem_queue_push(blocks->queue, block);
    }
    add_to_response(message, block, offset);
}

static bool is_still_fetched(const struct kafka_decoded *message, const struct kafka_block *block)
{
    const struct kafka_sessions *sessions = message->history->sessions;
    const struct kafka_session_snapshot *session = message->exchange->state->fetch.session;
    int64_t fetch_offset;

    return session != NULL && kafka_session_find_added_frame(sessions, session, block->partition) != 0 &&
           kafka_sessions_fetch_offset(sessions, session, NULL, block->partition, &fetch_offset) &&
           fetch_offset == block->progress.position;
}

void kafka_blocked_track_unchanged(const struct kafka_decoded *message, bool has_partitions)
{
    const struct kafka_connection_blocks *blocks = message->connection->blocks;

    while (blocks != NULL && wmem_queue_count(blocks->queue) > 0) {
        struct kafka_block *block = wmem_queue_peek(blocks->queue);
        bool is_listed = has_partitions && block->last.frame == message->info.at.frame;
        if (block->end_frame == 0 && (is_listed || is_still_fetched(message, block))) {
            block->last = message->info.at;
            if (!has_partitions) {
                add_to_response(message, block, KAFKA_BLOCK_UNCHANGED);
            }
            return;
        }
        block->is_queued = false;
        (void)wmem_queue_pop(blocks->queue);
    }
}
