/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds consumers that do not advance. For each consumer in each partition, find_facts() determines its status at the
 * end of the capture, and how long it has gone without fetching or committing. decide() then takes the first rule whose
 * condition holds and whose period is long enough. Most rules do not apply if the status is UNCERTAIN, as after missing
 * messages. Some exempt short jobs, or consumers whose commits still advance. Each consumer gets one finding, for the
 * partition with the strongest symptom and, among those, the longest period.
 */
#include "analyzer/findings/consumers/stalls.h"

#include "history/close.h"
#include "model/partitions.h"
#include "net/connections.h"
#include "wire/codec/codec.h"

#define SECOND (1000 * KAFKA_MILLISECOND)

#define MIN_STUCK (10 * SECOND) /* of fetching without progress */
#define MIN_STALL (20 * SECOND) /* four times the default of auto.commit.interval.ms */

/* The commit deadline if the usual commit interval is unknown. Kafka Streams commits every 30 s. */
#define MIN_UNCOMMITTED (40 * SECOND)
#define INTERVAL_FACTOR 3 /* times the usual interval, so that one missed commit is not a stall */

/* A consumer that starts during the capture and ends sooner is a job or a tool. */
#define MIN_LIFETIME (30 * SECOND)

/* One or two empty responses or rewinds at an offset can be an ordinary retry. */
#define MIN_RESPONSES 3
#define MIN_REWINDS   3

/* The symptoms of a stall, from the weakest evidence to the strongest. */
enum symptom { NONE, PAUSED, UNCOMMITTED, STOPPED, IGNORED, UNFETCHED, HIDDEN, LOOPING, STUCK };

struct period {
    struct kafka_frame_time since;
    int64_t duration; /* 0 if there is no such period */
};

/* What is true of a consumer in one partition at the end of the capture. */
struct facts {
    enum status {
        COMMITS_ONLY, /* it was never seen to fetch the partition */
        UNCERTAIN,    /* after an error, missing messages, the topic's deletion, or a move to an uncaptured leader */
        REASSIGNED,   /* a rebalance since its latest fetch has not returned the partition to its client */
        GONE,         /* the consumer has stopped */
        RUNNING,
    } status;
    const struct kafka_client *owner; /* that should fetch the partition instead of the last fetcher, or NULL */
    bool is_retrying;                 /* it has not passed the offset that it returns to, and is not a tool */
    bool is_working;                  /* its commits advance */
    bool is_waiting;                  /* for the response to a Fetch request */
    bool has_work;                    /* records are unread or uncommitted */
    bool is_job;
    bool may_have_released;    /* no group is seen, and it is a job or has dropped the partition from its session */
    bool is_replaced;          /* another consumer began to read the partition later */
    bool is_at_codec;          /* its commit is at the first batch with a new codec */
    struct period ignored;     /* it has repeated its commit while the log grew */
    struct period reassigned;  /* since the rebalance, if that gave the partition a known owner */
    struct period silent;      /* since the consumer fetched any partition */
    struct period hidden;      /* the high watermark has stayed below acknowledged writes */
    struct period unfetched;   /* it has had a reason to fetch */
    struct period uncommitted; /* received records have waited for a commit */
    int64_t max_wait;          /* nanoseconds that a long poll may withhold records */
    int64_t commit_deadline;
};

struct stall {
    const struct kafka_consumption *consumption;
    enum symptom symptom;
    struct period period;
    int64_t offset;                    /* or -1 */
    const struct kafka_client *client; /* that should have read it, if that is not the one that did */
    uint32_t others;                   /* partitions of the consumer with the same symptom */
};

