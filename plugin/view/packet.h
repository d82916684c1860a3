/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State attached to Wireshark's conversations and packets: connection history and per-frame counters. */
#ifndef KAFKA_VIEW_PACKET_H
#define KAFKA_VIEW_PACKET_H

#include "compat.h"

#include "history/authentications.h"
#include "history/connection.h"
#include "payload/resolve.h"
#include "wire/record/batch_parser.h"

/* Call once, during handoff. */
void kafka_packets_handoff(void);

/* Returns the packet's connection, creating it in file scope if necessary. */
struct kafka_connection *kafka_connection_get(packet_info *pinfo);

/*
 * Overrides kafka_connection_get() for this frame and pass, or ends that if `connection` is NULL. A connection in a
 * proxy's tunnel cannot be looked up without the proxy's dissector, which replaces the endpoints.
 */
void kafka_frame_set_connection(packet_info *pinfo, struct kafka_connection *connection);

/* Returns the packet's frame number and timestamp. */
static inline struct kafka_frame_time kafka_get_frame_time(const packet_info *pinfo)
{
    return (struct kafka_frame_time){pinfo->num, pinfo->abs_ts};
}

/* Returns the authentication that `pdu` belongs to, or NULL. `pdu` may be NULL. */
static inline const struct kafka_authentication *kafka_get_authentication(const struct kafka_connection *connection,
                                                                          const struct kafka_pdu *pdu)
{
    return pdu != NULL ? kafka_authentications_find(connection->authentications, pdu->authentication) : NULL;
}

/*
 * Returns whether this pass knows the outcome of a request: its whole response, or that there is none. `exchange` may
 * be NULL.
 */
bool kafka_knows_outcome(const packet_info *pinfo, const struct kafka_exchange *exchange);

/* Makes the connection's PDU with this index the frame's current one. For later passes. */
void kafka_frame_set_pdu(packet_info *pinfo, const struct kafka_connection *connection, uint32_t index);

/* Returns the PDU that the first pass stored for this frame under `key` and makes it the current one, or NULL. */
struct kafka_pdu *kafka_pdu_find(const struct kafka_connection *connection, packet_info *pinfo, uint32_t key);

/*
 * Returns a PDU of the current frame, counting backward from the current one (index 0), or NULL if the index is out of
 * range. Not available in the first pass.
 */
const struct kafka_pdu *kafka_frame_pdu(packet_info *pinfo, uint32_t index_from_end);

/*
 * Store and retrieve the first valid producer ID among the batches shown for this frame. The getter returns -1 if there
 * is none, and always in the first pass.
 */
void kafka_frame_set_producer(packet_info *pinfo, int64_t producer_id);
int64_t kafka_frame_producer(packet_info *pinfo);

/* Resources that the current frame has used in this pass. See host/preferences.h for the configurable limits. */
struct kafka_frame_budget {
    struct kafka_read_budget read;
    struct kafka_read_budget summary; /* separate, so that Info does not depend on what the tree reads */
    uint32_t records_shown;           /* records shown */
    uint32_t records_omitted;         /* records omitted from the tree */
    uint32_t experts;                 /* expert infos added; see item/expert.h */
    struct kafka_account payloads;
    uint32_t decoded_items;      /* items for the contents of keys and values; see payload/context.h */
    uint32_t data_sources;       /* see kafka_frame_add_source() */
    uint32_t payload_sources;    /* keys and values decompressed */
    uint32_t payloads_shown;     /* keys, values and headers with a subtree */
    bool decoded_limit_reported; /* the limit on decoded_items was reported */
    bool expert_limit_reported;  /* kafka.experts_omitted was added */
    bool item_limit_reported;    /* framing has reported that the item limit was reached */
};

/* Returns the current frame's budget, never NULL. Valid only while the frame is being dissected. */
struct kafka_frame_budget *kafka_frame_budget(packet_info *pinfo);

/*
 * Adds `tvb` as a data source, which is a tab of Wireshark's bytes pane. Beyond thousands of them in one frame, this
 * does nothing: the fields are still shown, but not their bytes.
 */
void kafka_frame_add_source(packet_info *pinfo, tvbuff_t *tvb, const char *name);

/* Return the number of PDUs shown so far for this frame in this pass. kafka_frame_count_pdu() then increments it. */
uint32_t kafka_frame_count_pdu(packet_info *pinfo);
uint32_t kafka_frame_pdus_shown(packet_info *pinfo);

#endif
