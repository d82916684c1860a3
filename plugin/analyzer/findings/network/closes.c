/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * connection-dropped: connections end while work is pending.
 *
 * classify() assigns a cause to each connection that the broker's side closed or stopped acknowledging. Drops with the
 * same client address, port and cause form a series. A restart also drops connections, but once per broker. A series is
 * therefore reported only if it recurs on new connections (MIN_RECURRENCES, MIN_DURATION), if the listener kept running
 * after a reset, or if the cause is evident from one drop. Otherwise, an oversized request is still a note. A wrong API
 * version is reported as unsupported-version, and missing SASL as authentication-failing.
 *
 * A close between requests does no harm, unless the client overlooks it and sends its next request there. An idle
 * timeout shows in two such closes after equal silences. It is a warning if the client gave up a write (idle_closes.h),
 * and otherwise a note. A single close is a note if it followed a long silence and a write was given up.
 */
#include "analyzer/findings/network/idle_closes.h"
#include "net/track/drops.h"
#include "wire/partitions.h"
#include "wire/schema/removed.h"

/* A recurrence is a drop of a connection that was opened after the previous drop. */
#define MIN_RECURRENCES 2

/* Recurrences must span this time, because a broker that shuts down also closes new connections for a moment. */
#define MIN_DURATION (500 * KAFKA_MILLISECOND)

/* Events within this time count as immediate. It is too short for a broker to restart. */
#define PROMPT (2000 * KAFKA_MILLISECOND)

/* A connection without data for this long is idle. */
#define MIN_IDLE (10000 * KAFKA_MILLISECOND)

/* Two closes have the same idle timeout if it differs by at most one part in this many. */
#define IDLE_TOLERANCE 20

/* A time limit shows in at least this many connections, at an age of at least PROMPT. */
#define MIN_AGES 3

/* The first real request is among this many, because a client repeats ApiVersions if its version is rejected. */
#define MAX_FIRST_REQUEST 3

#define MAX_API_KEYS 128

/* What the responses of a listener show. */
struct listener {
    uint32_t max_answered; /* bytes of the largest request */
    bool is_open;          /* it answered a connection's first request without SASL */
    struct {
        bool is_known;
        int16_t min;
        int16_t max;
    } versions[MAX_API_KEYS];
};

enum cause {
    NO_DROP,
    UNEXPLAINED,
    NOT_OFFERED, /* the version is outside the listener's range */
    REMOVED,     /* Kafka has removed the version */
    MISSING_SASL,
    OVERSIZED, /* the request is larger than any that the listener has answered */
    ACKS_ZERO,
    AFTER_IDLE,  /* the first request after a pause is reset or never acknowledged */
    UNDELIVERED, /* data is not acknowledged, and no pause explains that */
    AFTER_CLOSE, /* the broker's side had closed the idle connection before the request */
};

/* The end of one connection. */
struct drop {
    enum cause cause;
    const struct kafka_exchange *request; /* the oldest that was pending, or NULL */
    struct kafka_frame_time at;
    int64_t idle; /* nanoseconds before that request, or before the close if that came first */
};

/* The drops with one cause between one client address and one port. */
struct series {
    struct kafka_link_tally links;
    struct drop first;
    int64_t recurrences;
    int64_t resets;
    uint32_t min_size; /* of the pending requests, in bytes */
    bool is_lasting;   /* a recurrence followed the listener's first drop by MIN_DURATION */
    bool is_survived;  /* the listener accepted a lasting connection promptly after a reset */
    bool lacks_sasl;
    int64_t aged; /* connections whose age at the close is known */
    int64_t min_age;
    int64_t max_age;
    struct kafka_evidence closes; /* of the connections counted in `aged` */
    int64_t max_working_age;      /* maximum age of a connection at its last response */
    /* These apply only to AFTER_CLOSE: */
    bool has_abandoned_write;
    struct drop latest;
    int64_t max_idle;
    int64_t idle_timeout; /* the silence after which several connections were closed, or 0 */
};

/* The drops between one client address and one listener. */
struct route {
    struct kafka_frame_time first;
    struct kafka_frame_time round; /* the first drop, or else the latest recurrence */
    struct kafka_frame_time reset; /* the latest abrupt drop of a request */
    struct series *reset_series;
};

