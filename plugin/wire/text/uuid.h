/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Text form of UUIDs, such as topic IDs. */
#ifndef KAFKA_WIRE_TEXT_UUID_H
#define KAFKA_WIRE_TEXT_UUID_H

#include <stdint.h>

/*
 * Formats a UUID as Kafka's tools do, in URL-safe base64 without padding. `text` must hold KAFKA_UUID_TEXT_SIZE bytes,
 * which includes the terminating NUL.
 */
#define KAFKA_UUID_TEXT_SIZE 23
void kafka_uuid_to_text(const uint8_t uuid[16], char *text);

#endif
