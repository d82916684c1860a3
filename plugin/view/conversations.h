/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Kafka entries in Wireshark's Conversation Filter menu. */
#ifndef KAFKA_VIEW_CONVERSATIONS_H
#define KAFKA_VIEW_CONVERSATIONS_H

/* Call once, during protocol registration. */
void kafka_conversations_register(void);

#endif
