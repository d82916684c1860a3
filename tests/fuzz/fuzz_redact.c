/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the redaction of a record set, as an ordinary topic and as each internal one. fuzz_track covers messages. */
#include "fuzz.h"

#include "analyzer/redact/records.h"

static const struct kafka_options options = {.max_decompressed_batch = 1 << 16, .max_decompressed_packet = 1 << 18};

/* Up to the first invalid entry, the entries must stay where they are, and valid. */
static void compare_entries(struct kafka_cursor original, const uint8_t *out)
{
    struct kafka_cursor redacted = {out, original.offset, original.limit, original.captured};
    struct kafka_record_set_entry entry;
    bool is_valid;

    while (kafka_record_set_next(&original, &entry) != KAFKA_ITEM_END &&
           kafka_entry_verify_crc(&entry, original.data, &is_valid) && is_valid) {
        REQUIRE(kafka_record_set_next(&redacted, &entry) != KAFKA_ITEM_END && redacted.offset == original.offset);
        REQUIRE(kafka_entry_verify_crc(&entry, out, &is_valid) && is_valid);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor records;
    struct kafka_redactor redactor;

    if (!open_input(data, size, &records) || records.captured == 0) {
        return 0;
    }
    g_random_set_seed(1); /* The redactor has a random key, but an input must always take the same path. */
    kafka_redactor_init(&redactor, &options);
    for (size_t i = 0; i <= kafka_record_topic_count; i++) {
        struct kafka_copy copy = {records.data, memset(g_malloc(records.captured), KAFKA_FILLER, records.captured), 0,
                                  NULL};
        kafka_redact_records(&redactor, &copy, &records, i > 0 ? &kafka_record_topics[i - 1] : NULL, true);
        compare_entries(records, copy.out);
        g_free(copy.out);
    }
    kafka_redactor_clear(&redactor);
    return 0;
}
