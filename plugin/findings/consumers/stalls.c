/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/consumers/stalls.h"

#include "history/close.h"
#include "model/partitions.h"
#include "net/connections.h"
#include "wire/codec/codec.h"

#define SECOND (1000 * KAFKA_MILLISECOND)

#define MIN_STUCK (10 * SECOND) /* of fetching without progress */
#define MIN_STALL (20 * SECOND)

/* Without a usual commit interval to compare with. Kafka Streams commits every 30 s. */
#define MIN_UNCOMMITTED (40 * SECOND)
#define INTERVAL_FACTOR 3

/* A consumer that starts during the capture and ends sooner is a job or a tool. */
#define MIN_LIFETIME (30 * SECOND)

/* Longer than any usual long poll. */
#define MAX_POLL (30 * SECOND)

#define MIN_RESPONSES 3
#define MIN_REWINDS   3

/* From the weakest evidence to the strongest. */
enum symptom { NONE, PAUSED, UNCOMMITTED, STOPPED, IGNORED, UNFETCHED, HIDDEN, LOOPING, STUCK };

struct stall {
    const struct kafka_reader_state *reader;
    enum symptom symptom;
    struct kafka_frame_time since;
    int64_t duration;
    const struct kafka_client *client; /* that should have read it, if that is not the one that did */
    uint32_t others;                   /* partitions of the consumer with the same symptom */
};

struct context {
    const struct kafka_readers *state;
    struct kafka_finding_report *report;
    const struct kafka_reader_state *reader;
    const struct kafka_consumer *consumer;
    const struct kafka_group *group; /* NULL unless the capture shows its coordinator */
    const nstime_t *now;
    const struct kafka_lru *sources; /* set of the IDs of the brokers from which each client has fetched */
};

static int64_t age(const struct context *context, const struct kafka_frame_time *since)
{
    return since->frame != 0 ? kafka_time_between(&since->time, context->now) : 0;
}

static struct kafka_frame_time later(struct kafka_frame_time one, struct kafka_frame_time other)
{
    return other.frame > one.frame ? other : one;
}

static int64_t length(const struct kafka_repetition *repetition)
{
    return kafka_time_between(&repetition->first.time, &repetition->last.time);
}

static const struct kafka_log_growth *find_log(const struct context *context)
{
    return kafka_lru_find(context->state->logs, &(struct kafka_key){.partition = context->reader->partition});
}

/* Returns since when the log has had records that the reader did not ask for, or frame 0. */
static struct kafka_frame_time find_unread(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_log_growth *log = find_log(context);

    /* A consumer that began later may have taken over. */
    if (log == NULL || reader->position < 0 || (context->group == NULL && log->joined_frame > reader->seen.frame)) {
        return (struct kafka_frame_time){0};
    }
    if (reader->end > reader->position) {
        return reader->seen;
    }
    /* An open transaction keeps a read_committed consumer from seeing new records. */
    bool is_blocked = reader->end < kafka_partition_watermark(reader->partition, reader->seen.frame).offset;
    return kafka_log_find_growth(is_blocked ? NULL : log, reader->position, reader->seen.frame);
}

static bool has_stopped(const struct context *context)
{
    const GList *newest = context->group != NULL ? context->group->active.tail : NULL;

    if (newest != NULL) {
        return age(context, &((const struct kafka_member *)newest->data)->answered) >= MIN_STALL;
    }
    return (context->group != NULL && context->group->type != KAFKA_GROUP_UNKNOWN) ||
           (kafka_tcp_close_info(context->reader->connection).frame != 0 &&
            age(context, &context->consumer->fetched) >= MIN_STALL);
}

static bool is_job(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_tcp *tcp = reader->connection->tcp;
    bool is_new = context->consumer->started.frame != 0 || (tcp != NULL && tcp->client->syn.frame != 0) ||
                  kafka_connection_versions(reader->connection, KAFKA_API_API_VERSIONS, UINT32_MAX) != 0;
    bool is_done = context->group != NULL
                       ? context->group->active.length == 0
                       : reader->position >= reader->end || kafka_tcp_close_info(reader->connection).by_client;

    return is_new && is_done && kafka_time_between(&reader->first.time, &reader->seen.time) < MIN_LIFETIME;
}

