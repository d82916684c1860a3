/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles for topics and brokers, whose names and IDs may become known only later in the capture.
 *
 * Handles are interned, so tables can compare and hash them by pointer. They survive state resets (tshark -M) and are
 * valid while any report exists. To merge rows that turn out to describe the same topic or broker, resolve their
 * handles when the table is finished.
 */
#ifndef KAFKA_REPORT_HANDLES_H
#define KAFKA_REPORT_HANDLES_H

#include "report/warnings.h"

#include "model/brokers.h"
#include "history/history.h"
#include "wire/partitions.h"
#include "wire/topic_names.h"

struct kafka_topic_handle {
    const char *text; /* the name as valid UTF-8, or the ID in Kafka's text form */
    bool is_id;
    bool was_inferred; /* the ID has been resolved to an inferred name */
    uint8_t id[KAFKA_UUID_SIZE];
};

struct kafka_broker_handle {
    const char *address; /* "10.0.0.1:9092" or "[::1]:9092"; NULL if the transport is not IP */
    int32_t id;          /* negative if unknown */
};

/* Call once at registration. `history` points to the variable that holds the current capture state. */
void kafka_handles_register(struct kafka_history *const *history);

/* Handles can be created only while a reference is held, as it is by every report. The last unref frees them all. */
void kafka_handles_ref(void);
void kafka_handles_unref(void);

/* Remembers the ID of a connection's broker across state resets. Does nothing unless a reference is held. */
void kafka_handles_observe(const struct kafka_broker_peer *peer);

/* Returns the handle for a topic name or ID, or NULL if there is no topic or the ID is zero. */
const struct kafka_topic_handle *kafka_topic_handle(const struct kafka_topic_ref *topic);

/* Returns the handle of the topic's name if that is known by now, otherwise `topic` itself, which may be NULL. */
const struct kafka_topic_handle *kafka_topic_handle_resolve(const struct kafka_topic_handle *topic);

/* Returns the frame of the evidence if `topic` (may be NULL) is an ID whose name is inferred, otherwise 0. */
uint32_t kafka_topic_handle_inferred_frame(const struct kafka_topic_handle *topic);

/*
 * Adds a note that lists the inferred names in use. For a table that writes rows as packets arrive, also warns about
 * names that were used and then withdrawn. Call after the last row.
 */
void kafka_handles_report_inferences(struct kafka_warnings *warnings, bool is_streaming);

/* Returns the handle for the broker side of a connection. */
const struct kafka_broker_handle *kafka_broker_handle(const struct kafka_broker_peer *peer);

/*
 * Returns the handle with the broker's ID if that is known by now, otherwise `broker` itself, which may be NULL. Equal
 * IDs at different addresses remain distinct, because they may belong to different clusters.
 */
const struct kafka_broker_handle *kafka_broker_handle_resolve(const struct kafka_broker_handle *broker);

/* Returns the state of the open capture, even if no message was tapped. */
const struct kafka_history *kafka_handles_history(void);

#endif
