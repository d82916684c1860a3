/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds advertised addresses that fail without a failed connection.
 *
 * advertised-shared: Metadata lists several brokers at one address, and the client then gets MIN_MISROUTED responses
 * with NOT_LEADER_OR_FOLLOWER or NOT_COORDINATOR.
 *
 * advertised-unreachable: a client learns a leader at least MIN_WAIT before its connection or the capture ends, but
 * sends only bootstrap requests. It must show that it has work, by asking for a producer ID, a coordinator, or Metadata
 * MIN_LOOKUPS times. It is exempt if its work may have bypassed the capture, or gone through a forwarded port.
 */
#include "analyzer/findings/network/listeners.h"
#include "analyzer/findings/network/links.h"
#include "history/relays.h"

/* A client that has work connects to a leader or coordinator well within this time. */
#define MIN_WAIT (10000 * KAFKA_MILLISECOND)

/* This many Metadata responses show that a client has work, if nothing else does. */
#define MIN_LOOKUPS 5

/* This many requests must reach the wrong broker, because some proxies do serve several brokers at one address. */
#define MIN_MISROUTED 10

struct client {
    struct kafka_evidence lookups; /* Metadata responses that name leaders */
    int64_t lookup_count;
    const struct kafka_connection *connection; /* of the latest lookup */
    struct kafka_advertised leader;            /* the first leader that a lookup named */
    bool has_all_leaders;                      /* each advertised broker leads one of its partitions */
    bool has_work;                             /* it asked for a producer ID or a coordinator */
    bool names_topics;                         /* it asked for specific topics, whereas a monitor asks for all */
    bool is_working;                           /* it sent a request that is not part of bootstrapping */
    bool is_midstream;                         /* it started before the capture, and may have done its work then */
    struct kafka_advertised shared;            /* the address with the most brokers, if it has several; else no host */
    uint32_t shared_count;                     /* brokers at that address */
    struct kafka_evidence misrouted;
    int64_t misrouted_count;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct client), KAFKA_LRU_LIMIT);
}

static struct client *get_client(void *state, const struct kafka_decoded *message)
{
    return kafka_lru_get(state, &(struct kafka_key){.client = message->sender->client});
}

static void on_error(void *state, const struct kafka_decoded *message, const struct kafka_response_error *error)
{
    if (error->code != KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER && error->code != KAFKA_ERROR_NOT_COORDINATOR) {
        return;
    }
    struct client *client = get_client(state, message);
    if (client->shared.host != NULL && client->misrouted.last.frame != message->info.at.frame) {
        client->misrouted_count++;
        kafka_evidence_add(&client->misrouted, &message->info.at);
    }
}

static void track_request(struct client *client, const struct kafka_decoded *message)
{
    const struct kafka_tcp *tcp = message->connection->tcp;

    client->is_midstream |= tcp == NULL || tcp->client->syn.frame == 0;
    switch (message->info.api_key) {
    case KAFKA_API_INIT_PRODUCER_ID:
    case KAFKA_API_FIND_COORDINATOR:
        client->has_work = true;
        break;
    case KAFKA_API_METADATA:
        client->names_topics |= !client->is_working && kafka_list_count(kafka_contents(message)->topics) > 0;
        break;
    case KAFKA_API_API_VERSIONS:
    case KAFKA_API_SASL_HANDSHAKE:
    case KAFKA_API_SASL_AUTHENTICATE:
    case KAFKA_API_GET_TELEMETRY_SUBSCRIPTIONS:
        break;
    default:
        client->is_working = true;
        break;
    }
}

/* Returns the first partition that a broker leads in a Metadata response, or NULL. */
static struct kafka_partition *find_led_partition(const struct kafka_decoded *message, int32_t broker)
{
    KAFKA_FOR_EACH_ITEM (item, message) {
        if (item->leader == broker) {
            return item->partition;
        }
    }
    return NULL;
}

/*
 * Records two things from a Metadata response: the address that the most brokers share, which may misroute requests,
 * and the first partition leader that a client learns while it has sent only bootstrap requests (!is_working).
 */
