/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "history/coverage.h"
#include "net/tls.h"
#include "host/takeover.h"
#include "analyzer/report/coverage.h"

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_API,
    COLUMN_ERROR,
    COLUMN_ROUTINE,
    COLUMN_FIELD,
    COLUMN_SUBJECT,
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_GROUP,
    COLUMN_MEMBER,
    COLUMN_TRANSACTIONAL_ID,
    COLUMN_RESOURCE,
    COLUMN_CLIENT_ID,
    COLUMN_BROKER,
    COLUMN_FORWARDED,
    COLUMN_ASSUMED,
    COLUMN_CLIENT_ADDRESS,
    COLUMN_ENDED_BY,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame of the response or TLS failure", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_ALWAYS),
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name; null for a TLS handshake", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_ERROR] = {"error", KAFKA_CELL_STRING, "Error name, or the code if it has no name",
                      .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_ROUTINE] = {"routine", KAFKA_CELL_BOOLEAN,
                        "Healthy clients receive this error, so kafka,summary does not count it",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_FIELD] = {"field", KAFKA_CELL_STRING, "Protocol field with the code, such as AcknowledgeErrorCode",
                      .text = KAFKA_SHOW_NEVER},
    [COLUMN_SUBJECT] = {"subject", KAFKA_CELL_STRINGS,
                        "Digest of the following columns up to resource, or of a TLS failure",
                        .text = KAFKA_SHOW_EXCLUSIVELY, .text_width = 44},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_NEVER},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition index", .text = KAFKA_SHOW_NEVER},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRING, "Group ID", .text = KAFKA_SHOW_NEVER},
    [COLUMN_MEMBER] = {"member", KAFKA_CELL_STRING, "Member ID or group instance ID", .text = KAFKA_SHOW_NEVER},
    [COLUMN_TRANSACTIONAL_ID] = {"transactional_id", KAFKA_CELL_STRING, "Transactional ID", .text = KAFKA_SHOW_NEVER},
    [COLUMN_RESOURCE] = {"resource", KAFKA_CELL_STRING, "Any other subject, such as a broker, user or feature",
                         .text = KAFKA_SHOW_NEVER},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS, .text_width = 20},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_BROKER, "Broker ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FORWARDED] = KAFKA_FORWARDED_COLUMN,
    [COLUMN_ASSUMED] = {"assumed", KAFKA_CELL_BOOLEAN,
                        "The API was inferred from the response, or a TLS failure from encrypted records",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_CLIENT_ADDRESS] = {"client_address", KAFKA_CELL_STRING, "Client's IP address", .text = KAFKA_SHOW_NEVER},
    [COLUMN_ENDED_BY] = {"ended_by", KAFKA_CELL_STRING, "Side that ended a TLS handshake: client or broker",
                         .text = KAFKA_SHOW_NEVER},
};

/* Failed TLS handshakes on ports that are not known to be Kafka's. */
struct unlisted {
    uint64_t count;
    uint16_t port; /* the highest */
};

struct response {
    struct kafka_table_run *run;
    const struct kafka_tapped *message;
};

/* Interns the name, because a response repeats the sender's names in each of its errors. */
static struct kafka_cell name_cell(const struct kafka_tapped *message, struct kafka_name name)
{
    return kafka_cell_string(kafka_model_intern(message->history->model, name));
}

static void list_subject(const struct kafka_cell *row, struct kafka_elements *subject)
{
    const struct kafka_topic *topic = row[COLUMN_TOPIC].topic;

    if (row[COLUMN_PARTITION].type != KAFKA_CELL_NULL) {
        kafka_elements_add(subject, topic, "%s %" PRId64, topic != NULL ? "" : "?", row[COLUMN_PARTITION].integer);
    } else if (topic != NULL) {
        kafka_elements_add(subject, topic, "%s", "");
    }
    if (row[COLUMN_GROUP].data != NULL) {
        kafka_elements_add(subject, NULL, "group %s", row[COLUMN_GROUP].data);
    } else if (row[COLUMN_TRANSACTIONAL_ID].data != NULL) {
        kafka_elements_add(subject, NULL, "transaction %s", row[COLUMN_TRANSACTIONAL_ID].data);
    } else if (row[COLUMN_RESOURCE].data != NULL) {
        kafka_elements_add(subject, NULL, "%s", row[COLUMN_RESOURCE].data);
    }
}

