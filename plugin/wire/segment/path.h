/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the names of a broker's partition directories and log files. */
#ifndef KAFKA_WIRE_SEGMENT_PATH_H
#define KAFKA_WIRE_SEGMENT_PATH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Parses a partition directory name such as "orders-3". Also accepts the "-delete", "-future" and "-stray" forms, such
 * as "orders-3.0123456789abcdef-delete". Returns the length of the leading topic name, or 0 if the name does not match.
 */
size_t kafka_parse_directory_name(const char *directory, int32_t *partition);

/*
 * Parses the last three components of a path in tiered storage: "orders-ID/3/OFFSET-ID.log" (Aiven's plugin) or
 * "any/orders-3-ID/OFFSET-ID.log" (Kafka's LocalTieredStorage). Returns the length of the topic name and points
 * `*topic` at the component that starts with it, or returns 0 if the path does not match.
 */
size_t kafka_parse_tiered_path(const char *parent, const char *directory, const char *file, const char **topic,
                               int32_t *partition);

/* Base offset value that denotes a snapshot, whose record offsets start at 0 regardless of its log position. */
#define KAFKA_BASE_OFFSET_SNAPSHOT (-2)

/*
 * Parses the file name of a segment ("00000000000000000042.log") or cluster metadata snapshot
 * ("00000000000000000042-0000000001.checkpoint"). Stores the segment's base offset or KAFKA_BASE_OFFSET_SNAPSHOT.
 * Accepts a remote segment ID after the offset, and suffixes such as ".deleted". Returns false for any other name.
 */
bool kafka_parse_segment_name(const char *file, int64_t *base_offset);

#endif