static void track_metadata(struct client *client, const struct kafka_decoded *message)
{
    struct kafka_lru *listeners = kafka_lru_new_totals(message->pool, sizeof(uint32_t));
    struct kafka_lru *leaders = kafka_lru_new_totals(message->pool, 0);
    uint32_t leader_count = 0;

    if (!client->is_working) {
        KAFKA_FOR_EACH_ITEM (item, message) {
            if (item->leader >= 0 && kafka_lru_add(leaders, &(struct kafka_key){.number = item->leader})) {
                leader_count++;
            }
        }
    }
    for (uint32_t i = 0; i < kafka_advertised_count(message); i++) {
        const struct kafka_advertised broker = kafka_advertised_at(message, i);
        uint32_t *count =
            kafka_lru_get(listeners, &(struct kafka_key){.name = broker.host, .endpoint.port = broker.endpoint.port});
        if (broker.host != NULL && ++*count > MAX(client->shared_count, 1)) {
            client->shared = broker;
            client->shared_count = *count;
            kafka_evidence_add(&client->misrouted, &message->info.at);
        }
        if (client->leader.host == NULL && broker.host != NULL &&
            kafka_lru_find(leaders, &(struct kafka_key){.number = broker.id}) != NULL) {
            client->leader = broker;
            client->leader.first_led[0] = find_led_partition(message, broker.id);
        }
    }
    if (leader_count > 0) {
        client->lookup_count++;
        client->connection = message->connection;
        client->has_all_leaders |= leader_count >= kafka_advertised_count(message);
        kafka_evidence_add(&client->lookups, &message->info.at);
    }
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    if (message->info.is_request &&
        (message->exchange->is_first_of_version || message->info.api_key == KAFKA_API_METADATA)) {
        track_request(get_client(state, message), message);
    } else if (!message->info.is_request && kafka_advertised_count(message) > 0) {
        track_metadata(get_client(state, message), message);
    }
}

static void report_shared(struct kafka_finding_report *report, const struct client *client)
{
    const struct kafka_key *key = kafka_lru_key(client);
    struct kafka_finding *finding = kafka_finding_add(report, KAFKA_FINDING_ADVERTISED_SHARED, key, &client->misrouted,
                                                      "%u brokers are advertised as %s:%u", client->shared_count,
                                                      client->shared.host, client->shared.endpoint.port);

    kafka_finding_observe(report, finding, "%" PRId64 " requests from %s reached the wrong broker",
                          client->misrouted_count, kafka_describe_client(report, key->client));
    finding->count = client->misrouted_count;
    finding->address = kafka_format_address(report->scope, &client->shared.endpoint);
}

/* What the capture shows of a client's host, a listener, a route with work, or a client ID on a broker's host. */
struct host {
    const struct kafka_link *first;
    bool has_several_servers; /* shows that the capture is not limited to one broker */
    uint32_t failed_frame;    /* latest connection attempt that was not accepted */
    uint32_t opened_frame;    /* start of the latest connection */
};

/* Returns whether a remote client seems to reach a loopback listener, through a published port or a tunnel. */
static bool is_forwarded(const struct client *client, const struct host *host, struct kafka_lru *hosts)
{
    const struct kafka_client *sender = kafka_lru_key(client)->client;
    const struct kafka_key route = {.address = sender->address, .endpoint = client->connection->broker.endpoint};
    const struct host *tunnel = kafka_lru_get(hosts, &(struct kafka_key){.name = sender->id});

    return kafka_lru_find(hosts, &route) != NULL || tunnel->opened_frame > client->lookups.first.frame ||
           (!client->names_topics && host->has_several_servers);
}

/* Returns whether the client asked for a producer ID or a coordinator, and cannot have worked before the capture. */
static bool has_pending_work(const struct client *client)
{
    return client->has_work && !client->is_midstream;
}

/* Returns whether a client on another host keeps looking up topics whose leader has a loopback address. */
static bool is_stranded(const struct client *client)
{
    return client->leader.is_remote_loopback && client->names_topics && client->lookup_count >= MIN_LOOKUPS;
}

/* Returns whether a client should have been seen to work in the `wait` nanoseconds since it learned of a leader. */
static bool is_work_overdue(const struct client *client, const struct host *host, int64_t wait)
{
    bool needs_leader = has_pending_work(client) || client->lookup_count >= MIN_LOOKUPS;

    if (!needs_leader || wait < MIN_WAIT) {
        return false;
    }
    /* Require a sign that the capture would show the client's work, or lookups too frequent to be routine. */
    bool is_covered = host->has_several_servers || client->has_all_leaders;
    return is_covered || (is_stranded(client) && client->lookup_count > wait / MIN_WAIT);
}

/* Returns whether nothing suggests that the client tried the address of its leader, or that the address works. */
static bool is_leader_untried(const struct client *client, const struct host *host, struct kafka_lru *hosts)
{
    const struct kafka_advertised *leader = &client->leader;
    uint32_t lookup_frame = client->lookups.first.frame;

    /* Leave failed attempts to the outage detector. */
    if (host->failed_frame > lookup_frame) {
        return false;
    }
    /* Skip an address that any client uses, except on loopback. */
    const struct host *listener =
        leader->endpoint.length != 0 ? kafka_lru_find(hosts, &(struct kafka_key){.endpoint = leader->endpoint}) : NULL;
    if (listener != NULL && (!is_stranded(client) || listener->failed_frame > lookup_frame)) {
        return false;
    }
    return !leader->is_remote_loopback || !is_forwarded(client, host, hosts);
}

