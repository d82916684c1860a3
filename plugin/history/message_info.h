/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The input to the trackers in history/: a message seen in the first pass and its arrival time. */
#ifndef KAFKA_HISTORY_MESSAGE_INFO_H
#define KAFKA_HISTORY_MESSAGE_INFO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/body.h"
#include "net/time.h"

/* Arrival of the first and last bytes of a message. */
struct kafka_arrival {
    nstime_t first;
    struct kafka_frame_time last;
    int64_t zero_window; /* nanoseconds for which the receiver's TCP window was zero during the transfer */
    int64_t overrun; /* nanoseconds from last.time to the frame that shows the message, if its length is too large */
};

struct kafka_message_info {
    struct kafka_frame_time at;
    int16_t api_key;
    bool is_request;
    size_t start; /* offset of the PDU's length prefix in body.cursor.data */
    struct kafka_body body;
    const char *cluster; /* ID, as far as known on arrival, or NULL; only for the trackers */
};

#endif
