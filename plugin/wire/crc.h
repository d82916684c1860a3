/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checksums of record batches and legacy records. Uses ISA-L, which selects the fastest code for the CPU at run time.
 */
#ifndef KAFKA_WIRE_CRC_H
#define KAFKA_WIRE_CRC_H

#include <stddef.h>
#include <stdint.h>

enum kafka_crc_type {
    KAFKA_CRC32,  /* IEEE 802.3: legacy records (magic 0 and 1) */
    KAFKA_CRC32C, /* Castagnoli: record batches (magic 2) */
};

/* Returns the finalized checksum, directly comparable with the CRC field of an entry. */
uint32_t kafka_crc(enum kafka_crc_type type, const uint8_t *data, size_t size);

/* Like kafka_crc(), for data that follows other data whose checksum is `previous`. */
uint32_t kafka_crc_extend(enum kafka_crc_type type, uint32_t previous, const uint8_t *data, size_t size);

#endif
