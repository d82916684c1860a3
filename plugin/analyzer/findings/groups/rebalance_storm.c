/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds groups that rebalance more often than arrivals and orderly departures explain, and the member responsible.
 * Rebalances at most MAX_PAUSE apart form a series. A series is a storm if it has MIN_TRIGGERS rebalances and one
 * client repeats a trigger, such as a restart, as often. Restarts that disturb no other member need MIN_JOBS. Crashes
 * are counted across clients. It is also a storm if it lasts for MIN_PERIOD and has MIN_UNEXPLAINED rebalances beyond
 * ROUNDS for each arrival or departure. Each group's storm with the most rebalances is reported.
 */
#include "analyzer/findings/detector.h"
#include "history/close.h"

/* Fewer can be due to members that come or go outside the capture. */
#define MIN_UNEXPLAINED 4

/* Fewer repeats of a trigger can be a single restart or deployment. */
#define MIN_TRIGGERS 3

/* Restarts that disturb no other member in the capture may be a periodic job, so more of them are needed. */
#define MIN_JOBS 6

/* A series without a culprit must last this long, because frameworks rebalance at startup. */
#define MIN_PERIOD (20000 * KAFKA_MILLISECOND)

/* Rebalances that are further apart count as unrelated. */
#define MAX_PAUSE (120000 * KAFKA_MILLISECOND)

/* A cooperative rebalance has two rounds (KIP-429). */
#define ROUNDS 2

/* A classic member ID is the client ID or instance ID, a hyphen and a UUID. */
#define ID_SUFFIX_LENGTH 37

enum trigger { CRASH, RESTART, JOB, RETURN, SUBSCRIPTION, TRIGGERS };

static const char *const trigger_texts[TRIGGERS] = {
    [CRASH] = "replaced a member that had vanished", [RESTART] = "dropped out and joined again",
    [JOB] = "dropped out and joined again",          [RETURN] = "joined with a new member ID",
    [SUBSCRIPTION] = "changed its subscription",
};

struct state {
    const struct kafka_model *model;
    struct kafka_lru *groups;
    struct kafka_lru *suspects; /* by group, and by client or by the prefix of member IDs */
};

/* Rebalances without a long pause. */
struct series {
    uint32_t rebalances;
    uint32_t changes; /* arrivals and departures */
    uint32_t crashes;
    int64_t duration; /* nanoseconds spent in them */
    struct kafka_evidence evidence;
    const char *reason; /* in the latest join that started one, or NULL */
    /* The most frequent trigger: */
    enum trigger trigger;
    uint32_t triggers;
    const struct kafka_client *client; /* NULL if only the group leader's list of members shows it */
    const char *name;
};

struct group {
    struct series current;
    struct series worst; /* among the earlier ones */
    uint32_t ended;      /* number of earlier series */
    const struct kafka_member *newest;
    const wmem_array_t *roster; /* the latest one */
    uint32_t size;              /* of that roster */
    nstime_t latest;            /* time of the latest event */
};

struct suspect {
    uint32_t series;
    uint32_t counts[TRIGGERS];
    const struct kafka_member *member; /* the client's newest */
    const char *id;                    /* the latest member ID with the prefix */
    uint32_t frame;                    /* of the latest roster with the prefix */
    bool is_shared;                    /* several members had the prefix at once */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    *state = (struct state){history->model, kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT),
                            kafka_lru_new_window(history, sizeof(struct suspect), KAFKA_LRU_LIMIT)};
    return state;
}

static bool has_culprit(const struct series *series)
{
    return MIN(series->triggers, series->rebalances) >= (series->trigger == JOB ? MIN_JOBS : MIN_TRIGGERS);
}

/*
 * Returns whether a series of rebalances is excessive: a trigger such as a restart keeps recurring, or the series is
 * long and has more rebalances than its arrivals and departures (`changes`) explain.
 */
static bool is_storm(const struct series *series)
{
    uint64_t explained = (uint64_t)ROUNDS * series->changes;

    if (has_culprit(series)) {
        return true;
    }
    return series->rebalances >= explained + MIN_UNEXPLAINED &&
           kafka_evidence_duration(&series->evidence) >= MIN_PERIOD;
}

