/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decodes values that are Avro containers. For use by this directory only. */
#ifndef KAFKA_PAYLOAD_CONTAINER_H
#define KAFKA_PAYLOAD_CONTAINER_H

#include "payload/payload.h"

/*
 * Sets `schema` from the header at the start of the body, replaces the body by the decompressed data of all blocks,
 * and sets `value_count`. Returns false after setting a problem.
 */
bool kafka_payload_open_container(const struct kafka_payload_input *input, struct kafka_payload *payload);

#endif