struct context {
    const struct kafka_consumptions *state;
    struct kafka_finding_report *report;
    const struct kafka_consumption *consumption;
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

static struct period period_of(const struct kafka_repetition *repetition)
{
    return (struct period){repetition->first, kafka_time_between(&repetition->first.time, &repetition->last.time)};
}

/* Returns the period from `since` to the end of the capture. Its duration is 0 if the client's messages were missed. */
static struct period until_now(const struct context *context, struct kafka_frame_time since)
{
    return (struct period){since,
                           kafka_consumption_is_visible(context->consumption, since.frame) ? age(context, &since) : 0};
}

static const struct kafka_log_growth *find_log(const struct context *context)
{
    return kafka_lru_find(context->state->logs, &(struct kafka_key){.partition = context->consumption->partition});
}

/* Returns since when the log has had records that the consumer did not ask for, or frame 0. */
static struct kafka_frame_time find_unread(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_log_growth *log = find_log(context);

    /* Exempt a consumer without a group if another one began later, because that one may have taken over. */
    if (log == NULL || consumption->position < 0 ||
        (context->group == NULL && log->joined_frame > consumption->seen.frame)) {
        return (struct kafka_frame_time){0};
    }
    if (consumption->end > consumption->position) {
        return consumption->seen;
    }
    /* Ignore log growth while an open transaction hides new records from a read_committed consumer. */
    bool is_blocked =
        consumption->end < kafka_partition_watermark(consumption->partition, consumption->seen.frame).offset;
    return kafka_log_find_growth(is_blocked ? NULL : log, consumption->position, consumption->seen.frame);
}

/*
 * Returns whether the consumer is gone: its group has no members, or none was answered for MIN_STALL. Without a known
 * group, its connection must have closed, and it must not have fetched for that long.
 */
static bool has_stopped(const struct context *context)
{
    const struct kafka_member *newest = context->group != NULL ? kafka_group_newest_member(context->group) : NULL;

    if (newest != NULL) {
        return age(context, &newest->answered) >= MIN_STALL;
    }
    if (context->group != NULL && context->group->type != KAFKA_GROUP_UNKNOWN) {
        return true; /* The group has no members left. */
    }
    bool has_disconnected = kafka_tcp_close_info(context->consumption->connection).frame != 0;
    return has_disconnected && age(context, &context->consumer->fetched) >= MIN_STALL;
}

static bool is_job(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_tcp *tcp = consumption->connection->tcp;
    bool is_new = context->consumer->started.frame != 0 || (tcp != NULL && tcp->client->syn.frame != 0) ||
                  kafka_connection_versions(consumption->connection, KAFKA_API_API_VERSIONS, UINT32_MAX) != 0;
    bool is_done = context->group != NULL ? context->group->active.length == 0
                                          : consumption->position >= consumption->end ||
                                                kafka_tcp_close_info(consumption->connection).by_client;

    return is_new && is_done && kafka_time_between(&consumption->first.time, &consumption->seen.time) < MIN_LIFETIME;
}

/* Returns since when received records have waited for a commit, or frame 0. */
static struct kafka_frame_time find_uncommitted(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;

    if (context->group == NULL || consumption->pending.frame == 0 || !kafka_consumption_shows_commits(consumption)) {
        return (struct kafka_frame_time){0};
    }
    /* Assume that later commits cover this partition, because they may use the topic's other form (name or ID). */
    if (consumption->committed.offset < 0 && context->consumer->advanced.frame > consumption->delivery_frame) {
        return (struct kafka_frame_time){0};
    }
    return consumption->committed.offset >= 0 ? consumption->pending
                                              : later(consumption->pending, context->consumer->advanced);
}

/* Returns whether the commits advanced recently. If so, the consumer may be processing prefetched records. */
static bool is_working(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_frame_time *advanced = &context->consumer->advanced;

    if (consumption->committed.offset >= 0) {
        return age(context, &consumption->committed_since) < MIN_STALL;
    }
    return advanced->frame != 0 && age(context, advanced) < MIN_STALL && consumption->end > consumption->position;
}

/* Returns since when the consumer should have fetched the partition, or frame 0. */
static struct kafka_frame_time find_unfetched(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    bool is_forgotten = consumption->forgotten.frame != 0;
    struct kafka_frame_time since =
        context->group != NULL && is_forgotten ? consumption->forgotten : find_unread(context);

    /* Count from the last fetch, even without new records, because a healthy member keeps fetching. */
    if (since.frame == 0 && context->group != NULL &&
        (consumption->client->last_fetch.frame < consumption->connection->response_frame ||
         kafka_tcp_close_info(consumption->connection).by_client)) {
        since = later(consumption->seen, consumption->client->last_fetch);
    }
    return since;
}

/* Returns whether writes and reads use the same broker or host. Another cluster may have the same topic name. */
static bool fetches_from_leader(const struct kafka_consumption *consumption, const struct kafka_log_growth *log)
{
    const struct kafka_broker_peer *broker = &consumption->connection->broker;

    if (log->leader == NULL) {
        return false;
    }
    return kafka_peers_equal(log->leader, broker) || log->leader->known.host == broker->known.host;
}

/* Returns whether the consumer has read up to the latest high watermark in the capture. */
static bool is_at_watermark(const struct kafka_consumption *consumption)
{
    return consumption->position == consumption->end &&
           kafka_partition_watermark(consumption->partition, UINT32_MAX).offset == consumption->end;
}

/*
 * Returns the period in which the consumer kept fetching at a high watermark that was below acknowledged writes. Those
 * records are hidden from consumers. The duration is 0 if there is no such period.
 */
static struct period find_hidden(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_connection *connection = consumption->connection;
    const struct kafka_log_growth *log = find_log(context);
    const struct kafka_frame_time since = kafka_log_find_growth(log, consumption->end, consumption->end_frame);

    if (since.frame == 0 || !fetches_from_leader(consumption, log) || !is_at_watermark(consumption)) {
        return (struct period){since, 0};
    }
    /* Each request of a fetch session covers the partition, even if the response omits it. */
    bool is_still_in_session = consumption->is_in_session && consumption->forgotten.frame == 0 &&
                               connection->full_fetch_frame <= consumption->seen.frame;
    const nstime_t *last_fetch = is_still_in_session ? &connection->fetch_time : &consumption->seen.time;
    return (struct period){since, kafka_time_between(&since.time, last_fetch)};
}

/* Returns whether the partition has a new leader whose traffic with the client may be missing from the capture. */
static bool has_moved_away(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_leadership *leadership = kafka_partition_leadership(consumption->partition);

    return leadership->leader_frame > consumption->seen.frame &&
           (leadership->leader < 0 ||
            kafka_lru_find(context->sources,
                           &(struct kafka_key){.client = consumption->client, .number = leadership->leader}) == NULL);
}

/* Returns the period in which the consumer repeated its commit while the log grew. Allows one offset for a marker. */
static struct period find_ignored(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_frame_time since =
        kafka_log_find_growth(find_log(context), consumption->committed.offset + 1, consumption->committed_since.frame);

    return (struct period){since,
                           since.frame != 0 ? kafka_time_between(&since.time, &consumption->committed.at.time) : 0};
}

static enum status find_status(const struct context *context, const struct kafka_member *owner)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_topic *topic = kafka_topic_resolve(consumption->partition->topic);
    bool is_deleted = kafka_topic_resolve(kafka_topic_named(topic)) != topic;

