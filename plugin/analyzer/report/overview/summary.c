/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,summary: who is in the capture, with their totals, and the findings. */
#include "compat.h"

#include "analyzer/report/overview/summary.h"

#include "analyzer/findings/findings.h"
#include "analyzer/findings/lru.h"
#include "analyzer/findings/timeline/timeline.h"
#include "model/clusters.h"
#include "model/usage.h"
#include "analyzer/report/inferences.h"
#include "analyzer/report/metering.h"
#include "analyzer/report/tables/tables.h"

#define NAME_WIDTH 40

static const struct kafka_column columns[KAFKA_SUMMARY_COLUMNS] = {
    [KAFKA_SUMMARY_SECTION] =
        {"section", KAFKA_CELL_STRING,
         "capture, cluster, broker, producer, consumer, client (any other), topic, group, path or finding",
         .text = KAFKA_SHOW_NEVER},
    [KAFKA_SUMMARY_CLUSTER_ID] = {"cluster_id", KAFKA_CELL_STRING, "Cluster ID", .text_width = NAME_WIDTH},
    [KAFKA_SUMMARY_BROKER] = {"broker", KAFKA_CELL_INTEGER, "Broker ID", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text_width = NAME_WIDTH},
    [KAFKA_SUMMARY_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of a client; host and port of a broker",
                               .text_width = 2 * NAME_WIDTH},
    [KAFKA_SUMMARY_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text_width = NAME_WIDTH},
    [KAFKA_SUMMARY_GROUP] = {"group", KAFKA_CELL_STRING, "Group ID", .text_width = NAME_WIDTH},
    [KAFKA_SUMMARY_RACK] = {"rack", KAFKA_CELL_STRING, "Rack of a broker", .text = KAFKA_SHOW_IF_ROOM},
    [KAFKA_SUMMARY_NOT_IN_METADATA] = {"not_in_metadata", KAFKA_CELL_BOOLEAN,
                                       "The latest Metadata no longer lists the broker", .text = KAFKA_SHOW_IF_NOTABLE},
    [KAFKA_SUMMARY_SOFTWARE] = {"software", KAFKA_CELL_STRING, "Name of the client library",
                                .text = KAFKA_SHOW_IF_ROOM},
    [KAFKA_SUMMARY_VERSION] = {"version", KAFKA_CELL_STRING, "Version of the client library",
                               .text = KAFKA_SHOW_IF_ROOM},
    [KAFKA_SUMMARY_PROTOCOL] = {"protocol", KAFKA_CELL_STRING, "Group protocol: classic, consumer, share or streams",
                                .text = KAFKA_SHOW_IF_NOTABLE},
    [KAFKA_SUMMARY_BROKERS] = {"brokers", KAFKA_CELL_INTEGER, "Brokers that the cluster has listed at any time",
                               .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_PARTITIONS] =
        {"partitions", KAFKA_CELL_INTEGER,
         "Partitions of a topic in kafka,topics; those that a group fetched, committed or was assigned",
         .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_MEMBERS] = {"members", KAFKA_CELL_INTEGER, "Members in the capture that are active at its end",
                               .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_REBALANCES] = {"rebalances", KAFKA_CELL_INTEGER, "Rebalances in kafka,timeline",
                                  .text = KAFKA_SHOW_IF_NOTABLE},
    [KAFKA_SUMMARY_ENCRYPTED] = {"encrypted", KAFKA_CELL_INTEGER,
                                 "TLS connections that were not decrypted, if any; a filter omits them",
                                 .text = KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_CONNECTIONS},
    [KAFKA_SUMMARY_REQUESTS] = {"requests", KAFKA_CELL_INTEGER, "Number of requests", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_REQUEST_RATE] = {"request_rate", KAFKA_CELL_RATE, "The same, averaged over the capture",
                                    .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_ERRORS] = {"errors", KAFKA_CELL_INTEGER, "Error codes, except those that healthy clients receive",
                              .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_PRODUCED] = {"produced", KAFKA_CELL_INTEGER, "Records acknowledged or sent with acks=0",
                                .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_PRODUCE_RATE] = {"produce_rate", KAFKA_CELL_RATE, "The same, averaged over the capture",
                                    .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_PRODUCED_BYTES] = {"produced_bytes", KAFKA_CELL_INTEGER,
                                      "Size of the batches sent, including retries", .text = KAFKA_SHOW_NEVER,
                                      .unit = KAFKA_UNIT_BYTES},
    [KAFKA_SUMMARY_FAILED] = {"failed", KAFKA_CELL_INTEGER, "Produced records that got an error, counting each attempt",
                              .text = KAFKA_SHOW_IF_NOTABLE},
    [KAFKA_SUMMARY_UNACKNOWLEDGED] = {"unacknowledged", KAFKA_CELL_INTEGER,
                                      "Produced records whose expected response is not in the capture",
                                      .text = KAFKA_SHOW_IF_NOTABLE},
    [KAFKA_SUMMARY_CONSUMED] = {"consumed", KAFKA_CELL_INTEGER,
                                "Records delivered to consumers, which may not have processed them yet",
                                .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_CONSUME_RATE] = {"consume_rate", KAFKA_CELL_RATE, "The same, averaged over the capture",
                                    .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_CONSUMED_BYTES] = {"consumed_bytes", KAFKA_CELL_INTEGER, "Size of the batches fetched by consumers",
                                      .text = KAFKA_SHOW_NEVER, .unit = KAFKA_UNIT_BYTES},
    [KAFKA_SUMMARY_REDELIVERED] = {"redelivered", KAFKA_CELL_INTEGER, "As in kafka,consumers",
                                   .text = KAFKA_SHOW_IF_NOTABLE},
    [KAFKA_SUMMARY_SKIPPED] = {"skipped", KAFKA_CELL_INTEGER, "As in kafka,consumers", .text = KAFKA_SHOW_IF_NOTABLE,
                               .unit = KAFKA_UNIT_OFFSETS},
    [KAFKA_SUMMARY_AGE] = {"age_p50", KAFKA_CELL_SECONDS,
                           "Median age of a record's batch when it was sent or delivered", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_END_LAG] = {"end_lag", KAFKA_CELL_INTEGER,
                               "Committed lag of a consumer or group at the end, summed over its partitions",
                               .text = KAFKA_SHOW_ALWAYS, .unit = KAFKA_UNIT_OFFSETS},
    [KAFKA_SUMMARY_LAG_UNKNOWN] = {"lag_unknown", KAFKA_CELL_INTEGER, "Partitions that are missing from that sum",
                                   .text = KAFKA_SHOW_IF_NOTABLE, .unit = KAFKA_UNIT_PARTITIONS},
    [KAFKA_SUMMARY_BROKER_ADDRESS] = {"broker_address", KAFKA_CELL_STRING,
                                      "Where a path leads from the client at `address`", .text_width = 2 * NAME_WIDTH},
    [KAFKA_SUMMARY_CONNECTIONS] = {"connections", KAFKA_CELL_INTEGER, "Connections with data on a path",
                                   .text = KAFKA_SHOW_NEVER},
    [KAFKA_SUMMARY_TRAFFIC] = KAFKA_TCP_PATH_COLUMNS,
    [KAFKA_SUMMARY_FIRST_TIME] = {"first_time", KAFKA_CELL_TIME, "Start of the capture or finding",
                                  .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_LAST_TIME] = {"last_time", KAFKA_CELL_TIME, "End of the capture or finding",
                                 .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_DURATION] = {"duration", KAFKA_CELL_SECONDS,
                                "Length of the capture's TCP traffic, or of the messages that pass the filter",
                                .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_GAPS] = {"gaps", KAFKA_CELL_STRING, "What could not be read or checked", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_MEASURED] = {"measured", KAFKA_CELL_STRINGS, "The lines with which kafka,findings ends",
                                .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_SEVERITY] = {"severity", KAFKA_CELL_STRING, "Severity of a finding", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_KIND] = {"kind", KAFKA_CELL_STRING, "Kind of a finding", .text = KAFKA_SHOW_ALWAYS},
    [KAFKA_SUMMARY_TITLE] = {"title", KAFKA_CELL_STRING,
                             "Title of a finding; for the capture, that there are no findings",
                             .text = KAFKA_SHOW_ALWAYS},
};

