/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the state in consumption.h. Fetch responses update a consumer's position, rewinds and lag trend.
 * Acknowledged writes and Fetch responses sample the log's end, at most once per MARK_INTERVAL. Commits and offset
 * lookups update the committed offset. If that advances, the time that records waited counts as the usual commit
 * interval, or as a pause if it reaches MIN_PAUSE and PAUSE_FACTOR times that interval. If it falls,
 * track_lower_commit() infers the origin.
 */
#include "analyzer/findings/consumers/consumption.h"
#include "net/connections.h"
#include "net/track/drops.h"

#define MAX_TRENDS 8192
#define MAX_OFFSET (INT64_C(1) << 59)

/* With this spacing, the KAFKA_LOG_MARKS samples of a log reach back at least a minute. */
#define MARK_INTERVAL (4000 * KAFKA_MILLISECOND)

/* A wait for a commit is unusual if it is this long, and this many times the usual one. */
#define MIN_PAUSE    (30000 * KAFKA_MILLISECOND)
#define PAUSE_FACTOR 4

/* The default heartbeat interval is 5 s with the consumer protocol (KIP-848), and 3 s with the classic one. */
#define MAX_HEARTBEAT_INTERVAL (5000 * KAFKA_MILLISECOND)

/* A codec is new if this many batches came without it. */
#define MIN_BATCHES 3

struct input {
    struct kafka_occurrence message;
    enum { RESPONSE, ADDED, FORGOTTEN, WRITE, COMMIT, STAGED_COMMIT, LOOKUP } kind;
    const struct kafka_group *group; /* of a commit or a lookup */
    int64_t offset;                  /* the first one fetched or written, or the committed one */
    int64_t end;                     /* of the log; for a response, as far as the consumer may read */
    /* The remaining members apply only to a response. */
    int64_t position;
    int64_t data_end;
    uint32_t batches;
    uint8_t codec; /* of the first batch */
    uint8_t codecs;
    bool has_error;
    bool is_in_session;
    bool is_crowded_out; /* other partitions may have used up the size limit */
};

struct kafka_key kafka_consumer_key(const struct kafka_consumption *consumption)
{
    return (struct kafka_key){.group = kafka_lru_key(consumption)->group, .client = kafka_lru_key(consumption)->client};
}

const struct kafka_group *kafka_consumption_group(const struct kafka_model *model,
                                                  const struct kafka_consumption *consumption)
{
    const struct kafka_group *group = kafka_lru_key(consumption)->group;

    if (group != NULL) {
        return group;
    }
    group = kafka_fetching_group(model, consumption->connection, consumption->partition);
    /* A group that appeared later cannot have made the first fetches. */
    if (group == NULL ||
        kafka_time_between(&consumption->first.time, &group->coordinated.time) > MAX_HEARTBEAT_INTERVAL) {
        return NULL;
    }
    return group;
}

const char *kafka_describe_consumer(const struct kafka_finding_report *report, const struct kafka_key *consumer)
{
    return consumer->group != NULL
               ? wmem_strdup_printf(report->scope, "Group %s", consumer->group->id)
               : wmem_strdup_printf(report->scope, "Consumer %s", kafka_name_client(consumer->client));
}

bool kafka_consumption_is_visible(const struct kafka_consumption *consumption, uint32_t frame)
{
    return MAX(kafka_drops_frame(&consumption->client->unreadable), consumption->connection->lost_frame) <= frame;
}

bool kafka_consumption_shows_commits(const struct kafka_consumption *consumption)
{
    const struct kafka_group *group = kafka_lru_key(consumption)->group;

    return kafka_drops_frame(&group->unreadable) <= consumption->pending.frame && group->coordinated.frame != 0 &&
           kafka_time_between(&consumption->pending.time, &group->coordinated.time) <= MAX_HEARTBEAT_INTERVAL;
}

/*
 * Samples the end offset of a partition's log from a write or a Fetch response, and returns the log's state. The
 * samples form a ring, from which a report learns since when a consumer has had records to read.
 */
