/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/response.h"

#include "history/fetch/blocked.h"
#include "history/fetch/internal_topics.h"
#include "containers/list.h"
#include "history/fetch/sessions.h"
#include "model/topics.h"
#include "history/produce/transaction_log.h"
#include "wire/record/record_set.h"
#include "history/fetch/topic_inference.h"
#include "model/partitions.h"

/* What the partitions of a response show. */
struct response {
    const struct kafka_decoded *message;
    const struct kafka_fetch_request *request; /* NULL if it could not be read */
    bool has_partitions;
    bool has_partition_error; /* some partition has no high watermark */
    bool has_more_data;
    bool has_new_partition; /* records were returned for a newly requested partition */
    bool has_unreadable;    /* some records are truncated or malformed */
    uint64_t bytes;         /* total size of the record sets */
    size_t budget;          /* bytes of internal topics that may still be examined */
    wmem_array_t *positions;
    wmem_array_t *markers;
};

static bool reads_committed(const struct response *response)
{
    return response->request != NULL && response->request->reads_committed;
}

/* Returns the offset up to which the consumer may read a partition. */
static int64_t readable_end(const struct response *response, const struct kafka_item *item)
{
    return reads_committed(response) && item->last_stable_offset >= 0 ? item->last_stable_offset : item->high_watermark;
}

/*
 * Returns whether the previous response omitted the partition because it had not been requested yet. Within a session,
 * omission alone does not prove that: responses also omit unchanged partitions.
 */
static bool is_new_partition(const struct response *response, const struct kafka_partition *partition)
{
    const struct kafka_decoded *message = response->message;
    const struct kafka_session_snapshot *session = response->request != NULL ? response->request->session : NULL;

    if (kafka_partition_watermark(partition, UINT32_MAX).frame >= message->connection->last_fetch.frame) {
        return false;
    }
    return session == NULL || (session->changed_at == session->clock &&
                               kafka_session_find_added_frame(message->history->sessions, session, partition) ==
                                   message->exchange->request_frame);
}

/* Finds out whether the log has more data after a record set. Returns the next offset to fetch, or -1. */
static int64_t scan_records(struct response *response, const struct kafka_item *item, int64_t fetch_offset)
{
    struct kafka_cursor cursor = kafka_item_records(response->message, item);
    struct kafka_record_set_entry entry;
    enum kafka_item_status status = KAFKA_ITEM_END;
    int64_t end = -1;

    while (item->records.length > 0 && (status = kafka_record_set_next(&cursor, &entry)) == KAFKA_ITEM_COMPLETE) {
        kafka_topic_inference_track_entry(response->message, item->partition, &entry);
        end = entry.kind == KAFKA_ENTRY_LEGACY_RECORD
                  ? kafka_add64(entry.legacy_record.offset, 1)
                  : kafka_add64(entry.batch.base_offset, (int64_t)entry.batch.last_offset_delta + 1);
    }
    bool is_readable = status == KAFKA_ITEM_PARTIAL || (status == KAFKA_ITEM_END && cursor.offset == cursor.limit);
    int64_t position = end < 0 && is_readable ? fetch_offset : end;
    response->has_unreadable |= !is_readable;
    response->has_more_data |= position >= 0 && position < readable_end(response, item);
    if (!response->has_new_partition && end >= 0) {
        response->has_new_partition = is_new_partition(response, item->partition);
    }
    return is_readable ? position : -1;
}

/* Finds the last offset in a record set, ignoring partial and malformed entries. Returns false if there is none. */
static bool find_last_offset(struct kafka_cursor cursor, int64_t *last)
{
    struct kafka_record_set_entry entry;
    bool is_found = false;

    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        if (entry.status == KAFKA_ITEM_PARTIAL || entry.status == KAFKA_ITEM_MALFORMED) {
            continue;
        }
        if (entry.kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(&entry.batch)) {
            *last = kafka_batch_last_offset(&entry.batch);
            is_found = true;
        } else if (entry.kind == KAFKA_ENTRY_LEGACY_RECORD && entry.legacy_record.parts > KAFKA_LEGACY_ATTRIBUTES) {
            *last = entry.legacy_record.offset;
            is_found = true;
        }
    }
    return is_found;
}

static void track_blocked(const struct response *response, const struct kafka_item *item, int64_t fetch_offset)
{
    const struct kafka_decoded *message = response->message;
    struct kafka_read_progress progress = {fetch_offset, readable_end(response, item), item->high_watermark};
    int64_t last;

    if (find_last_offset(kafka_item_records(message, item), &last)) {
        progress.position = MAX(kafka_add64(last, 1), 0);
    } else if (item->records.length > 0) {
        progress.position = MAX(fetch_offset, 0); /* a lower bound */
    } else if (fetch_offset < 0 && response->bytes > 0) {
        return; /* Earlier partitions may have used up the size limit, which only the first one can exceed (KIP-74). */
    }
    kafka_blocked_track_partition(message, item->partition, item->records_field - message->info.start, &progress);
}