static const struct kafka_option options[] = {KAFKA_FAIL_OPTION, KAFKA_CONTENTS_OPTION};

enum { PART_FINDINGS, PART_TOPICS };

static const struct kafka_table *const parts[] = {
    [PART_FINDINGS] = &kafka_findings_table, [PART_TOPICS] = &kafka_topics_table, NULL};

enum section { CAPTURE, CLUSTER, BROKER, PRODUCER, CONSUMER, CLIENT, TOPIC, GROUP, PATH, FINDING, SECTIONS };

static const char *const section_names[SECTIONS] = {"capture", "cluster", "broker", "producer", "consumer",
                                                    "client",  "topic",   "group",  "path",     "finding"};

/* A row under construction. Its cells are null until something is added to them. */
struct subject {
    struct kafka_cell cells[KAFKA_SUMMARY_COLUMNS];
    bool is_unknown[KAFKA_SUMMARY_COLUMNS]; /* a term of the sum is null */
    const struct kafka_group *group;        /* NULL unless a message has named it */
};

struct traffic {
    int64_t requests;
    int64_t errors;
};

struct summary {
    struct kafka_lru *subjects[SECTIONS];
    struct kafka_lru *brokers; /* struct kafka_broker_peer → struct traffic */
    struct kafka_lru *counted; /* set of what has been counted for a subject, such as a partition */
    nstime_t first;            /* of the messages */
    nstime_t last;
    bool has_unidentified; /* some traffic went to a broker whose ID is unknown */
};