/* Returns since when received records have waited for a commit, or frame 0. */
static struct kafka_frame_time find_uncommitted(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;

    if (context->group == NULL || reader->pending.frame == 0) {
        return (struct kafka_frame_time){0};
    }
    /* The commits may use the topic's other form. */
    if (reader->committed.offset < 0 && context->consumer->advanced.frame > reader->delivery_frame) {
        return (struct kafka_frame_time){0};
    }
    return reader->committed.offset >= 0 ? reader->pending : later(reader->pending, context->consumer->advanced);
}

static struct stall stall_since(const struct context *context, enum symptom symptom, struct kafka_frame_time since,
                                int64_t minimum)
{
    int64_t duration = age(context, &since);
    bool is_seen = context->reader->connection->lost_frame <= since.frame;

    return (struct stall){context->reader, duration >= minimum && is_seen ? symptom : NONE, since,
                          .duration = duration};
}

static struct stall find_stop(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    bool has_work = find_unread(context).frame != 0 ||
                    (find_uncommitted(context).frame != 0 && context->consumer->advanced.frame != 0);
    bool is_at_codec = reader->new_codec_offset >= 0 && reader->new_codec_offset == reader->committed.offset;
    const struct kafka_log_growth *log = find_log(context);
    bool is_replaced = log != NULL && log->joined_frame > reader->seen.frame;

    return stall_since(context, has_work && (is_at_codec || !(is_job(context) || is_replaced)) ? STOPPED : NONE,
                       context->consumer->fetched, MIN_STALL);
}

/* A consumer that still commits may be working through records that it fetched ahead. */
static bool is_working(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_frame_time *advanced = &context->consumer->advanced;

    if (reader->committed.offset >= 0) {
        return age(context, &reader->committed_since) < MIN_STALL;
    }
    return advanced->frame != 0 && age(context, advanced) < MIN_STALL && reader->end > reader->position;
}

static struct stall find_unfetched(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_exchange_state *request = reader->exchange->state;
    bool is_forgotten = reader->forgotten.frame != 0;
    /* A request without a response is not the consumer's fault. */
    bool is_waiting = !is_forgotten && !kafka_tcp_close_info(reader->connection).by_client &&
                      kafka_connection_awaits_response(reader->connection) &&
                      reader->connection->response_frame <= reader->seen.frame;
    bool is_excused = is_waiting || is_working(context) || (context->group == NULL && is_job(context));
    struct kafka_frame_time since = context->group != NULL && is_forgotten ? reader->forgotten : find_unread(context);

    /* A member that is not stalled keeps fetching even if there are no new records. */
    if (since.frame == 0 && context->group != NULL &&
        (reader->client->last_fetch.frame < reader->connection->response_frame ||
         kafka_tcp_close_info(reader->connection).by_client)) {
        since = later(reader->seen, reader->client->last_fetch);
    }
    /* A long poll may withhold records until its maximum wait has passed. */
    return stall_since(context, is_excused ? NONE : UNFETCHED, since,
                       MIN_STALL + (request != NULL ? MAX(request->fetch.max_wait, 0) * KAFKA_MILLISECOND : 0));
}

/* The reader is at the high watermark and keeps fetching, but writes beyond it were acknowledged long ago. */
static struct stall find_hidden(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_frame_time since = kafka_log_find_growth(find_log(context), reader->end, reader->end_frame);
    const struct kafka_connection *connection = reader->connection;
    bool is_polled = reader->is_in_session && reader->forgotten.frame == 0 &&
                     MAX(connection->lost_frame, connection->full_fetch_frame) <= reader->seen.frame;
    int64_t duration = kafka_time_between(&since.time, is_polled ? &connection->fetch_time : &reader->seen.time);
    const struct kafka_log_growth *log = find_log(context);
    /* A topic with the same name may be in another cluster. */
    bool is_hidden = since.frame != 0 && log->leader != NULL &&
                     kafka_addresses_equal(log->leader, &connection->broker.endpoint) && duration >= MIN_STALL &&
                     reader->position == reader->end &&
                     kafka_partition_watermark(reader->partition, UINT32_MAX).offset == reader->end;

    return (struct stall){reader, is_hidden ? HIDDEN : NONE, since, .duration = duration};
}

