/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * -z kafka,redaction: writes the redacted messages to standard output, where kafka-pcap redact reads them. The format
 * is internal to the two. It is a series of items, each with these big-endian 32-bit numbers and then the data:
 *
 *   - the frame that completed the message;
 *   - the sequence number of its first byte, and its size according to its length;
 *   - the sequence number of its request if it is a matched response, and otherwise its own again;
 *   - the number of bytes kept, and the size of the data, which is less than the message's if that is truncated;
 *   - the size of the list that follows the data: the hosts that the message advertises, each followed by a NUL.
 *
 * After a gap, a message may really be part of a record. kafka-pcap must decide that, because it can look ahead.
 * The start of an incomplete message may come before the whole. The last item has frame 0, and counters as JSON.
 */
#ifndef KAFKA_ANALYZER_REDACTION_H
#define KAFKA_ANALYZER_REDACTION_H

/* Call once, when the protocol is registered. */
void kafka_redaction_register(void);

#endif
