/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dissects the packets that reader.c creates from a log segment, showing them like record sets in messages. */
#ifndef KAFKA_SEGMENT_PACKET_H
#define KAFKA_SEGMENT_PACKET_H

/* Registers the dissector, its fields and its expert infos. Call once, after kafka_fields_register(). */
void kafka_segment_register(int proto);

#endif