static void add_row(void *context, const struct kafka_response_error *error)
{
    const struct response *response = context;
    const struct kafka_tapped *message = response->message;
    struct kafka_elements subject = {0};
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num),
        [COLUMN_TIME] = kafka_cell_time(&message->pinfo->abs_ts),
        [COLUMN_API] = kafka_cell_string(kafka_api_text(error->api_key)),
        [COLUMN_ERROR] = kafka_cell_error(error->code),
        [COLUMN_ROUTINE] = kafka_cell_boolean(!kafka_error_is_at_least(error, KAFKA_SEVERITY_NOTE)),
        [COLUMN_FIELD] = kafka_cell_string(error->field->name),
        [COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic_of(&error->ref.topic)),
        [COLUMN_PARTITION] = kafka_cell_nonnegative(error->ref.partition),
        [COLUMN_GROUP] = name_cell(message, error->group),
        [COLUMN_MEMBER] = name_cell(message, error->member.length > 0 ? error->member : error->instance),
        [COLUMN_TRANSACTIONAL_ID] = name_cell(message, error->transactional_id),
        [COLUMN_RESOURCE] = name_cell(message, error->resource),
        [COLUMN_CLIENT_ID] = name_cell(message, error->client_id),
        [COLUMN_BROKER] = kafka_cell_broker(&message->connection->broker),
        [COLUMN_FORWARDED] = kafka_cell_boolean(error->is_forwarded),
        [COLUMN_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message)),
        [COLUMN_CLIENT_ADDRESS] = kafka_cell_string(kafka_client_address(message->decoded->sender->client)),
    };

    list_subject(row, &subject);
    row[COLUMN_SUBJECT] = kafka_cell_strings(&subject);
    kafka_run_add_row(response->run, row);
    kafka_elements_clear(&subject);
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    (void)kafka_tapped_errors(message, add_row, &(struct response){run, message});
}

static void describe_failure(const struct kafka_tls_failure *failure, const char *client,
                             struct kafka_elements *subject)
{
    const char *action = failure->kind == KAFKA_TLS_FAILED_ALERT ? "sent" : "closed";

    if (failure->kind == KAFKA_TLS_FAILED_PLAINTEXT) {
        kafka_elements_add(subject, NULL, "client %s sent plaintext", client);
    } else if (failure->by_client) {
        kafka_elements_add(subject, NULL, "%s by client %s", action, client);
    } else if (failure->kind == KAFKA_TLS_FAILED_NO_SERVER_HELLO) {
        kafka_elements_add(subject, NULL, "closed by broker; port may not use TLS");
    } else {
        kafka_elements_add(subject, NULL, "%s by broker; client %s", action, client);
    }
}

static void on_tls_failure(struct kafka_table_run *run, const packet_info *pinfo,
                           const struct kafka_tls_failure *failure)
{
    const struct kafka_coverage_settings settings = {.is_kafka_port = kafka_is_configured_port};
    const struct kafka_broker_peer broker = kafka_peer_of(kafka_tcp_peer(failure->client));
    struct unlisted *unlisted = run->state;
    struct kafka_elements subject = {0};

    if (!kafka_is_related_port(failure->client->tcp->all, &settings, broker.endpoint.port)) {
        unlisted->count++;
        unlisted->port = MAX(unlisted->port, broker.endpoint.port);
        return;
    }
    const char *client = kafka_format_address(pinfo->pool, &failure->client->sender);
    describe_failure(failure, client != NULL ? client : "?", &subject);
    const struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_integer(pinfo->num),
        [COLUMN_TIME] = kafka_cell_time(&pinfo->abs_ts),
        [COLUMN_ERROR] = kafka_cell_string(kafka_tls_failure_name(pinfo->pool, failure)),
        [COLUMN_ROUTINE] = kafka_cell_boolean(false),
        [COLUMN_SUBJECT] = kafka_cell_strings(&subject),
        [COLUMN_BROKER] = kafka_cell_broker(wmem_memdup(run->scope, &broker, sizeof broker)),
        [COLUMN_FORWARDED] = kafka_cell_boolean(false),
        [COLUMN_ASSUMED] = kafka_cell_boolean(failure->is_inferred),
        [COLUMN_CLIENT_ADDRESS] = kafka_cell_string(client),
        [COLUMN_ENDED_BY] = kafka_cell_string(failure->by_client ? "client" : "broker"),
    };
    kafka_run_add_row(run, row);
    kafka_elements_clear(&subject);
}

static void finish(struct kafka_table_run *run)
{
    const struct unlisted *unlisted = run->state;

    KAFKA_WARN(&run->warnings, "unlisted-handshakes", "{count} failed TLS handshake{ was|s were} not listed",
               "if a port such as {port} is Kafka's, add it to kafka.tcp.ports", .count = unlisted->count,
               .unit = "connections", .port = unlisted->port,
               .is_note = kafka_coverage_counts(KAFKA_SINCE_RESET).messages > 0);
}

const struct kafka_table kafka_errors_table = {
    .name = "kafka,errors",
    .title = "Errors",
    .topic_column = "topic",
    .group_column = "group",
    .columns = columns,
    .column_count = array_length(columns),
    .lists_events = true,
    .state_size = sizeof(struct unlisted),
    .on_message = on_message,
    .on_tls_failure = on_tls_failure,
    .finish = finish,
};
