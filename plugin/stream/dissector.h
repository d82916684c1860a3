/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The dissector entry points, which split a byte stream into length-prefixed PDUs. They return the number of bytes
 * consumed, or 0 to reject the packet.
 */
#ifndef KAFKA_STREAM_DISSECTOR_H
#define KAFKA_STREAM_DISSECTOR_H

#include "compat.h"

/* Dissects a TCP payload. `data` is a struct tcpinfo, or NULL if the caller has none. */
int kafka_dissect_tcp(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data);

/* Dissects decrypted TLS data or any other stream without sequence numbers. */
int kafka_dissect_stream(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data);

/* Dissects a packet that was exported at layer 7 (exported_pdus.h). `data` is a struct tcpinfo. */
int kafka_dissect_exported(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data);

/* Adds what TCP does not call a subdissector for: the start of a request, and findings. Call after TCP's dissector. */
void kafka_annotate_segment(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree);

#endif