static struct kafka_log_growth *track_log(const struct kafka_consumptions *state, const struct input *input)
{
    struct kafka_log_growth *log =
        kafka_lru_get(state->logs, &(struct kafka_key){.partition = input->message.partition});
    const struct kafka_mark *last = &log->marks[(log->count - 1) % KAFKA_LOG_MARKS];

    if (input->kind == WRITE) {
        log->leader = &input->message.connection->broker;
    }
    if (input->kind == WRITE && input->offset == 0 && log->created.frame == 0) {
        log->created = input->message.at;
    }
    if (log->count == 0 ||
        (input->end != last->offset && kafka_time_between(&last->at.time, &input->message.at.time) >= MARK_INTERVAL)) {
        log->marks[log->count++ % KAFKA_LOG_MARKS] = (struct kafka_mark){input->end, input->message.at};
    }
    return log;
}

struct kafka_frame_time kafka_log_find_growth(const struct kafka_log_growth *log, int64_t offset, uint32_t frame)
{
    struct kafka_frame_time since = {0};

    for (uint32_t i = 0; log != NULL && i < MIN(log->count, KAFKA_LOG_MARKS); i++) {
        const struct kafka_mark *mark = &log->marks[i];
        if (mark->offset > offset && mark->at.frame > frame && (since.frame == 0 || mark->at.frame < since.frame)) {
            since = mark->at;
        }
    }
    return since;
}

static void repeat(struct kafka_repetition *repetition, int64_t offset, const struct kafka_frame_time *at)
{
    if (repetition->count == 0 || repetition->offset != offset) {
        *repetition = (struct kafka_repetition){offset, .first = *at};
    }
    repetition->count++;
    repetition->last = *at;
}

/* Returns whether received records await a commit. Allows for applications that commit the last record's offset. */
static bool has_uncommitted(const struct kafka_consumption *consumption)
{
    return consumption->data_end > 0 && consumption->data_end - 1 > consumption->committed.offset;
}

static void track_trend(const struct kafka_consumptions *state, const struct kafka_consumption *consumption,
                        const struct input *input)
{
    const struct kafka_key key = kafka_consumer_key(consumption);
    int64_t lag = MAX(input->end - input->position, 0);
    struct kafka_fetch_trend *trend =
        lag > 0 ? kafka_lru_get(state->trends, &key) : kafka_lru_find(state->trends, &key);

    /* Do not count the initial lag or a seek as growth. */
    if (trend == NULL || consumption->position != input->offset || consumption->end < 0) {
        return;
    }
    struct kafka_lag_sample sample = trend->trend.latest;
    sample.at = input->message.at;
    sample.growth =
        CLAMP(sample.growth + lag - MAX(consumption->end - consumption->position, 0), -MAX_OFFSET, MAX_OFFSET);
    sample.consumed = CLAMP(sample.consumed + input->position - input->offset, 0, MAX_OFFSET);
    kafka_trend_add(&trend->trend, &sample);
    if (lag >= trend->peak) {
        trend->peak = lag;
        trend->partition = consumption->partition;
        trend->client = input->message.client;
    }
}

/*
 * Counts a fetch that goes back to offsets already received or committed, to detect loops and reread records. A
 * position or committed offset of -1 is unknown.
 */
static void track_rewind(struct kafka_consumption *consumption, const struct input *input)
{
    bool is_new_connection = consumption->connection != NULL && consumption->connection != input->message.connection;
    int64_t expected_offset = consumption->position >= 0 ? consumption->position : consumption->committed.offset;

    if (input->offset < expected_offset) {
        consumption->has_reconnected =
            is_new_connection || (consumption->has_reconnected && consumption->rewinds.offset == input->offset);
        consumption->has_moved_on = false;
        repeat(&consumption->rewinds, input->offset, &input->message.at);
    }
    /* Count a restart at the last record received, as when an application commits that offset and not the next. */
    if (is_new_connection && input->offset == consumption->position - 1 &&
        input->offset == consumption->committed.offset && consumption->committer != NULL &&
        consumption->committed_since.frame > consumption->delivery_frame) {
        consumption->repeated_last++;
    }
    if (input->offset < consumption->highest) {
        int64_t overlap = MAX(MIN(input->position, consumption->highest) - input->offset, 0);
        consumption->reread = MIN(consumption->reread + overlap, MAX_OFFSET);
    }
}

