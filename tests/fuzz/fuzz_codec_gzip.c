/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes gzip decompression. */
#include "codec_invariants.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    decompress_input(KAFKA_CODEC_GZIP, data, size);
    return 0;
}