struct state {
    struct kafka_lru *listeners;
    struct kafka_idle_closes idle_closes;
};

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new(history->scope, struct state);

    state->listeners = kafka_lru_new(history, sizeof(struct listener), 4096);
    kafka_idle_closes_init(&state->idle_closes, history);
    return state;
}

struct version_walk {
    struct listener *listener;
    int64_t key;
};

static void on_version(void *context, const struct kafka_partition_ref *partition G_GNUC_UNUSED,
                       const struct kafka_leaf *leaf)
{
    struct version_walk *walk = context;

    if (leaf->field->path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_ApiKey) {
        walk->key = leaf->integer;
    } else if (walk->key < 0 || walk->key >= MAX_API_KEYS) {
        return;
    } else if (leaf->field->path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_MinVersion) {
        walk->listener->versions[walk->key].min = (int16_t)leaf->integer;
    } else if (leaf->field->path == KAFKA_PATH_ApiVersionsResponse_ApiKeys_MaxVersion) {
        walk->listener->versions[walk->key].max = (int16_t)leaf->integer;
        walk->listener->versions[walk->key].is_known = true;
    }
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;
    bool is_early = message->exchange->number <= MAX_FIRST_REQUEST;

    kafka_idle_closes_track(&state->idle_closes, message);
    if (message->info.is_request || (!is_early && message->exchange->request_size < KAFKA_MIN_SIZE_LIMIT)) {
        return;
    }
    struct listener *listener =
        kafka_lru_get(state->listeners, &(struct kafka_key){.name = message->connection->broker.known.address});
    listener->max_answered = MAX(listener->max_answered, message->exchange->request_size);
    if (message->info.api_key == KAFKA_API_API_VERSIONS && !kafka_contents(message)->has_errors) {
        (void)kafka_walk_partitions(&message->info.body, on_version, &(struct version_walk){listener, -1});
    } else if (is_early && !listener->is_open) {
        listener->is_open = kafka_is_first_without_sasl(message->connection, message->exchange);
    }
}

static const struct listener *find_listener(const struct kafka_lru *listeners, const struct kafka_link *link)
{
    static const struct listener unknown;
    const struct listener *listener = kafka_lru_find(listeners, &(struct kafka_key){.name = link->broker.address});

    return listener != NULL ? listener : &unknown;
}

/* Returns whether the listener's ApiVersions responses give the range of versions for an API. */
static bool has_version_range(const struct listener *listener, int16_t key)
{
    return key >= 0 && key < MAX_API_KEYS && listener->versions[key].is_known;
}

/* Returns why a listener may have closed the connection at a request, or UNEXPLAINED. */
static enum cause explain_request(const struct listener *listener, const struct kafka_link *link,
                                  const struct kafka_exchange *request)
{
    int16_t key = request->api_key;

    if (!request->is_first_of_version || link->client->syn.frame == 0 || key == KAFKA_API_API_VERSIONS) {
        return UNEXPLAINED;
    }
    if (has_version_range(listener, key) &&
        (request->api_version < listener->versions[key].min || request->api_version > listener->versions[key].max)) {
        return NOT_OFFERED;
    }
    /* Do not blame SASL for a request to a leader, because a client without SASL could not have found the leader. */
    bool needs_leader = key == KAFKA_API_PRODUCE || key == KAFKA_API_FETCH || key == KAFKA_API_LIST_OFFSETS;
    bool lacks_sasl = has_version_range(listener, key) && !has_version_range(listener, KAFKA_API_SASL_HANDSHAKE);
    bool may_need_sasl = !listener->is_open && !lacks_sasl && request->partial_response == NULL;
    if (!needs_leader && request->number <= MAX_FIRST_REQUEST && may_need_sasl &&
        link->connection->response_frame != 0 && kafka_is_first_without_sasl(link->connection, request)) {
        return MISSING_SASL;
    }
    /* Ignore the advertised range for Produce, because Kafka 4.0 still advertises versions that it has removed. */
    if (kafka_removed_in(key, request->api_version) != NULL &&
        (key == KAFKA_API_PRODUCE || !has_version_range(listener, key))) {
        return REMOVED;
    }
    return UNEXPLAINED;
}

