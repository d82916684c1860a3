/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the walker with any message and version. The first byte selects the API or data message. The second holds the
 * version and the IS_* flags. The rest is passed to open_input().
 */
#include "fuzz.h"

#include <string.h>

#define INVARIANT(condition) REQUIRE(condition)
#include "../unit/walk_invariants.h"

#define IS_RESPONSE     0x80
#define IS_VARIANT      0x40
#define IS_HEADER       0x20
#define VERSION         0x1f
#define SELECTION_BYTES 2

static const struct kafka_message *choose_message(uint8_t api, uint8_t flags)
{
    size_t chosen = api % (kafka_api_count + kafka_data_message_count);

    if (chosen >= kafka_api_count) {
        return &kafka_data_messages[chosen - kafka_api_count];
    }
    const struct kafka_message *message =
        (flags & IS_RESPONSE) != 0 ? kafka_apis[chosen].response : kafka_apis[chosen].request;
    return (flags & IS_VARIANT) != 0 && message->variant != NULL ? message->variant : message;
}

/* Points the cursor at an exactly sized copy of its captured bytes. Returns the copy, which the caller frees. */
static uint8_t *copy_captured(struct kafka_cursor *cursor)
{
    uint8_t *copy = malloc(cursor->captured > 0 ? cursor->captured : 1);

    REQUIRE(copy != NULL);
    memcpy(copy, cursor->data, cursor->captured);
    cursor->data = copy;
    return copy;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor cursor;
    struct checker checker;

    if (size < SELECTION_BYTES || !open_input(data + SELECTION_BYTES, size - SELECTION_BYTES, &cursor)) {
        return 0;
    }
    const struct kafka_message *message = choose_message(data[0], data[1]);
    int16_t version = (int16_t)(data[1] & VERSION);
    uint8_t *copy = copy_captured(&cursor);

    if ((data[1] & IS_HEADER) != 0) {
        checker_start(&checker, &cursor, true);
        enum kafka_walk_result result = kafka_walk_header_tags(&cursor, &checker_visitor, &checker);
        /* checker_finish() does not apply here because the body follows the header tags. */
        REQUIRE((result == KAFKA_WALK_COMPLETE) == (checker.problems == 0));
        REQUIRE((result == KAFKA_WALK_TRUNCATED) == (checker.is_truncated && !checker.is_malformed));
        REQUIRE(checker.depth == 0 && checker.position <= cursor.captured);
    }
    enum kafka_walk_result fit = kafka_check_fit(&cursor, message, version);
    checker_start(&checker, &cursor, kafka_versions_has(message->flexible, version));
    enum kafka_walk_result result = kafka_walk(&cursor, message, version, &checker_visitor, &checker);
    checker_finish(&checker, result);
    REQUIRE(result == fit);
    fuzz_sink = checker.sum;
    free(copy);
    return 0;
}
