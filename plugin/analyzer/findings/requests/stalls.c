/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request-stalled, broker-frozen and follower-stalled: responses are late, or do not come.
 *
 * A request's delay is its response time minus the transfer and the expected waits, such as long polls and throttling,
 * including those of the requests ahead of it. If it reaches MIN_DELAY, classify() assigns a cause, and the delays are
 * grouped by cause and broker. A report adds the requests that are still unanswered. A group is reported if one delay
 * reaches KAFKA_MIN_STALL (HARMFUL_DELAY for a stopped follower), or if shorter ones form a series. Also reported are
 * requests that wait behind a long poll, and clients that abandon MIN_TIMEOUTS requests. The detectors in groups/
 * evaluate the waits of JoinGroup and SyncGroup.
 */
#include "analyzer/findings/detector.h"
#include "analyzer/findings/network/links.h"
#include "analyzer/findings/requests/unfinished.h"
#include "analyzer/findings/tally.h"
#include "history/close.h"
#include "history/pairing/order.h"
#include "history/violations/unfinished.h"
#include "net/track/drops.h"
#include "net/track/sources.h"

/* Shorter delays are ignored. */
#define MIN_DELAY (500 * KAFKA_MILLISECOND)

/* A series of shorter delays than KAFKA_MIN_STALL is reported if it is this long and dense. */
#define SERIES_COUNT    10
#define SERIES_DURATION (10000 * KAFKA_MILLISECOND)
#define SERIES_PAUSE    (5000 * KAFKA_MILLISECOND)

/* From this delay on, a series is a warning, and a single wait for a stopped follower is reported. */
#define HARMFUL_DELAY (1500 * KAFKA_MILLISECOND)

/* This many abandoned requests in a row, of about the same age, show the client's timeout. */
#define MIN_TIMEOUTS 3

/* A request that follows a response within this time was waiting for it. */
#define MAX_REACTION (10 * KAFKA_MILLISECOND)

enum cause { UNKNOWN, FROZEN, SILENT, REPLICATION, FOLLOWER, CONTROLLER, NETWORK, LONG_POLL };

/*
 * The late requests with one cause at one broker. FOLLOWER is keyed by the follower instead, LONG_POLL by the client,
 * and REPLICATION has a single entry. The delays before the first long stall are an earlier incident.
 */
struct stalls {
    struct kafka_tally tally;
    struct kafka_sole_topic topic;
    const struct kafka_exchange *worst;
    const struct kafka_broker_peer *worst_broker;
    int64_t longest;
    int64_t unanswered;
    int64_t maybe_missed; /* unanswered requests whose response the capture may have missed */
    int64_t timed_out;    /* abandoned by the client, or later than their own timeout */
    bool has_writes;
    bool has_other_apis;
    bool has_follower_stopped;
};

struct connection {
    const struct kafka_connection *connection;
    struct kafka_periods allowed; /* long polls, throttling and transfers, during which other requests must wait */
    struct kafka_key blocker;     /* in state->stalls, of the latest late response */
};

struct state {
    struct kafka_lru *connections; /* by TCP connection, unless it ended with nothing pending */
    struct kafka_lru *stalls;
};

/* One request, up to its response or else as far as the capture shows it. */
struct request_wait {
    const struct kafka_connection *connection;
    const struct kafka_exchange *exchange;
    struct kafka_frame_time end;
    int64_t delay;
    bool is_abandoned;
};

static void free_periods(wmem_allocator_t *scope, void *value)
{
    wmem_free(scope, ((struct connection *)value)->allowed.ring);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->connections = kafka_lru_new(history, sizeof(struct connection), KAFKA_LRU_LIMIT);
    kafka_lru_set_destructor(state->connections, free_periods);
    state->stalls = kafka_lru_new(history, sizeof(struct stalls), KAFKA_LRU_LIMIT);
    return state;
}

static struct connection *get_connection(const struct state *state, const struct kafka_connection *connection)
{
    const void *object = connection->tcp != NULL ? (const void *)connection->tcp : connection;
    struct connection *found = kafka_lru_get(state->connections, &(struct kafka_key){.object = object});

    found->connection = connection;
    return found;
}

static void on_event(void *context, const struct kafka_event *event)
{
    const struct state *state = context;

    if (event->kind == KAFKA_EVENT_CONNECTION_CLOSED) {
        struct connection *found = kafka_lru_find(state->connections, &(struct kafka_key){.object = event->tcp});
        if (found != NULL && !kafka_connection_awaits_response(found->connection)) {
            kafka_lru_remove(state->connections, found);
        }
    }
}