static struct group *get_group(const struct state *state, const struct kafka_group *key, const nstime_t *now)
{
    struct group *group = kafka_lru_get(state->groups, &(struct kafka_key){.group = key});
    struct series *series = &group->current;

    if (kafka_time_between(series->rebalances > 0 ? &series->evidence.last.time : &group->latest, now) > MAX_PAUSE) {
        if (is_storm(series) && series->rebalances > group->worst.rebalances) {
            group->worst = *series;
        }
        *series = (struct series){0};
        group->ended++;
    }
    group->latest = *now;
    return group;
}

static void blame(struct group *group, struct suspect *suspect, enum trigger trigger)
{
    const struct kafka_key *key = kafka_lru_key(suspect);
    struct series *series = &group->current;

    if (suspect->series != group->ended) {
        memset(suspect->counts, 0, sizeof suspect->counts);
        suspect->series = group->ended;
    }
    /* Count crashes for the whole group, because each replacement may have another client ID or address. */
    uint32_t count = trigger == CRASH ? ++series->crashes : ++suspect->counts[trigger];
    if (count > series->triggers || (count == series->triggers && key->client != NULL)) {
        series->trigger = trigger;
        series->triggers = count;
        series->client = key->client;
        series->name = key->name;
    }
}

static bool has_crashed(const struct kafka_member *member)
{
    return member != NULL && !member->is_gone && member->join != NULL &&
           kafka_tcp_close_info(member->join->connection).by_client &&
           kafka_tcp_close_info(member->join->connection).effective_frame > member->answered.frame;
}

static void track_join(const struct state *state, const struct kafka_event *event)
{
    const struct kafka_member *member = event->member;
    struct group *group = get_group(state, event->group, &event->at.time);
    struct suspect *suspect =
        kafka_lru_get(state->suspects, &(struct kafka_key){.group = event->group, .client = member->client});

    if (!kafka_lru_add(state->suspects, &(struct kafka_key){.object = member})) {
        return;
    }
    if (has_crashed(suspect->member != NULL ? suspect->member : group->newest)) {
        blame(group, suspect, CRASH);
    } else if (suspect->member != NULL && suspect->member->is_gone) {
        blame(group, suspect, event->group->active.length > 1 ? RESTART : JOB);
    } else {
        group->current.changes++;
    }
    group->newest = suspect->member = member;
}

/*
 * Finds members that return with a new ID in the group leader's member list (the roster), which includes other hosts. A
 * member is recognized by the prefix of its ID, which is its client ID or instance ID.
 */
static void track_roster(const struct state *state, const struct kafka_event *event)
{
    struct group *group = get_group(state, event->group, &event->at.time);
    uint32_t size = kafka_list_count(event->group->roster);

    if (group->roster == event->group->roster) {
        return;
    }
    group->roster = event->group->roster;
    for (uint32_t i = 0; i < size; i++) {
        const char *id = *(const char **)wmem_array_index(event->group->roster, i);
        const struct kafka_name prefix = {(const uint8_t *)id, MAX(strlen(id), ID_SUFFIX_LENGTH) - ID_SUFFIX_LENGTH};
        struct suspect *suspect =
            kafka_lru_get(state->suspects,
                          &(struct kafka_key){.group = event->group, .name = kafka_model_intern(state->model, prefix)});
        suspect->is_shared |= suspect->frame == event->at.frame || prefix.length == 0;
        if (suspect->id != NULL && suspect->id != id && !suspect->is_shared && size > 1) {
            blame(group, suspect, RETURN);
        }
        suspect->id = id;
        suspect->frame = event->at.frame;
    }
    bool is_resized = group->size != 0 && size != group->size;
    bool has_unseen_members = size > event->group->active.length;
    if (is_resized && has_unseen_members) {
        group->current.changes++;
    }
    group->size = size;
}

