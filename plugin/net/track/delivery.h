/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How well the network delivers the data of a TCP flow: retransmissions, losses, late ACKs and zero windows. */
#ifndef KAFKA_NET_TRACK_DELIVERY_H
#define KAFKA_NET_TRACK_DELIVERY_H

#include "net/connections.h"

/* Returns whether data was sent after all previous data, and if so, records it. False for a duplicate. */
bool kafka_delivery_track_newest(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                                 struct kafka_tcp_span span);

/* Tracks a segment whose `span` was sent before. Call before it is added to the captured bytes. */
void kafka_delivery_track_retransmission(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                                         struct kafka_tcp_span span, bool is_newest);

/* Records a loss if a retransmission has the byte that the receiver waited for, even if its ACK was captured first. */
void kafka_delivery_track_loss(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment,
                               struct kafka_tcp_span span);

/* Starts or extends the timing of a burst. Call after a segment with new data was added to the sent bytes. */
void kafka_delivery_track_data(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Tracks the peer's ACK of the flow up to a stream offset. Call before that is applied to the flow. */
void kafka_delivery_track_ack(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *ack, int64_t acknowledged);

/* Tracks the window that a segment of the flow advertises. */
void kafka_delivery_track_window(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

/* Returns for how many nanoseconds, modulo 2^64, the sender's receive window has been zero up to `now`. */
uint64_t kafka_tcp_zero_window(const struct kafka_tcp_flow *flow, const nstime_t *now);

/* Returns the number of retransmitted segments with data. Excludes the copies if most segments have one. */
int64_t kafka_tcp_retransmissions(const struct kafka_tcp_flow *flow);

/* Adds the delays in `other` to `delays`. */
void kafka_tcp_delays_merge(struct kafka_tcp_delays *delays, const struct kafka_tcp_delays *other);

#endif
