/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/requests/error_causes.h"

#include "model/dns.h"
#include "model/partitions.h"
#include "wire/schema/errors.h"

/* The default of offsets.topic.replication.factor and transaction.state.log.replication.factor. */
#define INTERNAL_REPLICAS 3

/* Longer broker lists are not searched, because the search is repeated for each offline partition. */
#define MAX_BROKERS 1024

/* No practical transaction timeout is shorter. */
#define MIN_TRANSACTION_TIMEOUT (500 * KAFKA_MILLISECOND)

bool kafka_is_fencing_error(int16_t code)
{
    return code == KAFKA_ERROR_PRODUCER_FENCED || code == KAFKA_ERROR_INVALID_PRODUCER_EPOCH;
}

static struct kafka_explanation explain_fencing(const struct kafka_decoded *response)
{
    const struct kafka_transaction_refs *refs = &kafka_exchange_state(response)->transactions;
    const struct kafka_transaction *transaction = refs->all != NULL ? kafka_transactions_first(refs->all) : NULL;

    if (refs->fenced_frame != 0) {
        return (struct kafka_explanation){.kind = KAFKA_EXPLAINED_DUPLICATE_PRODUCER, .frame = refs->fenced_frame};
    }
    if (transaction == NULL || transaction->first_frame == 0) {
        return (struct kafka_explanation){.kind = KAFKA_EXPLAINED_FENCED};
    }
    int64_t age = kafka_time_between(&transaction->first_time, &response->info.at.time);
    int64_t timeout = transaction->history->timeout_ms * KAFKA_MILLISECOND;
    if (timeout > 0 && age >= timeout) {
        return (struct kafka_explanation){KAFKA_EXPLAINED_TRANSACTION_TIMEOUT, transaction->first_frame, .age = age,
                                          .timeout = timeout};
    }
    bool is_young = !transaction->is_partial && age < MAX(timeout, MIN_TRANSACTION_TIMEOUT);
    return (struct kafka_explanation){.kind = is_young ? KAFKA_EXPLAINED_DUPLICATE_PRODUCER : KAFKA_EXPLAINED_FENCED};
}

static bool is_listed(const struct kafka_contents *metadata, int32_t id)
{
    for (uint32_t i = 0; i < kafka_list_count(metadata->brokers); i++) {
        if (((const struct kafka_advertised_broker *)wmem_array_index(metadata->brokers, i))->id == id) {
            return true;
        }
    }
    return false;
}

static struct kafka_explanation explain_wrong_leader(const struct kafka_decoded *response,
                                                     const struct kafka_partition *partition)
{
    const struct kafka_leadership *leadership = kafka_partition_leadership(partition);
    const struct kafka_broker_peer *peer = &response->connection->broker;
    const char *name = peer->flow != NULL ? peer->flow->tcp->server_name : NULL;
    const char *listener =
        kafka_broker_listener(response->history->model,
                              (struct kafka_broker_id){leadership->cluster, leadership->leader}, peer->endpoint.port);
    int32_t asked = peer->known.node.id;

    if (name != NULL && peer->known.rule != KAFKA_RULE_SERVER_NAME && listener != NULL &&
        listener != peer->known.address) {
        return (struct kafka_explanation){KAFKA_EXPLAINED_SERVER_NAME, leadership->frame, .broker = leadership->leader,
                                          .server_name = name, .listener = listener};
    }
    if (leadership->leader < 0 || asked < 0 || asked == leadership->leader ||
        leadership->leader_frame > response->exchange->request_frame) {
        return (struct kafka_explanation){0};
    }
    const struct kafka_dns *dns = response->history->model->dns;
    /* Check DNS only if there is no TLS server name, because a router may serve all names at one address. */
    const struct kafka_hostname *leader = name == NULL ? kafka_hostname_of(dns, listener) : NULL;
    const struct kafka_dns_query *answer =
        leader != NULL ? kafka_dns_find_answer(dns, &response->connection->client_endpoint, &peer->endpoint, leader)
                       : NULL;
    if (answer != NULL) {
        return (struct kafka_explanation){KAFKA_EXPLAINED_WRONG_ADDRESS, answer->answered.frame,
                                          .broker = leadership->leader, .server_name = leader->text,
                                          .listener = peer->known.endpoint};
    }
    return (struct kafka_explanation){KAFKA_EXPLAINED_STALE_LEADER, leadership->frame, .broker = leadership->leader};
}

