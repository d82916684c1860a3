/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * authentication-failing: brokers reject a client's SASL logins, or its TLS handshakes fail.
 *
 * SASL errors are counted by user and client address. They are reported if there are at least MIN_FAILURES, or if no
 * success follows. TLS failures are counted by client address, port and type. One is enough if it is certainly an alert
 * or a plaintext client; the others need MIN_FAILURES. A handshake that the client ends without an alert is ignored.
 */
#include "containers/hash.h"
#include "analyzer/findings/detector.h"
#include "analyzer/findings/network/links.h"
#include "analyzer/findings/tally.h"
#include "history/authentications.h"
#include "net/tls.h"
#include "wire/schema/errors.h"

/* Fewer failures count only if no success follows: many clients exit after the first one. */
#define MIN_FAILURES 3

/* The logins of a user from one address, or from any. */
struct logins {
    struct kafka_tally failures;
    const char *mechanism;
    int16_t code;
    const struct kafka_client *accepted; /* of the latest success, or NULL */
    uint32_t accepted_frame;
    bool has_named_failure; /* in an entry without a user: a login with a user also failed from this address */
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct logins), KAFKA_LRU_LIMIT);
}

static void on_error(void *state, const struct kafka_decoded *message, const struct kafka_response_error *error)
{
    const struct kafka_authentication *attempt =
        kafka_authentications_find(message->connection->authentications, message->pdu->authentication);

    if (attempt == NULL) {
        return;
    }
    const struct kafka_key key = {.user = kafka_model_intern(message->history->model, attempt->user),
                                  .address = message->sender->client->address};
    const struct kafka_occurrence response = kafka_occurrence_in(message, NULL);
    struct logins *logins = kafka_lru_get(state, &key);
    kafka_evidence_add_frame(&logins->failures.evidence, attempt->user_frame);
    kafka_tally_add(&logins->failures, &response);
    logins->mechanism = kafka_model_intern(message->history->model, kafka_name_of(attempt->mechanism));
    logins->code = error->code;
    if (key.user != NULL) {
        ((struct logins *)kafka_lru_get(state, &(struct kafka_key){.address = key.address}))->has_named_failure = true;
    }
}

/* Records a successful login at a response to a non-SASL API, because a login may take several round trips. */
static void on_message(void *state, const struct kafka_decoded *message)
{
    const char *user = message->sender->user;
    const struct kafka_client *client = message->sender->client;

    if (message->info.is_request || message->connection->authentications == NULL ||
        kafka_is_sasl_api(message->info.api_key)) {
        return;
    }
    /* Also record the success under the address alone, because a failed mechanism negotiation has no user. */
    const struct kafka_key keys[] = {
        {.user = user}, {.user = user, .address = client->address}, {.address = client->address}};
    for (size_t i = 0; i < G_N_ELEMENTS(keys); i++) {
        struct logins *logins = kafka_lru_get(state, &keys[i]);
        logins->accepted = client;
        logins->accepted_frame = message->info.at.frame;
    }
}

/*
 * Reports the failed SASL logins of one user from one address, and names a client from which that user was accepted. In
 * `all`, the entry with only a user covers all addresses.
 */
static void report_sasl(const struct kafka_lru *all, const struct logins *logins, struct kafka_finding_report *report)
{
    const struct kafka_tally *failures = &logins->failures;
    const char *user = kafka_lru_key(logins)->user;
    const struct logins *anywhere = user != NULL ? kafka_lru_find(all, &(struct kafka_key){.user = user}) : NULL;
    const struct kafka_error *error = kafka_error_find(logins->code);
    bool has_mechanism = logins->mechanism != NULL && g_str_is_ascii(logins->mechanism);
    const char *mechanism = has_mechanism ? wmem_strdup_printf(report->scope, " (%.20s)", logins->mechanism) : "";
    const char *error_name = error != NULL ? error->name : "an unknown error";
    const char *as_user = user != NULL ? wmem_strdup_printf(report->scope, " as %s", user) : "";
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_AUTHENTICATION_FAILING, NULL, &failures->evidence,
                          "%s failed to authenticate%s", kafka_name_client(failures->client), as_user);

    kafka_finding_observe(report, finding, "%s from %s failed with %s%s",
                          kafka_describe_count(report, failures->count, "SASL login"),
                          kafka_tally_clients(report, failures), error_name, mechanism);
    if (anywhere != NULL && anywhere->accepted != NULL) {
        kafka_finding_observe(report, finding, "That user was accepted from %s",
                              kafka_describe_client(report, anywhere->accepted));
    }
    if (error != NULL && logins->code != KAFKA_ERROR_SASL_AUTHENTICATION_FAILED) {
        finding->advice = KAFKA_ADVICE_AUTHENTICATION_FAILING_MECHANISM;
        finding->cause = error->meaning;
    }
    kafka_tally_describe(report, failures, finding);
    finding->error = logins->code;
}

/* Returns whether the broker or an alert ended the handshake. A plain close by the client may be a health check. */
static bool is_tls_rejected(const struct kafka_tls_failure *failure)
{
    return failure != NULL && (!failure->by_client || failure->kind == KAFKA_TLS_FAILED_ALERT);
}

