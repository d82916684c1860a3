/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/segment.h"

#include "wire/cursor.h"

/* Kinds of options (RFC 9293, section 3.2; RFC 7323). */
enum { END_OF_OPTIONS = 0, NO_OPERATION = 1, WINDOW_SCALE = 3, TIMESTAMPS = 8 };

/* Returns the value of an option, or NULL unless at least `needed` bytes of it were captured. */
static const uint8_t *find_option(const uint8_t *options, uint32_t size, uint8_t kind, uint32_t needed)
{
    uint32_t offset = 0;

    while (offset + 2 + needed <= size && options[offset] != END_OF_OPTIONS) {
        if (options[offset] == kind) {
            return options + offset + 2;
        }
        offset += options[offset] == NO_OPERATION ? 1U : MAX(options[offset + 1], 2U);
    }
    return NULL;
}

void kafka_tcp_read_options(struct kafka_tcp_segment *segment, const uint8_t *options, uint32_t size)
{
    const uint8_t *timestamp = find_option(options, size, TIMESTAMPS, 4);

    segment->has_timestamp = timestamp != NULL;
    segment->timestamp = timestamp != NULL ? kafka_load32(timestamp) : 0;
    segment->has_window_scale = find_option(options, size, WINDOW_SCALE, 1) != NULL;
}

bool kafka_tcp_read_segment(struct kafka_tcp_segment *segment, const uint8_t *bytes, uint32_t captured, uint32_t length)
{
    if (captured < KAFKA_TCP_HEADER_SIZE) {
        return false;
    }
    uint32_t header_size = (uint32_t)(bytes[12] >> 4) * 4;
    if (header_size < KAFKA_TCP_HEADER_SIZE || header_size > length) {
        return false;
    }
    uint32_t header_captured = MIN(header_size, captured);
    segment->source.port = kafka_load16(bytes);
    segment->destination.port = kafka_load16(bytes + 2);
    segment->sequence = kafka_load32(bytes + 4);
    segment->acknowledgment = kafka_load32(bytes + 8);
    segment->flags = bytes[13];
    segment->window = kafka_load16(bytes + 14);
    segment->length = length - header_size;
    segment->captured = captured - header_captured;
    segment->payload = bytes + header_captured;
    segment->has_truncated_options = captured < header_size;
    kafka_tcp_read_options(segment, bytes + KAFKA_TCP_HEADER_SIZE, header_captured - KAFKA_TCP_HEADER_SIZE);
    return true;
}
