/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes splitting a log segment into chunks, which must be contiguous and cover the entire file. The input is the
 * index size (one byte), the index kind (one byte), the index and the segment.
 */
#include "fuzz.h"

#include <string.h>

#include "../unit/memory_file.h"
#include "wire/segment/indexes.h"
#include "wire/segment/metadata.h"
#include "wire/segment/pseudo_header.h"

static void check_index_entries(const uint8_t *entries, size_t size, int64_t base_offset)
{
    const uint8_t *at = entries;
    struct kafka_index_entry entry;

    REQUIRE(size <= KAFKA_INDEX_MAX_ENCODED_SIZE);
    while (kafka_index_entry_next(&at, entries + size, base_offset, &entry)) {
    }
    REQUIRE(at == entries + size);
}

static void check_chunks(const uint8_t *data, size_t size, struct kafka_indexes *indexes)
{
    struct memory_file file = {.data = data, .size = size, .max_read = 1 + size / 3};
    struct kafka_chunk_reader chunks;
    struct kafka_chunk chunk;
    uint8_t entries[KAFKA_INDEX_MAX_ENCODED_SIZE];
    uint8_t encoded_notes[KAFKA_NOTES_MAX_ENCODED_SIZE];
    struct kafka_log_notes notes = {0};
    int64_t position = 0;

    kafka_chunk_reader_init(&chunks, memory_file_read, &file);
    (void)kafka_chunk_reader_probe_entry(&chunks);
    (void)kafka_is_metadata_log(&chunks.input);
    while (kafka_chunk_reader_next(&chunks, &chunk)) {
        REQUIRE(chunk.position == position && chunk.size > 0);
        REQUIRE(chunk.kind != KAFKA_CHUNK_CORRUPT || (size_t)chunk.size <= KAFKA_CORRUPT_CHUNK_MAX_SIZE);
        position += chunk.size;
        REQUIRE((size_t)position <= size);
        if (kafka_chunk_has_bytes(chunk.kind)) {
            REQUIRE(memcmp(chunk.data, data + position - chunk.size, (size_t)chunk.size) == 0);
        } else {
            REQUIRE(data[position - 1] == 0);
        }
        REQUIRE(kafka_chunk_reader_at_eof(&chunks) == ((size_t)position == size));
        check_index_entries(entries, kafka_indexes_encode(indexes, &chunk, kafka_chunk_reader_at_eof(&chunks), entries),
                            indexes->base_offset);
        (void)kafka_log_notes_encode(&notes, indexes, &chunk, kafka_chunk_reader_at_eof(&chunks), encoded_notes);
    }
    REQUIRE((size_t)position == size);
    kafka_chunk_reader_free(&chunks);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_pseudo_header header;
    struct kafka_indexes indexes;

    if (size < 2) {
        return 0;
    }
    size_t index_size = data[0] < size - 2 ? data[0] : size - 2;
    uint8_t *index = malloc(index_size + 1);
    REQUIRE(index != NULL);
    memcpy(index, data + 2, index_size);
    kafka_indexes_init(&indexes, 0);
    indexes.aborts_indexed_until = INT64_MAX;
    kafka_indexes_load(&indexes, (enum kafka_index_kind)(data[1] % KAFKA_INDEX_KINDS), index, index_size);
    (void)kafka_pseudo_header_read(data, size, &header);
    (void)kafka_is_plausible_entry(data, size);
    check_chunks(data + 2 + index_size, size - 2 - index_size, &indexes);
    kafka_indexes_free(&indexes);
    return 0;
}