/* Returns for how many nanoseconds a request lets the broker wait. A write is expected at once, despite its timeout. */
static int64_t find_allowance(const struct kafka_exchange *exchange)
{
    switch (exchange->api_key) {
    case KAFKA_API_JOIN_GROUP:
    case KAFKA_API_SYNC_GROUP:
        return INT64_MAX;
    case KAFKA_API_ENVELOPE:
        return 60000 * KAFKA_MILLISECOND; /* default.api.timeout.ms of the embedded request */
    case KAFKA_API_PRODUCE:
        return 0;
    default:
        return exchange->timeout_ms < 0 ? INT64_MAX : exchange->timeout_ms * KAFKA_MILLISECOND;
    }
}

static bool is_series(const struct stalls *stalls)
{
    return stalls->tally.count >= SERIES_COUNT && kafka_evidence_duration(&stalls->tally.evidence) >= SERIES_DURATION;
}

/*
 * Returns whether a set of late requests deserves a finding: one was very late or timed out, or shorter delays form a
 * long series. The limit is lower if they waited for a follower that had stopped fetching.
 */
static bool is_reportable(const struct stalls *stalls, enum cause cause)
{
    int64_t min_delay = stalls->has_follower_stopped ? HARMFUL_DELAY : KAFKA_MIN_STALL;

    if (stalls->longest >= min_delay || stalls->timed_out > 0) {
        return true;
    }
    /* Short waits behind a long poll matter only for writes. */
    if (cause == LONG_POLL && !stalls->has_writes) {
        return false;
    }
    return is_series(stalls);
}

static struct kafka_key make_key(const struct request_wait *wait, enum cause cause)
{
    struct kafka_key key = {.category = cause};

    if (cause == LONG_POLL) {
        key.client = wait->exchange->identity->client;
    } else if (cause != REPLICATION) {
        key.name = wait->connection->broker.known.listener;
    }
    return key;
}

/* Returns whether a request stalled until the client abandoned it, or until the timeout of a write expired. */
static bool has_timed_out(const struct request_wait *wait)
{
    const struct kafka_exchange *exchange = wait->exchange;

    if (wait->delay < KAFKA_MIN_STALL) {
        return false;
    }
    if (wait->is_abandoned) {
        return true;
    }
    return exchange->api_key == KAFKA_API_PRODUCE && exchange->timeout_ms > 0 &&
           wait->delay > exchange->timeout_ms * KAFKA_MILLISECOND;
}

/*
 * Adds a late request to the stalls under `key`, whose category is the cause, and returns them. Earlier delays that are
 * too minor to report are discarded after a pause of SERIES_PAUSE, so that isolated ones do not add up.
 */
static struct stalls *add_wait(struct kafka_lru *map, const struct kafka_key *key, const struct request_wait *wait)
{
    const struct kafka_exchange *exchange = wait->exchange;
    struct stalls *stalls = kafka_lru_get(map, key);
    bool is_write = exchange->api_key == KAFKA_API_PRODUCE;

    if (!is_reportable(stalls, key->category) &&
        ABS(kafka_time_between(&stalls->tally.evidence.last.time, &wait->end.time)) > SERIES_PAUSE) {
        *stalls = (struct stalls){0};
    }
    /* At the first long stall, move the shorter delays that preceded it to a separate incident. */
    if (wait->delay >= KAFKA_MIN_STALL && stalls->longest < KAFKA_MIN_STALL && stalls->tally.count > 0 &&
        kafka_time_between(&stalls->tally.evidence.first.time, &exchange->request_time) > SERIES_PAUSE) {
        struct kafka_key earlier = *key;
        earlier.is_earlier = true;
        *(struct stalls *)kafka_lru_get(map, &earlier) = *stalls;
        *stalls = (struct stalls){0};
    }
    kafka_evidence_add(&stalls->tally.evidence,
                       &(struct kafka_frame_time){exchange->request_frame, exchange->request_time});
    kafka_tally_add(&stalls->tally, &(struct kafka_occurrence){.at = wait->end,
                                                               .client = exchange->identity->client,
                                                               .connection = wait->connection,
                                                               .exchange = exchange});
    kafka_sole_topic_add(&stalls->topic, exchange->topic);
    stalls->has_other_apis |= stalls->worst != NULL && stalls->worst->api_key != exchange->api_key;
    if (wait->delay > stalls->longest) {
        stalls->longest = wait->delay;
        stalls->worst = exchange;
        stalls->tally.client = exchange->identity->client;
        stalls->worst_broker = &wait->connection->broker;
    }
    stalls->has_writes |= is_write;
    if (key->category == LONG_POLL) {
        return stalls;
    }
    if (exchange->response_frame == 0) {
        stalls->unanswered++;
    }
    if (has_timed_out(wait)) {
        stalls->timed_out++;
    }
    return stalls;
}

