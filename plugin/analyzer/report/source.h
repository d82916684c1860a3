/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The columns that identify a row's connection and message in any capture that contains the message. */
#ifndef KAFKA_ANALYZER_REPORT_SOURCE_H
#define KAFKA_ANALYZER_REPORT_SOURCE_H

#include "history/records/sets.h"
#include "analyzer/report/message.h"
#include "analyzer/report/row.h"

enum { KAFKA_CONNECTION_COLUMN_COUNT = 3, KAFKA_SOURCE_COLUMN_COUNT = KAFKA_CONNECTION_COLUMN_COUNT + 2 };

/* Each macro declares consecutive columns. `option` is their kafka_column.only_with. */
/* clang-format off */
#define KAFKA_CONNECTION_COLUMNS(option) \
    {"client_address", KAFKA_CELL_STRING, "IP address of the client", KAFKA_SHOW_NEVER, .only_with = (option)}, \
    {"client_port", KAFKA_CELL_INTEGER, "TCP port of the client", KAFKA_SHOW_NEVER, .only_with = (option)}, \
    {"broker", KAFKA_CELL_BROKER, "Broker ID", KAFKA_SHOW_NEVER, .only_with = (option)}
#define KAFKA_SOURCE_COLUMNS(option) KAFKA_CONNECTION_COLUMNS(option), \
    {"message_key", KAFKA_CELL_STRING, "The request_key or response_key of the message", KAFKA_SHOW_NEVER, \
        .only_with = (option)}, \
    {"message_index", KAFKA_CELL_INTEGER, "Position among the rows of the message, from 0", KAFKA_SHOW_NEVER, \
        .only_with = (option)}
/* clang-format on */

/* Fills the cells of KAFKA_CONNECTION_COLUMNS. Strings are allocated in `scope`. */
void kafka_connection_cells(struct kafka_cell *cells, wmem_allocator_t *scope,
                            const struct kafka_connection *connection);

/* Fills the cells of KAFKA_SOURCE_COLUMNS for the first row of a message. Sets only the index for a log file. */
void kafka_source_begin(struct kafka_cell *cells, const struct kafka_tapped *message);

/* Advances those cells to the message's next row. */
static inline void kafka_source_next(struct kafka_cell *cells)
{
    cells[KAFKA_SOURCE_COLUMN_COUNT - 1].integer++;
}

/*
 * These return the key of a message: its direction, correlation ID and kafka_pdu.sequence. The sequence number
 * distinguishes connections that reuse a port, and the correlation ID distinguishes messages that are 4 GiB apart.
 */
struct kafka_cell kafka_cell_message_key(const struct kafka_tapped *message);
struct kafka_cell kafka_cell_request_key(wmem_allocator_t *scope, const struct kafka_exchange *exchange);

/* These return null if the message's header is truncated, or its packet has no timestamp. */
struct kafka_cell kafka_cell_correlation_id(const struct kafka_tapped *message);
struct kafka_cell kafka_cell_packet_time(const struct kafka_tapped *message);

/* Returns whether a set is replication, or null if that depends on a Fetch request that is missing. */
struct kafka_cell kafka_cell_follower(const struct kafka_tapped *message, const struct kafka_record_set *set);

#endif
