/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checksum items of batches and legacy records. */
#ifndef KAFKA_VIEW_RECORD_CHECKSUM_H
#define KAFKA_VIEW_RECORD_CHECKSUM_H

#include "view/record/context.h"

/* Size in bytes of both the batch CRC-32C and the legacy CRC-32. */
#define KAFKA_CHECKSUM_SIZE 4

/* A checksum and the fields used to display it. */
struct kafka_checksum {
    int hf;
    int hf_status;
    expert_field *ei; /* reported on a mismatch */
    size_t offset;
    uint32_t stored;
    uint32_t computed;       /* valid only if the checksum was verified */
    uint8_t status;          /* PROTO_CHECKSUM_E_* */
    struct kafka_span entry; /* the whole batch or legacy record */
};

/* Returns the PROTO_CHECKSUM_E_* status. `computed` is ignored unless is_computed is set. */
static inline uint8_t kafka_checksum_status(bool is_computed, uint32_t stored, uint32_t computed)
{
    if (!is_computed) {
        return PROTO_CHECKSUM_E_UNVERIFIED;
    }
    return stored == computed ? PROTO_CHECKSUM_E_GOOD : PROTO_CHECKSUM_E_BAD;
}

/* Adds the checksum and its status to the view's tree if wanted, and an expert info on a mismatch. */
void kafka_add_checksum(const struct kafka_records_view *view, const struct kafka_checksum *checksum);

#endif
