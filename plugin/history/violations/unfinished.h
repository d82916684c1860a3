/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages that stop early although the capture has lost nothing. Their sender stalled, or their length is wrong. */
#ifndef KAFKA_HISTORY_VIOLATIONS_UNFINISHED_H
#define KAFKA_HISTORY_VIOLATIONS_UNFINISHED_H

#include "history/connection.h"

struct kafka_unfinished {
    const struct kafka_exchange *exchange; /* NULL if the bytes do not identify the message */
    uint32_t announced;                    /* value of the length prefix; valid only with an exchange */
    int64_t received;                      /* bytes after the length prefix; -1 if unknown, as over TLS */
    struct kafka_frame_time at;            /* of the last bytes */
    int64_t silence;                       /* nanoseconds for which the sender could have continued */
    bool is_unsent; /* a later packet from the sender shows that the network has not lost the rest */
};

/*
 * Describes the message at the end of one direction if its sender has stopped in it, although TCP did not hold it back
 * and the capture has lost nothing. Returns false otherwise. Any pass.
 */
bool kafka_find_unfinished(const struct kafka_connection *connection, bool to_broker,
                           struct kafka_unfinished *unfinished);

/* Returns a clause such as "22 bytes were announced and 18 sent", allocated in `scope`. */
const char *kafka_describe_unfinished(wmem_allocator_t *scope, const struct kafka_unfinished *unfinished);

#endif
