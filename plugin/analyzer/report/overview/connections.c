/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,connections: what TCP and TLS show of each connection to a broker. It needs no keys. */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "host/process.h"
#include "net/tls.h"
#include "analyzer/report/overview/paths.h"

enum {
    COLUMN_CLIENT,
    COLUMN_CLIENT_ADDRESS,
    COLUMN_CLIENT_PORT,
    COLUMN_CLIENT_ID,
    COLUMN_BROKER,
    COLUMN_DURATION,
    COLUMN_TRAFFIC,
    COLUMN_ENDED = COLUMN_TRAFFIC + KAFKA_TCP_PATH_COLUMN_COUNT,
    COLUMN_ENDED_BY,
    COLUMN_TLS_ERROR,
    COLUMN_TLS_VERSION,
    COLUMN_FIRST_FRAME,
    COLUMN_START,
    COLUMN_NEW,
    COLUMN_ENCRYPTED,
    COLUMN_SERVER_NAME,
    COLUMN_BROKER_ENDPOINT,
    COLUMN_BROKER_RTT,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_CLIENT] = {"client", KAFKA_CELL_STRING, "IP address and port of the client", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_CLIENT_ADDRESS] = {"client_address", KAFKA_CELL_STRING, "That IP address", .text = KAFKA_SHOW_NEVER},
    [COLUMN_CLIENT_PORT] = {"client_port", KAFKA_CELL_INTEGER, "That port", .text = KAFKA_SHOW_NEVER},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID of the latest request",
                          .text = KAFKA_SHOW_IF_NOTABLE, .text_width = 24},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_BROKER, "Broker ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_DURATION] = {"duration", KAFKA_CELL_SECONDS, "From the first packet to the close, or else the last packet",
                         .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TRAFFIC] = KAFKA_TCP_PATH_COLUMNS,
    [COLUMN_ENDED] = {"ended", KAFKA_CELL_STRING, "closed, reset, refused or unanswered; null if no end was captured",
                      .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_ENDED_BY] = {"ended_by", KAFKA_CELL_STRING,
                         "The side that ended it: client or broker, or a proxy in its place",
                         .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_TLS_ERROR] = {"tls_error", KAFKA_CELL_STRING, "Why the TLS handshake failed, as in kafka,errors",
                          .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_TLS_VERSION] = {"tls_version", KAFKA_CELL_STRING, "TLS version from the Server Hello, such as 1.3",
                            .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_FIRST_FRAME] = {"first_frame", KAFKA_CELL_INTEGER, "Frame of the first packet", .text = KAFKA_SHOW_NEVER},
    [COLUMN_START] = {"start", KAFKA_CELL_TIME, "Time of that frame", .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_NEW] = {"new", KAFKA_CELL_BOOLEAN, "The TCP handshake is in the capture", .text = KAFKA_SHOW_NEVER},
    [COLUMN_ENCRYPTED] = {"encrypted", KAFKA_CELL_BOOLEAN, "It uses TLS, and no message was decrypted",
                          .text = KAFKA_SHOW_NEVER},
    [COLUMN_SERVER_NAME] = {"server_name", KAFKA_CELL_STRING, "TLS server name (SNI)", .text = KAFKA_SHOW_IF_ROOM},
    [COLUMN_BROKER_ENDPOINT] = {"broker_endpoint", KAFKA_CELL_STRING, "IP address and port of the broker or its proxy",
                                .text = KAFKA_SHOW_NEVER},
    [COLUMN_BROKER_RTT] = {"broker_rtt", KAFKA_CELL_SECONDS, "Round-trip time from the capture point to that address",
                           .text = KAFKA_SHOW_NEVER},
};

static const struct kafka_option options[] = {KAFKA_NAMES_OPTION};

struct connections {
    struct kafka_lru *selected; /* set of the struct kafka_tcp with a message that passed the filter */
};

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    const struct connections *state = run->state;

    if (run->arguments.filter != NULL || kafka_has_gui()) {
        (void)kafka_lru_add(state->selected, &(struct kafka_key){.object = message->connection->tcp});
    }
}

static const char *describe_end(const struct kafka_link *link)
{
    if (kafka_link_is_attempt(link) && link->server->rst.frame != 0) {
        return "refused";
    }
    return kafka_link_is_attempt(link) && kafka_link_has_failed(link) ? "unanswered" : link->closed.description;
}

/* Returns the nanoseconds from a connection's first packet to its close or, if it is still open, its last packet. */
static int64_t find_duration(const struct kafka_link *link)
{
    const nstime_t *start = &link->tcp->first.time;

    if (link->closed.frame != 0) {
        return kafka_time_between(start, &link->closed.time);
    }
    const struct kafka_tcp_flow *last =
        link->client->last.frame > link->server->last.frame ? link->client : link->server;
    return kafka_time_between(start, &last->last.time);
}