static void track_rebalance(const struct state *state, const struct kafka_event *event)
{
    struct series *series = &get_group(state, event->group, &event->at.time)->current;
    const struct kafka_member_event *cause = event->rebalance.cause;

    series->rebalances++;
    series->duration = kafka_add64(series->duration, MAX(event->rebalance.duration, 0));
    series->reason = cause != NULL && !cause->is_leave ? cause->reason : NULL;
    kafka_evidence_add(&series->evidence, cause != NULL && series->rebalances == 1 ? &cause->at : &event->at);
    kafka_evidence_add(&series->evidence, &event->at);
    if (event->group->roster_generation == event->rebalance.epoch) {
        track_roster(state, event);
    }
}

static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;

    if (event->kind == KAFKA_EVENT_REBALANCE_COMPLETED) {
        track_rebalance(state, event);
    } else if (event->kind == KAFKA_EVENT_MEMBER_JOINED && event->member != NULL) {
        track_join(state, event);
    } else if (event->kind == KAFKA_EVENT_MEMBER_LEFT) {
        get_group(state, event->group, &event->at.time)->current.changes++;
    }
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;
    const struct kafka_member *member = message->sender->member;

    if (member != NULL && member->resubscribed_frame == message->info.at.frame) {
        blame(get_group(state, member->group, &message->info.at.time),
              kafka_lru_get(state->suspects, &(struct kafka_key){.group = member->group, .client = member->client}),
              SUBSCRIPTION);
    }
}

/*
 * Reports a group's series of excessive rebalances, and the client that kept triggering them, if there is one.
 * Otherwise, it is a warning only if a classic consumer group spent a quarter of the time rebalancing.
 */
static void add_finding(struct kafka_finding_report *report, const struct kafka_group *group,
                        const struct series *series)
{
    const struct kafka_member *member = group->active.head != NULL ? group->active.head->data : NULL;
    bool is_timed = series->duration >= KAFKA_MILLISECOND;
    int64_t period = kafka_evidence_duration(&series->evidence);
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_REBALANCE_STORM,
        &(struct kafka_key){.client = member != NULL ? member->client : NULL, .group = group}, &series->evidence,
        "Group %s rebalanced %u times in %s", group->id, series->rebalances, kafka_describe_duration(report, period));

    if (is_timed) {
        kafka_finding_observe(report, finding, "The rebalances took at least %s in total",
                              kafka_describe_duration(report, series->duration));
    } else {
        kafka_finding_observe(report, finding, "The capture does not show how long they took");
    }
    finding->count = series->rebalances;
    if (has_culprit(series)) {
        bool may_be_intended = series->trigger == JOB || (series->trigger == SUBSCRIPTION && period < MIN_PERIOD);
        finding->severity = may_be_intended ? KAFKA_FINDING_NOTE : KAFKA_FINDING_WARNING;
        finding->client_id = series->client != NULL ? series->client->id : series->name;
        finding->advice = series->trigger == SUBSCRIPTION ? KAFKA_ADVICE_REBALANCE_STORM_SUBSCRIPTION
                                                          : KAFKA_ADVICE_REBALANCE_STORM_MEMBER;
        kafka_finding_explain(report, finding, "%s %s %u times",
                              series->client != NULL ? kafka_describe_client(report, series->client) : series->name,
                              trigger_texts[series->trigger], series->triggers);
        return;
    }
    /* Warn only for consumers. Members of other protocols, such as Kafka Connect, keep working during a rebalance. */
    bool is_consumer = member == NULL || member->subscription != NULL;
    bool is_often_paused = group->type == KAFKA_GROUP_CLASSIC && series->duration >= period / 4;
    finding->severity = is_consumer && is_often_paused ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    if (series->reason != NULL && !report->omits_contents) {
        kafka_finding_observe(report, finding, "The last reason given was \"%s\"", series->reason);
    }
}

/* Reports each group's storm with the most rebalances: the current series, or the worst earlier one. */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct group *each = NULL; (each = kafka_lru_next(state->groups, each)) != NULL;) {
        const struct series *series = &each->worst;
        if (is_storm(&each->current) && each->current.rebalances > each->worst.rebalances) {
            series = &each->current;
        }
        if (is_storm(series)) {
            add_finding(report, kafka_lru_key(each)->group, series);
        }
    }
}

const struct kafka_detector kafka_rebalance_storm_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .report = report_findings,
};