/* Returns whether brokers forward this API to the controller (KIP-590). */
static bool needs_controller(int16_t key)
{
    return key == KAFKA_API_CREATE_TOPICS || key == KAFKA_API_DELETE_TOPICS || key == KAFKA_API_CREATE_PARTITIONS ||
           key == KAFKA_API_ALTER_CONFIGS || key == KAFKA_API_INCREMENTAL_ALTER_CONFIGS ||
           key == KAFKA_API_CREATE_ACLS || key == KAFKA_API_DELETE_ACLS || key == KAFKA_API_ELECT_LEADERS ||
           key == KAFKA_API_DESCRIBE_QUORUM || key == KAFKA_API_ALTER_PARTITION_REASSIGNMENTS ||
           key == KAFKA_API_LIST_PARTITION_REASSIGNMENTS || key == KAFKA_API_ALTER_CLIENT_QUOTAS ||
           key == KAFKA_API_ENVELOPE;
}

/*
 * Determines why a request at the head of its connection's queue was late. Returns the key under which it is counted,
 * whose category is the enum cause. The first matching cause wins.
 */
static struct kafka_key classify(const struct request_wait *wait)
{
    const struct kafka_times times = kafka_times_get(wait->exchange);
    const struct kafka_tcp *tcp = wait->connection->tcp;

    if (times.replication.kind != KAFKA_CAUSE_NONE && times.waiting > (wait->delay - times.queued) / 2) {
        return (struct kafka_key){.category = FOLLOWER, .number = times.replication.follower};
    }
    if (times.network + times.round_trip > wait->delay / 2) {
        return make_key(wait, NETWORK);
    }
    /* Leave the cause unknown if an earlier write with acks=0 may have been throttled, which no response reports. */
    if (!wait->exchange->is_consecutive) {
        return make_key(wait, UNKNOWN);
    }
    /* Count share requests as replication, because the leader stores their state with a coordinator (KIP-932). */
    if (times.includes_replication || wait->exchange->api_key == KAFKA_API_SHARE_FETCH ||
        wait->exchange->api_key == KAFKA_API_SHARE_ACKNOWLEDGE) {
        return make_key(wait, REPLICATION);
    }
    if (needs_controller(wait->exchange->api_key)) {
        return make_key(wait, CONTROLLER);
    }
    if (tcp == NULL || wait->delay < KAFKA_MIN_STALL || wait->exchange->api_key == KAFKA_API_DELETE_RECORDS) {
        return make_key(wait, UNKNOWN);
    }
    enum kafka_silence_kind silence =
        kafka_tcp_find_silence(kafka_tcp_server_source(kafka_tcp_peer(tcp->client)),
                               (struct kafka_period){wait->exchange->request_time, wait->end.time});
    if (silence == KAFKA_NOT_SILENT) {
        return make_key(wait, UNKNOWN);
    }
    /* Blame the process if the response was due at once. The path is unlikely to fail just after the request's ACK. */
    bool is_frozen = silence == KAFKA_SILENT_PROCESS || find_allowance(wait->exchange) == 0;
    return make_key(wait, is_frozen ? FROZEN : SILENT);
}

/* Returns the nanoseconds of a request's `period` in which earlier requests or a quota let the broker wait. */
static int64_t find_allowed(const struct connection *connection, struct kafka_period period)
{
    /* Count the time behind a request that was not captured as allowed, because its allowance is unknown. */
    const struct kafka_period unseen = {period.start, connection->connection->last_response.unmatched_end};
    int64_t unknown = kafka_period_length(kafka_period_intersect(period, unseen));

    period.start = kafka_time_add(period.start, unknown);
    return unknown + kafka_periods_overlap(&connection->allowed, period);
}

