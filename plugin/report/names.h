/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names, cells and columns that several tables share. Returned strings are valid for the current packet. */
#ifndef KAFKA_REPORT_NAMES_H
#define KAFKA_REPORT_NAMES_H

#include "report/message.h"
#include "report/row.h"

/* clang-format off */
#define KAFKA_TIME_COLUMN {"time", KAFKA_CELL_SECONDS, "Time since the start of the capture", .text = KAFKA_SHOW_ALWAYS}
#define KAFKA_ASSUMED_COLUMN {"assumed", KAFKA_CELL_BOOLEAN, \
    "The request was not captured, so the API was inferred from the response", .text = KAFKA_SHOW_IF_NOTABLE}
#define KAFKA_FOLLOWERS_OPTION {"followers", KAFKA_OPTION_CHOICE, "Include replication between brokers", \
    .default_value = "no", .choices = "no|yes"}
#define KAFKA_FORWARDED_COLUMN {"forwarded", KAFKA_CELL_BOOLEAN, \
    "A broker forwarded the client's request to the controller in an Envelope", .text = KAFKA_SHOW_IF_NOTABLE}
/* clang-format on */

/* Returns an untrusted name as valid UTF-8. Beyond KAFKA_TOPIC_NAME_MAX bytes, it ends with an ellipsis. */
const char *kafka_name_text(const struct kafka_tapped *message, const uint8_t *bytes, size_t length);

/* Returns the client's address, without the port. */
const char *kafka_client_address(const struct kafka_tapped *message);

/* Returns a string that identifies a client by its address and client ID. */
const char *kafka_client_key(const struct kafka_tapped *message);

/* Returns the client ID, user, group or other name of the request's sender, or NULL if unknown. */
const char *kafka_identity_name(const struct kafka_tapped *message, enum kafka_identity_kind kind);

/* Like kafka_identity_name(), but allocated in `scope`. `exchange` may be NULL. */
const char *kafka_exchange_name(wmem_allocator_t *scope, const struct kafka_exchange *exchange,
                                enum kafka_identity_kind kind);

typedef void kafka_topic_cb(void *context, const struct kafka_topic_handle *topic);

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
