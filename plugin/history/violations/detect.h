/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which traffic is a violation (violation.h), and publishes it as an event. First pass only. */
#ifndef KAFKA_HISTORY_VIOLATIONS_DETECT_H
#define KAFKA_HISTORY_VIOLATIONS_DETECT_H

#include "history/decoded.h"

/* Returns whether a message is complete, but its header is invalid. `bytes` is positioned after the length prefix. */
bool kafka_has_invalid_header(const struct kafka_decoded *message, const struct kafka_cursor *bytes);

/*
 * Checks a message that the trackers have seen, and whose PDU is `pdu`. `bytes` has all of its captured
 * bytes, and is positioned after the length prefix.
 */
void kafka_violations_track(const struct kafka_decoded *message, struct kafka_pdu *pdu,
                            const struct kafka_cursor *bytes);

/* Returns whether the bytes at the cursor would be a valid message if a length prefix preceded them. */
bool kafka_lacks_length(const struct kafka_connection *connection, bool to_broker, const struct kafka_cursor *bytes);

/*
 * Checks bytes in which no message starts. The caller has ruled out other protocols. `bytes` is positioned at the first
 * byte.
 */
void kafka_violations_track_non_message(const struct kafka_history *history, struct kafka_connection *connection,
                                        struct kafka_pdu *pdu, const struct kafka_frame_time *now,
                                        const struct kafka_cursor *bytes);

#endif