/* Records the topics of a slow write that have no known followers. Followers fetch by ID, which may be unlinked. */
static void note_unexplained_wait(const struct kafka_decoded *response)
{
    KAFKA_FOR_EACH_ITEM (item, response) {
        if (response->history->has_followers && item->partition->followers == NULL) {
            kafka_backlogs_note_topic(response->history, item->partition->topic);
        }
    }
}

static void track_delay(const struct state *state, struct connection *connection, const struct kafka_decoded *response,
                        const struct request_wait *wait)
{
    const struct kafka_times times = kafka_times_get(wait->exchange);

    if (times.queued <= wait->delay / 2 || times.queued_cause.kind != KAFKA_CAUSE_NONE ||
        connection->blocker.category == UNKNOWN) {
        connection->blocker = classify(wait);
    }
    if (times.queued > wait->delay / 2 && times.queued_cause.kind >= KAFKA_CAUSE_FOLLOWER) {
        connection->blocker = (struct kafka_key){.category = FOLLOWER, .number = times.queued_cause.follower};
    }
    struct stalls *stalls = add_wait(state->stalls, &connection->blocker, wait);
    if (connection->blocker.category == FOLLOWER) {
        kafka_evidence_add_frame(&stalls->tally.evidence, times.replication.frame);
        stalls->has_follower_stopped |=
            times.replication.kind == KAFKA_CAUSE_STALLED_FOLLOWER && times.waiting > stalls->longest / 2;
    } else if (wait->exchange->awaits_followers && wait->delay >= HARMFUL_DELAY) {
        note_unexplained_wait(response);
    }
}

/*
 * Counts a response as late if its time exceeds what is expected: the request's long poll, throttling and transfer
 * (`own`), and those of the requests ahead of it (`queued`). A request stuck behind a long poll counts separately.
 */
static void track_response(const struct state *state, const struct kafka_decoded *message)
{
    const struct kafka_exchange *exchange = message->exchange;
    const struct kafka_last_response *response = &message->connection->last_response;
    int64_t elapsed = kafka_time_between(&exchange->request_time, &response->last);

    if (elapsed < KAFKA_NOTABLE_DELAY && response->throttle_time <= 0) {
        return;
    }
    struct connection *connection = get_connection(state, message->connection);
    const struct kafka_times times = kafka_times_get(exchange);
    int64_t throttle = CLAMP(response->throttle_time, 0, INT32_MAX) * KAFKA_MILLISECOND;
    int64_t handling = elapsed - times.queued - times.transfer;
    bool follows_gap = exchange->follows_gap || kafka_has_drops_since(exchange, message->connection);
    /* Excuse all of the handling time if the capture has a gap, which may hide the reason for it. */
    int64_t expected = follows_gap ? handling : MIN(handling, MAX(find_allowance(exchange), throttle));
    int64_t own = expected + times.transfer;
    int64_t queued = find_allowed(connection, (struct kafka_period){exchange->request_time, response->last});
    struct request_wait wait = {message->connection, exchange, message->info.at, elapsed - own - queued, false};

    if (wait.delay >= MIN_DELAY) {
        track_delay(state, connection, message, &wait);
    } else if (times.queued >= HARMFUL_DELAY && times.queued_api == KAFKA_API_FETCH && find_allowance(exchange) == 0) {
        wait.delay = times.queued;
        const struct kafka_key key = make_key(&wait, LONG_POLL);
        (void)add_wait(state->stalls, &key, &wait);
    }
    /* Record the expected wait, so that it is not held against the requests that were queued behind this one. */
    if (own > 0 || queued > 0 || throttle > 0) {
        const struct kafka_period period = {kafka_time_add(response->last, -own),
                                            kafka_time_add(response->last, throttle)};
        kafka_periods_add(&connection->allowed, message->history->scope, period);
    }
}

/* Counts a write that the client held until a long poll expired, as it does with one request in flight. */
static void track_held_write(const struct state *state, const struct kafka_connection *connection,
                             const struct kafka_exchange *write, const nstime_t *fetch_time)
{
    const struct kafka_last_response *previous = &connection->last_response;
    const struct request_wait wait = {connection,
                                      write,
                                      {write->request_frame, write->request_time},
                                      kafka_time_between(fetch_time, &previous->first),
                                      false};

    if (write->api_key == KAFKA_API_PRODUCE && write->identity != NULL && previous->api_key == KAFKA_API_FETCH &&
        previous->frame != 0 && wait.delay >= HARMFUL_DELAY &&
        write->identity->client->last_delivery.frame != previous->frame &&
        kafka_time_between(&previous->last, &wait.end.time) < MAX_REACTION) {
        const struct kafka_key key = make_key(&wait, LONG_POLL);
        (void)add_wait(state->stalls, &key, &wait);
    }
}

