/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds group members that only send heartbeats, as when they began to hang before the capture. A member is reported if
 * its session was renewed for MIN_DURATION while its client neither fetched nor advanced a commit. Members without
 * partitions are exempt. The capture must be likely to show any Fetch requests: either it has the host's traffic with
 * several brokers, or it has one host and no sign of a second broker. Each group gets at most one finding.
 */
#include "analyzer/findings/network/listeners.h"
#include "analyzer/findings/detector.h"
#include "net/connections.h"

/* A shorter time without a fetch can be a consumer that is processing the records of one poll. */
#define MIN_DURATION (30000 * KAFKA_MILLISECOND)

struct client {
    bool is_working;                   /* it has advanced a commit */
    bool knows_several;                /* Metadata listed several brokers */
    const struct kafka_member *member; /* whose session was renewed last, or NULL */
    const struct kafka_tcp *tcp;       /* to its coordinator */
    struct kafka_frame_time first;     /* the first renewal of that session */
};

struct host {
    const struct kafka_broker_peer *broker;
    bool has_several;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new_window(history, sizeof(struct client), KAFKA_LRU_LIMIT);
}

static struct client *get_client(void *state, const struct kafka_identity *sender)
{
    return kafka_lru_get(state, &(struct kafka_key){.client = sender->client});
}

static void on_event(void *state, const struct kafka_event *event)
{
    if (event->kind == KAFKA_EVENT_OFFSET_COMMITTED && event->offset.previous >= 0 &&
        event->offset.value > event->offset.previous) {
        get_client(state, event->sender)->is_working = true;
    }
}

/*
 * Tracks since when a member's session has been renewed, and whether its client commits in transactions or knows
 * several brokers. A report uses this to find members that send heartbeats but never fetch.
 */
static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_member *member = message->sender->member;

    if (kafka_advertised_count(message) > 1) {
        get_client(state, message->sender)->knows_several = true;
    }
    /* Count TxnOffsetCommit as progress of the member's client, because EndTxn may go to an uncaptured broker. */
    if (member != NULL && member->client != NULL && message->info.api_key == KAFKA_API_TXN_OFFSET_COMMIT) {
        ((struct client *)kafka_lru_get(state, &(struct kafka_key){.client = member->client}))->is_working = true;
    } else if (member != NULL && member->answered.frame == message->info.at.frame) {
        struct client *client = get_client(state, message->sender);
        if (client->member != member) {
            client->first = message->info.at;
        }
        client->member = member;
        client->tcp = message->connection->tcp;
    }
}

/*
 * Returns whether the member may own partitions. If no join or assignment was captured, its ID is used to exclude
 * Connect workers, MirrorMaker ("a->b") and Schema Registry, whose groups do not consume.
 */
static bool may_have_partitions(const struct kafka_member *member)
{
    if (member->join != NULL || member->assignment != NULL) {
        return kafka_list_count(member->assignment) > 0;
    }
    const char *id = kafka_name_key(member->id);
    return !g_str_has_prefix(id, "connect-") && !g_str_has_prefix(id, "sr-") && strstr(id, "->") == NULL;
}

static struct host *get_host(struct kafka_lru *hosts, const struct kafka_tcp *tcp)
{
    struct kafka_key key = {.endpoint = tcp->client->sender};

    key.endpoint.port = 0;
    return kafka_lru_get(hosts, &key);
}

/* Returns whether the capture has at most one client host, and no Metadata response listed several brokers. */
static bool is_single_path(const struct kafka_lru *clients, const struct kafka_lru *hosts)
{
    for (const struct client *each = NULL; (each = kafka_lru_next(clients, each)) != NULL;) {
        if (each->knows_several) {
            return false;
        }
    }
    return kafka_lru_next(hosts, kafka_lru_next(hosts, NULL)) == NULL;
}

/* Returns a map of the client hosts, with whether each exchanged messages with several brokers. */
static struct kafka_lru *list_hosts(const struct kafka_finding_report *report)
{
    struct kafka_lru *hosts = kafka_lru_new_totals(report->scope, sizeof(struct host));

    for (const struct kafka_tcp *tcp = report->history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        if (tcp->connection != NULL && tcp->messages > 0) {
            struct host *host = get_host(hosts, tcp);
            const struct kafka_broker_peer *broker = &tcp->connection->broker;
            host->has_several |= host->broker != NULL && !kafka_peers_equal(host->broker, broker);
            host->broker = broker;
        }
    }
    return hosts;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    struct kafka_lru *hosts = list_hosts(report);
    struct kafka_lru *done = kafka_lru_new_totals(report->scope, 0);
    bool is_complete = is_single_path(state, hosts);

    for (const struct client *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_member *member = each->member;
        struct kafka_evidence evidence = {0};
        if (member == NULL || each->tcp == NULL || each->is_working ||
            kafka_lru_key(each)->client->last_fetch.frame != 0 || !may_have_partitions(member)) {
            continue;
        }
        kafka_evidence_add(&evidence, &each->first);
        kafka_evidence_add(&evidence, &member->answered);
        if ((is_complete || get_host(hosts, each->tcp)->has_several) &&
            kafka_evidence_duration(&evidence) >= MIN_DURATION &&
            kafka_lru_add(done, &(struct kafka_key){.group = member->group})) {
            const struct kafka_key subject = {.client = kafka_lru_key(each)->client, .group = member->group};
            struct kafka_finding *finding = kafka_finding_add(
                report, KAFKA_FINDING_CONSUMER_STALLED, &subject, &evidence,
                "%s in group %s was not seen to fetch for %s", kafka_name_client(subject.client), member->group->id,
                kafka_describe_duration(report, kafka_evidence_duration(&evidence)));
            kafka_finding_observe(report, finding, "%s sent heartbeats, but no Fetch request",
                                  kafka_describe_client(report, subject.client));
            finding->advice = KAFKA_ADVICE_CONSUMER_STALLED_NO_FETCHES;
            finding->severity = KAFKA_FINDING_NOTE;
        }
    }
}

const struct kafka_detector kafka_no_fetches_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .report = report_findings,
};
