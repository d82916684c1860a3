/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Text form of decoded values, independent of the locale. */
#ifndef KAFKA_WIRE_PAYLOAD_TEXT_H
#define KAFKA_WIRE_PAYLOAD_TEXT_H

#include <glib.h>

#include "wire/payload/event.h"

/* Converting a decimal takes quadratic time, so decoders report longer ones as bytes. This allows 616 digits. */
#define KAFKA_DECIMAL_MAX_BYTES 256

/*
 * Appends the value of a scalar event, without quotes or escapes. Appends nothing for containers.
 *
 * - Floats have the fewest digits that preserve the value ("0.1", "3.0", "1e+30"), or are NaN, Infinity or -Infinity.
 * - Strings are copied and may contain NUL. Bytes are padded base64. UUIDs are hexadecimal with hyphens.
 * - Decimals keep their scale ("12.50"), with an exponent if it is negative or huge. Oversized ones are base64.
 * - Dates and times are ISO 8601 with 0, 3, 6 or 9 fractional digits. Years outside 0 to 9999 have a sign.
 */
void kafka_value_append_text(GString *out, const struct kafka_value_event *event);

/* Sets `integer` and `nanoseconds` from a signed count of units. `per_second` must divide 1,000,000,000. */
void kafka_value_set_time(struct kafka_value_event *event, int64_t count, int32_t per_second);

/* Returns whether the bytes may be a KAFKA_VALUE_STRING: valid UTF-8, in which NUL is allowed. */
bool kafka_value_is_utf8(const uint8_t *bytes, size_t size);

#endif