/* Returns whether the partition has a new leader whose traffic with the client may be missing from the capture. */
static bool has_moved_away(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_leadership *leadership = kafka_partition_leadership(reader->partition);

    return leadership->leader_frame > reader->seen.frame &&
           (leadership->leader < 0 ||
            kafka_lru_find(context->sources,
                           &(struct kafka_key){.client = reader->client, .number = leadership->leader}) == NULL);
}

static struct stall find_current(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_group *group = context->group;
    int64_t interval = context->consumer->commit_interval;
    const struct kafka_topic *topic = kafka_topic_resolve(reader->partition->topic);
    bool is_deleted = kafka_topic_resolve(kafka_topic_named(topic)) != topic;

    if (reader->has_error || is_deleted || has_moved_away(context)) {
        return (struct stall){0};
    }
    if (group != NULL && group->changed.frame > reader->seen.frame) {
        /* The partition may have moved to a member on another host. */
        const struct kafka_member *owner =
            kafka_group_progress(context->report->history->model, group, reader->partition).owner;
        if (owner == NULL || owner->client != reader->client) {
            struct stall stall =
                stall_since(context, owner != NULL && !is_working(context) ? IGNORED : NONE, group->changed, MIN_STALL);
            stall.client = owner != NULL ? owner->client : NULL;
            return stall;
        }
    }
    if (has_stopped(context)) {
        return find_stop(context);
    }
    const struct stall hidden = find_hidden(context);
    const struct stall unfetched = find_unfetched(context);
    if (hidden.symptom != NONE || unfetched.symptom != NONE) {
        return hidden.symptom != NONE ? hidden : unfetched;
    }
    return stall_since(context, UNCOMMITTED, find_uncommitted(context),
                       interval > 0 ? MAX(MIN_STALL, INTERVAL_FACTOR * interval) : MIN_UNCOMMITTED);
}

/* The consumer stopped fetching before the capture began, but repeats its commit. Markers may follow that offset. */
static struct stall find_ignored(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_frame_time since =
        kafka_log_find_growth(find_log(context), reader->committed.offset + 1, reader->committed_since.frame);
    int64_t duration = since.frame != 0 ? kafka_time_between(&since.time, &reader->committed.at.time) : 0;

    return (struct stall){reader, duration >= MIN_STALL ? IGNORED : NONE, since, duration, .client = reader->committer};
}

static struct stall find_stall(const struct context *context)
{
    const struct kafka_reader_state *reader = context->reader;
    const struct kafka_repetition *rewinds = &reader->rewinds;

    if (reader->client == NULL) {
        return find_ignored(context);
    }
    if (reader->empty.count >= MIN_RESPONSES && length(&reader->empty) >= MIN_STUCK) {
        return (struct stall){reader, STUCK, reader->empty.first, .duration = length(&reader->empty)};
    }
    /* Tools read the same records on a new connection each time. */
    if (rewinds->count >= MIN_REWINDS && length(rewinds) >= MIN_STUCK && !reader->has_moved_on && !reader->is_shared &&
        (!reader->has_reconnected || reader->committed.offset == rewinds->offset)) {
        return (struct stall){reader, LOOPING, rewinds->first, .duration = length(rewinds)};
    }
    const struct stall current = find_current(context);
    if (current.symptom == NONE && reader->pause.count > 0) {
        return (struct stall){reader, PAUSED, reader->pause.first, .duration = length(&reader->pause)};
    }
    return current;
}

static int64_t offset_of(const struct stall *stall)
{
    const struct kafka_reader_state *reader = stall->reader;

    switch (stall->symptom) {
    case STUCK:
        return reader->empty.offset;
    case LOOPING:
        return reader->rewinds.offset;
    case PAUSED:
        return reader->pause.offset;
    case HIDDEN:
        return reader->end;
    default:
        return reader->committed.offset >= 0 || stall->symptom == UNCOMMITTED ? reader->committed.offset
                                                                              : reader->position;
    }
}

