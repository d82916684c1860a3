/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * name-resolution: a broker's host name does not lead a host to that broker. There are three checks:
 *
 * - The name does not resolve: the exact name gets negative answers, and the host gets no address in any other way. A
 *   stopped broker may lose its DNS record, so only the time in which Metadata lists the broker counts.
 * - A resolver is slow, or does not answer repeated queries.
 * - The host keeps trying a broker's previous address, after the broker is back in Metadata or has responded elsewhere.
 */
#include "analyzer/findings/network/links.h"
#include "model/dns.h"
#include "net/track/drops.h"

/* Within this time, a host goes on from an answer to its next query or to a connection. */
#define MAX_REACTION (1000 * KAFKA_MILLISECOND)

/* DNS and Metadata may disagree for this long while a broker starts or stops. */
#define MIN_DURATION (5000 * KAFKA_MILLISECOND)

/* A client that needs a broker looks it up again within this time. */
#define MAX_BACKOFF (120000 * KAFKA_MILLISECOND)

/* Fewer failed queries or connection attempts can be a brief disturbance, which a retry overcomes. */
#define MIN_ATTEMPTS 3

/* A slow lookup is a note. It is a warning if several were slow, and one took HARMFUL_LOOKUP. */
#define SLOW_LOOKUP    (1000 * KAFKA_MILLISECOND)
#define HARMFUL_LOOKUP (3000 * KAFKA_MILLISECOND)

/* Consecutive failed attempts of one host to connect to a broker's previous address. */
struct attempts {
    struct kafka_evidence evidence;
    struct kafka_evidence since_return;
    int64_t count; /* SYNs since the broker's return */
    const struct kafka_link *last;
};

/* What the connections from a host to a name show. A key without a host or a name covers all hosts or names. */
struct route {
    struct kafka_link_tally links;
    wmem_array_t *served;              /* uint32_t: the first frames of those with data from the broker; ascending */
    struct kafka_frame_time last_data; /* from the broker */
    uint32_t end_frame;                /* the latest close, or UINT32_MAX if one is open */
    bool is_one_way;                   /* a connection has only the client's packets */
    const struct kafka_link *moved;    /* for all hosts: the first to the name's newest address */
    struct attempts attempts;
};

struct scan {
    struct kafka_finding_report *report;
    struct kafka_lru *routes;
    struct kafka_lru *addresses; /* name and server → struct kafka_evidence: when the broker was served there */
    struct kafka_lru *resolvers; /* host and resolver → struct resolver */
};

static struct route *get_route(const struct scan *scan, const struct kafka_endpoint *host,
                               const struct kafka_hostname *name)
{
    const struct kafka_endpoint any = {0};

    return kafka_lru_get(
        scan->routes, &(struct kafka_key){.endpoint = host != NULL ? kafka_without_port(*host) : any, .object = name});
}

static struct kafka_evidence *get_served(const struct scan *scan, const struct kafka_hostname *name,
                                         const struct kafka_link *link)
{
    return kafka_lru_get(scan->addresses,
                         &(struct kafka_key){.endpoint = kafka_without_port(link->server->sender), .object = name});
}

/* Returns the name of the broker that a link reached, or that a failed attempt was meant for; or NULL. */
static const struct kafka_hostname *name_of(const struct scan *scan, const struct kafka_link *link)
{
    if (link->tcp->dns_answer != NULL && !link->server->has_origin) {
        return link->tcp->dns_answer->lookups->name;
    }
    return kafka_hostname_of(scan->report->history->model->dns, link->broker.listener);
}

/*
 * Records when and at which address a connection reached a broker's host name, to compare that with DNS failures.
 * Routes are updated for the client's host and for all hosts, and for the name and all names. NULL stands for all.
 */