static bool is_reset(const struct kafka_link *link)
{
    return link->closed.frame != 0 && link->closed.frame == link->server->rst.frame;
}

/*
 * Returns the nanoseconds without data before the client's latest burst of data, or 0 if the server has answered it. A
 * long pause suggests that the connection expired while it was idle.
 */
static int64_t idle_before_burst(const struct kafka_link *link)
{
    const struct kafka_tcp *tcp = link->tcp;

    if (link->client->burst.frame <= link->server->last_payload.frame) {
        return 0;
    }
    /* A connection from before the capture has been idle at least since the capture began. */
    if (link->client->burst.frame == tcp->first_payload_frame && link->client->syn.frame == 0) {
        return kafka_time_between(&tcp->all->first_time, &link->client->delivery.progress.time);
    }
    return link->client->burst.idle;
}

/* Returns whether the client sent a request after the close. A TLS alert is no request. */
static bool is_used_after_close(const struct kafka_link *link)
{
    if (link->is_encrypted) {
        return link->client->tls.data_frame >= link->closed.effective_frame;
    }
    return link->connection != NULL && link->connection->last_request->request_frame >= link->closed.effective_frame;
}

/* Returns the nanoseconds without data before the broker's side closed a connection that the client then used. */
static int64_t idle_before_close(const struct kafka_link *link)
{
    const struct kafka_tls_flow *tls = &link->server->tls;

    /* A closing alert is TCP payload, so the silence ends before it. */
    if (tls->alert.frame != 0) {
        return kafka_time_between(tls->data_frame != 0 ? &tls->data_time : &link->tcp->all->first_time,
                                  &link->closed.time);
    }
    if (link->client->burst.frame < link->closed.effective_frame) {
        return 0;
    }
    return idle_before_burst(link) - kafka_time_between(&link->closed.time, &link->client->delivery.progress.time);
}

/* Returns whether the client sent the last TLS data. Uses acknowledgments, as one direction may be captured late. */
static bool has_client_sent_last(const struct kafka_tls_flow *client, const struct kafka_tls_flow *server)
{
    if (client->data_frame > server->data_frame) {
        return server->data_frame == 0 || server->data_received < client->data_end;
    }
    return client->data_frame != 0 && client->data_received >= server->data_end;
}

/* Returns whether an encrypted connection closed soon after the client's unanswered record, or after its handshake. */
static bool interrupts_tls(const struct kafka_link *link)
{
    const struct kafka_tls_flow *client = &link->client->tls;
    /* Require a third turn of TLS data, because the first two belong to the TLS 1.3 handshake. */
    bool has_handshake = link->client->syn.frame != 0 && link->tcp->tls_turns > 2;

    if (has_handshake && kafka_time_between(&link->tcp->first.time, &link->closed.time) <= PROMPT) {
        return true;
    }
    return has_client_sent_last(client, &link->server->tls) && client->data_frame < link->closed.effective_frame &&
           kafka_time_between(&client->data_time, &link->closed.time) <= PROMPT;
}

/*
 * Returns whether the server's address became unreachable while the link was idle or closed, as when a restarted broker
 * gets a new address. Such a link is not reported as dropped.
 */
static bool is_stale(const struct kafka_link *link)
{
    const struct kafka_tcp_flow *client = link->client;
    const struct kafka_icmp *icmp = kafka_tcp_pending_icmp(client);

    if (icmp == NULL || icmp->kind != KAFKA_ICMP_UNREACHABLE) {
        return false;
    }
    /* If the capture lost packets after the server's last data, it may also have lost the server's close. */
    bool may_lack_close =
        link->server->last.frame == 0 || kafka_drops_frame(&link->tcp->drops) > link->server->last_payload.frame;
    if (link->server->fin.frame != 0 || may_lack_close) {
        return true;
    }
    /* An error from the client's own host may mean that its firewall rejected data that was never captured. */
    bool is_idle = client->acknowledged >= client->sent.end;
    return is_idle && !kafka_addresses_equal(&icmp->sender, &client->sender);
}

