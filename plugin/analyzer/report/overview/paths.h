/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What TCP shows of one connection, or of a path: all connections from one host to one address of a broker. */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_PATHS_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_PATHS_H

#include "analyzer/findings/network/links.h"
#include "net/turns.h"
#include "analyzer/report/row.h"

/* Sums over connections. Must be zero-initialized. */
struct kafka_tcp_path {
    const struct kafka_link *first;
    struct kafka_broker broker; /* without an ID unless all connections have the same */
    int64_t connections;
    int64_t bytes_sent; /* by the client */
    int64_t bytes_received;
    int64_t retransmissions;           /* -1 if unknown */
    int64_t zero_windows;              /* -1 if unknown */
    struct kafka_round_trip to_client; /* from the capture point */
    struct kafka_round_trip to_broker;
    struct kafka_round_trip round_trip; /* their sum */
    struct kafka_turns turns;
    bool has_turns; /* a connection has TLS data, and packets in both directions */
};

/* Adds a connection. The path refers to `link`, and allocates from `scope`. */
void kafka_tcp_path_add(struct kafka_tcp_path *path, wmem_allocator_t *scope, const struct kafka_link *link);

/* Lists the paths (struct kafka_tcp_path *) that carried data. Undecrypted connections have paths of their own, which
 * come first. Within that order, the paths with the most bytes do. */
wmem_array_t *kafka_tcp_paths_collect(const struct kafka_finding_report *report, struct kafka_links links);

/* The columns that kafka,connections and kafka,summary share, in order. */
enum {
    KAFKA_TCP_PATH_BYTES_SENT,
    KAFKA_TCP_PATH_BYTES_RECEIVED,
    KAFKA_TCP_PATH_RTT,
    KAFKA_TCP_PATH_RTT_AT_MOST,
    KAFKA_TCP_PATH_RETRANSMISSIONS,
    KAFKA_TCP_PATH_ZERO_WINDOWS,
    KAFKA_TCP_PATH_TURNS,
    KAFKA_TCP_PATH_TURN_WAIT,
    KAFKA_TCP_PATH_TURN_SENT,
    KAFKA_TCP_PATH_TURN_RECEIVED,
    KAFKA_TCP_PATH_COLUMN_COUNT
};

/* clang-format off */
#define KAFKA_TCP_PATH_COLUMNS \
    {"bytes_sent", KAFKA_CELL_INTEGER, "TCP payload from the client, without retransmissions", \
     .unit = KAFKA_UNIT_BYTES}, \
    {"bytes_received", KAFKA_CELL_INTEGER, "TCP payload from the broker, without retransmissions", \
     .unit = KAFKA_UNIT_BYTES}, \
    {"rtt", KAFKA_CELL_SECONDS, "Shortest round-trip time between the two ends of the TCP connection", \
     .text = KAFKA_SHOW_ALWAYS}, \
    {"rtt_at_most", KAFKA_CELL_SECONDS, "An upper bound, if that time is unknown", .text = KAFKA_SHOW_IF_NOTABLE}, \
    {"retransmissions", KAFKA_CELL_INTEGER, "TCP segments with data that either side sent again", \
     .text = KAFKA_SHOW_IF_NOTABLE}, \
    {"zero_windows", KAFKA_CELL_INTEGER, "Times that the receive window of either side was zero", \
     .text = KAFKA_SHOW_IF_NOTABLE}, \
    {"turns", KAFKA_CELL_INTEGER, "With TLS: times that the client sent data, and then the broker did", \
     .text = KAFKA_SHOW_IF_NOTABLE}, \
    {"turn_wait", KAFKA_CELL_SECONDS, "Median time that the client waited in a turn", .text = KAFKA_SHOW_IF_NOTABLE}, \
    {"turn_sent", KAFKA_CELL_INTEGER, "Median size of the client's part of a turn", .text = KAFKA_SHOW_IF_ROOM, \
     .unit = KAFKA_UNIT_BYTES}, \
    {"turn_received", KAFKA_CELL_INTEGER, "Median size of the broker's part", .text = KAFKA_SHOW_IF_ROOM, \
     .unit = KAFKA_UNIT_BYTES}
/* clang-format on */

/* Fills the cells of those columns. */
void kafka_tcp_path_set_cells(const struct kafka_tcp_path *path, struct kafka_cell cells[KAFKA_TCP_PATH_COLUMN_COUNT]);

#endif
