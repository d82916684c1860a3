/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages that stop early although the capture has lost nothing. Their sender stalled, or their length is wrong. */
#ifndef KAFKA_HISTORY_UNFINISHED_H
#define KAFKA_HISTORY_UNFINISHED_H

#include "history/connection.h"

struct kafka_unfinished {
    bool is_request;
    uint32_t announced;         /* value of the length prefix */
    int64_t received;           /* bytes after the length prefix; -1 if unknown, as over TLS */
    struct kafka_frame_time at; /* of the last bytes */
    int64_t silence;            /* nanoseconds from then until the connection or the capture ended */
    bool has_stopped;           /* nothing held the sender back, and it had the time to send more */
    bool is_unsent;             /* it has stopped, and a later packet from it shows that the network has lost nothing */
};

/*
 * Describes the request or response of `exchange` if it is incomplete, but no bytes of its sender are missing from the
 * capture. Returns false otherwise. Any pass.
 */
bool kafka_find_unfinished(const struct kafka_connection *connection, const struct kafka_exchange *exchange,
                           struct kafka_unfinished *unfinished);

/* Returns a clause such as "22 bytes were announced and 18 sent", allocated in `scope`. */
const char *kafka_describe_unfinished(wmem_allocator_t *scope, const struct kafka_unfinished *unfinished);

#endif