static void track_records(struct response *response, const struct kafka_item *item)
{
    const struct kafka_decoded *message = response->message;
    const struct kafka_history *history = message->history;
    const struct kafka_cursor records = kafka_item_records(message, item);
    const struct kafka_partition_ref ref = kafka_partition_to_ref(item->partition);
    const struct kafka_fetch_request *request = response->request;
    int64_t requested = -1;
    bool has_offset = request != NULL && kafka_sessions_fetch_offset(history->sessions, request->session,
                                                                     request->offsets, item->partition, &requested);
    int64_t fetch_offset = has_offset ? requested : -1;

    kafka_transaction_log_track_fetch(message, item, &response->markers);
    int64_t next = item->high_watermark >= 0 ? scan_records(response, item, fetch_offset) : -1;
    bool is_consumer = request != NULL && request->replica < 0;
    const struct kafka_fetch_position position = {
        item->records_field - message->info.start, fetch_offset,
        is_consumer ? kafka_skips_track_fetch(message, item, fetch_offset, next) : NULL};
    if (has_offset) {
        kafka_list_add(&response->positions, history->scope, &position, sizeof position);
    }
    /* The scan may have recognized an internal topic. */
    if (item->records.length > 0) {
        kafka_internal_track(history->internal, &ref, &records, &response->budget, &message->info.at, false);
    }
    if (item->high_watermark >= 0 && reads_committed(response)) {
        track_blocked(response, item, fetch_offset);
    }
    response->has_partitions = true;
    response->has_partition_error |= item->high_watermark < 0;
    response->bytes += item->records.length;
}

/* A KRaft leader waits for data even though voters send MinBytes = 0. */
#define MIN_FETCH_BYTES 1

/*
 * The broker waits up to MaxWaitMs for MinBytes of data. If it returned enough and the previous response left data in
 * the log, the data was available immediately.
 */
static void track_wait(const struct response *response, struct kafka_wait *wait)
{
    struct kafka_last_fetch *last = &response->message->connection->last_fetch;
    const struct kafka_fetch_request *request = response->request;

    if (request != NULL && request->max_wait > 0) {
        uint32_t min_bytes = request->min_bytes > MIN_FETCH_BYTES ? (uint32_t)request->min_bytes : MIN_FETCH_BYTES;
        bool has_enough = response->bytes >= min_bytes;
        bool had_data = last->frame != 0 && last->has_more_data;
        bool is_known = !had_data && last->frame != 0 && !response->has_new_partition;
        if (!has_enough || !had_data || min_bytes > MIN_FETCH_BYTES) {
            *wait = (struct kafka_wait){.max_ms = request->max_wait, .is_uncertain = has_enough && !is_known};
        }
    }
    *last = (struct kafka_last_fetch){
        .frame = request != NULL && !response->has_unreadable ? response->message->info.at.frame : 0,
        .has_more_data = response->has_more_data,
    };
}

void kafka_track_fetch_response(const struct kafka_decoded *message, struct kafka_wait *wait)
{
    struct kafka_history *history = message->history;
    struct kafka_exchange *exchange = message->exchange;
    const struct kafka_contents *contents = kafka_contents(message);
    struct response response = {message, exchange->state != NULL ? &exchange->state->fetch : NULL,
                                .budget = KAFKA_FIND_MAX_BYTES};

    KAFKA_FOR_EACH_ITEM (item, message) {
        if (item->has_records) {
            track_records(&response, item);
        }
        if (item->high_watermark >= 0 && item->partition->topic != NULL) {
            kafka_partition_set_watermark(history->model, item->partition, item->high_watermark,
                                          message->info.at.frame);
        }
    }
    if (contents->result == KAFKA_WALK_COMPLETE && contents->error == 0 && !response.has_partition_error &&
        reads_committed(&response)) {
        kafka_blocked_track_unchanged(message, response.has_partitions);
    }
    if (contents->result != KAFKA_WALK_COMPLETE) {
        message->sender->client->partial_fetch_frame = message->info.at.frame;
    }
    track_wait(&response, wait);
    if (response.bytes > 0) {
        message->sender->client->last_delivery = message->info.at;
    }
    if (response.positions != NULL || response.markers != NULL) {
        struct kafka_exchange_state *state = kafka_exchange_state_ensure(history, exchange);
        state->positions = response.positions;
        state->markers = response.markers;
    }
    if (exchange->state != NULL) {
        wmem_free(history->scope, exchange->state->fetch.offsets);
        exchange->state->fetch.offsets = NULL;
    }
    if (contents->fetch.has_session_id) {
        kafka_exchange_state_track_session_response(message, contents->error, contents->fetch.session_id);
    }
}

struct kafka_fetch_lag kafka_fetch_lag_find(const struct kafka_exchange_state *state, struct kafka_cursor records,
                                            size_t offset, int64_t high_watermark)
{
    struct kafka_fetch_lag found = {.lag = -1};
    int64_t last;

    if (high_watermark < 0) {
        return found;
    }
    if (find_last_offset(records, &last)) {
        found.exceeds_watermark = last >= high_watermark;
        /* ~last equals -(last + 1) but does not overflow at INT64_MAX. */
        found.lag = kafka_add64(high_watermark, ~last);
    } else {
        /* Without records, the consumer's position is still the fetch offset. */
        int64_t fetch_offset = kafka_fetch_offset_find(state, offset);
        found.lag = fetch_offset >= 0 ? high_watermark - fetch_offset : -1;
    }
    found.lag = kafka_record_set_may_have_more(&records) ? -1 : MAX(found.lag, -1);
    return found;
}

int64_t kafka_fetch_offset_find(const struct kafka_exchange_state *state, size_t offset)
{
    const struct kafka_fetch_position *found =
        state != NULL ? kafka_list_find(state->positions, offset, sizeof *found) : NULL;

    return found != NULL ? found->fetch_offset : -1;
}
