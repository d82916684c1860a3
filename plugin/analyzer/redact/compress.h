/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compresses data to an exact size, so that it can take the place of other compressed data. */
#ifndef KAFKA_ANALYZER_REDACT_COMPRESS_H
#define KAFKA_ANALYZER_REDACT_COMPRESS_H

#include "wire/codec/codec.h"

/* The libraries' contexts, which are costly to create. */
struct kafka_compressor;

/* Never returns NULL. */
struct kafka_compressor *kafka_compressor_new(void);

void kafka_compressor_free(struct kafka_compressor *compressor);

struct kafka_compression {
    enum kafka_codec codec;
    const uint8_t *input;
    size_t input_size;       /* less than 2 GiB */
    const uint8_t *original; /* the data to be replaced, whose variant of the format is used; it has `size` bytes */
    uint8_t *output;
    size_t size;
};

/*
 * Fills the output with one ordinary frame of a codec that batches use. The padding is inside the frame, so that every
 * decoder accepts it. Returns false, with the output undefined, if no frame of that size was found.
 */
bool kafka_compress_exactly(struct kafka_compressor *compressor, const struct kafka_compression *job);

#endif