    if (consumption->has_error || !kafka_consumption_is_visible(consumption, consumption->seen.frame) || is_deleted ||
        has_moved_away(context)) {
        return UNCERTAIN;
    }
    /* Compare with the request's frame, because a fetch in flight is still answered after a revocation. */
    if (context->group != NULL && context->group->changed.frame > consumption->exchange->request_frame &&
        (owner == NULL || owner->client != consumption->client)) {
        return REASSIGNED;
    }
    return has_stopped(context) ? GONE : RUNNING;
}

static struct facts find_facts(const struct context *context)
{
    const struct kafka_consumption *consumption = context->consumption;
    const struct kafka_consumer *consumer = context->consumer;
    const struct kafka_group *group = context->group;

    if (consumption->client == NULL) {
        return (struct facts){COMMITS_ONLY, .owner = consumption->committer, .ignored = find_ignored(context)};
    }
    const struct kafka_member *owner =
        group != NULL ? kafka_group_progress(context->report->history->model, group, consumption->partition).owner
                      : NULL;
    const struct kafka_log_growth *log = find_log(context);
    const struct kafka_exchange_state *request = consumption->exchange->state;
    const struct kafka_frame_time uncommitted = find_uncommitted(context);
    int64_t interval = consumer->commit_interval;

    return (struct facts){
        .status = find_status(context, owner),
        .owner = owner != NULL ? owner->client : NULL,
        /* Exempt tools, which read the same records on a new connection each time. */
        .is_retrying = !consumption->has_moved_on && !consumption->is_shared &&
                       (!consumption->has_reconnected || consumption->committed.offset == consumption->rewinds.offset),
        .is_working = is_working(context),
        .is_waiting = consumption->forgotten.frame == 0 && !kafka_tcp_close_info(consumption->connection).by_client &&
                      kafka_connection_awaits_response(consumption->connection) &&
                      consumption->connection->response_frame <= consumption->seen.frame,
        .has_work = find_unread(context).frame != 0 || (uncommitted.frame != 0 && consumer->advanced.frame != 0),
        .is_job = is_job(context),
        .may_have_released = group == NULL && (is_job(context) || consumption->forgotten.frame != 0),
        .is_replaced = log != NULL && log->joined_frame > consumption->seen.frame,
        .is_at_codec =
            consumption->new_codec_offset >= 0 && consumption->new_codec_offset == consumption->committed.offset,
        .reassigned = owner != NULL ? until_now(context, group->changed) : (struct period){.duration = 0},
        .silent = until_now(context, consumer->fetched),
        .hidden = find_hidden(context),
        .unfetched = until_now(context, find_unfetched(context)),
        .uncommitted = until_now(context, uncommitted),
        .max_wait = request != NULL ? MAX(request->fetch.max_wait, 0) * KAFKA_MILLISECOND : 0,
        .commit_deadline = interval > 0 ? MAX(MIN_STALL, INTERVAL_FACTOR * interval) : MIN_UNCOMMITTED,
    };
}