/* Strings in the key must be interned. */
static struct subject *get_subject(const struct kafka_table_run *run, enum section section, struct kafka_key key)
{
    const struct summary *summary = run->state;

    return kafka_lru_get(summary->subjects[section], &key);
}

static const char *intern(struct kafka_cell cell)
{
    return kafka_model_intern(kafka_table_history()->model,
                              (struct kafka_name){(const uint8_t *)cell.data, cell.length});
}

static void add(struct subject *subject, int column, struct kafka_cell term)
{
    subject->is_unknown[column] |= term.type == KAFKA_CELL_NULL;
    subject->cells[column] = kafka_cell_if(
        !subject->is_unknown[column], kafka_cell_integer(kafka_add64(subject->cells[column].integer, term.integer)));
}

static void add_traffic(struct subject *subject, const struct traffic *traffic)
{
    add(subject, KAFKA_SUMMARY_REQUESTS, kafka_cell_integer(traffic->requests));
    add(subject, KAFKA_SUMMARY_ERRORS, kafka_cell_integer(traffic->errors));
}

/* Returns whether an item is new. One that is counted for each subject has that subject as `object`. */
static bool is_first(const struct kafka_table_run *run, struct kafka_key item)
{
    const struct summary *summary = run->state;

    return kafka_lru_add(summary->counted, &item);
}

static struct subject *get_group(const struct kafka_table_run *run, const char *id)
{
    return get_subject(run, GROUP, (struct kafka_key){.name = id});
}

static struct subject *get_client(const struct kafka_table_run *run, struct kafka_cell address, struct kafka_cell id)
{
    struct subject *subject =
        get_subject(run, CLIENT, (struct kafka_key){.address = intern(address), .name = intern(id)});

    subject->cells[KAFKA_SUMMARY_ADDRESS] = address;
    subject->cells[KAFKA_SUMMARY_CLIENT_ID] = id;
    return subject;
}

/* Extends a period so that it includes the times from `from` to `to`. Its ends may still be unset. */
static void extend_period(nstime_t *first, nstime_t *last, const nstime_t *from, const nstime_t *to)
{
    if (nstime_is_unset(first) || nstime_cmp(from, first) < 0) {
        *first = *from;
    }
    if (nstime_is_unset(last) || nstime_cmp(to, last) > 0) {
        *last = *to;
    }
}

/* Counts a message's request and errors for its broker, notes a member's group, and extends the period. */
static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct summary *summary = run->state;
    const struct kafka_identity *sender = message->decoded->sender;
    const nstime_t *now = &message->pinfo->abs_ts;
    struct traffic *broker =
        kafka_lru_get(summary->brokers, &(struct kafka_key){.object = &message->connection->broker});

    if (message->pdu->kind == KAFKA_PDU_REQUEST && message->pdu->exchange != NULL) {
        broker->requests++;
    }
    broker->errors += kafka_count_errors(message->decoded);
    if (sender->group != NULL && sender->member != NULL) {
        get_group(run, sender->group->id)->group = sender->group;
    }
    extend_period(&summary->first, &summary->last, now, now);
}

/* A broker with several listeners or addresses is shown with the first. */
static struct subject *get_broker(const struct kafka_table_run *run, const struct kafka_broker *broker)
{
    struct subject *subject = get_subject(run, BROKER, kafka_broker_key(broker));

    if (subject->cells[KAFKA_SUMMARY_ADDRESS].type == KAFKA_CELL_NULL) {
        subject->cells[KAFKA_SUMMARY_BROKER] = kafka_cell_nonnegative(broker->node.id);
        subject->cells[KAFKA_SUMMARY_ADDRESS] = kafka_cell_string(broker->listener);
        subject->cells[KAFKA_SUMMARY_CLUSTER_ID] = kafka_cell_string(broker->node.cluster);
        subject->cells[KAFKA_SUMMARY_RACK] =
            kafka_cell_string(kafka_broker_rack(kafka_table_history()->model, broker->node));
    }
    ((struct summary *)run->state)->has_unidentified |= broker->node.id < 0;
    return subject;
}