/* Returns whether the close followed the connection's last data at once. */
static bool is_closed_promptly(const struct kafka_link *link)
{
    return kafka_time_between(&link->tcp->last_data, &link->closed.time) <= PROMPT;
}

/* Returns the request that the close interrupted, if it is larger than any that the listener answered; or NULL. */
static const struct kafka_exchange *find_oversized_request(const struct listener *listener,
                                                           const struct kafka_link *link)
{
    const struct kafka_exchange *large = kafka_link_large_request(link);

    if (link->connection == NULL || large == NULL) {
        return NULL;
    }
    if (!is_closed_promptly(link) || large->request_frame >= link->closed.effective_frame) {
        return NULL;
    }
    return large->request_size > listener->max_answered ? large : NULL;
}

/* Returns the write with acks=0 that the broker may have rejected by closing the connection, or NULL. */
static const struct kafka_exchange *find_rejected_write(const struct kafka_link *link)
{
    const struct kafka_exchange *write = link->connection != NULL ? link->connection->last_acks_zero : NULL;

    return write != NULL && kafka_may_be_rejected(write, &link->closed) ? write : NULL;
}

/*
 * Returns the cause of a close by the broker's side. drop->request is the request that was pending then, or NULL. It is
 * replaced if another request provoked the close.
 */
static enum cause explain_close(const struct listener *listener, const struct kafka_link *link, struct drop *drop)
{
    bool is_prompt_reset = is_reset(link) && is_closed_promptly(link);
    bool is_burst_unacknowledged = link->client->acknowledged <= link->client->burst.start;

    if (is_prompt_reset && drop->idle >= MIN_IDLE && is_burst_unacknowledged) {
        return AFTER_IDLE;
    }
    const struct kafka_exchange *oversized = find_oversized_request(listener, link);
    if (oversized != NULL) {
        drop->request = oversized;
        enum cause cause = explain_request(listener, link, oversized);
        return cause == UNEXPLAINED ? OVERSIZED : cause;
    }
    const struct kafka_exchange *write = find_rejected_write(link);
    if (write != NULL) {
        drop->request = write;
        enum cause cause = explain_request(listener, link, write);
        return cause == UNEXPLAINED && !is_reset(link) ? ACKS_ZERO : cause;
    }
    if (drop->request != NULL && !link->closed.may_be_middlebox) {
        /* Ignore an orderly close during a long poll. A consumer always has one pending, and safely repeats it. */
        bool is_poll = drop->request->api_key == KAFKA_API_FETCH && !drop->request->is_first_of_version;
        return is_poll && !is_reset(link) ? NO_DROP : explain_request(listener, link, drop->request);
    }
    bool was_in_use = is_prompt_reset || (link->is_encrypted && interrupts_tls(link));
    return was_in_use ? UNEXPLAINED : NO_DROP;
}

/*
 * Returns why, when and at which request a connection was dropped: the broker's side closed it or stopped acknowledging
 * data. The cause is NO_DROP if its end was harmless or uncertain, or belongs to another detector.
 */
static struct drop classify(const struct kafka_lru *listeners, const struct kafka_link *link)
{
    const struct kafka_connection *connection = link->connection;
    struct drop drop = {NO_DROP, connection != NULL ? kafka_find_oldest_unanswered(connection) : NULL,
                        kafka_link_end(link), idle_before_burst(link)};
    bool is_closed = kafka_link_is_closed_by_server(link);