static void on_message(void *context, const struct kafka_decoded *message)
{
    const struct state *state = context;
    const struct kafka_exchange *exchange = message->exchange;

    if (exchange->identity == NULL) {
        return;
    }
    if (!message->info.is_request) {
        track_response(state, message);
        const struct kafka_exchange *next = kafka_order_find_reaction(message->connection, exchange);
        if (next != NULL) {
            track_held_write(state, message->connection, next, &exchange->request_time);
        }
        return;
    }
    /* Any request adds the connection, because it may have survived a stray FIN or RST. */
    (void)get_connection(state, message->connection);
    if (!exchange->follows_response) {
        track_held_write(state, message->connection, exchange, &message->connection->fetch_time);
    }
}

/* Returns whether the capture shows reliably that a known request has no response. */
static bool lacks_response(const struct kafka_exchange *request, const struct kafka_connection *connection)
{
    if (request->identity == NULL || request->may_be_misframed || kafka_has_drops_since(request, connection)) {
        return false;
    }
    return request->response_frame == 0 && kafka_api_find(request->api_key) != NULL &&
           kafka_unanswered_age(request, connection) >= 0;
}

/* Returns whether a request may be queued behind a long poll or a join from before the capture. */
static bool may_be_queued(const struct kafka_exchange *request, const struct kafka_connection *connection)
{
    return request->follows_unseen && connection->response_frame == 0 && request->api_key != KAFKA_API_FETCH &&
           request->api_key != KAFKA_API_PRODUCE;
}

/* Returns whether later data from the broker may be the response. */
static bool may_have_responded(const struct kafka_exchange *request, const struct kafka_connection *connection)
{
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(connection->tcp->client);

    return broker->last_payload.frame > MAX(request->request_frame, connection->response_frame);
}

/* Returns the oldest request that the broker has received but not answered, or NULL. */
static const struct kafka_exchange *find_unanswered(const struct kafka_connection *connection)
{
    const struct kafka_exchange *oldest = kafka_find_oldest_unanswered(connection);
    const struct kafka_tcp_flow *client = connection->tcp->client;

    if (oldest == NULL || !lacks_response(oldest, connection)) {
        return NULL;
    }
    if (may_be_queued(oldest, connection) || may_have_responded(oldest, connection)) {
        return NULL;
    }
    /* Skip a request that the client is still sending, unless the broker has stopped reading. */
    if (kafka_unfinished_request(connection) == oldest && kafka_tcp_peer(client)->window.zero_since.frame == 0) {
        return NULL;
    }
    return kafka_tcp_is_delivered(client, oldest->request_frame) ? oldest : NULL;
}

enum abandonment { AT_SAME_AGE, DURING_RESPONSE };

/* Successive requests of one client and API that it abandoned at about the same age, or during the response. */
struct timeouts {
    struct kafka_tally tally;
    const struct kafka_exchange *latest;
    int64_t age;
};

static void add_timeout(struct kafka_lru *map, const struct request_wait *wait, int64_t age)
{
    const struct kafka_exchange *exchange = wait->exchange;
    const struct kafka_client *client = exchange->identity->client;
    struct timeouts *timeouts = kafka_lru_get(
        map, &(struct kafka_key){
                 .client = client, .category = age == 0 ? DURING_RESPONSE : AT_SAME_AGE, .api_key = exchange->api_key});
    /* Count only successive requests, because a client that exits abandons those on all its connections at once. */
    bool is_retry = timeouts->latest != NULL &&
                    ABS(kafka_time_between(&timeouts->latest->request_time, &exchange->request_time)) >= age / 10 * 9;

    if (ABS(age - timeouts->age) > age / 20 && timeouts->tally.count < MIN_TIMEOUTS) {
        *timeouts = (struct timeouts){.age = age};
    }
    if (ABS(age - timeouts->age) <= age / 20 && (timeouts->latest == NULL || is_retry)) {
        kafka_evidence_add(&timeouts->tally.evidence,
                           &(struct kafka_frame_time){exchange->request_frame, exchange->request_time});
        kafka_tally_add(&timeouts->tally,
                        &(struct kafka_occurrence){
                            .at = wait->end, .client = client, .connection = wait->connection, .exchange = exchange});
        timeouts->latest = exchange;
    }
}