/* Returns the stall for the first rule whose condition holds and whose period has reached its minimum. */
static struct stall decide(const struct kafka_consumption *consumption, const struct facts facts)
{
    int64_t resume_offset = consumption->committed.offset >= 0 ? consumption->committed.offset : consumption->position;
    bool may_have_finished = facts.is_job || facts.is_replaced;
    bool has_left_work = facts.status == GONE && facts.has_work;
    bool should_fetch = facts.status == RUNNING && !facts.is_waiting && !facts.is_working && !facts.may_have_released;
    const struct rule {
        enum symptom symptom;
        bool condition;
        struct period period;
        int64_t minimum;
        int64_t offset;
    } rules[] = {
        {STUCK, consumption->empty.count >= MIN_RESPONSES, period_of(&consumption->empty), MIN_STUCK,
         consumption->empty.offset},
        {LOOPING, consumption->rewinds.count >= MIN_REWINDS && facts.is_retrying, period_of(&consumption->rewinds),
         MIN_STUCK, consumption->rewinds.offset},
        {IGNORED, facts.status == COMMITS_ONLY, facts.ignored, MIN_STALL, resume_offset},
        {IGNORED, facts.status == REASSIGNED && !facts.is_working, facts.reassigned, MIN_STALL, resume_offset},
        {STOPPED, has_left_work && (facts.is_at_codec || !may_have_finished), facts.silent, MIN_STALL, resume_offset},
        {HIDDEN, facts.status == RUNNING, facts.hidden, MIN_STALL, consumption->end},
        {UNFETCHED, should_fetch, facts.unfetched, MIN_STALL + facts.max_wait, resume_offset},
        {UNCOMMITTED, facts.status == RUNNING, facts.uncommitted, facts.commit_deadline, consumption->committed.offset},
        {PAUSED, consumption->pause.count > 0, period_of(&consumption->pause), 0, consumption->pause.offset},
    };

    for (const struct rule *rule = rules; rule < rules + G_N_ELEMENTS(rules); rule++) {
        if (rule->condition && rule->period.duration >= rule->minimum) {
            return (struct stall){consumption, rule->symptom, rule->period, rule->offset,
                                  .client = rule->symptom == IGNORED ? facts.owner : NULL};
        }
    }
    return (struct stall){.symptom = NONE};
}

static void explain(struct kafka_finding_report *report, struct kafka_finding *finding, const struct stall *stall)
{
    const struct kafka_consumption *consumption = stall->consumption;
    const char *client = kafka_describe_client(report, finding->subject.client);

    switch (stall->symptom) {
    case STUCK:
        finding->severity = KAFKA_FINDING_ERROR;
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_EMPTY;
        kafka_finding_observe(report, finding,
                              "%u Fetch responses to %s had no complete batch, although the log ends at %" PRId64,
                              consumption->empty.count, client, consumption->end);
        if (consumption->exchange->api_version < KAFKA_FIRST_SOFT_LIMIT_VERSION) {
            kafka_finding_explain(report, finding,
                                  "The next batch is larger than its fetch size, which Fetch v%d cannot exceed",
                                  consumption->exchange->api_version);
            finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_FETCH_SIZE;
        }
        break;
    case LOOPING:
        finding->severity = kafka_lru_key(consumption)->group != NULL ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_LOOPING;
        kafka_finding_observe(report, finding, "%s went back %u times and received the same records", client,
                              consumption->rewinds.count);
        break;
    case HIDDEN:
        finding->severity = KAFKA_FINDING_WARNING;
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_WATERMARK;
        kafka_finding_observe(
            report, finding,
            "%s keeps fetching. The high watermark does not advance, although later writes were acknowledged", client);
        break;
    case STOPPED:
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_STOPPED;
        kafka_finding_observe(
            report, finding, "%s stopped fetching with records left, and no consumer in the capture took over", client);
        break;
    case IGNORED:
        kafka_finding_observe(report, finding, "%s holds the partition, but was not seen to fetch from it", client);
        break;
    case UNFETCHED:
        if (kafka_tcp_close_info(consumption->connection).by_client && consumption->coordinator != NULL &&
            kafka_tcp_close_info(consumption->coordinator).by_client) {
            finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_DISCONNECTED;
            kafka_finding_observe(report, finding, "%s disconnected, and no member in the capture took over", client);
        } else {
            kafka_finding_observe(report, finding, "%s no longer fetches the partition", client);
        }
        break;
    case UNCOMMITTED:
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_UNCOMMITTED;
        kafka_finding_observe(report, finding,
                              "%s has received records up to offset %" PRId64 " without committing them", client,
                              consumption->data_end - 1);
        break;
    default:
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_UNCOMMITTED;
        kafka_finding_observe(report, finding, "%s had received records, and committed only after that time", client);
        break;
    }
}