/*
 * Updates a consumer's progress in a partition from a Fetch response with batches, and starts the wait for a commit.
 * Also records where a new codec first appears, because a consumer that lacks it stalls there.
 */
static void track_delivery(struct kafka_consumption *consumption, const struct input *input)
{
    consumption->has_moved_on |= consumption->committed.offset < 0 && input->offset >= consumption->highest;
    track_rewind(consumption, input);
    if (consumption->batches >= MIN_BATCHES && input->codec != KAFKA_CODEC_NONE &&
        (consumption->codecs & (1U << input->codec)) == 0) {
        consumption->new_codec = (enum kafka_codec)input->codec;
        consumption->new_codec_offset = input->offset;
    }
    consumption->delivery_frame = input->message.at.frame;
    consumption->batches += input->batches;
    consumption->codecs |= input->codecs;
    consumption->highest = MAX(consumption->highest, input->position);
    if (input->data_end >= 0) {
        consumption->data_end = input->data_end;
    }
    consumption->empty.count = 0;
    if (consumption->pending.frame == 0 && has_uncommitted(consumption)) {
        consumption->pending = input->message.at;
    }
}

/* Returns whether a client fetches on a second connection to one broker while the first is still in use. */
static bool is_concurrent(const struct kafka_consumption *consumption, const struct kafka_occurrence *response)
{
    return consumption->client == response->client && consumption->connection != response->connection &&
           response->connection->first_frame < consumption->seen.frame &&
           consumption->connection->response_frame > response->at.frame &&
           kafka_peers_equal(&consumption->connection->broker, &response->connection->broker);
}

/*
 * Updates a consumer's position, lag and signs of a stall in one partition from a Fetch response. input->offset is the
 * first offset fetched, or -1 if that is unknown.
 */
static void track_response(const struct kafka_consumptions *state, struct kafka_consumption *consumption,
                           const struct input *input)
{
    const struct kafka_occurrence *response = &input->message;

    consumption->has_error = input->has_error;
    if (input->has_error) {
        return;
    }
    struct kafka_log_growth *log = track_log(state, input);
    if (consumption->first.frame == 0) {
        consumption->first = response->at;
        log->joined_frame = response->at.frame;
    }
    /* Treat a forward jump as a new start, because a member may take back a partition that it read before. */
    if (input->offset > consumption->position) {
        log->joined_frame = response->at.frame;
    }
    consumption->is_shared |= is_concurrent(consumption, response);
    if (input->offset >= 0) {
        track_trend(state, consumption, input);
        if (input->batches > 0) {
            track_delivery(consumption, input);
        } else if (input->offset >= input->end) {
            consumption->empty.count = 0;
        } else if (!input->is_crowded_out) {
            /* Count a response without a batch, although there are records and no other partition took the space. */
            repeat(&consumption->empty, input->offset, &response->at);
        }
        consumption->position = input->position;
    }
    if (input->end != consumption->end) {
        consumption->end_frame = response->at.frame;
    }
    consumption->end = input->end;
    consumption->is_in_session = input->is_in_session;
    consumption->client = response->client;
    consumption->connection = response->connection;
    consumption->exchange = response->exchange;
    consumption->seen = response->at;
    consumption->forgotten.frame = 0;
}