struct kafka_explanation kafka_explain_error(const struct kafka_decoded *response,
                                             const struct kafka_response_error *error,
                                             const struct kafka_partition *partition,
                                             const struct kafka_record_defects *defects, uint32_t broker_count)
{
    if (defects != NULL && defects->corruption != NULL && kafka_is_format_error(error->code)) {
        return (struct kafka_explanation){KAFKA_EXPLAINED_CORRUPT_RECORDS, response->exchange->request_frame,
                                          .defect = defects->corruption};
    }
    if (defects != NULL && kafka_rejection_may_cause(defects->rejection, error->code)) {
        return (struct kafka_explanation){KAFKA_EXPLAINED_INVALID_RECORDS, response->exchange->request_frame,
                                          .defect = defects->rejection->rule};
    }
    if (kafka_is_fencing_error(error->code) && error->transactional_id.length > 0) {
        return explain_fencing(response);
    }
    if (error->code == KAFKA_ERROR_LEADER_NOT_AVAILABLE && error->offline_replica >= 0 &&
        kafka_list_count(kafka_contents(response)->brokers) <= MAX_BROKERS) {
        bool is_alive = is_listed(kafka_contents(response), error->offline_replica);
        return (struct kafka_explanation){.kind =
                                              is_alive ? KAFKA_EXPLAINED_OFFLINE_DISK : KAFKA_EXPLAINED_OFFLINE_BROKER,
                                          .broker = error->offline_replica};
    }
    if (error->code == KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER) {
        return explain_wrong_leader(response, partition);
    }
    if (error->code == KAFKA_ERROR_UNKNOWN_MEMBER_ID && error->api_key == KAFKA_API_OFFSET_COMMIT &&
        response->sender->group != NULL && response->sender->member == NULL) {
        return (struct kafka_explanation){.kind = KAFKA_EXPLAINED_NON_MEMBER};
    }
    /* Blame too few brokers only for FindCoordinator. Other requests go to a coordinator, so its topic exists. */
    if (error->code == KAFKA_ERROR_COORDINATOR_NOT_AVAILABLE && error->api_key == KAFKA_API_FIND_COORDINATOR &&
        broker_count > 0 && broker_count < INTERNAL_REPLICAS) {
        return (struct kafka_explanation){.kind = KAFKA_EXPLAINED_FEW_BROKERS, .broker_count = broker_count};
    }
    return (struct kafka_explanation){0};
}

void kafka_explanation_describe(const struct kafka_finding_report *report, const struct kafka_explanation *explanation,
                                int16_t api_key, struct kafka_finding *finding)
{
    const struct kafka_error *error = kafka_error_find(finding->error);

    finding->advice = kafka_advice_for_error(finding->error);
    kafka_evidence_add_frame(&finding->evidence, explanation->frame);
    switch (explanation->kind) {
    case KAFKA_EXPLAINED_OFFLINE_BROKER:
        kafka_finding_explain(report, finding, "Its replica is on broker %d, which is not in the cluster",
                              explanation->broker);
        finding->advice = KAFKA_ADVICE_PARTITION_OFFLINE;
        finding->broker = explanation->broker;
        break;
    case KAFKA_EXPLAINED_OFFLINE_DISK:
        kafka_finding_observe(report, finding, "Its replica on broker %d is offline, although that broker is running",
                              explanation->broker);
        finding->advice = KAFKA_ADVICE_PARTITION_OFFLINE_DISK;
        finding->broker = explanation->broker;
        break;
    case KAFKA_EXPLAINED_SERVER_NAME:
        kafka_finding_observe(report, finding,
                              "The TLS server name is %s, but the leader, broker %d, is advertised as %s",
                              explanation->server_name, explanation->broker, explanation->listener);
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_SERVER_NAME;
        break;
    case KAFKA_EXPLAINED_WRONG_ADDRESS:
        kafka_finding_observe(report, finding, "The leader, broker %d, is advertised as %s. DNS led the client to %s",
                              explanation->broker, explanation->server_name, explanation->listener);
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_WRONG_ADDRESS;
        break;
    case KAFKA_EXPLAINED_STALE_LEADER:
        kafka_finding_explain(report, finding,
                              "The client keeps using a stale leader, although the cluster names broker %d",
                              explanation->broker);
        break;
    case KAFKA_EXPLAINED_FEW_BROKERS:
        kafka_finding_observe(report, finding, "The cluster has %s",
                              kafka_describe_count(report, explanation->broker_count, "running broker"));
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_FEW_BROKERS;
        break;
    case KAFKA_EXPLAINED_TRANSACTION_TIMEOUT:
        kafka_finding_explain(report, finding, "The transaction was %s old and had exceeded its timeout of %s",
                              kafka_describe_duration(report, explanation->age),
                              kafka_describe_duration(report, explanation->timeout));
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_TRANSACTION_TIMEOUT;
        break;
    case KAFKA_EXPLAINED_NON_MEMBER:
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_NON_MEMBER;
        break;
    case KAFKA_EXPLAINED_DUPLICATE_PRODUCER:
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_DUPLICATE_PRODUCER;
        break;
    case KAFKA_EXPLAINED_CORRUPT_RECORDS:
    case KAFKA_EXPLAINED_INVALID_RECORDS:
        kafka_finding_explain(report, finding, "The records are %s: %s",
                              explanation->kind == KAFKA_EXPLAINED_CORRUPT_RECORDS ? "corrupt" : "invalid",
                              explanation->defect);
        finding->advice = KAFKA_ADVICE_PERSISTENT_ERROR_DEFECT;
        break;
    default:
        /* Use the meaning of the code as the cause, unless the advice lists possible causes. */
        if (error == NULL) {
            kafka_finding_explain(report, finding, "The broker returned an error code that this plugin does not know");
        } else if (kafka_advice[finding->advice].possible_causes[0] == NULL) {
            const char *detail = kafka_error_cause_in(error, api_key);
            finding->cause =
                detail != NULL ? wmem_strdup_printf(report->scope, "%s %s", error->meaning, detail) : error->meaning;
        }
        break;
    }
}