static bool is_at_new_codec(const struct stall *stall)
{
    return stall->symptom != PAUSED && stall->reader->new_codec_offset >= 0 &&
           stall->reader->new_codec_offset == offset_of(stall);
}

static void explain(struct kafka_finding_report *report, struct kafka_finding *finding, const struct stall *stall)
{
    const struct kafka_reader_state *reader = stall->reader;
    const char *client = kafka_describe_client(report, finding->subject.client);

    switch (stall->symptom) {
    case STUCK:
        finding->severity = KAFKA_FINDING_ERROR;
        kafka_finding_append(report, finding,
                             "%u Fetch responses to %s had no complete batch, although the log ends at %" PRId64,
                             reader->empty.count, client, reader->end);
        if (reader->exchange->api_version < KAFKA_FIRST_SOFT_LIMIT_VERSION) {
            kafka_finding_append(report, finding,
                                 "the next batch is larger than its fetch size, which Fetch v%d cannot exceed",
                                 reader->exchange->api_version);
            finding->settings = "max.partition.fetch.bytes, max.message.bytes";
        }
        break;
    case LOOPING:
        finding->severity = kafka_lru_key(reader)->group != NULL ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
        kafka_finding_append(report, finding,
                             "%s went back %u times and received the same records, so it may fail on one of them",
                             client, reader->rewinds.count);
        break;
    case HIDDEN:
        finding->severity = KAFKA_FINDING_WARNING;
        finding->settings = "min.insync.replicas, acks, replica.lag.time.max.ms";
        kafka_finding_append(report, finding,
                             "%s keeps fetching, but the high watermark does not advance although later writes were "
                             "acknowledged, so too few replicas are in sync or one of them lags",
                             client);
        break;
    case STOPPED:
        kafka_finding_append(report, finding,
                             "%s stopped with records left to process, and no consumer in the capture took over",
                             client);
        break;
    case IGNORED:
        kafka_finding_append(report, finding,
                             "%s holds the partition but was not seen to fetch from it, which is a fault unless the "
                             "application paused it or is busy",
                             client);
        break;
    case UNFETCHED:
        if (kafka_tcp_close_info(reader->connection).by_client && reader->coordinator != NULL &&
            kafka_tcp_close_info(reader->coordinator).by_client) {
            kafka_finding_append(report, finding,
                                 "%s disconnected and no member took over, as when a static member is gone but its "
                                 "session has not expired",
                                 client);
            finding->settings = "group.instance.id, session.timeout.ms";
            break;
        }
        kafka_finding_append(
            report, finding,
            "%s no longer fetches the partition, which is a fault unless the application paused it or is busy", client);
        break;
    case UNCOMMITTED:
        kafka_finding_append(report, finding,
                             "%s has received records up to offset %" PRId64
                             " without committing them, which is a fault unless it is busy or stores offsets elsewhere",
                             client, reader->data_end - 1);
        break;
    default:
        kafka_finding_append(report, finding, "%s then continued, so it was paused, busy or interrupted", client);
        break;
    }
}

static void add_finding(struct kafka_finding_report *report, const struct stall *stall)
{
    const struct kafka_reader_state *reader = stall->reader;
    const struct kafka_key subject = {.partition = reader->partition,
                                      .client = stall->client != NULL ? stall->client : reader->client,
                                      .group = kafka_lru_key(reader)->group};
    int64_t offset = offset_of(stall);
    struct kafka_evidence evidence = {0};

    kafka_evidence_add(&evidence, &stall->since);
    kafka_evidence_add(&evidence, stall->symptom == PAUSED ? &reader->pause.last : &reader->seen);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_CONSUMER_STALLED, &subject, &evidence, "%s %s %s%s for %s",
        kafka_describe_consumer(report, &subject),
        offset >= 0 ? wmem_strdup_printf(report->scope, "did not get past offset %" PRId64 " of", offset)
                    : "did not advance a commit for",
        kafka_describe_partition(report, reader->partition),
        stall->others > 0 ? wmem_strdup_printf(report->scope, " (and %u other partition%s)", stall->others,
                                               kafka_plural(stall->others))
                          : "",
        kafka_describe_duration(report, stall->duration));
    finding->severity = KAFKA_FINDING_NOTE;
    finding->offset = offset;
    finding->count = stall->others + 1;
    finding->broker = reader->connection != NULL ? kafka_finding_broker_id(report, &reader->connection->broker)
                                                 : MAX(kafka_partition_leadership(reader->partition)->leader, -1);
    if (stall->symptom != PAUSED) {
        finding->evidence.last.time = report->history->tcp->last_time;
    }
    explain(report, finding, stall);
    if (is_at_new_codec(stall)) {
        finding->severity =
            MIN(finding->severity, stall->symptom == STOPPED ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE);
        finding->is_likely = true;
        finding->settings = "compression.type";
        kafka_finding_append(report, finding,
                             "that is its first batch with %s compression, which it may be unable to read",
                             kafka_codec_name(reader->new_codec));
    }
}