static void track_lower_commit(struct kafka_consumer *consumer, const struct kafka_consumption *consumption,
                               const struct input *input)
{
    const struct kafka_occurrence *response = &input->message;
    struct kafka_rewind rewind = {consumption->partition,
                                  response->client,
                                  consumption->committed,
                                  {input->offset, response->at},
                                  KAFKA_REWIND_MEMBER};

    /* Ignore another broker, which may be in another cluster, and a lookup that was concurrent with the commit. */
    if (consumption->coordinator == NULL ||
        !kafka_peers_equal(&consumption->coordinator->broker, &response->connection->broker) ||
        (input->kind == LOOKUP && response->exchange->request_frame < consumption->committed.at.frame)) {
        return;
    }
    if (input->kind == LOOKUP) {
        rewind.origin = KAFKA_REWIND_UNSEEN;
    } else if (response->exchange->identity->member == NULL && response->client != consumption->client) {
        rewind.origin = KAFKA_REWIND_TOOL;
    } else if (consumption->seek_frame > consumption->committed.at.frame) {
        return;
    } else if (consumption->client == NULL ||
               !kafka_consumption_is_visible(consumption, consumption->committed_since.frame)) {
        rewind.origin = KAFKA_REWIND_UNKNOWN;
    } else if (consumption->rewinds.last.frame > consumption->committed.at.frame &&
               consumption->rewinds.offset <= input->offset) {
        /* Ignore a seek without a reconnect, because a running application seeks on purpose. */
        if (!consumption->has_reconnected) {
            return;
        }
        rewind.origin = KAFKA_REWIND_RESTART;
    }
    if (consumer->rewind_count == 0 || rewind.origin > consumer->rewind.origin) {
        consumer->rewind = rewind;
    }
    if (consumer->rewound.last.frame != response->at.frame) {
        consumer->rewind_count++;
    }
    kafka_evidence_add(&consumer->rewound, &response->at);
}

static void track_advance(struct kafka_consumer *consumer, struct kafka_consumption *consumption,
                          const struct input *input)
{
    const struct kafka_frame_time *now = &input->message.at;
    int64_t wait = consumption->pending.frame != 0 ? kafka_time_between(&consumption->pending.time, &now->time) : 0;

    if (consumer->commit_interval > 0 && wait >= MIN_PAUSE && wait / PAUSE_FACTOR >= consumer->commit_interval) {
        if (input->message.connection->lost_frame <= consumption->pending.frame &&
            kafka_consumption_shows_commits(consumption) &&
            wait > kafka_time_between(&consumption->pause.first.time, &consumption->pause.last.time)) {
            consumption->pause =
                (struct kafka_repetition){consumption->committed.offset, 1, consumption->pending, *now};
        }
    } else if (consumption->committed.at.frame != 0 || consumer->started.frame != 0) {
        consumer->commit_interval = MAX(consumer->commit_interval, wait);
    }
    if (consumer->advanced.frame != 0) {
        consumer->longest_gap = MAX(consumer->longest_gap, kafka_time_between(&consumer->advanced.time, &now->time));
    }
    consumer->advanced = *now;
    consumption->pending.frame = 0;
    consumption->has_moved_on |= input->offset > consumption->rewinds.offset;
}

/*
 * Updates a partition's committed offset from an OffsetCommit (COMMIT), a TxnOffsetCommit (STAGED_COMMIT) or an
 * OffsetFetch (LOOKUP), and tracks whether it rose or fell. A negative offset is unknown.
 */
static void track_commit(struct kafka_consumer *consumer, struct kafka_consumption *consumption,
                         const struct input *input)
{
    if (input->kind == LOOKUP && consumer->fetched.frame == 0 && consumer->started.frame == 0) {
        consumer->started = input->message.at;
    }
    if (input->offset < 0 || (input->kind == STAGED_COMMIT && input->offset <= consumption->committed.offset)) {
        return;
    }
    if (input->offset < consumption->committed.offset) {
        track_lower_commit(consumer, consumption, input);
    } else if (input->offset > consumption->committed.offset &&
               (input->kind != LOOKUP || consumption->committed.offset >= 0)) {
        track_advance(consumer, consumption, input);
    }
    if (input->offset != consumption->committed.offset) {
        consumption->committed_since = input->message.at;
    }
    if (input->offset == consumption->position) {
        consumption->repeated_last = 0;
    }
    if (input->kind == COMMIT) {
        consumption->committer = input->message.client;
    }
    consumption->committed = (struct kafka_mark){input->offset, input->message.at};
    if (consumption->first_lag < 0 && consumption->end >= 0) {
        consumption->first_lag = MAX(consumption->end - input->offset, 0);
    }
    consumption->coordinator =
        input->message.exchange->api_key == KAFKA_API_OFFSET_COMMIT ? input->message.connection : NULL;
    if (!has_uncommitted(consumption)) {
        consumption->pending.frame = 0;
    } else if (consumption->pending.frame == 0) {
        consumption->pending = input->message.at;
    }
}