static void add_link(const struct scan *scan, const struct kafka_link *link)
{
    const struct kafka_hostname *name = name_of(scan, link);
    const struct kafka_frame_time *data = &link->server->last_payload;
    const struct kafka_endpoint *hosts[] = {&link->client->sender, NULL};

    for (size_t i = 0; i < G_N_ELEMENTS(hosts); i++) {
        struct route *all = get_route(scan, hosts[i], NULL);
        kafka_link_tally_add(&all->links, link);
        all->end_frame = MAX(all->end_frame, link->closed.frame != 0 ? link->closed.frame : UINT32_MAX);
        all->is_one_way |= link->server->last.frame == 0 && link->client->syn.frame != 0 && link->tcp->talker != NULL;
        if (name != NULL && data->frame != 0) {
            struct route *route = get_route(scan, hosts[i], name);
            kafka_list_add(&route->served, scan->report->scope, &link->tcp->first.frame, sizeof(uint32_t));
            if (data->frame > route->last_data.frame) {
                route->last_data = *data;
            }
        }
    }
    if (name != NULL && data->frame != 0) {
        struct kafka_evidence *served = get_served(scan, name, link);
        if (served->count == 0) {
            get_route(scan, NULL, name)->moved = link;
        }
        kafka_evidence_add(served, &link->tcp->first);
        kafka_evidence_add(served, data);
    }
}

/* Returns the route of the host that sent queries. One without connections, such as a DNS cache, may act for any. */
static const struct route *route_of(const struct scan *scan, const struct kafka_endpoint *host,
                                    const struct kafka_hostname *name)
{
    return get_route(scan, get_route(scan, host, NULL)->links.count > 0 ? host : NULL, name);
}

/* Returns the first frame of the host's next working connection to the name, or UINT32_MAX. */
static uint32_t next_connection(const struct scan *scan, const struct kafka_lookups *lookups, uint32_t frame)
{
    wmem_array_t *served = route_of(scan, &lookups->host, lookups->name)->served;
    uint32_t index = 0;

    KAFKA_LOWER_BOUND(index, kafka_list_count(served), *(uint32_t *)wmem_array_index(served, index) < frame);
    return index < kafka_list_count(served) ? *(uint32_t *)wmem_array_index(served, index) : UINT32_MAX;
}

/* Returns whether the capture may lack packets to a host from `frame` on. */
static bool may_lack_packets(const struct scan *scan, const struct kafka_endpoint *host, uint32_t frame)
{
    return kafka_drops_frame(&scan->report->history->tcp->drops) >= frame || route_of(scan, host, NULL)->is_one_way;
}

/* Returns for how many nanoseconds after an event the broker was still in Metadata, or sending data. */
static int64_t time_running(const struct scan *scan, const struct kafka_hostname *name,
                            const struct kafka_frame_time *at)
{
    const struct kafka_frame_time *data = &get_route(scan, NULL, name)->last_data;
    const struct kafka_frame_time *last = data->frame > name->listed.frame ? data : &name->listed;

    return last->frame != 0 ? kafka_time_between(&at->time, &last->time) : 0;
}

/* Adds a finding about a host, without a title. It has a client ID if the host has only one. */
static struct kafka_finding *add_finding(const struct scan *scan, const struct kafka_endpoint *host,
                                         const struct kafka_evidence *evidence)
{
    const struct kafka_link_tally *all = &get_route(scan, NULL, NULL)->links;
    /* Attribute queries from loopback, which go to a local resolver, to the only client host if there is just one. */
    if (kafka_endpoint_is_loopback(host) && all->count > 0 && !all->has_other_hosts) {
        host = &all->first->client->sender;
    }
    const struct kafka_link_tally *links = &get_route(scan, host, NULL)->links;
    const struct kafka_key subject = {.client = links->has_other_clients ? NULL : links->sender};
    struct kafka_finding *finding =
        kafka_finding_add(scan->report, KAFKA_FINDING_NAME_RESOLUTION, &subject, evidence, "%s", "");

    finding->host = kafka_format_address(scan->report->scope, host);
    return finding;
}

static const char *describe_host(const struct scan *scan, const struct kafka_finding *finding)
{
    return finding->subject.client != NULL ? kafka_describe_client(scan->report, finding->subject.client)
                                           : finding->host;
}

