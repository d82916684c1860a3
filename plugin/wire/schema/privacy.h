/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which string, bytes and records fields a redacted capture may contain. */
#ifndef KAFKA_WIRE_SCHEMA_PRIVACY_H
#define KAFKA_WIRE_SCHEMA_PRIVACY_H

#include <stdint.h>

/* The classes of schema/privacy.tsv. A field without one is private. */
enum kafka_privacy { KAFKA_PRIVATE, KAFKA_SAFE, KAFKA_STRUCTURED };

/* The class of each field, indexed by kafka_field.path. */
extern const uint8_t kafka_privacy[];

#endif