/* Counts a close by the client during the first response of an API version. A tool may simply exit in a later one. */
static void add_rejected_response(struct kafka_lru *map, const struct kafka_connection *connection)
{
    const struct kafka_exchange *exchange = connection->last_request;
    const struct kafka_close_info close = kafka_tcp_close_info(connection);

    if (exchange == NULL || exchange->identity == NULL || exchange->partial_response == NULL) {
        return;
    }
    /* A client does not give up on a small response because of its size, nor on one that the broker had stopped. */
    struct kafka_unfinished unfinished;
    bool has_stopped = kafka_find_unfinished(connection, false, &unfinished);
    if (has_stopped || exchange->partial_response->length < KAFKA_MIN_SIZE_LIMIT) {
        return;
    }
    if (exchange->is_first_of_version &&
        kafka_find_unanswered_reason(exchange, connection, &close) == KAFKA_UNANSWERED_CLOSED_BY_CLIENT &&
        close.effective_frame > exchange->response_frame && connection->tcp->client->syn.frame != 0 &&
        kafka_api_find(exchange->api_key) != NULL) {
        add_timeout(map, &(struct request_wait){connection, exchange, .end = {close.frame, close.time}}, 0);
    }
}

/*
 * Adds a connection's oldest unanswered request to `stalls` if it is overdue, or else to `timeouts` if the client gave
 * up on it. This needs a capture with empty TCP segments, whose ACKs show that the broker received the request.
 */
static void add_unanswered(struct kafka_lru *stalls, struct kafka_lru *timeouts, const struct connection *connection)
{
    const struct kafka_tcp *tcp = connection->connection->tcp;
    const struct kafka_exchange *exchange =
        tcp != NULL && tcp->all->has_empty_segments ? find_unanswered(connection->connection) : NULL;

    if (tcp != NULL) {
        add_rejected_response(timeouts, connection->connection);
    }
    if (exchange == NULL) {
        return;
    }
    const struct kafka_close_info close = kafka_tcp_find_close(tcp);
    const struct kafka_period period = {exchange->request_time, kafka_tcp_observed_until(tcp->client)};
    int64_t age = kafka_period_length(period);
    int64_t handling = age - find_allowed(connection, period);
    const struct request_wait wait = {
        connection->connection,
        exchange,
        {close.frame != 0 ? close.frame : MAX(tcp->flows[0].last.frame, tcp->flows[1].last.frame), period.end},
        handling - MIN(handling, find_allowance(exchange)),
        close.by_client};

    if (wait.delay >= KAFKA_MIN_STALL) {
        const struct kafka_key key = classify(&wait);
        /* Suspect the capture if the client fell silent too. Drops, merging or a missed close leave requests open. */
        bool may_be_missed = (kafka_drops_frame(&tcp->all->drops) != 0 || find_allowance(exchange) > 0) &&
                             kafka_time_between(&period.start, &tcp->client->last.time) < MIN_DELAY;
        struct stalls *added = add_wait(stalls, &key, &wait);
        if (close.frame == 0 && may_be_missed) {
            added->maybe_missed++;
        }
    } else if (close.by_client && age >= MIN_DELAY) {
        add_timeout(timeouts, &wait, age);
    }
}

/*
 * Reports a client that repeatedly closed its connection before a response was complete. timeouts->age is how long it
 * waited each time, which suggests its timeout, or 0 if it closed during the response.
 */
