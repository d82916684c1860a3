/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Determines the cause of an error beyond its code. Defects in the request's records come first. Otherwise, the code
 * selects what to examine: the transaction's age, the partition's replicas or leader, the member ID or the cluster's
 * size.
 */
#ifndef KAFKA_ANALYZER_FINDINGS_REQUESTS_ERROR_CAUSES_H
#define KAFKA_ANALYZER_FINDINGS_REQUESTS_ERROR_CAUSES_H

#include "analyzer/findings/detector.h"

enum kafka_explanation_kind {
    KAFKA_EXPLAINED_BY_CODE,
    KAFKA_EXPLAINED_OFFLINE_BROKER,      /* `broker` has a replica, and is not in the cluster */
    KAFKA_EXPLAINED_OFFLINE_DISK,        /* `broker` has an offline replica, but is in the cluster */
    KAFKA_EXPLAINED_STALE_LEADER,        /* the leader is `broker` */
    KAFKA_EXPLAINED_WRONG_ADDRESS,       /* the leader is `broker`, whose name `server_name` resolved to `listener` */
    KAFKA_EXPLAINED_SERVER_NAME,         /* the leader is `broker` at `listener`, and `server_name` is not advertised */
    KAFKA_EXPLAINED_FEW_BROKERS,         /* the cluster has `broker_count` brokers */
    KAFKA_EXPLAINED_TRANSACTION_TIMEOUT, /* the transaction's `age` exceeded its `timeout` */
    KAFKA_EXPLAINED_NON_MEMBER,          /* a commit has no member ID */
    KAFKA_EXPLAINED_DUPLICATE_PRODUCER,
    KAFKA_EXPLAINED_FENCED,          /* a timeout or a duplicate producer */
    KAFKA_EXPLAINED_CORRUPT_RECORDS, /* the request's records have `defect` */
    KAFKA_EXPLAINED_INVALID_RECORDS, /* the request's records break the rule in `defect` */
};

struct kafka_explanation {
    enum kafka_explanation_kind kind;
    uint32_t frame; /* that shows the cause, or 0 */
    int32_t broker;
    int64_t broker_count;
    int64_t age;        /* nanoseconds */
    int64_t timeout;    /* nanoseconds */
    const char *defect; /* a static clause */
    const char *server_name;
    const char *listener;
};

/* What is wrong with the records that a request produces to a partition. Members that do not apply are NULL. */
struct kafka_record_defects {
    const char *corruption; /* from kafka_entries_corruption() */
    const struct kafka_rejection *rejection;
};

/* Returns whether a transactional producer receives this error once the coordinator has raised its epoch. */
bool kafka_is_fencing_error(int16_t code);

/*
 * Explains an error of a response. `defects` are those of the request, or NULL. `broker_count` is that of the latest
 * Metadata response, or 0.
 */
struct kafka_explanation kafka_explain_error(const struct kafka_decoded *response,
                                             const struct kafka_response_error *error,
                                             const struct kafka_partition *partition,
                                             const struct kafka_record_defects *defects, uint32_t broker_count);

/* Sets the cause and the advice from the explanation, or else from finding->error and the API. */
void kafka_explanation_describe(const struct kafka_finding_report *report, const struct kafka_explanation *explanation,
                                int16_t api_key, struct kafka_finding *finding);

#endif
