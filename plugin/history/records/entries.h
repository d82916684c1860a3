/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Iterates over the entries of a record set and counts their records by status. */
#ifndef KAFKA_HISTORY_RECORDS_ENTRIES_H
#define KAFKA_HISTORY_RECORDS_ENTRIES_H

#include "history/records/sets.h"
#include "wire/mistakes/batch.h"
#include "wire/record/batch_parser.h"

/* The arguments of kafka_entries_read(). */
struct kafka_record_listener {
    const struct kafka_record_topic *topic;
    kafka_data_record_cb *callback; /* NULL if there is no listener */
    void *context;
};

struct kafka_entries {
    const struct kafka_record_set *set;
    struct kafka_batch_parser *parser;
    struct kafka_cursor cursor;
    int64_t next_offset;                   /* `assigned_offset` of the next entry */
    struct kafka_record_listener listener; /* also receives the records that kafka_entries_count() reads */
    /* The current entry. */
    struct kafka_record_set_entry entry;
    enum kafka_read_result result; /* never KAFKA_READ_PARTIAL; reading or counting the records updates it */
    int64_t assigned_offset;       /* Produce: offset that the broker gave its first record, or -1 */
    bool is_read;                  /* its records were read, so the parser's results are about this entry */
};

/* Starts an iteration. `set` and `parser` must outlive it. */
void kafka_entries_init(struct kafka_entries *entries, const struct kafka_record_set *set,
                        struct kafka_batch_parser *parser);

/*
 * Advances to the next entry, valid or not, and returns false at the end. Skips the partial last batch of a Fetch
 * response, which the client discards and fetches again.
 */
bool kafka_entries_next(struct kafka_entries *entries);

/* Makes the whole set the current, corrupt entry. For the unreadable bytes of a log file. */
void kafka_entries_set_unreadable(struct kafka_entries *entries);

/* Invokes `callback` for the data records of the current entry unless it is corrupt. See kafka_parser_read(). */
void kafka_entries_read(struct kafka_entries *entries, const struct kafka_record_topic *topic,
                        kafka_data_record_cb *callback, void *context);

/* Returns a static clause on why the current entry is corrupt, or NULL if it is not. */
const char *kafka_entries_corruption(const struct kafka_entries *entries);

/* Names the encoder's mistake in an entry whose result is KAFKA_READ_CORRUPT. The result is empty if none fits. */
struct kafka_clause kafka_entries_mistake(const struct kafka_entries *entries);

/* Returns the rule that the current entry breaks if it is produced, or NULL. Some need kafka_entries_read() first. */
const struct kafka_rejection *kafka_entries_rejection(const struct kafka_entries *entries);

/* Returns the log offset of a record of the current entry, or -1 if it is unknown. */
int64_t kafka_entries_offset(const struct kafka_entries *entries, const struct kafka_data_record *record);

/* Returns whether the current entry is a batch with a record at each of its offsets. */
bool kafka_entries_is_dense(const struct kafka_entries *entries);

/* Receives one data record for each offset in `range`. In a Produce request, the offsets are those on the wire. */
typedef void kafka_range_cb(void *context, const struct kafka_status_range *range, uint32_t records);

/*
 * Reports the data records of the current entry, unless it is corrupt. The header suffices, even if the entry is
 * truncated, except for legacy wrappers and compacted batches: their records are read, as are all with `always_read`.
 */
void kafka_entries_count(struct kafka_entries *entries, bool always_read, kafka_range_cb *callback, void *context);

#endif
