/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Apache Avro specification 1.12, "Object Container Files". Some producers send such a file as one value. */
#ifndef KAFKA_WIRE_PAYLOAD_AVRO_CONTAINER_H
#define KAFKA_WIRE_PAYLOAD_AVRO_CONTAINER_H

#include "wire/codec/codec.h"
#include "wire/cursor.h"

/* The spans refer to the cursor's data. */
struct kafka_avro_container {
    struct kafka_cursor cursor; /* at the next block */
    struct kafka_span schema;   /* JSON text */
    enum kafka_codec codec;
    bool is_codec_supported; /* bzip2 and xz are not */
    struct kafka_span sync;  /* the marker that ends each block */
};

struct kafka_avro_block {
    int32_t count;          /* of values; not negative */
    struct kafka_span data; /* the values, compressed by the container's codec */
    uint32_t crc;           /* snappy only: the CRC-32 of the decompressed data */
};

/* Reads the header from the bytes after the magic, which it borrows. Returns false if it is malformed. */
bool kafka_avro_container_open(struct kafka_avro_container *container, const uint8_t *bytes, size_t size);

/* Reads the next block. Returns false, without advancing the cursor, at the end or if the block is malformed. */
bool kafka_avro_container_next(struct kafka_avro_container *container, struct kafka_avro_block *block);

#endif
