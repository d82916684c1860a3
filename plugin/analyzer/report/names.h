/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names, cells and columns that several tables share. Unless noted, the results belong to the capture state, which a
 * table may use until it is finished.
 */
#ifndef KAFKA_ANALYZER_REPORT_NAMES_H
#define KAFKA_ANALYZER_REPORT_NAMES_H

#include "analyzer/report/inferences.h"
#include "analyzer/report/message.h"
#include "analyzer/report/row.h"

/* clang-format off */
#define KAFKA_TIME_COLUMN(visibility) {"time", KAFKA_CELL_TIME, "Time of that frame", .text = (visibility)}
#define KAFKA_ASSUMED_COLUMN {"assumed", KAFKA_CELL_BOOLEAN, \
    "The request was not captured, so the API was inferred from the response", .text = KAFKA_SHOW_IF_NOTABLE}
#define KAFKA_FOLLOWERS_OPTION {"followers", KAFKA_OPTION_CHOICE, "Include replication between brokers", \
    .default_value = "no", .choices = "no|yes"}
#define KAFKA_NAMES_OPTION {"contents", KAFKA_OPTION_CHOICE, "Show unconfirmed names", .default_value = "yes", \
    .choices = "no|yes"}
#define KAFKA_FORWARDED_COLUMN {"forwarded", KAFKA_CELL_BOOLEAN, \
    "A broker forwarded the client's request to the controller in an Envelope", .text = KAFKA_SHOW_IF_NOTABLE}
/* clang-format on */

/* Returns the state of the open capture, even if no message was tapped. NULL before the first one is opened. */
const struct kafka_history *kafka_table_history(void);

/* These return the topic for a cell or key: NULL if there is none or its ID is zero, and one for names that read alike.
 */
const struct kafka_topic *kafka_table_topic(const struct kafka_topic *topic);
const struct kafka_topic *kafka_table_topic_of(const struct kafka_topic_ref *ref);

/* Returns kafka_broker_of() for the current capture. */
struct kafka_broker kafka_table_broker(const struct kafka_broker_peer *peer);

/* Like kafka_name_to_text(). The result is valid for the current packet. */
const char *kafka_name_text(const struct kafka_tapped *message, const uint8_t *bytes, size_t length);

/* Returns a client's address, without the port. It is empty if the transport is not IP. */
static inline const char *kafka_client_address(const struct kafka_client *client)
{
    return client->address != NULL ? client->address : "";
}

/* These return the client ID, user, group or other name in the request, or NULL if unknown. `exchange` may be NULL. */
const char *kafka_identity_name(const struct kafka_tapped *message, enum kafka_identity_kind kind);
const char *kafka_exchange_name(const struct kafka_exchange *exchange, enum kafka_identity_kind kind);

typedef void kafka_topic_cb(void *context, const struct kafka_topic *topic);

/* Invokes the callback for each topic in the message, skipping consecutive mentions of the same topic. */
void kafka_each_topic(const struct kafka_tapped *message, kafka_topic_cb *callback, void *context);

/* These return the name of an API or error, or its number if it has none. The strings are never freed. */
const char *kafka_api_text(int16_t api_key);
const char *kafka_error_text(int16_t code);

/* These return a string cell, which is null if the value is unknown or the error code is 0. */
struct kafka_cell kafka_cell_api(const struct kafka_tapped *message);
struct kafka_cell kafka_cell_client_id(const struct kafka_tapped *message);
struct kafka_cell kafka_cell_name(const struct kafka_tapped *message, struct kafka_name name);
struct kafka_cell kafka_cell_error(int64_t code);

#endif