/* Returns the words of the title between the consumer and the partition, such as "stayed at offset 7 of". */
static const char *describe_stall(const struct kafka_finding_report *report, const struct stall *stall)
{
    if (stall->offset < 0) {
        return "did not advance its commit on";
    }
    const char *verb = stall->symptom <= UNCOMMITTED ? "did not commit past" : "stayed at";
    return wmem_strdup_printf(report->scope, "%s offset %" PRId64 " of", verb, stall->offset);
}

/*
 * Reports a consumer's worst stall, which starts as a note and gets its final severity from the symptom. Every symptom
 * but PAUSED, a past wait for a commit, lasts to the end of the capture.
 */
static void add_finding(struct kafka_finding_report *report, const struct stall *stall)
{
    const struct kafka_consumption *consumption = stall->consumption;
    const struct kafka_key subject = {.partition = consumption->partition,
                                      .client = stall->client != NULL ? stall->client : consumption->client,
                                      .group = kafka_lru_key(consumption)->group};
    int64_t offset = stall->offset;
    struct kafka_evidence evidence = {0};

    kafka_evidence_add(&evidence, &stall->period.since);
    kafka_evidence_add(&evidence, stall->symptom == PAUSED ? &consumption->pause.last : &consumption->seen);
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_CONSUMER_STALLED, &subject, &evidence, "%s %s %s for %s",
                          kafka_describe_consumer(report, &subject), describe_stall(report, stall),
                          kafka_describe_partition(report, consumption->partition),
                          kafka_describe_duration(report, stall->period.duration));
    finding->severity = KAFKA_FINDING_NOTE;
    finding->offset = offset;
    finding->count = stall->others + 1;
    if (consumption->connection != NULL) {
        finding->broker = kafka_finding_broker_id(report, &consumption->connection->broker);
    } else {
        finding->broker = MAX(kafka_partition_leadership(consumption->partition)->leader, -1);
    }
    if (stall->symptom != PAUSED) {
        finding->evidence.last.time = report->history->tcp->last_time;
    }
    explain(report, finding, stall);
    /* Suspect an unsupported codec if the stall is at its first batch. MIN() selects the more severe level. */
    if (stall->symptom != PAUSED && offset >= 0 && offset == consumption->new_codec_offset) {
        finding->severity =
            MIN(finding->severity, stall->symptom == STOPPED ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE);
        finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_CODEC;
        kafka_finding_observe(report, finding, "That offset has its first batch with %s compression",
                              kafka_codec_name(consumption->new_codec));
    }
    if (stall->others > 0) {
        kafka_finding_observe(report, finding, "It also stalled on %s",
                              kafka_describe_count(report, stall->others, "other partition"));
    }
}

static void add_stall(struct stall *worst, struct stall stall)
{
    if (stall.symptom == worst->symptom) {
        stall.others = ++worst->others;
    }
    if (stall.symptom > worst->symptom ||
        (stall.symptom == worst->symptom && stall.period.duration > worst->period.duration)) {
        *worst = stall;
    }
}

void kafka_stalls_report(const struct kafka_consumptions *state, struct kafka_finding_report *report)
{
    struct kafka_lru *stalls = kafka_lru_new_totals(report->scope, sizeof(struct stall));
    struct kafka_lru *sources = kafka_lru_new_totals(report->scope, 0);

    for (const struct kafka_consumption *each = NULL; (each = kafka_consumptions_next(state, each)) != NULL;) {
        if (each->client != NULL) {
            (void)kafka_lru_add(
                sources, &(struct kafka_key){.client = each->client,
                                             .number = kafka_finding_broker_id(report, &each->connection->broker)});
        }
    }
    for (const struct kafka_consumption *each = NULL; (each = kafka_consumptions_next(state, each)) != NULL;) {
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
        const struct stall stall = decide(each, find_facts(&context));
        if (stall.symptom != NONE) {
            add_stall(kafka_lru_get(stalls, &key), stall);
        }
    }
    for (const struct stall *each = NULL; (each = kafka_lru_next(stalls, each)) != NULL;) {
        add_finding(report, each);
    }
}