/* Sets the finding's broker, and a title such as "billing cannot resolve the name of broker 2". */
static void set_title(const struct scan *scan, struct kafka_finding *finding, const char *predicate,
                      const struct kafka_hostname *name)
{
    wmem_allocator_t *scope = scan->report->scope;
    const struct kafka_broker broker = {kafka_broker_by_name(scan->report->history->model, name->text),
                                        .address = name->text, .host = name->text};

    kafka_finding_set_broker(finding, &broker);
    finding->title =
        wmem_strdup_printf(scope, "%s %s %s", finding->client_id != NULL ? finding->client_id : finding->host,
                           predicate, kafka_name_broker(scan->report, &broker));
}

static uint32_t answered_frame(const struct kafka_dns_query *query)
{
    return query != NULL ? query->answered.frame : 0;
}

/* Consecutive negative answers for an exact name. */
struct failures {
    struct kafka_evidence evidence;
    int64_t count;
    const struct kafka_dns_query *last;
    bool follows_address; /* the name had resolved before */
};

/* Returns whether the host's lookups are over, rather than cut short by the end of the capture or by a gap. */
static bool has_given_up(const struct scan *scan, const struct failures *run)
{
    const struct kafka_lookups *lookups = run->last->lookups;
    const struct kafka_frame_time *end = &lookups->latest[run->last->is_ipv6]->answered;
    uint32_t closed = route_of(scan, &lookups->host, NULL)->end_frame;

    if (kafka_evidence_duration(&run->evidence) >= MAX_REACTION) {
        return true;
    }
    if (end->frame == 0 || may_lack_packets(scan, &lookups->host, run->evidence.first.frame)) {
        return false;
    }
    bool has_disconnected = closed > end->frame && closed != UINT32_MAX;
    return has_disconnected || kafka_time_between(&end->time, &scan->report->history->tcp->last_time) >= MAX_REACTION;
}

/* Returns whether all Metadata responses since a query was sent have listed its broker. */
static bool is_still_listed(const struct kafka_dns_query *query)
{
    return query->listed_since != 0 && query->listed_since == kafka_hostname_listed_since(query->lookups->name);
}

/* Returns whether the host gave up on a name that had never worked for it, although Metadata always listed it. */
static bool has_never_worked(const struct scan *scan, const struct failures *run)
{
    const struct kafka_lookups *lookups = run->last->lookups;

    if (!is_still_listed(run->last) || lookups->name->has_returned) {
        return false;
    }
    if (run->follows_address || route_of(scan, &lookups->host, lookups->name)->served != NULL) {
        return false;
    }
    return has_given_up(scan, run);
}

/* Returns whether the broker was running during the failures. A stopped one may lose its DNS record. */
static bool was_broker_running(const struct scan *scan, const struct failures *run, bool has_recovered)
{
    const struct kafka_hostname *name = run->last->lookups->name;

    if (time_running(scan, name, &run->evidence.first) < MIN_DURATION) {
        return false;
    }
    /* Without Metadata, assume that the broker was restarting if the host recovered. */
    if (run->last->listed_since == 0) {
        return !has_recovered;
    }
    if (is_still_listed(run->last)) {
        return true;
    }
    /* If the broker left Metadata soon after the failures began, it may have been dead. */
    const struct kafka_frame_time *left = kafka_hostname_listed_since(name) != 0 ? &name->left : &name->listed;
    int64_t time_listed = kafka_time_between(&run->evidence.first.time, &left->time);
    return MAX(kafka_evidence_duration(&run->evidence), time_listed) >= KAFKA_MAX_FENCING_DELAY;
}

/* Returns whether the failures lasted longer than a start or stop of the broker explains. */
static bool has_lasted(const struct failures *run, bool is_running, bool has_recovered)
{
    int64_t duration = kafka_evidence_duration(&run->evidence);

    if (is_running) {
        return duration >= MIN_DURATION;
    }
    return !has_recovered && duration >= KAFKA_MAX_FENCING_DELAY;
}