/* Adds the paths, and the clients and brokers of encrypted connections. */
static void collect_connections(const struct kafka_table_run *run, const struct kafka_history *history)
{
    const struct kafka_finding_report context = {.scope = run->scope, .history = history};
    const struct kafka_links links = kafka_links_collect(&context);
    wmem_array_t *paths = kafka_tcp_paths_collect(&context, links);

    KAFKA_FOR_EACH (const struct kafka_tcp_path, path, paths) {
        const struct kafka_link *link = path->first;
        struct kafka_cell *cells = get_subject(run, PATH, (struct kafka_key){.object = path})->cells;
        cells[KAFKA_SUMMARY_ADDRESS] = kafka_cell_string(kafka_format_address(run->scope, &link->client->sender));
        cells[KAFKA_SUMMARY_BROKER] = kafka_cell_nonnegative(path->broker.node.id);
        cells[KAFKA_SUMMARY_CLUSTER_ID] = kafka_cell_string(path->broker.node.cluster);
        cells[KAFKA_SUMMARY_BROKER_ADDRESS] = kafka_cell_string(path->broker.target);
        cells[KAFKA_SUMMARY_CONNECTIONS] = kafka_cell_integer(path->connections);
        cells[KAFKA_SUMMARY_ENCRYPTED] = kafka_cell_if(link->is_encrypted, cells[KAFKA_SUMMARY_CONNECTIONS]);
        kafka_tcp_path_set_cells(path, &cells[KAFKA_SUMMARY_TRAFFIC]);
    }
    for (const struct kafka_link *link = links.begin; link < links.end; link++) {
        if (!link->is_encrypted) {
            continue;
        }
        const struct kafka_cell client = kafka_cell_string(kafka_format_address(run->scope, &link->client->sender));
        add(get_broker(run, &link->broker), KAFKA_SUMMARY_ENCRYPTED, kafka_cell_integer(1));
        add(get_client(run, client, (struct kafka_cell){0}), KAFKA_SUMMARY_ENCRYPTED, kafka_cell_integer(1));
    }
}

/* With a filter, only the clusters of the brokers that pass it are listed. */
static void collect_brokers(const struct kafka_table_run *run, const struct kafka_model *model, struct subject *capture)
{
    const struct summary *summary = run->state;

    for (const struct traffic *each = NULL; (each = kafka_lru_next(summary->brokers, each)) != NULL;) {
        const struct kafka_broker broker = kafka_broker_of(model, kafka_lru_key(each)->object);
        add_traffic(get_broker(run, &broker), each);
        add_traffic(capture, each);
        (void)is_first(run, (struct kafka_key){.category = CLUSTER, .name = broker.node.cluster});
    }
    for (const struct kafka_listing *each = kafka_clusters_listings(model); each != NULL; each = each->older) {
        const struct kafka_broker broker = {
            kafka_broker_id_resolve(model, (struct kafka_broker_id){each->cluster_id, each->id}),
            .listener = each->address};
        const struct kafka_key key = {.category = CLUSTER, .name = broker.node.cluster};
        if (broker.node.cluster != each->cluster_id) {
            continue; /* another response has the cluster ID */
        }
        if (run->arguments.filter != NULL && kafka_lru_find(summary->counted, &key) == NULL) {
            continue;
        }
        struct subject *cluster = get_subject(run, CLUSTER, key);
        struct subject *row = get_broker(run, &broker);
        cluster->cells[KAFKA_SUMMARY_CLUSTER_ID] = kafka_cell_string(each->cluster_id);
        add(cluster, KAFKA_SUMMARY_BROKERS, kafka_cell_integer(is_first(run, (struct kafka_key){.object = row})));
        row->cells[KAFKA_SUMMARY_NOT_IN_METADATA] = kafka_cell_boolean(each->broker->is_missing);
        /* A broker without known traffic has had none, unless some traffic could not be attributed or read. */
        if (!summary->has_unidentified && row->cells[KAFKA_SUMMARY_ENCRYPTED].type == KAFKA_CELL_NULL) {
            add_traffic(row, &(struct traffic){0});
        }
    }
}

