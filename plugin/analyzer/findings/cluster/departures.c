/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * broker-down and broker-frozen, as the rest of the cluster sees them.
 *
 * Records when a broker disappears from Metadata, when it last fetched as a follower, and when it returns. A departure
 * is reported only if another detector found a stall or an outage shortly before it (is_onset()). A controlled shutdown
 * hands over the partitions first, so it stalls nothing. The departure extends an existing outage finding, or else adds
 * one. That is broker-frozen if the broker resumed fetching on the same connection without packet loss.
 */
#include "analyzer/findings/detector.h"
#include "model/clusters.h"
#include "net/connections.h"

/* The time from a stall to the departure. By default, fencing takes 9 s (KRaft) or 18 s (ZooKeeper). */
#define MIN_DELAY (3000 * KAFKA_MILLISECOND)
#define MAX_DELAY (30000 * KAFKA_MILLISECOND)

/* Limits the run time, because each departure is compared with all findings. */
#define MAX_DEPARTURES 256

struct departure {
    const struct kafka_listing *listing;
    struct kafka_frame_time at;
    struct kafka_frame_time stopped; /* its last Fetch request as a follower; frame 0 if none was captured */
    struct kafka_frame_time back;    /* frame 0 until it fetches or is listed again */
    bool was_frozen;
};

struct broker {
    const char *cluster;
    struct kafka_frame_time fetched;
    const struct kafka_tcp *tcp; /* of its latest Fetch request, or NULL */
    uint32_t departure_frame;    /* of its latest departure, or 0 */
};

struct state {
    struct kafka_lru *brokers;    /* by cluster and ID */
    struct kafka_lru *departures; /* by broker and frame */
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    *state = (struct state){kafka_lru_new_window(history, sizeof(struct broker), KAFKA_LRU_LIMIT),
                            kafka_lru_new(history, sizeof(struct departure), MAX_DEPARTURES)};
    return state;
}

/* Returns the state of a broker, and creates it if needed. `cluster` is NULL if it is not known yet. */
static struct broker *get_broker(const struct state *state, const char *cluster, int32_t id)
{
    /* Give the entry without a cluster to the first cluster that uses the ID: a follower may precede any Metadata. */
    struct broker *first = kafka_lru_get(state->brokers, &(struct kafka_key){.number = id});

    if (first->cluster == NULL) {
        first->cluster = cluster;
    }
    if (!kafka_clusters_differ(first->cluster, cluster)) {
        return first;
    }
    return kafka_lru_get(state->brokers, &(struct kafka_key){.name = cluster, .number = id});
}

static struct kafka_key departure_key(const struct broker *broker)
{
    return (struct kafka_key){.object = broker, .number = broker->departure_frame};
}

/* Marks a broker as back. Returns the departure that this ends, or NULL. */
static struct departure *end_departure(const struct state *state, struct broker *broker,
                                       const struct kafka_frame_time *now)
{
    const struct kafka_key key = departure_key(broker);
    struct departure *departure = broker->departure_frame != 0 ? kafka_lru_find(state->departures, &key) : NULL;

    if (departure != NULL) {
        departure->back = *now;
    }
    broker->departure_frame = 0;
    return departure;
}

static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;

    if (event->kind == KAFKA_EVENT_BROKER_LISTED) {
        (void)end_departure(state, get_broker(state, event->listing->cluster_id, event->listing->id), &event->at);
    } else if (event->kind == KAFKA_EVENT_BROKER_UNLISTED) {
        struct broker *broker = get_broker(state, event->listing->cluster_id, event->listing->id);
        if (broker->departure_frame != 0) {
            return; /* the Metadata of another listener has shown it */
        }
        broker->departure_frame = event->at.frame;
        const struct kafka_key key = departure_key(broker);
        *(struct departure *)kafka_lru_get(state->departures, &key) =
            (struct departure){event->listing, event->at, .stopped = broker->fetched};
    }
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    if (!message->info.is_request || message->info.api_key != KAFKA_API_FETCH ||
        kafka_contents(message)->fetch.replica < 0) {
        return;
    }
    struct broker *broker =
        get_broker(context, message->connection->broker.known.node.cluster, kafka_contents(message)->fetch.replica);
    const struct kafka_tcp *tcp = broker->tcp;
    bool has_paused = kafka_time_between(&broker->fetched.time, &message->info.at.time) >= KAFKA_MIN_STALL;
    /* Count a fetch as a return only after a pause, because a broker that lost only its controller keeps fetching. */
    struct departure *departure = has_paused ? end_departure(context, broker, &message->info.at) : NULL;
    /* Infer a freeze if the connection survived without loss, which rules out a restart and a network failure. */
    if (departure != NULL && tcp != NULL && tcp == message->connection->tcp) {
        departure->was_frozen =
            MAX(tcp->flows[0].delivery.loss_frame, tcp->flows[1].delivery.loss_frame) < broker->fetched.frame;
    }
    broker->fetched = message->info.at;
    broker->tcp = message->connection->tcp;
}

static bool is_outage(const struct kafka_finding *finding)
{
    return finding->kind == KAFKA_FINDING_BROKER_DOWN || finding->kind == KAFKA_FINDING_BROKER_FROZEN;
}

