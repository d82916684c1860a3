/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How long each side of a TCP connection waits for the other's data. This needs no decoding, so it also suits TLS. */
#ifndef KAFKA_NET_WAITS_H
#define KAFKA_NET_WAITS_H

#include <stdbool.h>

#include "net/periods.h"

/* A response that is this much later than expected is a stall. A write can take 4 s during a leader change. */
#define KAFKA_MIN_STALL (5000 * KAFKA_MILLISECOND)

/* Whether an endpoint sent data during a period. */
enum kafka_silence_kind {
    KAFKA_NOT_SILENT,
    KAFKA_SILENT_HOST,    /* nothing arrived, so the host may have been unreachable */
    KAFKA_SILENT_PROCESS, /* no data arrived, but the host's TCP responded */
};

/* The endpoints that serve one TLS server name. */
struct kafka_name_use {
    const struct kafka_tcp_flow *latest;          /* the latest flow that sent data */
    const struct kafka_tcp_source *concurrent[2]; /* the latest two at different addresses that took turns; or NULL */
};

/* When an endpoint sent data, on any of its connections. Must be zero-initialized. */
struct kafka_tcp_source {
    struct kafka_tcp_flow *latest;         /* its flow in the connection that started last */
    const struct kafka_tcp_flow *measured; /* the latest flow to it with a measured round trip, or NULL */
    bool has_sent;
    bool is_plaintext;            /* it has sent a Kafka message without TLS */
    bool may_accept_proxy_header; /* it has served a connection with a PROXY header, or whose start is missing */
    bool may_accept_no_name;      /* it has served a connection without a known TLS server name */
    nstime_t last_data;
    struct kafka_period silence;          /* the latest long silence that has ended */
    bool was_alive;                       /* a packet without data arrived in the middle of `silence` */
    struct kafka_frame_time sign_of_life; /* the first packet without data well into the ongoing silence */
    bool is_interrupted;        /* since its latest data, it has closed a connection or failed to accept one */
    uint32_t restarts;          /* times that it served a new connection after an interruption of at least a second */
    wmem_map_t *by_name;        /* interned TLS server name → struct kafka_tcp_source of its connections; or NULL */
    const char *sole_name;      /* the key if there is exactly one; otherwise NULL */
    struct kafka_name_use *use; /* endpoints with the same name; valid in a `by_name` value or with a `sole_name` */
};

/* The time from a flow's first data after the peer's to the peer's next data. */
struct kafka_tcp_wait {
    struct kafka_frame_time start;   /* frame 0 if there is no such wait */
    struct kafka_frame_time end;     /* frame 0 while it lasts */
    uint32_t bursts;                 /* as in struct kafka_tcp_burst */
    enum kafka_silence_kind silence; /* of the peer, on all its connections; set at the end */
};

/* The waits of one flow, except those that end after a gap in the capture. Must be zero-initialized. */
struct kafka_tcp_waits {
    struct kafka_tcp_wait current;
    struct kafka_tcp_wait longest; /* the longest completed wait */
    int64_t awaited;               /* stream offset of the peer's next data */
    uint32_t count;                /* completed waits */
    uint32_t long_count;           /* completed waits of at least a second */
};

/* New payload of one flow. */
struct kafka_tcp_data {
    struct kafka_frame_time at;
    int64_t start;    /* its stream offset */
    int64_t peer_end; /* the stream offset of the peer's next data */
    bool starts_burst;
};

/* Updates the waits of the sender and the receiver. `source` is the sender's, before this data. */
void kafka_tcp_track_waits(struct kafka_tcp_waits *sender, struct kafka_tcp_waits *receiver,
                           const struct kafka_tcp_source *source, const struct kafka_tcp_data *data);

/* Tracks a packet with new payload. `is_first` is true for the first one of a new connection. */
void kafka_tcp_track_source(struct kafka_tcp_source *source, const struct kafka_frame_time *now, bool is_first);

/* Tracks a packet without payload, other than an RST. */
void kafka_tcp_track_sign_of_life(struct kafka_tcp_source *source, const struct kafka_frame_time *now);

/* Returns whether an endpoint was silent during most of a period that reaches up to the current packet. */
enum kafka_silence_kind kafka_tcp_find_silence(const struct kafka_tcp_source *source, struct kafka_period period);

#endif
