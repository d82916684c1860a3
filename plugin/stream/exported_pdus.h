/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whole messages for File → Export PDUs and tshark -U, and the dissector that reads them back.
 *
 * At layer 7, each message becomes one packet, or several if it exceeds the maximum size of a packet. These replace the
 * records that TLS exports, which repeat the start of a message that spans several, and can be too large to write.
 *
 * At layer 4, TCP exports the segments that it has passed on. The messages that these do not hold are added as further
 * segments. Reassembly ignores the repeated bytes when the file is read.
 */
#ifndef KAFKA_STREAM_EXPORTED_PDUS_H
#define KAFKA_STREAM_EXPORTED_PDUS_H

#include "compat.h"

#include "stream/call.h"

/* The dissector that exported packets name at layer 7. Saved files depend on it. */
#define KAFKA_EXPORTED_DISSECTOR "kafka.plugin.exported"

/* Call once, during handoff. `tcp` and `stream` are the dissectors that TCP and TLS call. */
void kafka_exported_pdus_handoff(dissector_handle_t tcp, dissector_handle_t stream);

/*
 * Exports the message `pdu`, whose bytes start at `offset` in the call, if an export is running. `is_duplicate` means
 * that another leg of the connection has it too.
 */
void kafka_export_message(const struct kafka_call *call, size_t offset, const struct kafka_pdu *pdu, bool is_duplicate);

/* Makes the messages of the current segment replace the records that TLS exports. Call after accepting such a record.
 */
void kafka_export_claim_decrypted(packet_info *pinfo);

/* A packet that was exported at layer 7. */
struct kafka_exported_message {
    struct kafka_connection *connection; /* has file scope */
    bool to_broker;
    uint32_t sequence; /* of the message's first byte */
    tvbuff_t *tvb;     /* the message, including its length prefix; NULL unless the packet completes one */
};

/* Reads an exported packet in any pass. `data` is what the dissector received with `tvb`, and must not be NULL. */
struct kafka_exported_message kafka_read_exported(tvbuff_t *tvb, packet_info *pinfo, const void *data);

#endif