static void process(void *context, const void *data)
{
    const struct kafka_consumptions *state = context;
    const struct input *input = data;

    if (input->kind == WRITE) {
        (void)track_log(state, input);
        return;
    }
    struct kafka_key key = {.group = input->group != NULL ? input->group : kafka_client_group(input->message.client)};
    key.client = key.group == NULL ? input->message.client : NULL;
    struct kafka_consumer *consumer = kafka_lru_get(state->consumers, &key);
    key.partition = input->message.partition;
    struct kafka_consumption *consumption = kafka_lru_get(state->consumptions, &key);
    if (consumption->partition == NULL) {
        *consumption =
            (struct kafka_consumption){key.partition,          .position = -1,         .data_end = -1, .end = -1,
                                       .new_codec_offset = -1, .committed.offset = -1, .first_lag = -1};
    }
    if (input->kind == RESPONSE) {
        consumer->fetched = input->message.at;
        /* Reclassify the rewind as a seek if the consumer now fetches from that offset. The commit may come first. */
        if (consumer->rewind.origin == KAFKA_REWIND_MEMBER && consumer->rewind.partition == consumption->partition &&
            consumer->rewind.to.offset == input->offset && input->offset < consumption->position &&
            consumption->connection == input->message.connection) {
            consumer->rewind.origin = KAFKA_REWIND_SEEK;
        }
        track_response(state, consumption, input);
    } else if (input->kind == ADDED) {
        if (input->message.exchange->is_answered_early && input->offset < consumption->committed.offset) {
            consumption->seek_frame = input->message.at.frame;
        }
        consumption->forgotten.frame = 0;
    } else if (input->kind != FORGOTTEN) {
        track_commit(consumer, consumption, input);
    } else if (consumption->connection == input->message.connection) {
        consumption->forgotten = input->message.at;
    }
}

void *kafka_consumptions_create(struct kafka_history *history)
{
    struct kafka_consumptions *state = wmem_new(history->scope, struct kafka_consumptions);

    *state = (struct kafka_consumptions){
        .backlog = kafka_backlog_new(history, sizeof(struct input), process, state),
        .consumptions = kafka_lru_new(history, sizeof(struct kafka_consumption), KAFKA_LRU_LIMIT),
        .consumers = kafka_lru_new(history, sizeof(struct kafka_consumer), KAFKA_LRU_LIMIT),
        .trends = kafka_lru_new(history, sizeof(struct kafka_fetch_trend), MAX_TRENDS),
        .logs = kafka_lru_new_window(history, sizeof(struct kafka_log_growth), KAFKA_LRU_LIMIT),
    };
    return state;
}

static void add(const struct kafka_consumptions *state, struct input input)
{
    if (input.message.partition != NULL && input.message.partition->topic != NULL) {
        input.offset = CLAMP(input.offset, -1, MAX_OFFSET);
        input.end = CLAMP(input.end, -1, MAX_OFFSET);
        input.position = CLAMP(input.position, -1, MAX_OFFSET);
        kafka_backlog_add(state->backlog, &input);
    }
}

void kafka_consumptions_on_event(void *state, const struct kafka_event *event)
{
    if (event->kind == KAFKA_EVENT_WRITE_ACKNOWLEDGED) {
        add(state,
            (struct input){kafka_occurrence_of(event), WRITE, .offset = event->write.first, .end = event->write.end});
    } else if (event->kind == KAFKA_EVENT_OFFSET_FETCHED ||
               (event->kind == KAFKA_EVENT_OFFSET_COMMITTED && event->exchange->api_key == KAFKA_API_OFFSET_COMMIT)) {
        add(state,
            (struct input){kafka_occurrence_of(event), event->kind == KAFKA_EVENT_OFFSET_FETCHED ? LOOKUP : COMMIT,
                           event->group, .offset = event->offset.value});
    }
}