static void set_client(struct kafka_cell *cells, const struct kafka_client *client)
{
    cells[KAFKA_SUMMARY_CLIENT_ID] = kafka_cell_string(client->id);
    cells[KAFKA_SUMMARY_ADDRESS] = kafka_cell_string(kafka_client_address(client));
    cells[KAFKA_SUMMARY_SOFTWARE] = kafka_cell_string(client->software);
    cells[KAFKA_SUMMARY_VERSION] = kafka_cell_string(client->version);
}

/* Adds a row of kafka,producers or kafka,consumers. */
static void add_topic_row(const struct kafka_table_run *run, enum section section, const struct kafka_topic_row *row)
{
    struct kafka_cell *cells = get_subject(run, section, (struct kafka_key){.object = row})->cells;
    const struct kafka_cell bytes = kafka_cell_if(row->records >= 0, kafka_cell_integer(row->totals.bytes));

    set_client(cells, row->key.client);
    (void)is_first(run, (struct kafka_key){.client = row->key.client});
    cells[KAFKA_SUMMARY_TOPIC] = kafka_cell_topic(row->shown);
    cells[KAFKA_SUMMARY_AGE] = kafka_cell_median_age(row);
    if (section == PRODUCER) {
        cells[KAFKA_SUMMARY_PRODUCED] = kafka_cell_nonnegative(row->records);
        cells[KAFKA_SUMMARY_PRODUCED_BYTES] = bytes;
        cells[KAFKA_SUMMARY_FAILED] = kafka_cell_nonnegative(row->failed);
        cells[KAFKA_SUMMARY_UNACKNOWLEDGED] = kafka_cell_nonnegative(row->unanswered);
    } else {
        cells[KAFKA_SUMMARY_GROUP] = kafka_cell_string(row->group != NULL ? row->group->id : NULL);
        cells[KAFKA_SUMMARY_CONSUMED] = kafka_cell_nonnegative(row->records);
        cells[KAFKA_SUMMARY_CONSUMED_BYTES] = bytes;
        cells[KAFKA_SUMMARY_REDELIVERED] = kafka_cell_nonnegative(row->redelivered);
        cells[KAFKA_SUMMARY_SKIPPED] = kafka_cell_nonnegative(row->skipped);
        cells[KAFKA_SUMMARY_END_LAG] = kafka_cell_nonnegative(row->end_lag);
    }
}

/* Adds a row of kafka,consumers to its group, or makes the sums unknown for each group that it may belong to. */
static void add_to_group(const struct kafka_table_run *run, const struct kafka_topic_row *row)
{
    static const int sums[] = {KAFKA_SUMMARY_CONSUMED, KAFKA_SUMMARY_CONSUMED_BYTES, KAFKA_SUMMARY_PARTITIONS,
                               KAFKA_SUMMARY_LAG_UNKNOWN};

    KAFKA_FOR_EACH (const struct kafka_group, each, row->is_group_unknown ? row->key.client->groups : NULL) {
        for (size_t i = 0; i < array_length(sums); i++) {
            add(get_group(run, each->id), sums[i], (struct kafka_cell){0});
        }
    }
    if (row->group == NULL) {
        return;
    }
    struct subject *group = get_group(run, row->group->id);
    if (row->used > 0 || row->activity.lacks_records) {
        add(group, KAFKA_SUMMARY_CONSUMED, kafka_cell_nonnegative(row->records));
        add(group, KAFKA_SUMMARY_CONSUMED_BYTES,
            kafka_cell_if(row->records >= 0, kafka_cell_integer(row->totals.bytes)));
    }
    if (row->owned != 0) {
        add(group, KAFKA_SUMMARY_PARTITIONS, kafka_cell_nonnegative(row->owned));
        add(group, KAFKA_SUMMARY_LAG_UNKNOWN, kafka_cell_if(row->owned > 0, kafka_cell_integer(row->lag_unknown)));
    }
    if (row->end_lag >= 0) {
        add(group, KAFKA_SUMMARY_END_LAG, kafka_cell_integer(row->end_lag));
    }
}

