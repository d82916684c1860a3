/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers shared by the fuzz targets. A failed REQUIRE() aborts in every build type. */
#ifndef KAFKA_TESTS_FUZZ_FUZZ_H
#define KAFKA_TESTS_FUZZ_FUZZ_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "wire/cursor.h"

#define REQUIRE(condition)                                                                                             \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            abort();                                                                                                   \
        }                                                                                                              \
    } while (0)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Results are stored here so that the compiler cannot optimize away the reads that produce them. */
static volatile unsigned fuzz_sink;

/* Checks that the span does not extend past `end`, and reads every byte so that sanitizers validate it. */
static inline void touch_span(const uint8_t *data, const struct kafka_span *span, size_t end)
{
    unsigned sum = 0;

    REQUIRE(span->offset <= end && span->length <= end - span->offset);
    REQUIRE(!span->is_null || span->length == 0);
    for (size_t i = 0; i < span->length; i++) {
        sum += data[span->offset + i];
    }
    fuzz_sink = sum;
}

/*
 * Opens a cursor over the input. The first two bytes are the number of bytes missing from the capture, so that both
 * truncated and short messages are covered. Returns 0 if the input has fewer than two bytes.
 */
static inline int open_input(const uint8_t *data, size_t size, struct kafka_cursor *cursor)
{
    if (size < 2) {
        return 0;
    }
    size_t missing = kafka_load16(data);
    size_t rest = size - 2;
    *cursor =
        (struct kafka_cursor){.data = data + 2, .limit = rest, .captured = rest - (missing <= rest ? missing : 0)};
    return 1;
}

#endif