    if (kafka_link_has_invalid_data(link) || link->tcp->tls_failure != NULL || link->tcp->talker == NULL ||
        is_stale(link)) {
        return drop;
    }
    if (kafka_flow_stuck_time(link->client) > 0 &&
        (!is_closed || link->closed.frame > link->client->delivery.progress.frame)) {
        drop.at = link->client->delivery.progress;
        drop.cause = drop.idle >= MIN_IDLE && kafka_tcp_pending_icmp(link->client) == NULL ? AFTER_IDLE : UNDELIVERED;
        return drop;
    }
    /* Count lasting ICMP errors as a drop. If the client's own firewall rejects packets, only errors are captured. */
    const struct kafka_icmp *icmp = kafka_tcp_pending_icmp(link->client);
    if (icmp != NULL && icmp->kind != KAFKA_ICMP_TOO_BIG &&
        kafka_time_between(&icmp->since.time, &icmp->at.time) >= PROMPT) {
        drop.at = icmp->since;
        drop.cause = UNDELIVERED;
        return drop;
    }
    /* Ignore a close that follows capture drops, which may hide a response or an earlier close. */
    if (!is_closed || kafka_drops_frame(&link->tcp->drops) > link->server->last_payload.frame) {
        return drop;
    }
    bool was_pending = drop.request != NULL && drop.request->request_frame < link->closed.effective_frame;
    if (!is_reset(link) && !was_pending && is_used_after_close(link) && idle_before_close(link) >= PROMPT) {
        drop.idle = idle_before_close(link);
        drop.cause = AFTER_CLOSE;
        return drop;
    }
    if (!was_pending) {
        drop.request = NULL;
    }
    drop.cause = explain_close(find_listener(listeners, link), link, &drop);
    /* Leave connections that never worked to the attempts detector. */
    if (drop.cause == UNEXPLAINED && kafka_link_is_rejected(link)) {
        drop.cause = NO_DROP;
    }
    return drop;
}

/*
 * Adds a connection's age at its close to the series, if its start and end were captured. Similar ages suggest a time
 * limit, such as the expiry of a SASL session.
 */
static void add_age(struct series *series, const struct kafka_link *link)
{
    int64_t age = kafka_time_between(&link->tcp->first.time, &link->closed.time);
    const nstime_t *working = link->is_encrypted ? &link->server->tls.data_time : &link->server->last_payload.time;

    if (link->client->syn.frame == 0 || link->closed.frame == 0) {
        return;
    }
    if (series->aged == 0 || age < series->min_age) {
        series->min_age = age;
    }
    series->aged++;
    series->max_age = MAX(series->max_age, age);
    series->max_working_age = MAX(series->max_working_age, kafka_time_between(&link->tcp->first.time, working));
    series->lacks_sasl |=
        !link->is_encrypted && (link->connection == NULL || link->connection->authentications == NULL);
    kafka_evidence_add(&series->closes, &(struct kafka_frame_time){link->closed.frame, link->closed.time});
}

/* Looks for an idle timeout. A restart also closes idle connections, but all at once and after any silence. */
static void add_idle_close(struct series *series, const struct kafka_idle_closes *closes, const struct kafka_link *link,
                           const struct drop *drop)
{
    const struct drop *previous = &series->latest;
    int64_t tolerance = drop->idle / IDLE_TOLERANCE;
    int64_t distance = kafka_time_between(&previous->at.time, &drop->at.time);
    bool is_repeated = previous->at.frame != 0 && ABS(drop->idle - previous->idle) <= tolerance;
    bool is_one_event = ABS(distance) <= MAX(PROMPT, tolerance);
    bool is_disproved = kafka_survived_silence(closes, link) > drop->idle + tolerance;

    if (is_repeated && !is_one_event && !is_disproved) {
        series->idle_timeout = drop->idle;
    }
    series->has_abandoned_write |= kafka_has_abandoned_write(closes, link);
    series->max_idle = MAX(series->max_idle, drop->idle);
    series->latest = *drop;
}

static void add_drop(struct series *series, struct route *route, const struct kafka_link *link, const struct drop *drop)
{
    uint32_t size = drop->request != NULL ? drop->request->request_size : 0;

    if (series->links.count == 0) {
        series->first = *drop;
        series->min_size = size;
    }
    series->min_size = MIN(series->min_size, size);
    kafka_link_tally_add(&series->links, link);
    if (drop->request != NULL) {
        kafka_evidence_add(&series->links.evidence,
                           &(struct kafka_frame_time){drop->request->request_frame, drop->request->request_time});
    }
    kafka_evidence_add(&series->links.evidence, &drop->at);
    if (drop->at.frame != link->closed.frame) {
        kafka_evidence_add(&series->links.evidence, &link->client->last);
    }
    if (is_reset(link)) {
        series->resets++;
    }
    add_age(series, link);
    if (route->first.frame == 0) {
        route->first = route->round = drop->at;
    } else if (link->client->syn.frame > route->round.frame) {
        route->round = drop->at;
        series->recurrences++;
        series->is_lasting |= kafka_time_between(&route->first.time, &drop->at.time) >= MIN_DURATION;
    }
    if (is_reset(link) && (drop->request != NULL || link->is_encrypted)) {
        route->reset = drop->at;
        route->reset_series = series;
    }
}

