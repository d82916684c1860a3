/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests matching the entries of a segment's indexes to its chunks, and validating them. */
#include "builder.h"

#include "memory_file.h"
#include "wire/segment/indexes.h"

#define BASE    1000
#define BATCHES 4
#define TIME    ((int64_t)1700000000000)

/* Builds batches that span ten offsets each, followed by an abort marker of producer 7. Returns the batch size. */
static size_t put_segment(struct builder *builder)
{
    builder->size = 0;
    for (int i = 0; i < BATCHES; i++) {
        bool is_marker = i == BATCHES - 1;
        const struct batch_values values = {.base_offset = BASE + 10 * (int64_t)i,
                                            .attributes = is_marker ? 0x30 : 0,
                                            .last_offset_delta = is_marker ? 0 : 9,
                                            .max_timestamp = TIME + i,
                                            .producer_id = is_marker ? 7 : -1,
                                            .base_sequence = -1,
                                            .record_count = 1};
        struct builder records = {.size = 0};
        /* The key (version 0, type 0) consists of NUL bytes, so write a placeholder and overwrite it. */
        put_record(&records, 0, 0, "vvtt", "value.");
        memset(records.data + 5, 0, 4);
        put_batch(builder, &values, records.data, records.size);
    }
    return builder->size / BATCHES;
}

/*
 * Writes one character per index entry to `found`: 'o' (offset), 't' (time) or 'x' (transaction), in upper case if the
 * entry is invalid, or '!' if it is missing. A '.' ends each chunk.
 */
static void describe_entries(const struct builder *segment, const struct builder indexes[KAFKA_INDEX_KINDS],
                             char *found)
{
    struct memory_file file = {.data = segment->data, .size = segment->size, .max_read = SIZE_MAX};
    struct kafka_indexes loaded;
    struct kafka_chunk_reader chunks;
    struct kafka_chunk chunk;
    uint8_t entries[KAFKA_INDEX_MAX_ENCODED_SIZE];

    kafka_indexes_init(&loaded, BASE);
    loaded.aborts_indexed_until = (int64_t)segment->size;
    for (unsigned kind = 0; kind < KAFKA_INDEX_KINDS; kind++) {
        uint8_t *copy = malloc(indexes[kind].size + 1);
        assert_non_null(copy);
        memcpy(copy, indexes[kind].data, indexes[kind].size);
        kafka_indexes_load(&loaded, (enum kafka_index_kind)kind, copy, indexes[kind].size);
    }
    kafka_chunk_reader_init(&chunks, memory_file_read, &file);
    while (kafka_chunk_reader_next(&chunks, &chunk)) {
        const uint8_t *at = entries;
        const uint8_t *end =
            entries + kafka_indexes_encode(&loaded, &chunk, kafka_chunk_reader_at_eof(&chunks), entries);
        struct kafka_index_entry entry;
        while (kafka_index_entry_next(&at, end, BASE, &entry)) {
            if (entry.is_reference) {
                continue;
            }
            *found++ = (entry.is_missing ? "!!!" : entry.is_invalid ? "OTX" : "otx")[entry.kind];
        }
        assert_ptr_equal(at, end);
        *found++ = '.';
    }
    *found = '\0';
    kafka_chunk_reader_free(&chunks);
    kafka_indexes_free(&loaded);
}

static void assert_entries(const struct builder *segment, const struct builder indexes[KAFKA_INDEX_KINDS],
                           const char *expected)
{
    char found[300];

    describe_entries(segment, indexes, found);
    assert_string_equal(found, expected);
}

static void put_offset(struct builder *index, int64_t offset, size_t position)
{
    put32(index, offset - BASE);
    put32(index, (int64_t)position);
}

static void put_time(struct builder *index, int64_t timestamp, int64_t offset)
{
    put64(index, timestamp);
    put32(index, offset - BASE);
}

static void put_transaction(struct builder *index, int64_t producer_id, int64_t first, int64_t last)
{
    put16(index, 0);
    put64(index, producer_id);
    put64(index, first);
    put64(index, last);
    put64(index, last + 1);
}

/* Builds indexes as current brokers do, using the last offset of each batch. */
static void put_valid_indexes(struct builder indexes[KAFKA_INDEX_KINDS], size_t size)
{
    for (int i = 0; i < KAFKA_INDEX_KINDS; i++) {
        indexes[i].size = 0;
    }
    put_offset(&indexes[KAFKA_INDEX_OFFSETS], BASE + 19, size);
    put_offset(&indexes[KAFKA_INDEX_OFFSETS], BASE + 29, 2 * size);
    put_time(&indexes[KAFKA_INDEX_TIMES], TIME + 1, BASE + 19);
    put_time(&indexes[KAFKA_INDEX_TIMES], TIME + 2, BASE + 29);
    put_transaction(&indexes[KAFKA_INDEX_TRANSACTIONS], 7, BASE, BASE + 30);
}

static struct builder indexes[KAFKA_INDEX_KINDS];