/* Returns whether the host is a Kafka client, and the broker is a leader, or was never absent and is unreachable. */
static bool needs_broker(const struct scan *scan, const struct kafka_dns_query *query, bool has_recovered)
{
    const struct kafka_lookups *lookups = query->lookups;
    bool is_client =
        kafka_endpoint_is_loopback(&lookups->host) || get_route(scan, &lookups->host, NULL)->links.count > 0;

    if (!is_client) {
        return false;
    }
    return query->is_for_leader || (!lookups->name->has_returned && !has_recovered);
}

/* Returns the severity of a host's failure to reach a broker, which it may not need. */
static enum kafka_finding_severity find_severity(bool is_needed, bool has_recovered)
{
    if (!is_needed) {
        return KAFKA_FINDING_NOTE;
    }
    return has_recovered ? KAFKA_FINDING_WARNING : KAFKA_FINDING_ERROR;
}

/* Reports a run of negative answers, unless it is harmless. `is_resolved` is true if an address ended the run. */
static void report_failures(const struct scan *scan, const struct failures *run, bool is_resolved)
{
    static const char *const results[] = {[KAFKA_DNS_NODATA] = "no address",
                                          [KAFKA_DNS_NXDOMAIN] = "NXDOMAIN",
                                          [KAFKA_DNS_SERVFAIL] = "SERVFAIL",
                                          [KAFKA_DNS_REFUSED] = "REFUSED"};
    const struct kafka_dns_query *last = run->last;

    if (last == NULL) {
        return;
    }
    /*
     * Skip the run if the host reached the broker in spite of it. The frame of its next working connection is
     * UINT32_MAX if there is none.
     */
    uint32_t connected = next_connection(scan, last->lookups, run->evidence.first.frame);
    if (connected < last->answered.frame) {
        return;
    }
    const struct kafka_hostname *name = last->lookups->name;
    bool has_recovered = is_resolved || connected != UINT32_MAX;
    bool never_worked = !has_recovered && has_never_worked(scan, run);
    bool is_running = was_broker_running(scan, run, has_recovered);
    if (!never_worked && !has_lasted(run, is_running, has_recovered)) {
        return;
    }
    struct kafka_finding *finding = add_finding(scan, &last->lookups->host, &run->evidence);
    set_title(scan, finding, "could not resolve the name of", name);
    if (finding->broker >= 0) {
        kafka_finding_observe(scan->report, finding, "Broker %d is advertised as %s", finding->broker, name->text);
    }
    kafka_finding_observe(scan->report, finding, "%s got %s from DNS server %s (%s)", describe_host(scan, finding),
                          results[last->result], kafka_format_address(scan->report->scope, &last->resolver),
                          kafka_describe_count(scan->report, run->count, "failure"));
    if (has_recovered) {
        kafka_finding_observe(scan->report, finding, "%s",
                              is_resolved ? "The name resolved later" : "The broker was reached later");
    }
    kafka_evidence_add_frame(&finding->evidence, last->listed_since);
    bool is_needed = never_worked || (is_running && needs_broker(scan, last, has_recovered));
    finding->severity = find_severity(is_needed, has_recovered);
    if (last->result >= KAFKA_DNS_SERVFAIL) {
        finding->advice = KAFKA_ADVICE_NAME_RESOLUTION_FAILED;
    } else if (never_worked) {
        finding->advice = KAFKA_ADVICE_NAME_RESOLUTION;
    } else {
        finding->advice = KAFKA_ADVICE_NAME_RESOLUTION_TEMPORARY;
    }
    finding->count = run->count;
    finding->is_ongoing = !has_recovered;
}

