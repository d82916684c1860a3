/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Access to the TCP dissector's connection state: handshake and sequence numbers. */
#ifndef KAFKA_HOST_TCP_H
#define KAFKA_HOST_TCP_H

#include "compat.h"

#include "history/connection.h"

/* What the first pass stores about a segment, so that later passes repeat its decision. */
enum kafka_segment_mark {
    KAFKA_MARK_RESTORED, /* TCP gets the length that the IP header declares */
    KAFKA_MARK_WITHHELD, /* TCP withholds the payload, and the plugin reads it anyway */
    KAFKA_MARK_ORDERED,  /* TCP delivers the payload to TLS in order */
    KAFKA_SEGMENT_MARKS,
};

/*
 * Store and retrieve a mark of the current segment; a frame may have several segments. `data` must have file scope. The
 * getter returns NULL if there is none. For each mark, call both before TCP dissects the segment, or both after it.
 */
void kafka_segment_set_mark(packet_info *pinfo, enum kafka_segment_mark mark, void *data);
void *kafka_segment_get_mark(packet_info *pinfo, enum kafka_segment_mark mark);

/* Returns true once per frame and pass for each `subject`, so that a frame with several segments shows it once. */
bool kafka_should_annotate(packet_info *pinfo, const void *subject);

/* Returns the number of TCP headers that have been dissected in the frame so far. */
unsigned kafka_tcp_count_layers(const packet_info *pinfo);

/* Returns whether the packet belongs to a TCP connection whose handshake was not captured. */
bool kafka_tcp_missed_handshake(packet_info *pinfo);

/*
 * Finds or creates the conversation for the packet's actual endpoints. Since 4.4, the built-in PROXY dissector
 * substitutes the proxied endpoints, but dissectors are still looked up by the actual ones.
 */
struct conversation *kafka_conversation_get(packet_info *pinfo);

/* Returns the port that accepted the packet's connection, or 0 if the handshake was not captured. */
uint16_t kafka_tcp_server_port(struct kafka_connection *connection, packet_info *pinfo);

/* Returns whether the absolute `sequence` directly follows the sender's SYN. False without a captured handshake. */
bool kafka_tcp_is_first_byte(struct kafka_connection *connection, packet_info *pinfo, uint32_t sequence);

/* Converts a sequence number from struct tcpinfo, which may be relative, to its value on the wire. */
uint32_t kafka_tcp_absolute_sequence(struct kafka_connection *connection, packet_info *pinfo, uint32_t sequence);

#endif
