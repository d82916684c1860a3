/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "segment/source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <glib.h>

#include "wire/platform.h"

/* Well above the broker's default limit of 10 MiB (log.index.size.max.bytes). */
#define MAX_INDEX_SIZE (64 << 20)

void kafka_log_source_read(struct kafka_log_source *source, const char *path)
{
    *source = (struct kafka_log_source){.base_offset = -1, .partition = -1};
    if (strcmp(path, "-") == 0) {
        return;
    }
    char *absolute = g_canonicalize_filename(path, NULL);
    char *file = g_path_get_basename(absolute);
    char *parent = g_path_get_dirname(absolute);
    char *directory = g_path_get_basename(parent);
    char *grandparent = g_path_get_dirname(parent);
    char *outer_directory = g_path_get_basename(grandparent);
    const char *topic = NULL;

    source->has_log_name = kafka_parse_segment_name(file, &source->base_offset);
    source->topic_length = kafka_parse_tiered_path(outer_directory, directory, file, &topic, &source->partition);
    if (source->topic_length == 0) {
        topic = directory;
        source->topic_length = kafka_parse_directory_name(directory, &source->partition);
    }
    memcpy(source->topic, topic, source->topic_length);
    g_free(outer_directory);
    g_free(grandparent);
    g_free(directory);
    g_free(parent);
    g_free(file);
    g_free(absolute);
}

enum index_status { ABSENT, LOADED, UNREADABLE };

static enum index_status read_index(const char *path, enum kafka_index_kind kind, struct kafka_indexes *indexes)
{
    int64_t size = kafka_file_size(path);

    if (size < 0) {
        return g_file_test(path, G_FILE_TEST_EXISTS) ? UNREADABLE : ABSENT;
    }
    FILE *file = kafka_file_open(path, "rb");
    if (file == NULL) {
        return errno == ENOENT ? ABSENT : UNREADABLE;
    }
    uint8_t *data = size > 0 && size <= MAX_INDEX_SIZE ? malloc((size_t)size) : NULL;
    if (data != NULL) {
        kafka_indexes_load(indexes, kind, data, fread(data, 1, (size_t)size, file));
    }
    fclose(file);
    /* An empty file is a valid index with no entries. */
    return size == 0 || data != NULL ? LOADED : UNREADABLE;
}

void kafka_log_source_read_indexes(const struct kafka_log_source *source, const char *path,
                                   struct kafka_indexes *indexes)
{
    /* The index of "X.log.deleted" is "X.index.deleted". */
    const char *extension = g_strrstr(path, ".log");
    enum index_status status[KAFKA_INDEX_KINDS] = {ABSENT};
    /* Get the size first: a running broker may append batches that the indexes read below do not cover. */
    int64_t size = kafka_file_size(path);

    kafka_indexes_init(indexes, source->base_offset);
    for (unsigned i = 0; i < KAFKA_INDEX_KINDS && source->base_offset >= 0 && extension != NULL; i++) {
        enum kafka_index_kind kind = (enum kafka_index_kind)i;
        char *name = g_strdup_printf("%.*s.%s%s", (int)(extension - path), path, kafka_index_suffix(kind),
                                     extension + strlen(".log"));
        status[i] = read_index(name, kind, indexes);
        indexes->indexes[i].is_unreadable = status[i] == UNREADABLE;
        g_free(name);
    }
    /*
     * Brokers always create the offset and time indexes, but create the transaction index only for its first entry. If
     * it alone is absent, the segment should have no aborted transactions.
     */
    if (status[KAFKA_INDEX_TRANSACTIONS] == LOADED ||
        (status[KAFKA_INDEX_TRANSACTIONS] == ABSENT && status[KAFKA_INDEX_OFFSETS] == LOADED &&
         status[KAFKA_INDEX_TIMES] == LOADED)) {
        indexes->aborts_indexed_until = MAX(size, 0);
    }
}
