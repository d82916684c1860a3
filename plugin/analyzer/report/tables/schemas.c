/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "payload/baseline.h"
#include "analyzer/report/decode.h"

#define MAX_ROWS 100000 /* random bytes can look like any number of schema IDs */

/* The columns before COLUMN_RECORDS identify a row and determine the order. */
enum {
    COLUMN_TOPIC,
    COLUMN_PART,
    COLUMN_FORMAT,
    COLUMN_FRAMING,
    COLUMN_SCHEMA_ID,
    COLUMN_SCHEMA_GUID,
    COLUMN_INFERRED,
    COLUMN_TYPE,
    COLUMN_GUESSED,
    COLUMN_PROBLEM,
    COLUMN_API,
    COLUMN_CLIENT_ID,
    COLUMN_CLIENT_ADDRESS,
    COLUMN_RECORDS,
    COLUMN_PARTITION,
    COLUMN_OFFSET,
    COLUMN_FRAME,
    COLUMN_DETAIL,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PART] = {"part", KAFKA_CELL_STRING, "Part of the record: key or value", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FORMAT] = {"format", KAFKA_CELL_STRING, "Format, such as avro or string; bytes if unknown",
                       .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FRAMING] = {"framing", KAFKA_CELL_STRING, "How the schema is identified, such as confluent, glue or none",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_SCHEMA_ID] = {"schema_id", KAFKA_CELL_INTEGER, "Schema ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_SCHEMA_GUID] = {"schema_guid", KAFKA_CELL_STRING, "Schema GUID or Avro fingerprint",
                            .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_INFERRED] = {"inferred", KAFKA_CELL_BOOLEAN, "No schema confirms that the first bytes are a schema ID",
                         .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_TYPE] = {"type", KAFKA_CELL_STRING, "Avro record or Protobuf message type", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_GUESSED] = {"guessed", KAFKA_CELL_BOOLEAN, "The schema or type is a guess", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_PROBLEM] =
        {"problem", KAFKA_CELL_STRING,
         "unframed, unknown_id or mismatch for a poison pill; bad_schema or limit if the data was not checked",
         .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name; only with Produce is the client the sender",
                    .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_IF_NOTABLE, .text_width = 20},
    [COLUMN_CLIENT_ADDRESS] = {"client_address", KAFKA_CELL_STRING, "IP address of the client",
                               .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_RECORDS] = {"count", KAFKA_CELL_INTEGER, "Records of any status, including retries and repeated fetches",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition of the first record", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_OFFSET] = {"first_offset", KAFKA_CELL_INTEGER,
                       "Offset of the first record that has one; for produced records, known only with -2",
                       .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FRAME] = {"first_frame", KAFKA_CELL_INTEGER, "Frame of that record", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_DETAIL] = {"detail", KAFKA_CELL_STRING, "The error or guess for that record", .text = KAFKA_SHOW_NEVER},
};

enum { OPTION_FOLLOWERS };

static const struct kafka_option options[] = {[OPTION_FOLLOWERS] = KAFKA_FOLLOWERS_OPTION};

static const char *const problem_names[] = {
    [KAFKA_PAYLOAD_BAD_SCHEMA] = "bad_schema", [KAFKA_PAYLOAD_LIMIT] = "limit",
    [KAFKA_PAYLOAD_UNFRAMED] = "unframed",     [KAFKA_PAYLOAD_UNKNOWN_ID] = "unknown_id",
    [KAFKA_PAYLOAD_MISMATCH] = "mismatch",
};

struct group {
    struct kafka_cell *row;
    uint64_t sequence; /* orders the first records, even within a frame */
    /* Cleared once the row has also been checked against the topic's later records. */
    const struct kafka_payload_baseline *baseline;
    enum kafka_payload_shape shape;
};

struct schemas {
    GTree *groups; /* each is its own key; they belong to the run's scope */
    uint64_t sequence;
    uint64_t omitted;
    struct kafka_decoder decoder;
    const struct kafka_tapped *message;
    const struct kafka_entries *entries;
    struct kafka_cell row[COLUMN_COUNT]; /* of the current record */
};