/* A client that has only looked topics up is listed with those that neither produce nor consume. */
static void collect_clients(const struct kafka_table_run *run)
{
    const struct kafka_measurements *measured = kafka_metering_read(run->parts[PART_TOPICS]);

    for (enum section section = PRODUCER; section <= CONSUMER; section++) {
        wmem_array_t *rows = section == PRODUCER ? measured->producers : measured->consumers;
        KAFKA_FOR_EACH (const struct kafka_topic_row, row, rows) {
            if (!row->is_idle) {
                add_topic_row(run, section, row);
            }
            if (!row->is_idle && section == CONSUMER) {
                add_to_group(run, row);
            }
        }
    }
    KAFKA_FOR_EACH (const struct kafka_client_row, row, measured->clients) {
        const struct kafka_client *client = row->key.client;
        if (is_first(run, (struct kafka_key){.client = client})) {
            struct subject *subject =
                get_client(run, kafka_cell_string(kafka_client_address(client)), kafka_cell_string(client->id));
            set_client(subject->cells, client);
            add_traffic(subject, &(struct traffic){row->requests, row->errors});
        }
    }
}

/* Adds a row of kafka,topics. A row of commits has no bytes. */
static void add_records(struct subject *subject, const struct kafka_table_run *topics, const struct kafka_cell *row)
{
    const struct kafka_cell failed = kafka_part_cell(topics, row, "failed");
    const struct kafka_cell bytes = kafka_part_cell(topics, row, "bytes");
    bool is_produce = failed.type != KAFKA_CELL_NULL;

    if (bytes.type != KAFKA_CELL_NULL) {
        add(subject, is_produce ? KAFKA_SUMMARY_PRODUCED : KAFKA_SUMMARY_CONSUMED,
            kafka_part_cell(topics, row, "records"));
        add(subject, is_produce ? KAFKA_SUMMARY_PRODUCED_BYTES : KAFKA_SUMMARY_CONSUMED_BYTES, bytes);
    }
    if (is_produce) {
        add(subject, KAFKA_SUMMARY_FAILED, failed);
        add(subject, KAFKA_SUMMARY_UNACKNOWLEDGED, kafka_part_cell(topics, row, "unacknowledged"));
    }
}

/* The rows of kafka,topics lack the records that a truncated message hides. */
static void hide_sums(const struct kafka_table_run *run, struct subject *capture, wmem_array_t *rows, int records,
                      int bytes)
{
    const struct summary *summary = run->state;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, rows) {
        const struct kafka_key topic = {.object = row->shown != NULL ? kafka_use_topic_name(row->shown) : NULL};
        struct subject *sums[] = {capture, kafka_lru_find(summary->subjects[TOPIC], &topic)};
        for (size_t i = 0; row->records < 0 && i < array_length(sums) && sums[i] != NULL; i++) {
            add(sums[i], records, (struct kafka_cell){0});
            add(sums[i], bytes, (struct kafka_cell){0});
        }
    }
}

static void collect_records(const struct kafka_table_run *run, struct subject *capture)
{
    const struct kafka_table_run *topics = run->parts[PART_TOPICS];

    for (unsigned i = 0; i < topics->rows->len; i++) {
        const struct kafka_cell *row = topics->rows->pdata[i];
        const struct kafka_cell name = kafka_part_cell(topics, row, "topic");
        const struct kafka_topic *named = kafka_use_topic_name(name.topic);
        int64_t partition = kafka_part_cell(topics, row, "partition").integer;
        struct subject *topic = get_subject(run, TOPIC, (struct kafka_key){.object = named});
        topic->cells[KAFKA_SUMMARY_TOPIC] = name;
        add(topic, KAFKA_SUMMARY_PARTITIONS,
            kafka_cell_integer(is_first(run, (struct kafka_key){.object = topic, .number = partition})));
        add_records(topic, topics, row);
        add_records(capture, topics, row);
    }
    const struct kafka_measurements *measured = kafka_metering_read(topics);
    hide_sums(run, capture, measured->producers, KAFKA_SUMMARY_PRODUCED, KAFKA_SUMMARY_PRODUCED_BYTES);
    hide_sums(run, capture, measured->consumers, KAFKA_SUMMARY_CONSUMED, KAFKA_SUMMARY_CONSUMED_BYTES);
}

