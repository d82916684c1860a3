/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/crc.h"

#include <isa-l/crc.h>

#include "wire/codec/vector_state.h"

/* crc32_iscsi takes its length as an int. */
#define CRC32C_MAX_BYTES ((size_t)1 << 30)

uint32_t kafka_crc(enum kafka_crc_type type, const uint8_t *data, size_t size)
{
    return kafka_crc_extend(type, 0, data, size);
}

uint32_t kafka_crc_extend(enum kafka_crc_type type, uint32_t previous, const uint8_t *data, size_t size)
{
    if (type == KAFKA_CRC32) {
        uint32_t crc = crc32_gzip_refl(previous, data, size);
        kafka_reset_vector_state();
        return crc;
    }
    uint32_t crc = ~previous;
    while (size > 0) {
        size_t part = size < CRC32C_MAX_BYTES ? size : CRC32C_MAX_BYTES;
        /* ISA-L does not modify the buffer; its prototype just lacks const. */
        crc = crc32_iscsi((unsigned char *)data, (int)part, crc);
        data += part;
        size -= part;
    }
    kafka_reset_vector_state();
    return ~crc;
}