static int compare_cells(const struct kafka_cell *a, const struct kafka_cell *b)
{
    if (a->type != b->type || a->type == KAFKA_CELL_NULL) {
        return (int)a->type - (int)b->type;
    }
    if (a->type == KAFKA_CELL_TOPIC) {
        return strcmp(a->topic->text, b->topic->text);
    }
    if (a->type == KAFKA_CELL_STRING) {
        int order = memcmp(a->data, b->data, MIN(a->length, b->length));
        return order != 0 ? order : (int)a->length - (int)b->length;
    }
    return (a->integer > b->integer) - (a->integer < b->integer);
}

static int compare_groups(const void *a, const void *b)
{
    const struct group *left = a;
    const struct group *right = b;
    int order = (int)left->shape - (int)right->shape;

    for (size_t i = 0; i < COLUMN_RECORDS && order == 0; i++) {
        order = compare_cells(&left->row[i], &right->row[i]);
    }
    return order;
}

/* A record with an offset is a better example than an earlier attempt that failed. */
static bool is_better_example(const struct group *a, const struct group *b)
{
    bool has_offset = a->row[COLUMN_OFFSET].type != KAFKA_CELL_NULL;

    return a->row[COLUMN_OFFSET].type != b->row[COLUMN_OFFSET].type ? has_offset : a->sequence < b->sequence;
}

static void add_group(struct kafka_table_run *run, struct group *group, bool is_temporary)
{
    struct schemas *schemas = run->state;
    struct group *total = g_tree_lookup(schemas->groups, group);

    if (total == NULL && g_tree_nnodes(schemas->groups) == MAX_ROWS) {
        schemas->omitted++;
        return;
    }
    int64_t count = group->row[COLUMN_RECORDS].integer + (total != NULL ? total->row[COLUMN_RECORDS].integer : 0);
    if (total == NULL || is_better_example(group, total)) {
        total = group;
        if (is_temporary) {
            total = wmem_memdup(run->scope, group, sizeof *group);
            total->row = kafka_row_copy(run->scope, &run->texts, group->row, COLUMN_COUNT);
        }
        g_tree_replace(schemas->groups, total, total);
    }
    total->row[COLUMN_RECORDS].integer = count;
}

static void count_part(struct kafka_table_run *run, const struct kafka_data_record *record,
                       enum kafka_payload_part part)
{
    struct schemas *schemas = run->state;
    const struct kafka_payload *payload = &schemas->decoder.payload;
    struct kafka_cell *row = schemas->row;

    if (!kafka_decoder_resolve(&schemas->decoder, record, part, NULL)) {
        return;
    }
    row[COLUMN_PART] = kafka_cell_string(part == KAFKA_PART_KEY ? "key" : "value");
    row[COLUMN_FORMAT] = kafka_cell_string(kafka_payload_format_name(payload->format));
    row[COLUMN_FRAMING] = kafka_cell_string(kafka_framing_name(payload->framing.kind));
    row[COLUMN_SCHEMA_ID] = kafka_cell_nonnegative(payload->framing.id);
    row[COLUMN_SCHEMA_GUID] = kafka_decoder_guid(&schemas->decoder);
    row[COLUMN_INFERRED] = kafka_cell_boolean(payload->is_id_inferred);
    row[COLUMN_TYPE] = kafka_cell_string(payload->type_name);
    row[COLUMN_GUESSED] = kafka_cell_boolean(payload->guess != NULL);
    row[COLUMN_PROBLEM] = kafka_cell_string(problem_names[payload->problem]);
    row[COLUMN_DETAIL] = kafka_cell_string(payload->error != NULL ? payload->error : payload->guess);
    add_group(run, &(struct group){row, schemas->sequence++, payload->baseline, payload->shape}, true);
}

