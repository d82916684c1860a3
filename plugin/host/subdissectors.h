/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other dissectors for keys and values: Wireshark's JSON dissector, and the table "kafka.topic" for Decode As and Lua.
 */
#ifndef KAFKA_HOST_SUBDISSECTORS_H
#define KAFKA_HOST_SUBDISSECTORS_H

#include "compat.h"

/* Call each once, during registration and handoff respectively. */
void kafka_subdissectors_register(void);
void kafka_subdissectors_handoff(void);

/* Returns the JSON dissector if its items are displayed or referenced in `tree`, otherwise NULL. */
dissector_handle_t kafka_json_dissector(proto_tree *tree, bool is_displayed);

/* Returns whether any topic is assigned to a dissector. It may call others, so every filter can depend on it. */
bool kafka_has_topic_dissectors(void);

/* Returns the dissector assigned to `topic`, or NULL. */
dissector_handle_t kafka_topic_dissector(const char *topic);

/* Offers `topic` in the Decode As dialog, unless the packet already has one. */
void kafka_offer_decode_as(packet_info *pinfo, const char *topic);

/*
 * Calls a dissector for one key or value, with `topic` (may be NULL) in pinfo->match_string. It cannot change columns
 * or request reassembly, and its exceptions are shown in `tree`. Returns false if it is disabled or rejects the data.
 */
bool kafka_call_subdissector(dissector_handle_t handle, const char *topic, tvbuff_t *tvb, packet_info *pinfo,
                             proto_tree *tree);

/*
 * Returns whether kafka_call_subdissector() is running. Its dissector can reach IP, TCP and this plugin again, with
 * packets that are not traffic of the capture. Every entry point of the plugin must then leave its state alone.
 */
bool kafka_is_inside_record(void);

#endif
