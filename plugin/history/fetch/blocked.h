/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks consumers that an open transaction blocks. With read_committed, a broker returns records only below the last
 * stable offset, which is where the oldest open transaction starts (KIP-98). Short blocks are normal.
 */
#ifndef KAFKA_HISTORY_FETCH_BLOCKED_H
#define KAFKA_HISTORY_FETCH_BLOCKED_H

#include "history/exchange_state.h"

/* A consumer's progress in one partition after a Fetch response. */
struct kafka_read_progress {
    int64_t position; /* next offset to fetch; -1 if unknown, but nothing was available there */
    int64_t last_stable_offset;
    int64_t high_watermark;
};

/* The period in which one connection waited at one last stable offset. All are listed in kafka_history.blocks. */
struct kafka_block {
    const struct kafka_partition *partition; /* the topic as fetched, by name or by ID */
    const struct kafka_exchange *exchange;   /* the first blocked Fetch, which identifies the client */
    struct kafka_read_progress progress;     /* in the latest response that listed the partition as blocked */
    struct kafka_frame_time first;           /* first response that showed the block */
    struct kafka_frame_time last;            /* latest response that confirmed it */
    uint32_t end_frame;                      /* response that showed its end, or 0; the consumer may also have left */
    bool is_queued;                          /* in its connection's queue of blocks that may still be current */
};

/* Value of kafka_blocked_fetch.offset in a response that lists no partitions because nothing changed. */
#define KAFKA_BLOCK_UNCHANGED 0

/* A block as of one response; an element of kafka_exchange_state.blocked. */
struct kafka_blocked_fetch {
    size_t offset; /* byte offset of the records field in the PDU; the key for kafka_list_find() */
    const struct kafka_block *block;
    int64_t waiting;   /* offsets below the high watermark that the consumer cannot read */
    nstime_t duration; /* since block->first */
};

/*
 * Begins, extends or ends the block of one partition in a response to a read_committed request. `offset` is the byte
 * offset of its records field in the PDU. The last stable offset and the high watermark must not be negative. First
 * pass only.
 */
void kafka_blocked_track_partition(const struct kafka_decoded *message, const struct kafka_partition *partition,
                                   size_t offset, const struct kafka_read_progress *progress);

/*
 * Call after the partitions of a complete, successful response to a read_committed request. Incremental responses omit
 * unchanged partitions (KIP-227), so this confirms the connection's oldest block if the session still fetches the same
 * offset. Only the oldest is confirmed, to keep the cost per response constant. First pass only.
 */
void kafka_blocked_track_unchanged(const struct kafka_decoded *message, bool has_partitions);

#endif
