/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the decoders on a payload's body, within the budget. For use by this directory only. */
#ifndef KAFKA_PAYLOAD_BODY_H
#define KAFKA_PAYLOAD_BODY_H

#include "payload/payload.h"

/* Marks the payload as not decodable. Borrows `error`. */
void kafka_payload_fail(struct kafka_payload *payload, enum kafka_payload_problem problem, const char *error);

/* Spends units of the budget. Returns false after setting a problem. */
bool kafka_payload_spend(const struct kafka_payload_input *input, struct kafka_payload *payload, size_t units);

/* Appends a text, which it may borrow, to what had to be assumed. */
void kafka_payload_add_guess(const struct kafka_payload_input *input, struct kafka_payload *payload, const char *text);

/* Removes `size` bytes from the start of the body. */
void kafka_payload_skip(struct kafka_payload *payload, size_t size);

/* Decompresses into `buffer`, which the caller frees, and charges the budget. Returns false after setting a problem. */
bool kafka_payload_decompress(const struct kafka_payload_input *input, struct kafka_payload *payload,
                              enum kafka_codec codec, const uint8_t *bytes, size_t size, struct kafka_buffer *buffer);

/* Sets the framing, removes its prefix and decompresses the body. Returns false after setting a problem. */
bool kafka_payload_unframe(const struct kafka_payload_input *input, struct kafka_payload *payload,
                           const struct kafka_framing *framing);

/*
 * Decodes the body by `format` and `type`, and sets and returns `is_decodable`. Without a callback, this checks the
 * body and charges the budget. Pass a callback only after a successful check, which has paid for one such run.
 */
bool kafka_payload_decode(const struct kafka_payload_input *input, struct kafka_payload *payload,
                          kafka_value_cb *callback, void *context);

#endif