/* Returns whether an answer says that the name itself has no address. An empty AAAA answer is normal. */
static bool is_failure(const struct kafka_dns_query *query)
{
    bool is_broker_absent = query->listed_since == 0 && query->lookups->name->listed.frame != 0;

    if (!query->is_exact || is_broker_absent) {
        return false;
    }
    if (query->is_ipv6) {
        /* Count an error for AAAA only if the host sent no A query, whose slot is latest[0]. */
        bool has_ipv4_query = query->lookups->latest[0] != NULL;
        return query->result > KAFKA_DNS_NODATA && !has_ipv4_query;
    }
    return query->result >= KAFKA_DNS_NODATA;
}

static void scan_answers(const struct scan *scan, const struct kafka_lookups *lookups)
{
    const struct kafka_dns_query *resolved = NULL;
    struct failures run = {0};

    KAFKA_FOR_EACH (const struct kafka_dns_query, query, lookups->queries) {
        /* Ignore a failure just after a success, because an IPv6-only name may get its empty A answer last. */
        bool is_resolved =
            resolved != NULL && kafka_time_between(&resolved->answered.time, &query->sent.time) < MAX_REACTION;
        int64_t pause = kafka_time_between(&run.evidence.last.time, &query->first->sent.time);
        /*
         * Let a name with a search suffix end the run only within the same search, because it may be unrelated. Count a
         * truncated answer as a success, because it continues over TCP.
         */
        bool is_related = query->is_exact || run.count == 0 || pause < MAX_REACTION;
        if (is_related && query->answered.frame != 0 && query->result < KAFKA_DNS_NODATA) {
            report_failures(scan, &run, true);
            run = (struct failures){0};
            resolved = query;
        } else if (is_failure(query) && !is_resolved) {
            /* Discard a brief run after a broker's absence from Metadata, or after a long pause. */
            if (run.last != NULL && (run.last->listed_since != query->listed_since || pause > MAX_BACKOFF) &&
                kafka_evidence_duration(&run.evidence) < KAFKA_MAX_FENCING_DELAY) {
                run = (struct failures){0};
            }
            kafka_evidence_add(&run.evidence, &query->answered);
            run.count++;
            run.last = query;
            run.follows_address = resolved != NULL;
        }
    }
    report_failures(scan, &run, false);
}

/* How one resolver has served one host. */
struct resolver {
    struct kafka_evidence silence;
    int64_t unanswered;                   /* queries, including retries */
    const struct kafka_dns_query *silent; /* an unanswered query, preferably for an A record */
    bool is_blocking;                     /* the host has since had no address for a name */
    struct kafka_evidence slow;
    int64_t slow_count;
    const struct kafka_dns_query *slowest; /* the last query of the slowest lookup */
};

/* Returns the nanoseconds from the start of a lookup to the answer to `query`, or 0 for NULL. */
static int64_t lookup_time(const struct kafka_dns_query *query)
{
    return query != NULL ? kafka_time_between(&query->first->sent.time, &query->answered.time) : 0;
}

/* Returns whether the host was waiting for the answer to a query. `connected` is the frame of its next connection. */
static bool ends_lookup(const struct kafka_dns_query *query, uint32_t connected, bool is_ipv4_slow)
{
    if (!query->is_ipv6 || query->lookups->resolved[0] == NULL) {
        return query->result == KAFKA_DNS_ADDRESS;
    }
    /* If an A query succeeded, count an AAAA answer (empty or not) only if it alone delayed the connection. */
    bool is_answered = query->result == KAFKA_DNS_ADDRESS || query->result == KAFKA_DNS_NODATA;
    return is_answered && !is_ipv4_slow && connected > query->answered.frame;
}

/*
 * Returns whether the host continued as if a query had been answered. `connected` is the frame of its next connection,
 * or UINT32_MAX. `resolved` is that of the latest answer with an address, or 0.
 */
static bool has_proceeded(const struct kafka_dns_query *query, uint32_t connected, uint32_t resolved)
{
    bool connected_before_retry = !query->is_ipv6 && connected < query->last_sent.frame;
    bool connected_without_answer = connected != UINT32_MAX && resolved < query->sent.frame;

    if (connected_before_retry || connected_without_answer) {
        return true;
    }
    bool has_continued_search = query->successor != NULL || query->is_successor;
    return has_continued_search && !query->is_rejected && resolved == 0;
}

