/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decodes data nested in bytes fields: group metadata and assignments, and the message, principal and client address in
 * an Envelope. Malformed data is left as raw bytes with an expert info.
 */
#ifndef KAFKA_VIEW_NESTED_H
#define KAFKA_VIEW_NESTED_H

#include "view/show.h"

/* Registers fields and expert infos. Call once, after kafka_fields_register(). */
void kafka_nested_register(int proto);

/* Save the group's protocol type or name, which selects the schema of later bytes fields in the message. */
kafka_annotate_cb kafka_nested_set_protocol_type;
kafka_annotate_cb kafka_nested_set_protocol_name;

/* Show the contents of a bytes field under its item; meanings.c selects the function. */
kafka_annotate_cb kafka_nested_show_metadata;
kafka_annotate_cb kafka_nested_show_assignment;
kafka_annotate_cb kafka_nested_show_user_data;
kafka_annotate_cb kafka_nested_show_allocation;
kafka_annotate_cb kafka_nested_show_principal;
kafka_annotate_cb kafka_nested_show_forwarded;
kafka_annotate_cb kafka_nested_show_address;

#endif
