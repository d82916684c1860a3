/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/deferred/journal.h"

#include <string.h>

#include "net/deferred/excerpts.h"

struct kafka_journal {
    size_t size; /* of the used `bytes`; capacity_for() gives that of the allocation */
    uint8_t bytes[];
};

/* The fixed part of a stored segment. */
struct entry {
    uint32_t frame;
    uint32_t seconds;
    uint32_t nanoseconds;
    uint32_t sequence;
    uint32_t acknowledgment;
    uint32_t timestamp;
    uint32_t length;
    unsigned flags : 8;
    unsigned side : 1;
    unsigned has_window : 1;
    unsigned has_timestamp : 1;
    unsigned has_window_scale : 1;
    unsigned has_truncated_options : 1;
    unsigned is_truncated_upstream : 1;
    unsigned is_decrypted : 1;
    /* Each of these says that an optional part follows, in this order. */
    unsigned has_captured : 1;
    unsigned has_alert : 1;
    unsigned has_dns_answer : 1;
    unsigned has_error : 1;
    unsigned has_excerpts : 1; /* their size, and then their bytes */
};

uint64_t kafka_stored_segments;

/* Rounds a size up by at most an eighth. That makes appending linear, and wastes little in a short journal. */
static size_t capacity_for(size_t size)
{
    size_t step = (size_t)1 << g_bit_storage((unsigned long)(size / 16));

    return (size + step - 1) / step * step;
}

static void put(struct kafka_journal **journal, const void *bytes, size_t size)
{
    size_t used = *journal != NULL ? (*journal)->size : 0;

    if (*journal == NULL || used + size > capacity_for(used)) {
        *journal = g_realloc(*journal, sizeof **journal + capacity_for(used + size));
    }
    memcpy((*journal)->bytes + used, bytes, size);
    (*journal)->size = used + size;
}

static void get(struct kafka_journal_cursor *cursor, void *bytes, size_t size)
{
    memcpy(bytes, cursor->journal->bytes + cursor->offset, size);
    cursor->offset += size;
}

void kafka_journal_append(struct kafka_journal **journal, const struct kafka_tcp_segment *segment, unsigned side,
                          const GByteArray *excerpts)
{
    const struct entry entry = {
        .frame = segment->at.frame,
        .seconds = (uint32_t)segment->at.time.secs,
        .nanoseconds = (uint32_t)segment->at.time.nsecs,
        .sequence = segment->sequence,
        .acknowledgment = segment->acknowledgment,
        .timestamp = segment->timestamp,
        .length = segment->length,
        .flags = segment->flags,
        .side = side != 0,
        .has_window = segment->window != 0,
        .has_timestamp = segment->has_timestamp,
        .has_window_scale = segment->has_window_scale,
        .has_truncated_options = segment->has_truncated_options,
        .is_truncated_upstream = segment->is_truncated_upstream,
        .is_decrypted = segment->is_decrypted,
        .has_captured = segment->captured != segment->length,
        .has_alert = segment->has_alert,
        .has_dns_answer = segment->dns_answer != NULL,
        .has_error = segment->error != NULL,
        .has_excerpts = excerpts->len > 0,
    };

    kafka_stored_segments++;
    put(journal, &entry, sizeof entry);
    if (entry.has_captured) {
        put(journal, &segment->captured, sizeof segment->captured);
    }
    if (entry.has_alert) {
        put(journal, segment->alert, sizeof segment->alert);
    }
    if (entry.has_dns_answer) {
        put(journal, (const void *)&segment->dns_answer, sizeof(void *));
    }
    if (segment->error != NULL) {
        put(journal, segment->error, sizeof *segment->error);
    }
    if (entry.has_excerpts) {
        put(journal, &excerpts->len, sizeof excerpts->len);
        put(journal, excerpts->data, excerpts->len);
    }
}

static struct kafka_frame_time time_of(const struct entry *entry)
{
    return (struct kafka_frame_time){entry->frame, {(time_t)entry->seconds, (int)entry->nanoseconds}};
}

struct kafka_frame_time kafka_journal_peek(const struct kafka_journal_cursor *cursor)
{
    struct entry entry = {0};

    if (cursor->journal != NULL && cursor->offset < cursor->journal->size) {
        memcpy(&entry, cursor->journal->bytes + cursor->offset, sizeof entry);
    }
    return time_of(&entry);
}

static void read_payload(struct kafka_journal_cursor *cursor, struct kafka_restored_segment *restored,
                         bool has_excerpts)
{
    GByteArray *payload = restored->payload;
    unsigned size = 0;

    /* The extra byte keeps the pointer from being NULL. */
    g_byte_array_set_size(payload, restored->segment.captured + 1);
    memset(payload->data, 0, payload->len);
    if (has_excerpts) {
        get(cursor, &size, sizeof size);
    }
    kafka_excerpts_restore(payload->data, cursor->journal->bytes + cursor->offset, size);
    cursor->offset += size;
    restored->segment.payload = payload->data;
}

void kafka_journal_read(struct kafka_journal_cursor *cursor, struct kafka_restored_segment *restored)
{
    struct kafka_tcp_segment *segment = &restored->segment;
    struct entry entry;

    get(cursor, &entry, sizeof entry);
    *segment = (struct kafka_tcp_segment){
        .at = time_of(&entry),
        .source = cursor->ends[entry.side],
        .destination = cursor->ends[!entry.side],
        .sequence = entry.sequence,
        .acknowledgment = entry.acknowledgment,
        .flags = (uint8_t)entry.flags,
        .window = entry.has_window,
        .length = entry.length,
        .captured = entry.length,
        .timestamp = entry.timestamp,
        .has_timestamp = entry.has_timestamp,
        .has_window_scale = entry.has_window_scale,
        .has_truncated_options = entry.has_truncated_options,
        .is_truncated_upstream = entry.is_truncated_upstream,
        .is_decrypted = entry.is_decrypted,
        .has_alert = entry.has_alert,
    };
    if (entry.has_captured) {
        get(cursor, &segment->captured, sizeof segment->captured);
    }
    if (entry.has_alert) {
        get(cursor, segment->alert, sizeof segment->alert);
    }
    if (entry.has_dns_answer) {
        get(cursor, (void *)&segment->dns_answer, sizeof(void *));
    }
    if (entry.has_error) {
        get(cursor, &restored->error, sizeof restored->error);
        segment->error = &restored->error;
    }
    read_payload(cursor, restored, entry.has_excerpts);
}
