/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/response.h"

#include "history/fetch/blocked.h"
#include "history/fetch/internal_topics.h"
#include "history/fetch/lag.h"
#include "containers/list.h"
#include "payload/store/registry.h"
#include "history/clients.h"
#include "history/fetch/sessions.h"
#include "history/topics.h"
#include "history/produce/transaction_log.h"
#include "wire/record/record_set.h"
#include "history/fetch/topic_inference.h"

struct walk_context {
    const struct kafka_tracking *tracking;
    struct kafka_topic_cache topic;
    int16_t error;
    bool has_session_id; /* the session ID is present and was captured */
    int32_t session_id;
    int64_t high_watermark;   /* high watermark of the current partition, or -1 */
    uint32_t watermark_frame; /* previous frame with this partition's high watermark, or 0 */
    int64_t end;              /* offset up to which the consumer may read this partition */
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

static void track_watermark(struct walk_context *ctx, const struct kafka_partition_ref *ref)
{
    struct kafka_history *history = ctx->tracking->history;
    struct kafka_topic_partition at = {kafka_topic_intern_cached(history->topics, &ctx->topic, &ref->topic),
                                       ref->partition};

    if (at.topic != NULL) {
        ctx->watermark_frame = kafka_watermarks_update(history->watermarks, &at, &ref->topic, ctx->high_watermark,
                                                       ctx->tracking->info.at.frame);
    }
}

/*
 * Returns whether the previous response omitted the partition because it had not been requested yet. Within a session,
 * omission alone does not prove that: responses also omit unchanged partitions.
 */
static bool is_new_partition(const struct walk_context *ctx, const struct kafka_partition_ref *ref)
{
    const struct kafka_tracking *tracking = ctx->tracking;
    const struct kafka_exchange_state *state = tracking->exchange->state;
    const struct kafka_session_snapshot *session = state != NULL ? state->fetch.session : NULL;

    if (ctx->watermark_frame >= tracking->connection->last_fetch.frame) {
        return false;
    }
    return session == NULL || (session->changed_at == session->clock &&
                               kafka_session_find_added_frame(tracking->history->sessions, session, &ref->topic,
                                                              ref->partition) == tracking->exchange->request_frame);
}

/*
 * Records whether the log has more data after this record set. Returns false only if the set is known to contain no
 * complete entry.
 */
static bool scan_records(struct walk_context *ctx, const struct kafka_partition_ref *ref,
                         const struct kafka_span *records)
{
    struct kafka_cursor cursor = kafka_enter_span(&ctx->tracking->info.body.cursor, records);
    struct kafka_record_set_entry entry;
    enum kafka_item_status status = KAFKA_ITEM_END;
    int64_t end = -1;

    while (records->length > 0 && (status = kafka_record_set_next(&cursor, &entry)) == KAFKA_ITEM_COMPLETE) {
        kafka_topic_inference_track_entry(ctx->tracking, ref, &entry);
        end = entry.kind == KAFKA_ENTRY_LEGACY_RECORD
                  ? kafka_add64(entry.legacy_record.offset, 1)
                  : kafka_add64(entry.batch.base_offset, (int64_t)entry.batch.last_offset_delta + 1);
    }
    bool is_readable = status == KAFKA_ITEM_PARTIAL || (status == KAFKA_ITEM_END && cursor.offset == cursor.limit);
    ctx->has_unreadable = ctx->has_unreadable || !is_readable;
    ctx->has_more_data = ctx->has_more_data || (end >= 0 && end < ctx->end);
    ctx->has_new_partition = ctx->has_new_partition || (end >= 0 && is_new_partition(ctx, ref));
    return end >= 0 || !is_readable;
}

/* Stores and returns the partition's fetch offset, or returns -1. */
static int64_t track_position(struct walk_context *ctx, const struct kafka_partition_ref *ref,
                              const struct kafka_leaf *leaf)
{
    const struct kafka_history *history = ctx->tracking->history;
    const struct kafka_exchange_state *state = ctx->tracking->exchange->state;
    int64_t fetch_offset;

    if (state != NULL && kafka_sessions_fetch_offset(history->sessions, state->fetch.session, state->fetch.offsets, ref,
                                                     &fetch_offset)) {
        struct kafka_fetch_position position = {leaf->offset - ctx->tracking->info.start, fetch_offset};
        kafka_list_add(&ctx->positions, history->scope, &position, sizeof position);
        return fetch_offset;
    }
    return -1;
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

static bool reads_committed(const struct walk_context *ctx)
{
    const struct kafka_exchange_state *state = ctx->tracking->exchange->state;

    return state != NULL && state->fetch.reads_committed;
}

static void track_progress(const struct walk_context *ctx, const struct kafka_partition_ref *ref,
                           const struct kafka_leaf *leaf, int64_t fetch_offset)
{
    const struct kafka_cursor records = kafka_enter_span(&ctx->tracking->info.body.cursor, &leaf->value);
    struct kafka_read_progress progress = {fetch_offset, ctx->end, ctx->high_watermark};
    int64_t last;

    if (find_last_offset(records, &last)) {
        progress.position = MAX(kafka_add64(last, 1), 0);
    } else if (leaf->value.length > 0) {
        progress.position = MAX(fetch_offset, 0); /* a lower bound */
    } else if (fetch_offset < 0 && ctx->bytes > 0) {
        return; /* Earlier partitions may have used up the size limit, which only the first one can exceed (KIP-74). */
    }
    kafka_blocked_track_partition(ctx->tracking, ref, leaf->offset - ctx->tracking->info.start, &progress);
}

static void track_records(struct walk_context *ctx, const struct kafka_partition_ref *ref,
                          const struct kafka_leaf *leaf)
{
    const struct kafka_tracking *tracking = ctx->tracking;
    const struct kafka_cursor records = kafka_enter_span(&tracking->info.body.cursor, &leaf->value);

    kafka_registry_track_records(tracking->history, &ref->topic, &records, tracking->info.at.frame);
    kafka_transaction_log_track_fetch(tracking->history->transaction_log, &tracking->info, ref, leaf, &ctx->markers);
    int64_t fetch_offset = track_position(ctx, ref, leaf);
    if (ctx->high_watermark >= 0 && !scan_records(ctx, ref, &leaf->value)) {
        ctx->has_more_data = ctx->has_more_data || (fetch_offset >= 0 && fetch_offset < ctx->end);
    }
    /* The scan may have recognized an internal topic. */
    kafka_internal_track(tracking->history->internal, ref, &records, &ctx->budget, tracking->info.at.frame, false);
    if (ctx->high_watermark >= 0 && reads_committed(ctx)) {
        track_progress(ctx, ref, leaf, fetch_offset);
    }
    ctx->has_partitions = true;
    ctx->has_partition_error = ctx->has_partition_error || ctx->high_watermark < 0;
    ctx->bytes += leaf->value.length;
    ctx->high_watermark = -1;
    ctx->watermark_frame = 0;
}

/* A KRaft leader waits for data even though voters send MinBytes = 0. */
#define MIN_FETCH_BYTES 1

/*
 * The broker waits up to MaxWaitMs for MinBytes of data. If it returned enough and the previous response left data in
 * the log, the data was available immediately.
 */
static void track_wait(const struct walk_context *ctx)
{
    const struct kafka_exchange_state *state = ctx->tracking->exchange->state;
    struct kafka_last_fetch *last = &ctx->tracking->connection->last_fetch;
    const struct kafka_fetch_request *request = state != NULL ? &state->fetch : NULL;

    if (request != NULL && request->max_wait > 0) {
        uint32_t min_bytes = request->min_bytes > MIN_FETCH_BYTES ? (uint32_t)request->min_bytes : MIN_FETCH_BYTES;
        bool has_enough = ctx->bytes >= min_bytes;
        bool had_data = last->frame != 0 && last->has_more_data;
        bool is_known = !had_data && last->frame != 0 && !ctx->has_new_partition;
        if (!has_enough || !had_data || min_bytes > MIN_FETCH_BYTES) {
            *ctx->tracking->wait =
                (struct kafka_wait){.max_ms = request->max_wait, .is_uncertain = has_enough && !is_known};
        }
    }
    *last = (struct kafka_last_fetch){
        .frame = request != NULL && !ctx->has_unreadable ? ctx->tracking->info.at.frame : 0,
        .has_more_data = ctx->has_more_data,
    };
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    const struct kafka_history *history = ctx->tracking->history;

    if (leaf->field == history->fetch_fields.error) {
        ctx->error = (int16_t)leaf->integer;
    } else if (leaf->field == history->fetch_fields.session_id) {
        ctx->has_session_id = true;
        ctx->session_id = (int32_t)leaf->integer;
    } else if (leaf->field == history->fetch_fields.high_watermark && leaf->integer >= 0) {
        ctx->high_watermark = leaf->integer;
        ctx->end = leaf->integer;
        track_watermark(ctx, ref);
    } else if (leaf->field == history->fetch_fields.last_stable_offset) {
        if (reads_committed(ctx) && leaf->integer >= 0) {
            ctx->end = leaf->integer;
        }
    } else if (leaf->field->type == KAFKA_TYPE_RECORDS) {
        track_records(ctx, ref, leaf);
    }
}

static void track_delivery(const struct kafka_tracking *tracking)
{
    struct kafka_client_state *client = kafka_client_state_get(tracking);

    if (client != NULL) {
        client->last_delivery = tracking->info.at;
    }
}

void kafka_track_fetch_response(const struct kafka_tracking *tracking)
{
    struct kafka_exchange *exchange = tracking->exchange;
    struct walk_context ctx = {.tracking = tracking, .high_watermark = -1, .budget = KAFKA_FIND_MAX_BYTES};

    enum kafka_walk_result walked = kafka_walk_partitions(&tracking->info.body, on_leaf, &ctx);
    if (walked == KAFKA_WALK_COMPLETE && ctx.error == 0 && !ctx.has_partition_error && reads_committed(&ctx)) {
        kafka_blocked_track_unchanged(tracking, ctx.has_partitions);
    }
    track_wait(&ctx);
    if (ctx.bytes > 0) {
        track_delivery(tracking);
    }
    if (ctx.positions != NULL || ctx.markers != NULL) {
        struct kafka_exchange_state *state = kafka_exchange_state_ensure(tracking->history, exchange);
        state->positions = ctx.positions;
        state->markers = ctx.markers;
    }
    if (exchange->state != NULL) {
        wmem_free(tracking->history->scope, exchange->state->fetch.offsets);
        exchange->state->fetch.offsets = NULL;
    }
    if (ctx.has_session_id) {
        kafka_exchange_state_track_session_response(tracking, ctx.error, ctx.session_id);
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
