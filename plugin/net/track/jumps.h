/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A jump is a sequence or acknowledgment number beyond all that a flow is known to have sent. Usually the capture has
 * lost the bytes in between, so the jump takes effect at once. But the packet may also be damaged, forged or from
 * another connection. If later packets contradict it before any confirms it, the jump is undone.
 */
#ifndef KAFKA_NET_TRACK_JUMPS_H
#define KAFKA_NET_TRACK_JUMPS_H

#include "net/connections.h"

/* Notes, confirms or undoes the jumps in both directions. Call it before a segment other than an RST changes `flow`. */
void kafka_jumps_track(struct kafka_tcp_flow *flow, const struct kafka_tcp_segment *segment);

#endif
