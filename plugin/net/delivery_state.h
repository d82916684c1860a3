/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How well the network has delivered the data of a TCP flow. Maintained by track/delivery.h. */
#ifndef KAFKA_NET_DELIVERY_STATE_H
#define KAFKA_NET_DELIVERY_STATE_H

#include <stdbool.h>

#include "net/periods.h"

/* Reasons for which data reached its receiver late. */
enum kafka_tcp_delay_kind {
    KAFKA_TCP_DELAY_LOSS,        /* acknowledged only after a retransmission */
    KAFKA_TCP_DELAY_LATE_ACK,    /* acknowledged after KAFKA_TCP_LATE_ACK or more, without a retransmission */
    KAFKA_TCP_DELAY_ZERO_WINDOW, /* the receiver's window was zero */
    KAFKA_TCP_DELAY_KINDS,
};

/* An ACK counts as late after this time, which exceeds any common round trip plus a delayed ACK. */
#define KAFKA_TCP_LATE_ACK (1000 * KAFKA_MILLISECOND)

/* The delays of one kind that have ended. Durations are in nanoseconds. */
struct kafka_tcp_delays {
    uint32_t count;
    uint32_t longest_frame;
    int64_t total; /* saturates */
    int64_t longest;
    struct kafka_frame_time first; /* start of the first delay */
    struct kafka_frame_time last;  /* end of the latest one */
};

/* Measures the time from data to its acknowledgment, for one burst of segments at a time. */
struct kafka_tcp_timer {
    struct kafka_frame_time start; /* frame 0 if no data is being timed */
    struct kafka_frame_time next;  /* start of the latest burst that was not timed */
    int64_t end;                   /* stream offset after the timed data */
    bool is_late;                  /* the latest measurement was a late ACK */
};

/* Counts the segments with data that was sent before. Read it with kafka_tcp_retransmissions(). */
struct kafka_tcp_resent {
    uint32_t count;
    uint32_t copies;             /* segments in `count` that may be duplicates from another interface */
    uint32_t newest_timestamp;   /* TCP timestamp of the segment that was sent last, or 0 */
    nstime_t newest_time;        /* capture time of the segment that was sent last */
    int64_t newest_end;          /* stream offset after the segment that was sent last */
    struct kafka_frame_time gap; /* the segment that opened the oldest unfilled gap */
    uint32_t gap_timestamp;      /* TCP timestamp of the segment that opened the latest gap, or 0 */
};

/* The delivery of a flow's data. Must be zero-initialized. */
struct kafka_tcp_delivery {
    struct kafka_frame_time last_retransmission;
    struct kafka_frame_time progress;   /* since when the first unacknowledged byte has been outstanding */
    struct kafka_frame_time hole_since; /* `progress` before the latest ACK that ended a long wait */
    int64_t hole;                       /* the offset that was waited for, whose retransmission may follow */
    nstime_t hole_ack;                  /* time of the ACK that ended the wait for `hole` */
    struct kafka_periods losses;        /* each from `progress` to a retransmission of the awaited byte */
    uint32_t loss_frame;                /* the latest retransmission in `losses` */
    uint32_t loss_length;               /* payload bytes of `loss_frame` */
    uint32_t max_length;                /* payload bytes of the largest segment */
    uint32_t max_delivered;             /* `max_length` when all data was last acknowledged */
    struct kafka_frame_time delivered;  /* latest ACK without data that covered the last outstanding data */
    uint32_t delivered_frame;           /* the last frame with data that `delivered` covered */
    struct kafka_tcp_timer timer;
    struct kafka_tcp_resent resent;
    struct kafka_tcp_delays *delays; /* indexed by enum kafka_tcp_delay_kind; NULL until there is one */
};

/* The receive window that a flow's sender advertises. Must be zero-initialized. */
struct kafka_tcp_window {
    struct kafka_frame_time zero_since; /* set while it is zero */
    uint64_t zero_total;                /* finished zero-window periods, in nanoseconds */
    bool has_scale;                     /* the latest SYN has the window scale option */
    bool lacks_scale;                   /* the latest SYN was captured in full and lacks the option */
};

/* Minimum wait for a loss. A quicker repeat may be reordering, duplicate capture or a delayed ACK (40 ms on Linux). */
#define KAFKA_TCP_MIN_LOSS_TIME (50 * KAFKA_MILLISECOND)

#endif
