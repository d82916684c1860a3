/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracked state of the current capture. Wireshark has only one capture open at a time. */
#ifndef KAFKA_VIEW_CAPTURE_H
#define KAFKA_VIEW_CAPTURE_H

#include "history/history.h"

/* Allocated in file scope; recreated whenever a capture is opened or redissected. */
extern struct kafka_history *kafka_capture;

/* Returns whether the capture has Kafka messages, or a connection to a broker, which may be encrypted or failing. */
bool kafka_capture_has_kafka(void);

/* Call once, during handoff. `on_open` is invoked with each new history before any packet is tracked. */
void kafka_capture_handoff(void (*on_open)(struct kafka_history *history));

#endif