/* Returns the side that closed a connection, or NULL if it is open or only one direction was captured. */
static const char *find_closing_side(const struct kafka_link *link)
{
    bool has_both_sides = !link->closed.is_one_way && link->client->last.frame != 0;

    if (link->closed.frame == 0 || !has_both_sides) {
        return NULL;
    }
    return link->closed.by_client ? "client" : "broker";
}

static void add_row(struct kafka_table_run *run, const struct kafka_link *link)
{
    wmem_allocator_t *scope = run->scope;
    const struct kafka_tcp *tcp = link->tcp;
    const struct kafka_broker_peer peer = kafka_peer_of(link->server);
    int64_t duration = find_duration(link);
    struct kafka_tcp_path path = {0};

    kafka_tcp_path_add(&path, scope, link);
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_CLIENT] = kafka_cell_string(kafka_format_endpoint(scope, &link->client->sender)),
        [COLUMN_CLIENT_ADDRESS] = kafka_cell_string(kafka_format_address(scope, &link->client->sender)),
        [COLUMN_CLIENT_PORT] = kafka_cell_integer(link->client->sender.port),
        [COLUMN_CLIENT_ID] = kafka_cell_string(link->sender != NULL ? link->sender->id : NULL),
        [COLUMN_BROKER] = kafka_cell_broker(wmem_memdup(scope, &peer, sizeof peer)),
        [COLUMN_DURATION] = kafka_cell_if(duration >= 0, kafka_cell_nanoseconds(duration)),
        [COLUMN_ENDED] = kafka_cell_string(describe_end(link)),
        [COLUMN_ENDED_BY] = kafka_cell_string(find_closing_side(link)),
        [COLUMN_TLS_ERROR] =
            kafka_cell_string(tcp->tls_failure != NULL ? kafka_tls_failure_name(scope, tcp->tls_failure) : NULL),
        [COLUMN_TLS_VERSION] = kafka_cell_string(tcp->tls_version),
        [COLUMN_FIRST_FRAME] = kafka_cell_integer(tcp->first.frame),
        [COLUMN_START] = kafka_cell_time(&tcp->first.time),
        [COLUMN_NEW] = kafka_cell_boolean(link->client->syn.frame != 0 || link->server->syn.frame != 0),
        [COLUMN_ENCRYPTED] = kafka_cell_boolean(link->is_encrypted),
        [COLUMN_SERVER_NAME] = kafka_cell_string(tcp->server_name),
        [COLUMN_BROKER_ENDPOINT] = kafka_cell_string(link->broker.endpoint),
        [COLUMN_BROKER_RTT] = kafka_cell_if(path.to_broker.quality == KAFKA_ROUND_TRIP_MEASURED,
                                            kafka_cell_nanoseconds(path.to_broker.time)),
    };
    kafka_tcp_path_set_cells(&path, &row[COLUMN_TRAFFIC]);
    kafka_run_add_row(run, row);
}

/* A filter applies to messages, so it cannot exclude a connection without any. */
static void finish(struct kafka_table_run *run)
{
    const struct connections *state = run->state;
    const struct kafka_finding_report context = {.scope = run->scope, .history = kafka_table_history()};
    const struct kafka_links links = context.history != NULL ? kafka_links_collect(&context) : (struct kafka_links){0};
    bool is_filtered = run->arguments.filter != NULL;
    uint64_t unfiltered = 0;

    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        /* A dialog does not reveal its filter, which shows only in the messages that it has removed. */
        if ((is_filtered || kafka_has_gui()) && link->tcp->messages > 0 &&
            kafka_lru_find(state->selected, &(struct kafka_key){.object = link->tcp}) == NULL) {
            is_filtered = true;
        } else if (!kafka_link_is_stray(link)) {
            unfiltered += link->tcp->messages == 0;
            add_row(run, link);
        }
    }
    KAFKA_WARN(&run->warnings, "unfiltered-connections",
               "the filter was not applied to {count} connection{|s} without readable messages",
               "filter the capture first, with tshark -Y and -w", .count = is_filtered ? unfiltered : 0,
               .unit = "connections");
}

static void init(struct kafka_table_run *run)
{
    struct connections *state = run->state;

    state->selected = kafka_lru_new_totals(run->scope, 0);
}

const struct kafka_table kafka_connections_table = {
    .name = "kafka,connections",
    .title = "Connections",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .line_width = 145,
    .state_size = sizeof(struct connections),
    .init = init,
    .on_message = on_message,
    .finish = finish,
};
