/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A TCP segment, as the trackers in net/ receive it. */
#ifndef KAFKA_NET_SEGMENT_H
#define KAFKA_NET_SEGMENT_H

#include "net/icmp.h"
#include "wire/tls.h"

#define KAFKA_TCP_HEADER_SIZE 20 /* without options */

/* Control bits (RFC 9293, section 3.1). */
enum { KAFKA_TCP_FIN = 1, KAFKA_TCP_SYN = 2, KAFKA_TCP_RST = 4, KAFKA_TCP_ACK = 16 };

struct kafka_tcp_segment {
    struct kafka_frame_time at;
    struct kafka_endpoint source;
    struct kafka_endpoint destination;
    uint32_t sequence;
    uint32_t acknowledgment;
    uint8_t flags;
    uint16_t window;
    uint32_t length;   /* payload bytes on the wire */
    uint32_t captured; /* bytes at `payload` */
    const uint8_t *payload;
    uint32_t timestamp; /* TSval (RFC 7323, section 3.2), or 0 */
    bool has_timestamp;
    bool has_window_scale;
    bool has_truncated_options;

    /* What else the capture shows about it. */
    bool is_truncated_upstream; /* before it was captured */
    bool is_decrypted;          /* Wireshark decrypted a TLS record that it completes */
    bool has_alert;
    uint8_t alert[KAFKA_TLS_ALERT_SIZE];      /* the first decrypted record of this size */
    const struct kafka_icmp *error;           /* the ICMP error that quotes it, or NULL */
    const struct kafka_dns_query *dns_answer; /* of a client's SYN: from kafka_dns_find_answer(), or NULL */
};

/* Sets the members that come from TCP options, of which `size` bytes were captured. */
void kafka_tcp_read_options(struct kafka_tcp_segment *segment, const uint8_t *options, uint32_t size);

/*
 * Sets the members that come from the header and the payload. `bytes` has the first `captured` bytes of a segment of
 * `length` bytes, and must outlive `segment`. Returns false if the header (RFC 9293, section 3.1) is truncated or
 * invalid.
 */
bool kafka_tcp_read_segment(struct kafka_tcp_segment *segment, const uint8_t *bytes, uint32_t captured,
                            uint32_t length);

/* Sets `event` to the segment's frame and time, unless it is already set. */
static inline void kafka_tcp_set_once(struct kafka_frame_time *event, const struct kafka_tcp_segment *segment)
{
    if (event->frame == 0) {
        *event = segment->at;
    }
}

#endif
