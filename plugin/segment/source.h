/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Log segment metadata from outside the file: its name, its directory name and its index files. */
#ifndef KAFKA_SEGMENT_SOURCE_H
#define KAFKA_SEGMENT_SOURCE_H

#include "wire/segment/indexes.h"
#include "wire/segment/path.h"
#include "wire/schema/limits.h"

struct kafka_log_source {
    bool has_log_name;   /* the file name has the form of a segment or snapshot name */
    int64_t base_offset; /* from kafka_parse_segment_name(); -1 if unknown */
    int32_t partition;   /* -1 if the directory is not named like a partition */
    size_t topic_length;
    char topic[KAFKA_TOPIC_NAME_MAX]; /* not NUL-terminated */
};

/* Fills `source` from a path such as "orders-3/00000000000000000042.log". For "-" (stdin), everything is unknown. */
void kafka_log_source_read(struct kafka_log_source *source, const char *path);

/*
 * Initializes `indexes` from the index files of the segment at `path`, skipping missing or unreadable ones. Snapshots
 * have none. Release with kafka_indexes_free().
 */
void kafka_log_source_read_indexes(const struct kafka_log_source *source, const char *path,
                                   struct kafka_indexes *indexes);

#endif
