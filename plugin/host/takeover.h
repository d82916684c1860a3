/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces entries in Wireshark's dissector tables, for which it has no API. */
#ifndef KAFKA_HOST_TAKEOVER_H
#define KAFKA_HOST_TAKEOVER_H

#include "compat.h"

/* The short name of the heuristic for decrypted data. */
#define KAFKA_TLS_HEURISTIC "kafka_tls"

struct kafka_handles {
    dissector_handle_t tcp;    /* called by TCP, with sequence numbers */
    dissector_handle_t stream; /* called by TLS */
};

/* Registers the two dissectors and substitutes them for the built-in one on all ports. Call once, during handoff. */
struct kafka_handles kafka_take_over_ports(dissector_t dissect_tcp, dissector_t dissect_stream);

/*
 * Replaces the heuristic with the short name `name` by `wrapper` and stores the previous function in `*original`. No-op
 * if there is no such heuristic.
 */
void kafka_wrap_heuristic(const char *name, heur_dissector_t *original, heur_dissector_t wrapper);

/* Returns whether a preference or Decode As assigns the TCP or TLS port to the plugin. */
bool kafka_is_configured_port(uint16_t port);

/* Returns false if the user has disabled the protocol or selected the built-in dissector. */
bool kafka_is_enabled(void);

/* Returns whether the heuristic with this short name exists and is enabled. */
bool kafka_heuristic_is_enabled(const char *name);

#endif