static void check_survival(const struct route *route, const struct kafka_link *link)
{
    if (route->reset_series != NULL && link->client->syn.frame > route->reset.frame &&
        link->server->last_payload.frame != 0 &&
        kafka_time_between(&route->reset.time, &link->tcp->first.time) <= PROMPT &&
        kafka_time_between(&route->reset.time, &link->server->last_payload.time) > PROMPT) {
        route->reset_series->is_survived = true;
    }
}

/*
 * Reports the ages of the connections if they suggest a time limit. A broker ends an expired SASL session at the next
 * request, whereas a proxy's limit applies at an exact age.
 */
static void describe_time_limit(struct kafka_finding_report *report, struct kafka_finding *finding,
                                const struct series *series)
{
    /* Ages count as exact within 2% plus 100 ms (`tolerance`), and as similar within 20%. */
    int64_t tolerance = series->min_age / 50 + 100 * KAFKA_MILLISECOND;
    int64_t spread = series->max_age - series->min_age;
    bool is_similar = spread <= series->min_age / 5;
    bool has_expired = !series->links.first->is_encrypted && series->max_working_age <= series->min_age + tolerance;
    bool may_be_session = !series->lacks_sasl && series->resets < series->links.count && (is_similar || has_expired);
    /* Rule out a single event, which also gives equal ages if the connections opened together. */
    bool is_one_event = kafka_evidence_duration(&series->closes) - spread < PROMPT;

    if (series->aged < MIN_AGES || series->min_age < PROMPT || is_one_event) {
        return;
    }
    if (!is_similar && !may_be_session) {
        return;
    }
    const char *youngest = kafka_describe_duration(report, series->min_age);
    const char *oldest = kafka_describe_duration(report, series->max_age);
    const char *ages =
        g_str_equal(youngest, oldest) ? oldest : wmem_strdup_printf(report->scope, "%s to %s", youngest, oldest);
    const char *restriction = series->aged < series->links.count ? " whose start was captured" : "";
    kafka_finding_observe(report, finding, "All %" PRId64 "%s were %s old", series->aged, restriction, ages);
    if (may_be_session) {
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_SESSION;
    } else if (spread <= tolerance) {
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_LIFETIME;
    }
}

static void describe_idle_close(struct kafka_finding_report *report, struct kafka_finding *finding,
                                const struct series *series)
{
    if (series->idle_timeout > 0) {
        kafka_finding_explain(report, finding,
                              "The broker's side closes connections after %s of silence. The client notices only when "
                              "its next request fails",
                              kafka_describe_duration(report, series->idle_timeout));
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_IDLE_TIMEOUT;
        finding->severity = series->has_abandoned_write ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    } else {
        kafka_finding_observe(report, finding, "The broker's side had closed %s after at least %s of silence",
                              series->links.count == 1 ? "it" : "one",
                              kafka_describe_duration(report, series->max_idle));
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_CLOSED;
        finding->severity = KAFKA_FINDING_NOTE;
    }
    if (series->has_abandoned_write) {
        kafka_finding_observe(report, finding, "A failed write was not retried within %s",
                              kafka_describe_duration(report, KAFKA_MAX_RETRY_DELAY));
    }
}

static void describe_cause(const struct kafka_lru *listeners, struct kafka_finding_report *report,
                           struct kafka_finding *finding, const struct series *series)
{
    const struct kafka_exchange *request = series->first.request;
    const struct listener *listener = find_listener(listeners, series->links.first);