static void report_timeouts(struct kafka_finding_report *report, const struct timeouts *timeouts)
{
    const struct kafka_exchange *exchange = timeouts->latest;
    const struct kafka_tally *tally = &timeouts->tally;
    const struct kafka_key subject = {.topic = exchange->topic, .group = exchange->identity->group};
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_REQUEST_STALLED, &subject, &tally->evidence, "%s gave up on %" PRId64 " %s requests",
        kafka_name_client(tally->client), tally->count, kafka_api_find(exchange->api_key)->name);

    kafka_finding_observe(report, finding, "Each time, %s closed the connection %s", kafka_tally_clients(report, tally),
                          timeouts->age > 0 ? wmem_strdup_printf(report->scope, "after %s",
                                                                 kafka_describe_duration(report, timeouts->age))
                                            : "during the response");
    if (timeouts->age == 0) {
        kafka_finding_observe(report, finding, "The last response had %" PRIu32 " bytes",
                              exchange->partial_response->length);
        finding->advice = KAFKA_ADVICE_REQUEST_STALLED_RESPONSE;
    } else if (find_allowance(exchange) > timeouts->age) {
        /* Report only a note if the client received records: a short-lived consumer also closes in a long poll. */
        bool may_have_exited = exchange->api_key == KAFKA_API_FETCH && !exchange->is_first_of_version &&
                               exchange->identity->client->last_delivery.frame > tally->evidence.first.frame;
        kafka_finding_observe(report, finding, "It had allowed the broker to wait longer");
        if (may_have_exited) {
            finding->severity = KAFKA_FINDING_NOTE;
        }
        finding->advice = KAFKA_ADVICE_REQUEST_STALLED_TIMEOUT;
    }
    kafka_tally_describe(report, tally, finding);
}

/* Returns the advice for a cause. If only ApiVersions is late, which opens a connection, new connections are slow. */
static enum kafka_advice_id find_advice(const struct stalls *stalls, enum cause cause)
{
    static const enum kafka_advice_id by_cause[] = {
        [UNKNOWN] = KAFKA_ADVICE_REQUEST_STALLED,         [FROZEN] = KAFKA_ADVICE_BROKER_FROZEN,
        [SILENT] = KAFKA_ADVICE_REQUEST_STALLED_SILENT,   [REPLICATION] = KAFKA_ADVICE_REQUEST_STALLED_REPLICATION,
        [FOLLOWER] = KAFKA_ADVICE_FOLLOWER_STALLED,       [CONTROLLER] = KAFKA_ADVICE_REQUEST_STALLED_CONTROLLER,
        [NETWORK] = KAFKA_ADVICE_REQUEST_STALLED_NETWORK, [LONG_POLL] = KAFKA_ADVICE_REQUEST_STALLED_LONG_POLL,
    };

    if (cause == UNKNOWN && !stalls->has_other_apis && stalls->worst->api_key == KAFKA_API_API_VERSIONS) {
        return KAFKA_ADVICE_REQUEST_STALLED_NEW_CONNECTIONS;
    }
    return by_cause[cause];
}

static enum kafka_finding_severity find_severity(const struct stalls *stalls, enum cause cause)
{
    if (stalls->maybe_missed == stalls->tally.count) {
        return KAFKA_FINDING_NOTE;
    }
    if (cause == LONG_POLL) {
        return stalls->has_writes && is_series(stalls) ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    }
    if (stalls->timed_out > 0 || cause == FROZEN) {
        return KAFKA_FINDING_ERROR;
    }
    return stalls->longest >= HARMFUL_DELAY ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
}

static struct kafka_finding *add_finding(struct kafka_finding_report *report, const struct stalls *stalls)
{
    const struct kafka_key *key = kafka_lru_key(stalls);
    const struct kafka_tally *tally = &stalls->tally;
    const struct kafka_key subject = {.topic = kafka_sole_topic_get(&stalls->topic)};
    const char *longest = kafka_describe_duration(report, stalls->longest);
    const char *broker = kafka_describe_broker(report, stalls->worst_broker);
    const char *requests = stalls->has_other_apis ? "request"
                                                  : wmem_strdup_printf(report->scope, "%s request",
                                                                       kafka_api_find(stalls->worst->api_key)->name);

    requests = kafka_describe_count(report, tally->count, requests);
    if (key->category == FOLLOWER) {
        return kafka_finding_add(report, KAFKA_FINDING_FOLLOWER_STALLED, &subject, &tally->evidence,
                                 "%s waited up to %s for the follower on broker %" PRId64, requests, longest,
                                 key->number);
    }
    if (key->category == FROZEN) {
        return kafka_finding_add(report, KAFKA_FINDING_BROKER_FROZEN, &subject, &tally->evidence,
                                 "%s was frozen for about %s", kafka_capitalize(report, broker), longest);
    }
    /* Name replication in the title to explain why several brokers are affected. An effect shows only its title. */
    if (key->category == REPLICATION && tally->broker == NULL) {
        return kafka_finding_add(report, KAFKA_FINDING_REQUEST_STALLED, &subject, &tally->evidence,
                                 "%s that wait for replication were up to %s late", requests, longest);
    }
    return kafka_finding_add(report, KAFKA_FINDING_REQUEST_STALLED, &subject, &tally->evidence, "%s to %s %s %s late",
                             requests, tally->broker != NULL ? broker : "several brokers",
                             tally->count == 1 ? "was" : "were up to", longest);
}