/* Returns whether a finding began shortly before the departure, and shows that the broker had stopped working. */
static bool is_onset(const struct kafka_finding *finding, const struct departure *departure)
{
    int64_t lead = kafka_time_between(&finding->evidence.first.time, &departure->at.time);
    bool is_stall = finding->delay >= KAFKA_MIN_STALL && lead >= MIN_DELAY;
    bool is_same = finding->broker == departure->listing->id;

    if (lead < 0 || kafka_clusters_differ(finding->cluster, departure->listing->cluster_id)) {
        return false;
    }
    /* Allow for the length of the stall, because a client may refresh its metadata only after a request times out. */
    if (is_same && is_outage(finding)) {
        return lead <= MAX(MAX_DELAY, finding->delay + MIN_DELAY);
    }
    return is_stall && lead <= MAX_DELAY && (is_same || finding->advice == KAFKA_ADVICE_REQUEST_STALLED_REPLICATION);
}

/* Returns the outage of an unidentified broker that began at `onset`, or NULL. */
static struct kafka_finding *find_unidentified(const struct kafka_finding_report *report,
                                               const struct departure *departure, const nstime_t *onset)
{
    KAFKA_FOR_EACH (struct kafka_finding, finding, report->findings) {
        if (is_outage(finding) && finding->broker < 0 &&
            !kafka_clusters_differ(finding->cluster, departure->listing->cluster_id) &&
            ABS(kafka_time_between(onset, &finding->evidence.first.time)) < MIN_DELAY) {
            return finding;
        }
    }
    return NULL;
}

static struct kafka_finding *add_finding(struct kafka_finding_report *report, const struct departure *departure,
                                         const struct kafka_frame_time *onset)
{
    int32_t id = departure->listing->id;
    int64_t silence = kafka_time_between(&departure->stopped.time, &departure->at.time);
    bool has_stopped = departure->stopped.frame != 0 && silence >= KAFKA_MIN_STALL && silence <= MAX_DELAY;
    struct kafka_evidence evidence = {0};
    struct kafka_finding *finding;

    kafka_evidence_add(&evidence, onset);
    kafka_evidence_add(&evidence, has_stopped ? &departure->stopped : onset);
    if (has_stopped && departure->was_frozen) {
        finding = kafka_finding_add(
            report, KAFKA_FINDING_BROKER_FROZEN, NULL, &evidence,
            "Broker %d was frozen for %s and dropped out of the cluster", id,
            kafka_describe_duration(report, kafka_time_between(&departure->stopped.time, &departure->back.time)));
        kafka_finding_observe(report, finding,
                              "It stopped replicating, and later continued on the same connection without packet loss");
    } else {
        finding = kafka_finding_add(report, KAFKA_FINDING_BROKER_DOWN, NULL, &evidence,
                                    "Broker %d dropped out of the cluster", id);
        kafka_finding_observe(report, finding, "%s",
                              has_stopped ? "It stopped replicating" : "Requests stalled for 5 s or more");
        finding->advice = KAFKA_ADVICE_BROKER_DOWN_FENCED;
    }
    finding->broker = id;
    finding->cluster = departure->listing->cluster_id;
    return finding;
}

/* Returns whether a departure should extend the outage `one` rather than `other`, which may be NULL. */
static bool is_preferred(const struct kafka_finding *one, const struct kafka_finding *other)
{
    if (other == NULL) {
        return true;
    }
    /* Prefer broker-down to broker-frozen, and then the earlier finding. */
    if (one->kind != other->kind) {
        return one->kind < other->kind;
    }
    return one->evidence.first.frame < other->evidence.first.frame;
}

/*
 * Adds a broker's disappearance from Metadata to its outage finding, which is created if needed. Does nothing unless a
 * stall or an outage began shortly before, because a controlled shutdown stalls nothing.
 */
static void report_departure(struct kafka_finding_report *report, const struct departure *departure)
{
    struct kafka_finding *outage = NULL;
    const struct kafka_frame_time *onset = NULL;

    KAFKA_FOR_EACH (struct kafka_finding, finding, report->findings) {
        if (!is_onset(finding, departure)) {
            continue;
        }
        if (is_outage(finding) && is_preferred(finding, outage)) {
            outage = finding;
        }
        if (onset == NULL || finding->evidence.first.frame < onset->frame) {
            onset = &finding->evidence.first;
        }
    }
    if (onset == NULL) {
        return;
    }
    if (outage == NULL) {
        outage = find_unidentified(report, departure, &onset->time);
    }
    if (outage == NULL) {
        outage = add_finding(report, departure, onset);
    }
    kafka_evidence_add(&outage->evidence, onset);
    const nstime_t *start = &outage->evidence.first.time;
    kafka_finding_observe(report, outage, "After %s, Metadata no longer listed %s",
                          kafka_describe_duration(report, kafka_time_between(start, &departure->at.time)),
                          outage->broker >= 0 ? "the broker"
                                              : wmem_strdup_printf(report->scope, "broker %d", departure->listing->id));
    outage->is_ongoing = departure->back.frame == 0 && outage->end_frame < departure->at.frame;
    if (outage->is_ongoing) {
        kafka_finding_observe(report, outage, "It was not seen to return");
    } else if (departure->back.frame != 0 && outage->kind == KAFKA_FINDING_BROKER_DOWN) {
        kafka_finding_observe(report, outage, "After %s, it was back",
                              kafka_describe_duration(report, kafka_time_between(start, &departure->back.time)));
    }
    kafka_evidence_add(&outage->evidence, &departure->at);
    kafka_evidence_add(&outage->evidence, &departure->back);
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct departure *each = NULL; (each = kafka_lru_next(state->departures, each)) != NULL;) {
        report_departure(report, each);
    }
}

const struct kafka_detector kafka_departures_detector = {
    .create = create, .on_event = on_event, .on_message = on_message, .report = report_findings, .reports_last = true};