/* Reports a client that has sent only bootstrap requests, if it should have contacted the leader that it looked up. */
static void report_unused(struct kafka_finding_report *report, const struct client *client, struct kafka_lru *hosts)
{
    const struct kafka_tcp *tcp = client->connection->tcp;
    const struct kafka_advertised *leader = &client->leader;
    const struct kafka_key key = kafka_host_key(tcp->client);
    const struct host *host = kafka_lru_get(hosts, &key);
    const struct kafka_close_info closed = kafka_tcp_find_close(tcp);
    const nstime_t *end = closed.frame != 0 ? &closed.time : &tcp->all->last_time;
    int64_t wait = kafka_time_between(&client->lookups.first.time, end);

    if (!is_work_overdue(client, host, wait) || !is_leader_untried(client, host, hosts)) {
        return;
    }
    const struct kafka_key subject = {.client = kafka_lru_key(client)->client, .topic = leader->first_led[0]->topic};
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_ADVERTISED_UNREACHABLE, &subject, &client->lookups,
                          "%s looked up %s but never contacted its leader", kafka_name_client(subject.client),
                          kafka_describe_topic(report, subject.topic));
    kafka_finding_observe(
        report, finding, "Broker %d is advertised as %s:%u%s. %s sent no work to any broker in the next %s", leader->id,
        leader->host, leader->endpoint.port, leader->is_remote_loopback ? ", a loopback address, to another host" : "",
        kafka_describe_client(report, subject.client), kafka_describe_duration(report, wait));
    /* Prefer a note for an IP address: a client would try it, so a capture filter may have removed that traffic. */
    bool has_host_name = leader->endpoint.length == 0;
    bool is_harmful = is_stranded(client) || (has_pending_work(client) && has_host_name);
    finding->severity = is_harmful ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    finding->advice = leader->is_remote_loopback ? KAFKA_ADVICE_ADVERTISED_UNREACHABLE_LOOPBACK
                                                 : KAFKA_ADVICE_ADVERTISED_UNREACHABLE_UNUSED;
    finding->broker = leader->id;
    if (has_host_name) {
        kafka_finding_suggest_dns(report, finding);
    }
}

/*
 * Reports clients that reach the wrong broker at a shared address, or never contact an advertised leader. First
 * collects the connections in `hosts`: by client host, by listener, by client ID on a broker's host, and by working
 * route.
 */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    struct kafka_lru *hosts = kafka_lru_new_totals(report->scope, sizeof(struct host));

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        const struct kafka_key key = kafka_host_key(link->client);
        struct host *host = kafka_lru_get(hosts, &key);
        if (host->first == NULL) {
            host->first = link;
        }
        host->has_several_servers |= !kafka_addresses_equal(&host->first->server->sender, &link->server->sender);
        struct host *listener = kafka_lru_get(hosts, &(struct kafka_key){.endpoint = link->server->sender});
        if (!link->server->has_origin) {
            host->failed_frame = link->client->syn.frame;
            listener->failed_frame = link->client->syn.frame;
        }
        (void)kafka_lru_get(hosts, &(struct kafka_key){.endpoint = link->tcp->translated});
        const struct client *client = kafka_lru_find(state, &(struct kafka_key){.client = link->sender});
        if (link->sender != NULL && kafka_is_on_broker_host(link->connection)) {
            struct host *local = kafka_lru_get(hosts, &(struct kafka_key){.name = link->sender->id});
            local->opened_frame = link->tcp->first.frame;
        } else if (link->sender != NULL && client != NULL && client->is_working) {
            (void)kafka_lru_get(hosts, &(struct kafka_key){.address = link->sender->address,
                                                           .endpoint = link->connection->broker.endpoint});
        }
    }
    for (const struct client *client = NULL; (client = kafka_lru_next(state, client)) != NULL;) {
        if (client->misrouted_count >= MIN_MISROUTED) {
            report_shared(report, client);
        } else if (!client->is_working && client->leader.host != NULL && client->connection->tcp != NULL) {
            report_unused(report, client, hosts);
        }
    }
}

const struct kafka_detector kafka_advertised_detector = {
    .create = create,
    .on_error = on_error,
    .on_message = on_message,
    .report = report_findings,
};