/* Adds a sentence with the API, topic, client and broker of the slowest request. */
static void observe_worst(const struct kafka_finding_report *report, struct kafka_finding *finding,
                          const struct stalls *stalls)
{
    const struct kafka_topic *topic = stalls->worst->topic;
    const char *request = kafka_api_find(stalls->worst->api_key)->name;
    const char *subject = "The slowest";

    if (kafka_lru_key(stalls)->category == FROZEN) {
        subject = "One delayed request";
    } else if (stalls->tally.count == 1) {
        subject = "It";
    }
    if (topic != NULL) {
        request = wmem_strdup_printf(report->scope, "%s for %s", request, kafka_describe_topic(report, topic));
    }
    kafka_finding_observe(report, finding, "%s was %s from %s to %s", subject, request,
                          kafka_describe_client(report, stalls->tally.client),
                          kafka_describe_broker(report, stalls->worst_broker));
}

/*
 * Reports the late requests that have one cause, with the slowest of them and the evidence for that cause. For
 * FOLLOWER, the key's number is the follower's broker ID.
 */
static void report_stalls(struct kafka_finding_report *report, const struct stalls *stalls)
{
    const struct kafka_key *key = kafka_lru_key(stalls);
    const struct kafka_tally *tally = &stalls->tally;
    enum cause cause = key->category;
    struct kafka_finding *finding = add_finding(report, stalls);

    observe_worst(report, finding, stalls);
    if (stalls->unanswered > 0) {
        kafka_finding_observe(report, finding, "%s got no response",
                              tally->count == 1 ? "It" : kafka_describe_count(report, stalls->unanswered, "request"));
    }
    if (cause == FROZEN || cause == SILENT) {
        kafka_finding_observe(report, finding, "%s",
                              kafka_describe_silence(cause == FROZEN ? KAFKA_SILENT_PROCESS : KAFKA_SILENT_HOST));
    } else if (cause == FOLLOWER) {
        kafka_finding_observe(report, finding, "The follower %s",
                              stalls->has_follower_stopped ? "had stopped fetching" : "fetched slowly");
    } else if (cause == REPLICATION || cause == CONTROLLER) {
        kafka_finding_observe(report, finding, "These requests, or those ahead of them, wait for %s",
                              cause == REPLICATION ? "replication" : "the controller");
    }
    if (stalls->maybe_missed == tally->count) {
        kafka_finding_observe(report, finding, "The capture has no later packet from the client either");
    }
    kafka_tally_describe(report, tally, finding);
    if (cause == FOLLOWER) {
        finding->broker = (int32_t)key->number;
    } else {
        finding->address = kafka_broker_of(report->history->model, tally->broker).host;
    }
    if (cause != LONG_POLL) {
        finding->delay = stalls->longest;
    }
    finding->severity = find_severity(stalls, cause);
    finding->advice = find_advice(stalls, cause);
}

static void report_findings(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;
    struct kafka_lru *stalls = kafka_lru_new_totals(report->scope, sizeof(struct stalls));
    struct kafka_lru *timeouts = kafka_lru_new_totals(report->scope, sizeof(struct timeouts));

    for (const struct stalls *each = NULL; (each = kafka_lru_next(state->stalls, each)) != NULL;) {
        *(struct stalls *)kafka_lru_get(stalls, kafka_lru_key(each)) = *each;
    }
    for (const struct connection *each = NULL; (each = kafka_lru_next(state->connections, each)) != NULL;) {
        add_unanswered(stalls, timeouts, each);
    }
    for (const struct stalls *each = NULL; (each = kafka_lru_next(stalls, each)) != NULL;) {
        if (is_reportable(each, kafka_lru_key(each)->category)) {
            report_stalls(report, each);
        }
    }
    for (const struct timeouts *each = NULL; (each = kafka_lru_next(timeouts, each)) != NULL;) {
        if (each->tally.count >= MIN_TIMEOUTS) {
            report_timeouts(report, each);
        }
    }
    kafka_report_unfinished(report);
}

const struct kafka_detector kafka_stalls_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .report = report_findings,
};
