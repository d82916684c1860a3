/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks the committed offsets of consumer groups. The results are in kafka_exchange_state.offsets. First pass only. */
#ifndef KAFKA_HISTORY_GROUP_OFFSETS_H
#define KAFKA_HISTORY_GROUP_OFFSETS_H

#include "history/exchange_state.h"

/* An offset that a request commits, or that the coordinator accepted or reported. */
struct kafka_group_offset {
    const struct kafka_group *group; /* NULL only in a request */
    const struct kafka_partition *partition;
    int64_t offset;
    int64_t previous;   /* the group's last known offset before this one, or -1 */
    bool is_superseded; /* a later commit was captured first */
};

/* Tracks an OffsetCommit or TxnOffsetCommit request. Its offsets are in kafka_exchange_state.commits, in wire order. */
void kafka_offsets_track_request(const struct kafka_decoded *message);

/*
 * Tracks an OffsetCommit response or, with a `transaction`, a TxnOffsetCommit response. Transactional offsets are only
 * collected in transaction->offsets, because they take effect when it commits (KIP-98).
 */
void kafka_offsets_track_commit(const struct kafka_decoded *message, struct kafka_transaction *transaction);

/* Tracks an OffsetFetch response. */
void kafka_offsets_track_fetch(const struct kafka_decoded *message);

/* Makes a list of struct kafka_group_offset (may be NULL) current and attaches it to the exchange. */
void kafka_offsets_apply(const struct kafka_decoded *message, wmem_array_t *offsets);

#endif
