/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the TLS records of a TCP connection show. Maintained by tls.h. */
#ifndef KAFKA_NET_TLS_STATE_H
#define KAFKA_NET_TLS_STATE_H

#include "net/time.h"
#include "wire/tls.h"

struct kafka_tcp_flow;

/* How far the TLS dissector has received a flow in order (host/tls_order.h). Positions are stream offsets. */
struct kafka_tls_order {
    uint32_t frame;                  /* latest segment with payload that may be TLS */
    int64_t start;                   /* start of that segment */
    int64_t hello_end;               /* end of the record with the first hello; 0 if unknown */
    int64_t delivered;               /* end of the bytes that TCP has passed on */
    int64_t contiguous;              /* first byte that has not been captured */
    int64_t end;                     /* end of the highest captured segment */
    int64_t unordered_end;           /* `end` when a segment was last dissected without ordering */
    struct kafka_frame_time overdue; /* first segment that had to wait for acknowledged bytes; frame 0 if none */
    bool is_on;                      /* the latest segment was ordered */
    bool is_past_opening;            /* Kafka data should have been decrypted by now */
    bool is_abandoned;               /* a gap is permanent */
};

/* The records that one side sent. An event that was not captured has frame 0. */
struct kafka_tls_flow {
    struct kafka_frame_time finished; /* first encrypted record other than an alert */
    struct kafka_frame_time alert;    /* first closing alert that no other kind of record followed */
    int alert_code;                   /* of `alert`; -1 if it was not decrypted */
    bool is_alert_inferred;           /* `alert` was recognized only by its length */
    bool has_hello;
    bool has_changed_cipher;
    bool has_legacy_finished;   /* `finished` is a handshake record, as before TLS 1.3 */
    uint32_t data_frame;        /* latest frame that completed a data record */
    int64_t data_end;           /* stream offset after that record */
    int64_t data_received;      /* offset in the peer's stream that had been acknowledged by then */
    nstime_t data_time;         /* of `data_frame` */
    uint32_t undecrypted_frame; /* `data_frame`, or 0 if anything was decrypted in or after that frame */
    struct kafka_tls_order order;

    struct kafka_tls_held *held;   /* handshake segments after a gap, in stream order; or NULL */
    struct kafka_tls_hello *hello; /* the Client Hello until its server name has been read; or NULL */
    bool has_skipped;              /* a segment was read although earlier bytes were missing */
    int64_t next;                  /* stream offset of the next record */
    struct kafka_tls_head head;    /* of that record, as far as it has been read */
    bool is_in_data;               /* the record before `next` is an incomplete data record */
};

enum kafka_tls_failure_kind {
    KAFKA_TLS_FAILED_ALERT,
    KAFKA_TLS_FAILED_NO_SERVER_HELLO, /* closed after the Client Hello, as a plaintext listener does */
    KAFKA_TLS_FAILED_CLOSED,          /* closed later in the handshake */
    KAFKA_TLS_FAILED_PLAINTEXT,       /* the server answered plaintext with an alert */
};

/* A failed handshake, on any port; see kafka_is_related_port(). Lives as long as its connection. */
struct kafka_tls_failure {
    enum kafka_tls_failure_kind kind;
    struct kafka_frame_time at;          /* the alert if it is readable, otherwise the first FIN or RST */
    const struct kafka_tcp_flow *client; /* never NULL */
    bool by_client;                      /* which side ended the handshake */
    bool is_inferred;                    /* from the lengths and times of encrypted records */
    int alert_code;                      /* -1 if there is no readable alert */
};

/* What all connections share. */
struct kafka_tls_totals {
    size_t held_size; /* bytes in the flows' `held` and `hello` */
};

#endif