/* Counts a slow or unanswered query for its resolver. `is_ipv4_slow`: the host had a slow A lookup of the name. */
static void scan_delay(const struct scan *scan, const struct kafka_dns_query *query, bool is_ipv4_slow)
{
    const struct kafka_lookups *lookups = query->lookups;
    /* Find the frame of the latest answer with an IPv4 [0] or IPv6 [1] address. It is 0 if there is none. */
    uint32_t resolved = MAX(answered_frame(lookups->resolved[0]), answered_frame(lookups->resolved[1]));
    uint32_t connected = next_connection(scan, lookups, query->first->sent.frame);
    bool is_silent = query->retries > 0 && (query->answered.frame == 0 || query->has_failed_over);
    bool is_slow = ends_lookup(query, connected, is_ipv4_slow) && lookup_time(query) >= SLOW_LOOKUP;

    if (!is_silent && !is_slow) {
        return;
    }
    /* Ignore retries if the capture may have missed the response. */
    if (query->has_retries && (has_proceeded(query, connected, resolved) ||
                               may_lack_packets(scan, &lookups->host, query->first->sent.frame))) {
        return;
    }
    struct resolver *resolver =
        kafka_lru_get(scan->resolvers, &(struct kafka_key){.object = get_route(scan, &lookups->host, NULL),
                                                           .endpoint = query->resolver});
    if (is_silent) {
        resolver->unanswered += query->has_failed_over ? 1 : query->retries + 1;
        if (resolver->silent == NULL || resolver->silent->is_ipv6) {
            resolver->silent = query;
        }
        resolver->is_blocking |= resolved < query->sent.frame && !query->has_failed_over;
        kafka_evidence_add(&resolver->silence, &query->sent);
        kafka_evidence_add(&resolver->silence, &query->last_sent);
    }
    if (is_slow) {
        resolver->slow_count++;
        if (lookup_time(query) > lookup_time(resolver->slowest)) {
            resolver->slowest = query;
        }
        kafka_evidence_add(&resolver->slow, &query->first->sent);
        kafka_evidence_add(&resolver->slow, &query->answered);
    }
}

static void report_resolver(const struct scan *scan, const struct resolver *resolver)
{
    const struct kafka_finding_report *report = scan->report;
    const struct kafka_dns_query *slowest = resolver->slowest;
    bool is_silent = resolver->unanswered >= MIN_ATTEMPTS;
    const struct kafka_dns_query *query = is_silent ? resolver->silent : slowest;

    if (query == NULL) {
        return;
    }
    struct kafka_finding *finding =
        add_finding(scan, &query->lookups->host, is_silent ? &resolver->silence : &resolver->slow);
    finding->address = kafka_format_address(report->scope, &query->resolver);
    if (is_silent) {
        finding->title = wmem_strdup_printf(report->scope, "DNS server %s did not answer %slookups of brokers",
                                            finding->address, query->is_ipv6 ? "AAAA " : "");
        kafka_finding_observe(report, finding, "At least %" PRId64 " queries from %s got no answer. One was for %s",
                              resolver->unanswered, describe_host(scan, finding), query->lookups->name->text);
        finding->severity = resolver->is_blocking ? KAFKA_FINDING_ERROR : KAFKA_FINDING_WARNING;
        finding->advice = KAFKA_ADVICE_NAME_RESOLUTION_SILENT;
        finding->count = resolver->unanswered;
        finding->is_ongoing = resolver->is_blocking;
    } else {
        finding->title = wmem_strdup_printf(report->scope, "Lookups of brokers at DNS server %s took up to %s",
                                            finding->address, kafka_describe_duration(report, lookup_time(slowest)));
        kafka_finding_observe(report, finding, "%s had %s", describe_host(scan, finding),
                              kafka_describe_count(report, resolver->slow_count, "slow lookup"));
        bool is_harmful = (resolver->slow_count > 1 || slowest->retries > 1) && lookup_time(slowest) >= HARMFUL_LOOKUP;
        finding->severity = is_harmful ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
        finding->advice = KAFKA_ADVICE_NAME_RESOLUTION_SLOW;
        finding->count = resolver->slow_count;
    }
    if (slowest != NULL) {
        kafka_finding_observe(report, finding, "Resolving %s took %s", slowest->lookups->name->text,
                              kafka_describe_duration(report, lookup_time(slowest)));
    }
    if (slowest != NULL && slowest->steps > 1) {
        kafka_finding_observe(report, finding, "The search list required %u queries", slowest->steps);
    }
}