    switch (series->first.cause) {
    case NOT_OFFERED:
        kafka_finding_explain(report, finding, "The client sends %s, but the broker supports versions %d to %d",
                              kafka_describe_request(report, request), listener->versions[request->api_key].min,
                              listener->versions[request->api_key].max);
        break;
    case REMOVED:
        kafka_finding_observe(report, finding, "The client sends %s, which Kafka %s removed",
                              kafka_describe_request(report, request),
                              kafka_removed_in(request->api_key, request->api_version));
        finding->advice = KAFKA_ADVICE_UNSUPPORTED_VERSION_REMOVED;
        break;
    case MISSING_SASL:
        kafka_finding_observe(report, finding,
                              "The client omits SASL, and each was closed at the first request after ApiVersions");
        finding->advice = KAFKA_ADVICE_AUTHENTICATION_FAILING_NO_SASL;
        break;
    case OVERSIZED:
        kafka_finding_observe(report, finding, "The %srequest had %" PRIu32 " bytes",
                              series->links.count == 1 ? "" : "smallest ", series->min_size - KAFKA_LENGTH_SIZE);
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_OVERSIZED;
        break;
    case ACKS_ZERO:
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_ACKS_ZERO;
        break;
    case AFTER_IDLE:
        kafka_finding_observe(report, finding, "The first had been idle for %s",
                              kafka_describe_duration(report, series->first.idle));
        finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_IDLE;
        break;
    case AFTER_CLOSE:
        describe_idle_close(report, finding, series);
        break;
    case UNDELIVERED:
        if (series->links.icmp != NULL && series->links.icmp->kind == KAFKA_ICMP_REJECTED) {
            finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_BLOCKED;
        } else {
            kafka_finding_observe(report, finding, "TCP did not acknowledge the requests");
            finding->advice = KAFKA_ADVICE_CONNECTION_DROPPED_UNRESPONSIVE;
        }
        break;
    default:
        (void)kafka_link_tally_observe_request(report, finding, &series->links);
        describe_time_limit(report, finding, series);
        break;
    }
}

static const char *describe_drops(const struct kafka_finding_report *report, const struct series *series)
{
    switch (series->first.cause) {
    case NOT_OFFERED:
    case REMOVED:
        return wmem_strdup_printf(report->scope, "closed after a request for %s",
                                  kafka_describe_request(report, series->first.request));
    case MISSING_SASL:
        return "closed without authentication";
    case OVERSIZED:
        return "closed during a large request";
    case ACKS_ZERO:
        return "closed after a write with acks=0";
    case AFTER_IDLE:
        return series->resets > 0 ? "reset after a pause" : "unresponsive after a pause";
    case AFTER_CLOSE:
        return "already closed when a request was sent";
    case UNDELIVERED:
        return series->links.icmp != NULL ? "blocked" : "unresponsive";
    default:
        return series->resets == series->links.count ? "reset while in use" : "closed while in use";
    }
}

static bool is_recurring(const struct series *series)
{
    return series->recurrences >= MIN_RECURRENCES && series->is_lasting;
}

/* Returns whether the drops deserve at least a warning. Most causes need evidence against a broker restart. */
static bool is_harmful(const struct series *series)
{
    switch (series->first.cause) {
    case NOT_OFFERED:
    case ACKS_ZERO:
    case AFTER_IDLE:
    case UNDELIVERED:
        return true; /* evident from one drop */
    case AFTER_CLOSE:
        /* Without a proven idle timeout, require a long silence and a write that the client gave up. */
        return series->idle_timeout > 0 || (series->max_idle >= MIN_IDLE && series->has_abandoned_write);
    default:
        return is_recurring(series) || series->is_survived;
    }
}

static enum kafka_finding_kind find_kind(enum cause cause)
{
    switch (cause) {
    case NOT_OFFERED:
    case REMOVED:
        return KAFKA_FINDING_UNSUPPORTED_VERSION;
    case MISSING_SASL:
        return KAFKA_FINDING_AUTHENTICATION_FAILING;
    default:
        return KAFKA_FINDING_CONNECTION_DROPPED;
    }
}

static enum kafka_finding_severity find_severity(const struct series *series)
{
    if (is_recurring(series) || series->first.cause == NOT_OFFERED) {
        return KAFKA_FINDING_ERROR;
    }
    return is_harmful(series) ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
}