static void on_fetch_request(const struct kafka_consumptions *state, const struct kafka_decoded *request)
{
    const struct kafka_fetch_parameters *fetch = &kafka_contents(request)->fetch;

    /* Skip a full request, because its response lists all partitions, unless the response was captured first. */
    if ((fetch->epoch <= 0 && !request->exchange->is_answered_early) ||
        !kafka_exchange_state(request)->fetch.is_consumer) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, request) {
        add(state,
            (struct input){kafka_occurrence_in(request, item->partition), .kind = ADDED, .offset = item->offset});
    }
    for (uint32_t i = 0; i < kafka_list_count(fetch->forgotten); i++) {
        const struct kafka_partition *partition =
            *(const struct kafka_partition **)wmem_array_index(fetch->forgotten, i);
        add(state, (struct input){kafka_occurrence_in(request, partition), .kind = FORGOTTEN});
    }
}

void kafka_consumptions_on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_group *group = message->sender->group;
    int16_t api_key = message->info.api_key;

    if (api_key == KAFKA_API_FETCH && message->info.is_request) {
        on_fetch_request(state, message);
    } else if (message->info.is_request && group != NULL &&
               (api_key == KAFKA_API_TXN_OFFSET_COMMIT || api_key == KAFKA_API_OFFSET_FETCH)) {
        /* Use the request, because EndTxn may go to an uncaptured broker, and a lookup may find no offset. */
        KAFKA_FOR_EACH_ITEM (item, message) {
            add(state, (struct input){kafka_occurrence_in(message, item->partition),
                                      api_key == KAFKA_API_OFFSET_FETCH ? LOOKUP : STAGED_COMMIT, group,
                                      .offset = item->offset});
        }
    }
}

/*
 * Adds a batch or legacy record to the summary of a Fetch response in `input`. `position` moves past every entry, but
 * `data_end` skips markers and aborted batches, which the application never receives.
 */
static void add_entry(struct input *input, const struct kafka_record_set *set,
                      const struct kafka_record_set_entry *entry)
{
    bool is_batch = entry->kind == KAFKA_ENTRY_BATCH;
    int64_t last = is_batch ? kafka_batch_last_offset(&entry->batch) : entry->legacy_record.offset;
    uint8_t codec = (uint8_t)(is_batch ? kafka_attributes_codec(entry->batch.attributes) : KAFKA_CODEC_NONE);

    if (input->batches++ == 0) {
        input->codec = codec;
        if (input->offset < 0) {
            input->offset = is_batch ? entry->batch.base_offset : last;
        }
    }
    input->codecs |= (uint8_t)(1U << codec);
    input->position = kafka_add64(last, 1);
    if (!kafka_entry_is_control(entry) && kafka_record_status(set, last).status == KAFKA_STATUS_DELIVERED) {
        input->data_end = input->position;
    }
}

void kafka_consumptions_on_set(void *state, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    if (set->origin != KAFKA_SET_FETCH || !kafka_exchange_state(message)->fetch.is_consumer) {
        return;
    }
    bool reads_committed = kafka_exchange_state(message)->fetch.reads_committed && set->last_stable_offset >= 0;
    struct kafka_cursor cursor = set->records;
    struct kafka_record_set_entry entry;
    struct input input = {
        kafka_occurrence_in(message, set->partition),
        RESPONSE,
        .offset = set->fetch_offset,
        .end = reads_committed ? set->last_stable_offset : set->high_watermark,
        .position = set->fetch_offset,
        .data_end = -1,
        /* Treat truncated records as an error, because the position after them is unknown. */
        .has_error = set->error != 0 || set->high_watermark < 0 || cursor.captured < cursor.limit,
        .is_in_session = kafka_contents(message)->fetch.session_id != 0,
        .is_crowded_out = message->exchange->api_version >= KAFKA_FIRST_SOFT_LIMIT_VERSION &&
                          message->sender->client->last_delivery.frame == message->info.at.frame,
    };

    while (kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_COMPLETE) {
        add_entry(&input, set, &entry);
    }
    add(state, input);
}

const struct kafka_consumption *kafka_consumptions_next(const struct kafka_consumptions *state,
                                                        const struct kafka_consumption *consumption)
{
    do {
        consumption = kafka_lru_next(state->consumptions, consumption);
    } while (consumption != NULL && kafka_lru_find(state->consumptions, kafka_lru_key(consumption)) != consumption);
    return consumption;
}