/* Returns the broker's first connection at a new address, if it had stopped serving that of `link`; or NULL. */
static const struct kafka_link *find_move(const struct scan *scan, const struct kafka_hostname *name,
                                          const struct kafka_link *link)
{
    const struct kafka_link *moved = get_route(scan, NULL, name)->moved;
    const struct kafka_evidence *served = get_served(scan, name, link);

    return served->count > 0 && served->last.frame < moved->tcp->first.frame ? moved : NULL;
}

/* Returns the frame of the Metadata response that shows a broker's return; 0 if none does or it has left again. */
static uint32_t find_relisting(const struct kafka_hostname *name)
{
    if (kafka_hostname_listed_since(name) == 0) {
        return 0;
    }
    /* Fall back to the broker's election as a leader, because infrequent Metadata requests miss its absence. */
    return name->has_returned ? name->listed_since : name->elected_frame;
}

/* Returns whether `link` goes to an address from before the broker's return, which Metadata shows in `relisted`. */
static bool has_old_address(const struct scan *scan, const struct kafka_hostname *name, const struct kafka_link *link,
                            uint32_t relisted)
{
    const struct kafka_evidence *served = get_served(scan, name, link);
    const struct kafka_dns_query *answer = link->tcp->dns_answer;

    if (served->count > 0) {
        return served->last.frame < relisted;
    }
    return answer != NULL && answer->sent.frame < name->left.frame;
}

/* Returns the frame in which the broker came back, if `link` goes to an address from before that; or 0. */
static uint32_t find_return(const struct scan *scan, const struct kafka_hostname *name, const struct kafka_link *link)
{
    const struct kafka_link *moved = find_move(scan, name, link);
    uint32_t arrived = moved != NULL ? moved->tcp->first.frame : 0;
    uint32_t relisted = find_relisting(name);

    if (relisted == 0 || !has_old_address(scan, name, link, relisted)) {
        return arrived;
    }
    return arrived != 0 ? MIN(arrived, relisted) : relisted;
}

/*
 * Reports a host that keeps failing to connect to a broker's old address although the broker is running, as with a
 * stale DNS answer. `has_recovered` is true if a working connection ended the attempts, and false if the capture did.
 */