/*
 * Reports a series of connections that were dropped for the same cause, unless a broker restart may explain it. An
 * oversized request is reported even then, as a note.
 */
static void report_series(const struct kafka_lru *listeners, struct kafka_finding_report *report,
                          const struct series *series)
{
    enum cause cause = series->first.cause;
    const struct kafka_link_tally *links = &series->links;

    if (!is_harmful(series) && cause != OVERSIZED) {
        return;
    }
    struct kafka_finding *finding = kafka_link_tally_report(
        report, find_kind(cause), links, "%s from %s to %s %s %s",
        kafka_describe_count(report, links->count, "connection"), kafka_link_tally_client_name(report, links),
        kafka_link_tally_server_name(report, links), links->count == 1 ? "was" : "were",
        describe_drops(report, series));
    if (cause != UNDELIVERED && cause != AFTER_IDLE && cause != AFTER_CLOSE) {
        kafka_finding_observe(report, finding, "The broker's side ended %s", links->count == 1 ? "it" : "them");
    }
    finding->severity = find_severity(series);
    describe_cause(listeners, report, finding, series);
}

/* Returns whether the path detector has found the reason for which the link's data does not arrive. */
static bool is_black_hole(const struct kafka_link *link, bool has_black_hole)
{
    return has_black_hole && (kafka_flow_is_stuck_at_size(link->client) || kafka_flow_is_stuck_at_size(link->server));
}

/* Returns the set of hosts that have lost busy connections. Idleness then does not explain the loss of others. */
static struct kafka_lru *find_cut_hosts(const struct kafka_lru *listeners, const struct kafka_finding_report *report,
                                        struct kafka_links links)
{
    struct kafka_lru *hosts = kafka_lru_new_totals(report->scope, 0);

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        const struct kafka_key host = kafka_host_key(link->client);
        if (classify(listeners, link).cause == UNDELIVERED) {
            (void)kafka_lru_add(hosts, &host);
        }
    }
    return hosts;
}

/*
 * Groups the dropped connections into series by client address, port and cause, and reports each. Skips those that an
 * MTU black hole explains. Drops are not blamed on idleness if the host also lost busy connections (`cut_hosts`).
 */
static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    const struct kafka_links links = kafka_links_collect(report);
    struct kafka_lru *all = kafka_lru_new_totals(report->scope, sizeof(struct series));
    struct kafka_lru *routes = kafka_lru_new_totals(report->scope, sizeof(struct route));
    bool has_black_hole = kafka_finding_report_has_kind(report, KAFKA_FINDING_MTU_BLACK_HOLE);
    const struct kafka_lru *cut_hosts = find_cut_hosts(state->listeners, report, links);

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        struct drop drop = classify(state->listeners, link);
        const struct kafka_key host = kafka_host_key(link->client);
        struct kafka_key key = kafka_route_key(report, link, link->broker.listener);
        struct route *route = kafka_lru_get(routes, &key);
        check_survival(route, link);
        if (drop.cause == AFTER_IDLE && kafka_lru_find(cut_hosts, &host) != NULL) {
            drop.cause = is_reset(link) ? UNEXPLAINED : UNDELIVERED;
        }
        if (drop.cause != NO_DROP && !is_black_hole(link, has_black_hole)) {
            /* Keep listeners apart only for undelivered data. The other causes usually concern the client. */
            if (drop.cause != UNDELIVERED) {
                key.name = NULL;
            }
            /* A load balancer has one idle timeout, but may have a port for each broker. */
            key.endpoint.port = drop.cause == AFTER_CLOSE ? 0 : link->server->sender.port;
            key.category = drop.cause;
            struct series *series = kafka_lru_get(all, &key);
            add_drop(series, route, link, &drop);
            if (drop.cause == AFTER_CLOSE) {
                add_idle_close(series, &state->idle_closes, link, &drop);
            }
        }
    }
    for (const struct series *each = NULL; (each = kafka_lru_next(all, each)) != NULL;) {
        report_series(state->listeners, report, each);
    }
}

const struct kafka_detector kafka_closes_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
    .reports_last = true,
};