static void test_valid_indexes(void **state)
{
    struct builder segment;
    size_t size = put_segment(&segment);

    (void)state;
    put_valid_indexes(indexes, size);
    assert_entries(&segment, indexes, ".ot.ot.x.");
    /* The indexes of the active segment end with preallocated zeros. */
    put64(&indexes[KAFKA_INDEX_OFFSETS], 0);
    put64(&indexes[KAFKA_INDEX_TIMES], 0);
    put32(&indexes[KAFKA_INDEX_TIMES], 0);
    assert_entries(&segment, indexes, ".ot.ot.x.");
    /*
     * Brokers up to 0.11 index the first offset. Others append several batches at once and index the offset of the last
     * one.
     */
    put_valid_indexes(indexes, size);
    indexes[KAFKA_INDEX_OFFSETS].size = 0;
    put_offset(&indexes[KAFKA_INDEX_OFFSETS], BASE + 19, 0);
    put_offset(&indexes[KAFKA_INDEX_OFFSETS], BASE + 20, 2 * size);
    assert_entries(&segment, indexes, "o.t.ot.x.");
}

/*
 * Returns whether the entry remains valid with `bit` flipped: the offset still precedes the next entry or lies in the
 * same batch, or only the transaction's first offset changes, which may be in an earlier segment.
 */
static bool is_harmless(int kind, size_t bit)
{
    return kind == KAFKA_INDEX_OFFSETS ? bit >= 28 && bit < 32
           : kind == KAFKA_INDEX_TIMES ? bit >= 94
                                       : bit >= 134 && bit < 144;
}

/* A bit flip invalidates only the entry that contains it. */
static void test_bit_flips(void **state)
{
    struct builder segment;
    size_t size = put_segment(&segment);
    char found[300];

    (void)state;
    for (int kind = 0; kind < KAFKA_INDEX_KINDS; kind++) {
        put_valid_indexes(indexes, size);
        size_t bits = kind == KAFKA_INDEX_OFFSETS ? 64 : kind == KAFKA_INDEX_TIMES ? 96 : 208;
        for (size_t bit = kind == KAFKA_INDEX_TRANSACTIONS ? 16 : 0; bit < bits; bit++) {
            put_valid_indexes(indexes, size);
            indexes[kind].data[bit / 8] ^= (uint8_t)(0x80 >> bit % 8);
            describe_entries(&segment, indexes, found);
            size_t wrong = 0;
            for (const char *at = found; *at != '\0'; at++) {
                wrong += *at == "OTX"[kind];
                assert_true(*at >= 'a' || *at == '.' || *at == "OTX"[kind]);
            }
            assert_int_equal(wrong, is_harmless(kind, bit) ? 0 : 1);
        }
    }
}

static void test_entries_past_end(void **state)
{
    struct builder segment;
    size_t size = put_segment(&segment);

    (void)state;
    put_valid_indexes(indexes, size);
    put_offset(&indexes[KAFKA_INDEX_OFFSETS], BASE + 99, 9 * size);
    put_time(&indexes[KAFKA_INDEX_TIMES], TIME + 9, BASE + 99);
    assert_entries(&segment, indexes, ".ot.ot.OTx.");
    /* The number of entries per packet is limited. */
    for (int i = 0; i < 1000; i++) {
        put_offset(&indexes[KAFKA_INDEX_OFFSETS], BASE + 100 + i, 9 * size);
    }
    char found[300];
    describe_entries(&segment, indexes, found);
    assert_true(strlen(found) < 100);
}

/*
 * Builds single-record batches from pairs of characters: "7d" is data from producer 7, "7a" its abort marker, "7c" its
 * commit marker, and "--" skips an offset.
 */
static void put_log(struct builder *builder, const char *batches)
{
    int64_t offset = BASE;

    builder->size = 0;
    for (; *batches != '\0'; batches += 2, offset++) {
        bool is_marker = batches[1] != 'd';
        const struct batch_values values = {.base_offset = offset,
                                            .attributes = is_marker ? 0x30 : 0x10,
                                            .producer_id = batches[0] - '0',
                                            .base_sequence = -1,
                                            .record_count = 1};
        struct builder records = {.size = 0};
        put_record(&records, 0, 0, "vvtt", "value.");
        memcpy(records.data + 5, batches[1] == 'c' ? "\0\0\0\1" : "\0\0\0\0", 4);
        if (batches[0] != '-') {
            put_batch(builder, &values, records.data, records.size);
        }
    }
}

/* An aborted transaction is reported as missing from the index only if the log definitely contains its records. */
static void test_missing_aborted_transactions(void **state)
{
    static const struct {
        const char *batches;
        int64_t indexed; /* relative offset of the indexed marker, or -1 */
        const char *entries;
    } cases[] = {
        {"7d7a", -1, ".!."},   {"7d7a", 1, ".x."},           {"7d7c", -1, ".."},        {"7a", -1, "."},
        {"7d7c7a", -1, "..."}, {"7d8d7d8c7a", -1, "....!."}, {"7d8d8a7a", 2, "..x.!."}, {"7d--7a", -1, ".."},
        {"--7d7a", -1, ".!."}, {"7d7a7a7d7a", 1, ".x...!."}, {"7d8a", -1, ".."},
    };
    struct builder segment;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        put_log(&segment, cases[i].batches);
        for (int kind = 0; kind < KAFKA_INDEX_KINDS; kind++) {
            indexes[kind].size = 0;
        }
        if (cases[i].indexed >= 0) {
            put_transaction(&indexes[KAFKA_INDEX_TRANSACTIONS], cases[i].batches[2 * cases[i].indexed] - '0', BASE,
                            BASE + cases[i].indexed);
        }
        assert_entries(&segment, indexes, cases[i].entries);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_valid_indexes),
        cmocka_unit_test(test_bit_flips),
        cmocka_unit_test(test_entries_past_end),
        cmocka_unit_test(test_missing_aborted_transactions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