static void report_attempts(const struct scan *scan, const struct route *route, bool has_recovered)
{
    const struct kafka_finding_report *report = scan->report;
    const struct kafka_hostname *name = kafka_lru_key(route)->object;
    const struct attempts *run = &route->attempts;
    int64_t duration = kafka_evidence_duration(&run->since_return);

    if (run->count < MIN_ATTEMPTS || duration < MIN_DURATION) {
        return;
    }
    const struct kafka_link *moved = find_move(scan, name, run->last);
    bool is_back = moved != NULL || name->has_returned;
    if (time_running(scan, name, &run->since_return.first) < (is_back ? MIN_DURATION : KAFKA_MAX_FENCING_DELAY)) {
        return;
    }
    const struct kafka_dns_query *answer = run->last->tcp->dns_answer;
    /* Omit the time before the broker's return if it failed as a leader, because that is a separate outage. */
    bool was_down = !is_back || name->left_led_frame > run->evidence.first.frame;
    struct kafka_evidence evidence = {0};
    kafka_evidence_add_frame(&evidence, answered_frame(answer));
    kafka_evidence_merge(&evidence, was_down ? &run->since_return : &run->evidence);
    struct kafka_finding *finding = add_finding(scan, &run->last->client->sender, &evidence);
    /* Call the address "previous" only if the broker was seen elsewhere or the host relied on an old answer. */
    bool is_cached = answer != NULL && answer->sent.frame < find_return(scan, name, run->last);
    set_title(scan, finding,
              moved != NULL || is_cached ? "kept trying the previous address of" : "could not reconnect to", name);
    if (moved != NULL) {
        kafka_finding_observe(report, finding, "The broker responded at %s", moved->broker.endpoint);
    } else {
        kafka_finding_observe(report, finding, "The broker was %s in Metadata, as %s", is_back ? "back" : "still",
                              name->text);
    }
    kafka_finding_observe(report, finding, "%s made %" PRId64 " failed attempts to connect to %s in %s",
                          describe_host(scan, finding), run->count, run->last->broker.endpoint,
                          kafka_describe_duration(report, duration));
    if (answer != NULL) {
        kafka_finding_observe(report, finding, "%s",
                              is_cached ? "Its DNS answer was from before the broker's return"
                                        : "DNS still returned that address");
    }
    bool is_needed = name->listed.frame == 0 || name->led_frame > run->since_return.first.frame;
    finding->severity = find_severity(is_needed, has_recovered);
    finding->advice = KAFKA_ADVICE_NAME_RESOLUTION_STALE;
    finding->count = run->count;
    finding->is_ongoing = !has_recovered;
    kafka_finding_suggest_dns(report, finding);
}

static void scan_attempt(const struct scan *scan, const struct kafka_link *link)
{
    const struct kafka_hostname *name = name_of(scan, link);

    if (name == NULL || link->client->syn.frame == 0) {
        return;
    }
    struct route *route = get_route(scan, &link->client->sender, name);
    struct attempts *run = &route->attempts;
    uint32_t return_frame = find_return(scan, name, link);
    if (link->server->last_payload.frame != 0) {
        report_attempts(scan, route, true);
        *run = (struct attempts){0};
    } else if (!link->server->has_origin && return_frame != 0) {
        kafka_evidence_add(&run->evidence, &link->client->syn);
        kafka_evidence_add(&run->evidence, &link->client->last);
        if (link->client->syn.frame > return_frame) {
            kafka_evidence_add(&run->since_return, &link->client->syn);
            kafka_evidence_add(&run->since_return, &link->client->last);
            run->count += link->client->syn_count;
            run->last = link;
        }
    }
}

static void report_findings(const void *state G_GNUC_UNUSED, struct kafka_finding_report *report)
{
    const struct kafka_links links = kafka_links_collect(report);
    const struct scan scan = {report, kafka_lru_new_totals(report->scope, sizeof(struct route)),
                              kafka_lru_new_totals(report->scope, sizeof(struct kafka_evidence)),
                              kafka_lru_new_totals(report->scope, sizeof(struct resolver))};

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        add_link(&scan, link);
    }
    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        scan_attempt(&scan, link);
    }
    for (const struct route *route = NULL; (route = kafka_lru_next(scan.routes, route)) != NULL;) {
        report_attempts(&scan, route, false);
    }
    KAFKA_FOR_EACH (const struct kafka_lookups, lookups, report->history->model->dns->lookups) {
        bool is_ipv4_slow = false;
        scan_answers(&scan, lookups);
        KAFKA_FOR_EACH (const struct kafka_dns_query, query, lookups->queries) {
            is_ipv4_slow |= !query->is_ipv6 && lookup_time(query) >= SLOW_LOOKUP;
        }
        KAFKA_FOR_EACH (const struct kafka_dns_query, query, lookups->queries) {
            scan_delay(&scan, query, is_ipv4_slow);
        }
    }
    for (const struct resolver *resolver = NULL; (resolver = kafka_lru_next(scan.resolvers, resolver)) != NULL;) {
        report_resolver(&scan, resolver);
    }
}

const struct kafka_detector kafka_resolution_detector = {
    .report = report_findings,
};