static void add_stall(struct stall *worst, struct stall stall)
{
    if (stall.symptom == worst->symptom) {
        stall.others = ++worst->others;
    }
    if (stall.symptom > worst->symptom || (stall.symptom == worst->symptom && stall.duration > worst->duration)) {
        *worst = stall;
    }
}

void kafka_stalls_report(const struct kafka_readers *state, struct kafka_finding_report *report)
{
    struct kafka_lru *stalls = kafka_lru_new_totals(report->scope, sizeof(struct stall));
    struct kafka_lru *sources = kafka_lru_new_totals(report->scope, 0);
    uint32_t brief = 0;
    uint32_t ended = 0;
    uint32_t without_commits = 0;
    uint32_t unnamed = 0;

    for (const struct kafka_reader_state *each = NULL; (each = kafka_readers_next(state, each)) != NULL;) {
        if (each->client != NULL) {
            (void)kafka_lru_add(
                sources, &(struct kafka_key){.client = each->client,
                                             .number = kafka_finding_broker_id(report, &each->connection->broker)});
        }
    }
    for (const struct kafka_reader_state *each = NULL; (each = kafka_readers_next(state, each)) != NULL;) {
        const struct kafka_key key = kafka_consumer_key(each);
        struct context context = {state,
                                  report,
                                  each,
                                  kafka_lru_find(state->consumers, &key),
                                  .now = &report->history->tcp->last_time,
                                  .sources = sources};
        if ((each->client == NULL && each->committer == NULL) || context.consumer == NULL) {
            continue;
        }
        if (key.group != NULL && (key.group->type != KAFKA_GROUP_UNKNOWN || context.consumer->advanced.frame != 0)) {
            context.group = key.group;
        }
        const struct stall stall = find_stall(&context);
        if (stall.symptom != NONE) {
            add_stall(kafka_lru_get(stalls, &key), stall);
        }
        if (each->client == NULL) {
            continue;
        }
        bool is_brief = age(&context, &each->first) < MIN_STALL;
        brief += is_brief;
        unnamed += !is_brief && kafka_topic_named(each->partition->topic)->ref.is_id;
        without_commits += !is_brief && each->committed.offset < 0;
        bool has_ended =
            !is_brief && stall.symptom == NONE &&
            (each->has_error || has_moved_away(&context) || age(&context, &each->client->last_fetch) > MAX_POLL);
        ended += has_ended;
        report->checks[KAFKA_CHECK_READS].examined += !is_brief && !has_ended;
    }
    for (const struct stall *each = NULL; (each = kafka_lru_next(stalls, each)) != NULL;) {
        add_finding(report, each);
    }
    if (brief > 0) {
        kafka_check_add_limit(report, KAFKA_CHECK_READS, "%u partition%s seen for less than 20 s", brief,
                              kafka_plural(brief));
    }
    if (ended > 0) {
        kafka_check_add_limit(report, KAFKA_CHECK_READS, "%u partition%s no longer fetched at the end", ended,
                              kafka_plural(ended));
    }
    if (without_commits > 0) {
        kafka_check_add_limit(report, KAFKA_CHECK_READS, "no commits seen for %u partition%s", without_commits,
                              kafka_plural(without_commits));
    }
    if (unnamed > 0) {
        kafka_check_add_limit(report, KAFKA_CHECK_READS,
                              "writes and commits by name for %u partition%s known only by topic ID", unnamed,
                              kafka_plural(unnamed));
    }
}