static void complete_groups(const struct kafka_table_run *run, const struct kafka_history *history)
{
    const struct summary *summary = run->state;
    const struct kafka_finding_selection *selection = kafka_findings_result(run->parts[PART_FINDINGS])->selection;
    wmem_array_t *events =
        history->findings != NULL
            ? kafka_findings_timeline(history->findings, run->scope, (struct kafka_findings_request){0}).events
            : NULL;

    for (uint32_t i = 0; i < kafka_list_count(events); i++) {
        const struct kafka_timeline_event *event = kafka_timeline_at(events, i);
        if (event->kind == KAFKA_TIMELINE_REBALANCE &&
            (selection == NULL || kafka_frame_is_selected(selection, event->at.frame))) {
            add(get_group(run, event->group->id), KAFKA_SUMMARY_REBALANCES, kafka_cell_integer(1));
        }
    }
    for (struct subject *each = NULL; (each = kafka_lru_next(summary->subjects[GROUP], each)) != NULL;) {
        const struct kafka_group *group = each->group;
        each->cells[KAFKA_SUMMARY_GROUP] = kafka_cell_string(kafka_lru_key(each)->name);
        if (group != NULL && group->type != KAFKA_GROUP_UNKNOWN && !kafka_group_is_shared(group)) {
            each->cells[KAFKA_SUMMARY_PROTOCOL] = kafka_cell_string(kafka_group_type_name(group->type));
            each->cells[KAFKA_SUMMARY_MEMBERS] = kafka_cell_integer(group->active.length);
            add(each, KAFKA_SUMMARY_REBALANCES, kafka_cell_if(events != NULL, kafka_cell_integer(0)));
        }
    }
}

static void collect_findings(const struct kafka_table_run *run, struct subject *capture,
                             struct kafka_elements *measured)
{
    const struct kafka_findings_result *result = kafka_findings_result(run->parts[PART_FINDINGS]);

    capture->cells[KAFKA_SUMMARY_TITLE] = kafka_cell_string(result->absence);
    capture->cells[KAFKA_SUMMARY_GAPS] = kafka_cell_string(result->gaps);
    wmem_array_t *lines = result->measured != NULL ? result->measured->lines : NULL;
    KAFKA_FOR_EACH (const struct kafka_measured_line, line, lines) {
        kafka_elements_add(measured, NULL, "%s: %s", line->section, line->text);
        capture->cells[KAFKA_SUMMARY_MEASURED] = kafka_cell_strings(measured);
    }
    for (unsigned i = 0; i < result->findings->len; i++) {
        const struct kafka_finding *finding = g_array_index(result->findings, struct kafka_watched, i).finding;
        const struct kafka_evidence *evidence = &finding->evidence;
        struct kafka_cell *cells = get_subject(run, FINDING, (struct kafka_key){.number = i})->cells;
        cells[KAFKA_SUMMARY_BROKER] = kafka_cell_nonnegative(finding->broker);
        cells[KAFKA_SUMMARY_CLIENT_ID] = kafka_cell_string(finding->client_id);
        cells[KAFKA_SUMMARY_TOPIC] = kafka_cell_topic(kafka_table_topic_of(&finding->topic_ref));
        cells[KAFKA_SUMMARY_GROUP] = kafka_cell_string(finding->group);
        cells[KAFKA_SUMMARY_FIRST_TIME] =
            kafka_cell_if(evidence->first.frame != 0, kafka_cell_time(&evidence->first.time));
        cells[KAFKA_SUMMARY_LAST_TIME] =
            kafka_cell_if(evidence->last.frame != 0, kafka_cell_time(&evidence->last.time));
        cells[KAFKA_SUMMARY_SEVERITY] = kafka_cell_string(kafka_finding_severity_name(finding->severity));
        cells[KAFKA_SUMMARY_KIND] = kafka_cell_string(kafka_finding_types[finding->kind].name);
        cells[KAFKA_SUMMARY_TITLE] = kafka_cell_string(finding->title);
    }
}

/*
 * Sets the capture's first time, last time and duration, and returns the duration in nanoseconds, or 0. Without a
 * filter, the period includes TCP segments, so that time in which no broker responded is part of it.
 */
static int64_t set_period(const struct kafka_table_run *run, const struct kafka_history *history,
                          struct subject *capture)
{
    const struct summary *summary = run->state;
    nstime_t first = summary->first;
    nstime_t last = summary->last;

    if (history != NULL && history->tcp->has_segments && run->arguments.filter == NULL) {
        extend_period(&first, &last, &history->tcp->first_time, &history->tcp->last_time);
    }
    if (nstime_is_unset(&first)) {
        return 0;
    }
    int64_t duration = MAX(kafka_time_between(&first, &last), 0);
    capture->cells[KAFKA_SUMMARY_FIRST_TIME] = kafka_cell_time(&first);
    capture->cells[KAFKA_SUMMARY_LAST_TIME] = kafka_cell_time(&last);
    capture->cells[KAFKA_SUMMARY_DURATION] = kafka_cell_nanoseconds(duration);
    return duration;
}

static int compare_counts(int64_t one, int64_t other)
{
    return (one < other) - (one > other);
}