static void on_record(void *context, const struct kafka_data_record *record)
{
    struct kafka_table_run *run = context;
    struct schemas *schemas = run->state;

    schemas->row[COLUMN_OFFSET] = kafka_cell_nonnegative(kafka_entries_offset(schemas->entries, record));
    count_part(run, record, KAFKA_PART_KEY);
    count_part(run, record, KAFKA_PART_VALUE);
}

static void on_entry(void *context, struct kafka_entries *entries)
{
    struct kafka_table_run *run = context;
    struct schemas *schemas = run->state;

    schemas->entries = entries;
    kafka_scan_records(schemas->message, entries, on_record, run);
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct schemas *schemas = run->state;
    struct kafka_cell *row = schemas->row;
    wmem_array_t *sets = kafka_scan_sets(message);

    schemas->message = message;
    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(sets, i);
        if (set->is_replication && run->options[OPTION_FOLLOWERS].number == 0) {
            continue;
        }
        row[COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic(set->partition->topic));
        row[COLUMN_API] = kafka_cell_api(message);
        row[COLUMN_CLIENT_ID] = kafka_cell_client_id(message);
        row[COLUMN_CLIENT_ADDRESS] =
            kafka_cell_string(message->stored == NULL ? kafka_client_address(message->decoded->sender->client) : NULL);
        row[COLUMN_RECORDS] = kafka_cell_integer(1);
        row[COLUMN_PARTITION] = kafka_cell_nonnegative(set->ref.partition);
        row[COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num);
        kafka_decoder_begin(&schemas->decoder, message, set);
        kafka_scan_entries(&run->scan, message, set, on_entry, run);
    }
}

static gboolean revise_group(void *key _U_, void *value, void *run)
{
    struct group *group = value;
    struct kafka_cell *row = group->row;
    enum kafka_payload_problem problem = kafka_baseline_classify(group->baseline, group->shape);

    if (problem != KAFKA_PAYLOAD_OK) {
        row[COLUMN_PROBLEM] = kafka_cell_string(problem_names[problem]);
    }
    if (kafka_topic_inferred_frame(row[COLUMN_TOPIC].topic) == 0) {
        row[COLUMN_TOPIC] = kafka_cell_topic(kafka_use_topic_name(row[COLUMN_TOPIC].topic));
    }
    group->baseline = NULL;
    group->shape = KAFKA_SHAPE_NONE;
    add_group(run, group, false);
    return FALSE;
}

/* Applies the baselines and topic names from later packets, and merges the groups that become equal. */
static void revise_groups(struct kafka_table_run *run)
{
    struct schemas *schemas = run->state;
    GTree *groups = schemas->groups;

    schemas->groups = g_tree_new(compare_groups);
    g_tree_foreach(groups, revise_group, run);
    g_tree_destroy(groups);
}

static gboolean add_row(void *key _U_, void *value, void *run)
{
    const struct group *group = value;

    kafka_run_add_row(run, group->row);
    return FALSE;
}

static void finish(struct kafka_table_run *run)
{
    struct schemas *schemas = run->state;

    revise_groups(run);
    g_tree_foreach(schemas->groups, add_row, run);
    kafka_decoder_warn(&schemas->decoder, &run->warnings);
    KAFKA_WARN(&run->warnings, "row-limit", "{count} keys and values did not fit in " G_STRINGIFY(MAX_ROWS) " rows",
               "add a filter", .count = schemas->omitted, .unit = "payloads");
}

static void init(struct kafka_table_run *run)
{
    struct schemas *schemas = run->state;

    schemas->groups = g_tree_new(compare_groups);
}

static void clear(struct kafka_table_run *run)
{
    struct schemas *schemas = run->state;

    g_tree_destroy(schemas->groups);
}

const struct kafka_table kafka_schemas_table = {
    .name = "kafka,schemas",
    .title = "Schemas",
    .topic_column = "topic",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .reads_records = true,
    .supports_log_files = true,
    .state_size = sizeof(struct schemas),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