/* The handshakes from one client address to one port that failed in the same way. */
struct handshakes {
    const struct kafka_link *first;
    const struct kafka_tls_failure *failure;
    struct kafka_evidence evidence;
    int64_t count;
};

static void report_handshakes(void *key G_GNUC_UNUSED, void *value, void *context)
{
    struct kafka_finding_report *report = context;
    const struct handshakes *failed = value;
    const struct kafka_tls_failure *failure = failed->failure;
    bool is_certain = !failure->is_inferred &&
                      (failure->kind == KAFKA_TLS_FAILED_ALERT || failure->kind == KAFKA_TLS_FAILED_PLAINTEXT);

    if (!is_certain && failed->count < MIN_FAILURES) {
        return;
    }
    const struct kafka_tcp_flow *server = kafka_tcp_peer(failure->client);
    const char *host = kafka_format_address(report->scope, &failure->client->sender);
    bool is_plaintext = failure->kind == KAFKA_TLS_FAILED_PLAINTEXT;
    const char *attempts =
        kafka_describe_count(report, failed->count, is_plaintext ? "plaintext connection" : "TLS handshake");
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_AUTHENTICATION_FAILING, NULL, &failed->evidence,
                          "%s from %s to port %u failed", attempts, host, server->sender.port);
    kafka_finding_observe(report, finding, "%s failed with %s, ended by the %s", failed->count == 1 ? "It" : "They",
                          kafka_tls_failure_name(report->scope, failure), failure->by_client ? "client" : "broker");
    finding->advice = KAFKA_ADVICE_AUTHENTICATION_FAILING_TLS;
    if (is_plaintext || server->source->is_plaintext) {
        finding->advice = KAFKA_ADVICE_AUTHENTICATION_FAILING_PLAINTEXT;
        kafka_finding_explain(report, finding, "%s",
                              is_plaintext ? "The listener uses TLS, and the client does not"
                                           : "That listener does not use TLS");
    } else if (!failure->by_client && !server->tls.has_hello && server->syn.frame != 0 &&
               kafka_tcp_is_complete(server)) {
        /* Omit the advice on certificates, because none was sent. An alert shows that the listener uses TLS. */
        finding->advice = KAFKA_ADVICE_CONNECTION_FAILING_CLOSED;
        kafka_link_observe_opening(report, finding, failed->first);
        if (server->tls.alert.frame != 0 && finding->advice != KAFKA_ADVICE_CONNECTION_FAILING_PROXY_HEADER) {
            finding->advice = KAFKA_ADVICE_AUTHENTICATION_FAILING_HELLO;
        }
    }
    finding->address = failed->first->broker.host;
    finding->host = host;
    finding->count = failed->count;
}

static void report_tls(struct kafka_finding_report *report)
{
    wmem_map_t *all = wmem_map_new(report->scope, kafka_str_hash, g_str_equal);
    const struct kafka_links links = kafka_links_collect(report);
    wmem_map_t *tls_ports = wmem_map_new(report->scope, kafka_direct_hash, g_direct_equal);

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        if (link->server->tls.has_hello || link->server->tls.data_frame != 0) {
            wmem_map_insert(tls_ports, GUINT_TO_POINTER(link->server->sender.port), NULL);
        }
    }
    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        const struct kafka_tls_failure *failure = link->tcp->tls_failure;
        /* Skip a close without a reply on a port where TLS works. That is a failure to connect (attempts.c). */
        if (!is_tls_rejected(failure) ||
            (failure->kind == KAFKA_TLS_FAILED_NO_SERVER_HELLO && !link->server->source->is_plaintext &&
             wmem_map_contains(tls_ports, GUINT_TO_POINTER(link->server->sender.port)))) {
            continue;
        }
        const char *key = wmem_strdup_printf(report->scope, "%s %u %s %d",
                                             kafka_format_address(report->scope, &failure->client->sender),
                                             kafka_tcp_peer(failure->client)->sender.port,
                                             kafka_tls_failure_name(report->scope, failure), failure->by_client);
        struct handshakes *failed = wmem_map_lookup(all, key);
        if (failed == NULL) {
            failed = wmem_new0(report->scope, struct handshakes);
            failed->first = link;
            wmem_map_insert(all, key, failed);
        }
        failed->failure = failure;
        failed->count++;
        kafka_evidence_add(&failed->evidence, &failure->at);
    }
    wmem_map_foreach(all, report_handshakes, report);
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct logins *logins = kafka_lru_next(state, NULL); logins != NULL;
         logins = kafka_lru_next(state, logins)) {
        /* Skip a few failures without a user if others have one, because the capture may start in mid-login. */
        if (logins->failures.count >= MIN_FAILURES ||
            (logins->failures.evidence.last.frame > logins->accepted_frame && !logins->has_named_failure)) {
            report_sasl(state, logins, report);
        }
    }
    report_tls(report);
}

const struct kafka_detector kafka_authentication_detector = {
    .create = create,
    .on_error = on_error,
    .on_message = on_message,
    .report = report_findings,
};