/* Sorts the summary's rows: brokers that Metadata no longer lists, then by descending lag, records and requests. */
static int compare_subjects(const void *one, const void *other)
{
    const struct kafka_cell *a = (*(struct subject *const *)one)->cells;
    const struct kafka_cell *b = (*(struct subject *const *)other)->cells;
    int order = compare_counts(a[KAFKA_SUMMARY_NOT_IN_METADATA].integer, b[KAFKA_SUMMARY_NOT_IN_METADATA].integer);

    if (order == 0) {
        order = compare_counts(a[KAFKA_SUMMARY_END_LAG].integer, b[KAFKA_SUMMARY_END_LAG].integer);
    }
    if (order == 0) {
        order = compare_counts(kafka_add64(a[KAFKA_SUMMARY_PRODUCED].integer, a[KAFKA_SUMMARY_CONSUMED].integer),
                               kafka_add64(b[KAFKA_SUMMARY_PRODUCED].integer, b[KAFKA_SUMMARY_CONSUMED].integer));
    }
    if (order == 0) {
        order = compare_counts(a[KAFKA_SUMMARY_REQUESTS].integer, b[KAFKA_SUMMARY_REQUESTS].integer);
    }
    if (order == 0) {
        order = compare_counts(b[KAFKA_SUMMARY_BROKER].integer, a[KAFKA_SUMMARY_BROKER].integer);
    }
    return order;
}

static void add_section(struct kafka_table_run *run, enum section section, int64_t duration)
{
    const struct summary *summary = run->state;
    GPtrArray *subjects = g_ptr_array_new();

    for (void *each = NULL; (each = kafka_lru_next(summary->subjects[section], each)) != NULL;) {
        g_ptr_array_add(subjects, each);
    }
    if (section != PRODUCER && section != CONSUMER && section != PATH && section != FINDING) {
        g_ptr_array_sort(subjects, compare_subjects);
    }
    for (unsigned i = 0; i < subjects->len; i++) {
        struct kafka_cell *cells = ((struct subject *)subjects->pdata[i])->cells;
        cells[KAFKA_SUMMARY_SECTION] = kafka_cell_string(section_names[section]);
        cells[KAFKA_SUMMARY_REQUEST_RATE] = kafka_cell_rate(cells[KAFKA_SUMMARY_REQUESTS], duration);
        cells[KAFKA_SUMMARY_PRODUCE_RATE] = kafka_cell_rate(cells[KAFKA_SUMMARY_PRODUCED], duration);
        cells[KAFKA_SUMMARY_CONSUME_RATE] = kafka_cell_rate(cells[KAFKA_SUMMARY_CONSUMED], duration);
        if (section != CLUSTER || cells[KAFKA_SUMMARY_CLUSTER_ID].type != KAFKA_CELL_NULL) {
            kafka_run_add_row(run, cells);
        }
    }
    g_ptr_array_unref(subjects);
}

static void finish(struct kafka_table_run *run)
{
    const struct kafka_history *history = kafka_table_history();
    struct subject *capture = get_subject(run, CAPTURE, (struct kafka_key){0});
    int64_t duration = set_period(run, history, capture);
    struct kafka_elements measured = {0};

    add_traffic(capture, &(struct traffic){0});
    if (history != NULL && run->arguments.filter == NULL) {
        collect_connections(run, history);
    }
    if (history != NULL) {
        collect_brokers(run, history->model, capture);
        collect_clients(run);
        collect_records(run, capture);
        complete_groups(run, history);
    }
    collect_findings(run, capture, &measured);
    for (enum section section = CAPTURE; section < SECTIONS; section++) {
        add_section(run, section, duration);
    }
    if (run->writer->format == &kafka_text_format) {
        kafka_summary_write_text(run, kafka_findings_result(run->parts[PART_FINDINGS]));
    }
    kafka_elements_clear(&measured);
}

static void init(struct kafka_table_run *run)
{
    struct summary *summary = run->state;

    for (enum section section = CAPTURE; section < SECTIONS; section++) {
        summary->subjects[section] = kafka_lru_new_totals(run->scope, sizeof(struct subject));
    }
    summary->brokers = kafka_lru_new_totals(run->scope, sizeof(struct traffic));
    summary->counted = kafka_lru_new_totals(run->scope, 0);
    nstime_set_unset(&summary->first);
    nstime_set_unset(&summary->last);
}

const struct kafka_table kafka_summary_table = {
    .name = "kafka,summary",
    .title = "Summary",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .line_width = 120,
    .parts = parts,
    .state_size = sizeof(struct summary),
    .init = init,
    .on_message = on_message,
    .finish = finish,
};
