/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Entry point for showing a PDU: columns, header and body. */
#ifndef KAFKA_VIEW_PDU_PDU_H
#define KAFKA_VIEW_PDU_PDU_H

#include "history/connection.h"
#include "history/inference.h"

/*
 * Shows the PDU in `tvb`, which starts at the length prefix. The reported length of `tvb` is the PDU's size; fewer
 * bytes may be captured. `pdu` is the first-pass result, or NULL if the first pass did not see the PDU. `assumption`
 * holds the candidate APIs of a response whose request was not captured, or is NULL.
 */
void kafka_pdu_show(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, const struct kafka_connection *connection,
                    const struct kafka_pdu *pdu, const struct kafka_assumption *assumption, bool to_broker);

/* Returns whether the Info column, any Kafka field or expert infos are wanted for this packet. */
bool kafka_pdu_is_wanted(packet_info *pinfo, proto_tree *tree);

/*
 * Only counts the PDU, sets the Protocol column and adds the protocol item. For use if kafka_pdu_is_wanted() is false.
 */
void kafka_pdu_show_minimal(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree);

#endif
