/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/pseudo_header.h"

#include <string.h>

#include "wire/cursor.h"

#define VERSION 1

size_t kafka_pseudo_header_write(const struct kafka_pseudo_header *header, uint8_t *out)
{
    uint8_t *index = out + KAFKA_PSEUDO_HEADER_TOPIC + 1 + header->topic_length;
    size_t size = (size_t)(index - out) + header->index_size;

    out[KAFKA_PSEUDO_HEADER_VERSION] = VERSION;
    out[KAFKA_PSEUDO_HEADER_KIND] = (uint8_t)header->kind;
    kafka_store(out + KAFKA_PSEUDO_HEADER_LENGTH, size, 2);
    kafka_store(out + KAFKA_PSEUDO_HEADER_PARTITION, (uint32_t)header->partition, 4);
    kafka_store(out + KAFKA_PSEUDO_HEADER_POSITION, (uint64_t)header->position, 8);
    kafka_store(out + KAFKA_PSEUDO_HEADER_CHUNK_SIZE, (uint64_t)header->size, 8);
    kafka_store(out + KAFKA_PSEUDO_HEADER_BASE_OFFSET, (uint64_t)header->base_offset, 8);
    out[KAFKA_PSEUDO_HEADER_TOPIC] = (uint8_t)header->topic_length;
    if (header->topic_length > 0) {
        memcpy(out + KAFKA_PSEUDO_HEADER_TOPIC + 1, header->topic, header->topic_length);
    }
    if (header->index_size > 0) {
        memcpy(index, header->index, header->index_size);
    }
    return size;
}

size_t kafka_pseudo_header_read(const uint8_t *bytes, size_t size, struct kafka_pseudo_header *header)
{
    if (size <= KAFKA_PSEUDO_HEADER_TOPIC || bytes[KAFKA_PSEUDO_HEADER_VERSION] != VERSION ||
        bytes[KAFKA_PSEUDO_HEADER_KIND] >= KAFKA_CHUNK_KINDS) {
        return 0;
    }
    size_t header_size = kafka_load16(bytes + KAFKA_PSEUDO_HEADER_LENGTH);
    header->kind = (enum kafka_chunk_kind)bytes[KAFKA_PSEUDO_HEADER_KIND];
    header->partition = (int32_t)kafka_load32(bytes + KAFKA_PSEUDO_HEADER_PARTITION);
    header->position = (int64_t)kafka_load64(bytes + KAFKA_PSEUDO_HEADER_POSITION);
    header->size = (int64_t)kafka_load64(bytes + KAFKA_PSEUDO_HEADER_CHUNK_SIZE);
    header->base_offset = (int64_t)kafka_load64(bytes + KAFKA_PSEUDO_HEADER_BASE_OFFSET);
    header->topic_length = bytes[KAFKA_PSEUDO_HEADER_TOPIC];
    header->topic = (const char *)bytes + KAFKA_PSEUDO_HEADER_TOPIC + 1;
    size_t topic_end = KAFKA_PSEUDO_HEADER_TOPIC + 1 + header->topic_length;
    if (header_size > size || topic_end > header_size) {
        return 0;
    }
    header->index_size = header_size - topic_end;
    header->index = bytes + topic_end;
    return header_size;
}

struct kafka_chunk_problems kafka_pseudo_header_problems(const struct kafka_pseudo_header *header)
{
    const uint8_t *next = header->index;
    const uint8_t *end = next + header->index_size;
    struct kafka_chunk_problems problems = {0};
    struct kafka_index_entry entry;
    struct kafka_log_note note;

    while (kafka_index_entry_next(&next, end, header->base_offset, &entry)) {
        problems.has_corrupt_index |= entry.is_invalid;
    }
    while (kafka_log_note_next(&next, end, &note)) {
        problems.has_bad_offset |= note.kind <= KAFKA_NOTE_OFFSET_OVERFLOW;
        problems.has_corrupt_index |=
            note.kind >= KAFKA_NOTE_INDEX_UNORDERED && note.kind <= KAFKA_NOTE_INDEX_BEYOND_END;
        problems.has_bad_index |= note.kind == KAFKA_NOTE_INDEX_UNREADABLE;
    }
    problems.has_bad_index |= problems.has_corrupt_index;
    return problems;
}
