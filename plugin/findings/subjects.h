/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names for the subjects of findings. Strings are valid UTF-8 and interned, so they can be compared by pointer. */
#ifndef KAFKA_FINDINGS_SUBJECTS_H
#define KAFKA_FINDINGS_SUBJECTS_H

#include "history/connection.h"
#include "findings/report.h"

/* Who sent a request. Unknown members are NULL. It lives as long as the history. */
struct kafka_sender {
    const char *address; /* without the port */
    const char *client_id;
    const char *group; /* only if the request names it */
    const char *member;
    const char *transactional_id;
    const char *user;
};

/* Returns the sender of an exchange; never NULL. `connection` and `exchange` may be NULL. */
const struct kafka_sender *kafka_sender_get(struct kafka_history *history, const struct kafka_connection *connection,
                                            const struct kafka_exchange *exchange);

/* Interns a name for the lifetime of the history, shortening a very long one. Returns NULL if it is empty. */
const char *kafka_subject_intern(struct kafka_history *history, struct kafka_name name);

/* Describes a client as "billing at 10.0.0.5", or by the part that is known, or as "a client". */
const char *kafka_describe_client(const struct kafka_finding_report *report, const struct kafka_sender *sender);

/* Formats an endpoint's address without the port. */
const char *kafka_describe_address(const struct kafka_finding_report *report, const struct kafka_endpoint *endpoint);

/* Formats an endpoint as "10.0.0.1:9092" or "[::1]:9092". */
const char *kafka_describe_endpoint(const struct kafka_finding_report *report, const struct kafka_endpoint *endpoint);

/* Returns the ID now known for a connection's broker, or -1. `peer` may be NULL. */
int32_t kafka_finding_broker_id(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer);

/* Describes a connection's broker as "broker 3", "broker 10.0.0.1:9092" or, for NULL, "a broker". */
const char *kafka_describe_broker(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer);

#endif
