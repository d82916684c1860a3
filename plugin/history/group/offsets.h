/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the committed offsets of consumer groups. The results are in kafka_exchange_state.offsets. First pass only. */
#ifndef KAFKA_HISTORY_GROUP_OFFSETS_H
#define KAFKA_HISTORY_GROUP_OFFSETS_H

#include "history/exchange_state.h"

/* A committed offset that the coordinator accepted or reported. */
struct kafka_group_offset {
    const char *group; /* may be invalid UTF-8 */
    struct kafka_topic_partition topic_partition;
    int64_t offset;
    int64_t previous; /* the group's last known offset before this one, or -1 */
};

/*
 * Tracks an OffsetCommit response or, with a `transaction`, a TxnOffsetCommit response. Transactional offsets are only
 * collected in transaction->offsets, because they take effect when it commits (KIP-98).
 */
void kafka_offsets_track_commit(const struct kafka_tracking *tracking, struct kafka_transaction *transaction);

/* Tracks an OffsetFetch response. */
void kafka_offsets_track_fetch(const struct kafka_tracking *tracking);

/* Makes a list of struct kafka_group_offset (may be NULL) current and attaches it to the exchange. */
void kafka_offsets_apply(const struct kafka_tracking *tracking, wmem_array_t *offsets);

#endif
