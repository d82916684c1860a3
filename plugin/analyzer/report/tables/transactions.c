/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "containers/hash.h"
#include "history/group/offsets.h"
#include "history/produce/transaction.h"
#include "history/records/log_transactions.h"
#include "analyzer/measure/totals.h"

enum {
    COLUMN_TRANSACTIONAL_ID,
    COLUMN_PRODUCER_ID,
    COLUMN_EPOCH,
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_END_FRAME,
    COLUMN_OUTCOME,
    COLUMN_PARTIAL,
    COLUMN_DURATION,
    COLUMN_REQUESTS,
    COLUMN_RECORDS,
    COLUMN_FAILED,
    COLUMN_UNACKNOWLEDGED,
    COLUMN_FIRST_OFFSET,
    COLUMN_MARKER_OFFSET,
    COLUMN_PARTITIONS,
    COLUMN_OFFSETS,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_TRANSACTIONAL_ID] = {"transactional_id", KAFKA_CELL_STRING, "Transactional ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PRODUCER_ID] = {"producer_id", KAFKA_CELL_INTEGER, "Producer ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_EPOCH] = {"epoch", KAFKA_CELL_INTEGER, "Producer epoch", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame of the first request", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_ALWAYS),
    [COLUMN_END_FRAME] = {"end_frame", KAFKA_CELL_INTEGER, "Frame of the request that ended the transaction",
                          .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_OUTCOME] = {"outcome", KAFKA_CELL_STRING,
                        "COMMIT or ABORT, with _REQUESTED or _REJECTED unless confirmed; OPEN in a log file",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_PARTIAL] = {"partial", KAFKA_CELL_BOOLEAN, "May have begun before the capture; null in a log file",
                        .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_DURATION] = {"duration", KAFKA_CELL_SECONDS, "Time until the response to the final request",
                         .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_REQUESTS] = {"requests", KAFKA_CELL_INTEGER, "Number of requests", .text = KAFKA_SHOW_NEVER},
    [COLUMN_RECORDS] = {"records", KAFKA_CELL_INTEGER, "Records acknowledged or stored, counting retries once",
                        .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FAILED] = {"failed", KAFKA_CELL_INTEGER, "Records that got an error, counting each attempt",
                       .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_UNACKNOWLEDGED] = {"unacknowledged", KAFKA_CELL_INTEGER, "Records whose response is not in the capture",
                               .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_FIRST_OFFSET] = {"first_offset", KAFKA_CELL_INTEGER,
                             "In a log file: offset of the transaction's first batch in that file",
                             .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_MARKER_OFFSET] = {"marker_offset", KAFKA_CELL_INTEGER,
                              "In a log file: offset of the commit or abort marker", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_PARTITIONS] = {"partitions", KAFKA_CELL_STRINGS, "Partitions in the transaction",
                           .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_OFFSETS] = {"offsets", KAFKA_CELL_STRINGS, "Consumer offsets committed in the transaction",
                        .text = KAFKA_SHOW_NEVER},
};

/* One transaction, either from a capture or from a log file. */
struct row {
    const struct kafka_transaction *captured;
    const struct kafka_log_transaction *logged;
    nstime_t first_time; /* in a log file: time of the first batch */
    int64_t requests;
    struct kafka_totals totals;
    struct kafka_elements partitions;
    struct kafka_elements offsets;
    bool is_added;
};

struct transactions {
    wmem_allocator_t *scope;
    GPtrArray *rows;   /* struct row, in order of first appearance */
    GHashTable *index; /* transaction → struct row */
};

static void free_row(void *data)
{
    struct row *row = data;

    kafka_elements_clear(&row->partitions);
    kafka_elements_clear(&row->offsets);
    g_free(row);
}

static struct row *ensure_row(const struct transactions *transactions, const void *transaction)
{
    struct row *row = g_hash_table_lookup(transactions->index, transaction);

    if (row == NULL) {
        row = g_new0(struct row, 1);
        kafka_totals_init(&row->totals, transactions->scope);
        g_ptr_array_add(transactions->rows, row);
        g_hash_table_insert(transactions->index, (void *)transaction, row);
    }
    return row;
}

static void add_partition(struct row *row, const struct kafka_partition_ref *ref)
{
    const struct kafka_topic *topic = kafka_table_topic_of(&ref->topic);

    if (topic != NULL) {
        kafka_elements_add(&row->partitions, topic, " %d", ref->partition);
    }
}

static void on_partition_leaf(void *row, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    if (leaf->field->meaning == KAFKA_MEANING_PARTITION) {
        add_partition(row, ref);
    }
}

static void add_entry(void *totals, struct kafka_entries *entries)
{
    kafka_totals_add_entry(totals, entries, false, NULL, NULL);
}

static void add_contents(struct kafka_table_run *run, const struct kafka_tapped *message, struct row *row)
{
    wmem_array_t *sets = kafka_scan_sets(message);
    struct kafka_body body;

    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(sets, i);
        add_partition(row, &set->ref);
        kafka_totals_add_set(&row->totals, message->decoded, set);
        kafka_scan_entries(&run->scan, message, set, add_entry, &row->totals);
    }
    if (kafka_tapped_api_key(message) == KAFKA_API_ADD_PARTITIONS_TO_TXN && kafka_tapped_body(message, &body)) {
        (void)kafka_walk_partitions(&body, on_partition_leaf, row);
    }
}

static void ignore_entry(void *context _U_, struct kafka_entries *entries _U_)
{
}

static void on_chunk(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    const struct kafka_log_transaction *logged = kafka_log_transactions_find(message->history, message->pinfo->num);

    if (logged == NULL) {
        /* A corrupt batch is worth a warning, since it may have been transactional. */
        kafka_scan_entries(&run->scan, message, wmem_array_index(message->sets, 0), ignore_entry, NULL);
        return;
    }
    struct row *row = ensure_row(run->state, logged);
    if (row->logged == NULL) {
        row->logged = logged;
        row->first_time = message->pinfo->abs_ts;
    }
    add_contents(run, message, row);
}

static const char *outcome_of(const struct kafka_transaction *transaction)
{
    bool commits = kafka_transaction_commits(transaction);

    if (!kafka_transaction_has_ended(transaction) || transaction->is_outcome_unknown) {
        return NULL;
    }
    if (kafka_transaction_is_complete(transaction)) {
        return commits ? "COMMIT" : "ABORT";
    }
    if (transaction->is_rejected) {
        return commits ? "COMMIT_REJECTED" : "ABORT_REJECTED";
    }
    return commits ? "COMMIT_REQUESTED" : "ABORT_REQUESTED";
}

static void set_captured(struct kafka_cell *cells, struct row *row)
{
    const struct kafka_transaction *transaction = row->captured;

    for (uint32_t i = 0; i < kafka_list_count(transaction->offsets); i++) {
        const struct kafka_group_offset *offset = wmem_array_index(transaction->offsets, i);
        kafka_elements_add(&row->offsets, kafka_table_topic(offset->partition->topic), " %d at %" PRId64,
                           offset->partition->index, offset->offset);
    }
    cells[COLUMN_TRANSACTIONAL_ID] = kafka_cell_string(transaction->history->id);
    cells[COLUMN_PRODUCER_ID] = kafka_cell_nonnegative(transaction->producer_id);
    cells[COLUMN_EPOCH] = kafka_cell_nonnegative(transaction->epoch);
    cells[COLUMN_FRAME] = kafka_cell_integer(transaction->first_frame);
    cells[COLUMN_TIME] = kafka_cell_time(&transaction->first_time);
    cells[COLUMN_END_FRAME] = kafka_cell_if(transaction->end_frame != 0, kafka_cell_integer(transaction->end_frame));
    cells[COLUMN_OUTCOME] = kafka_cell_string(outcome_of(transaction));
    cells[COLUMN_PARTIAL] = kafka_cell_boolean(transaction->is_partial);
    cells[COLUMN_DURATION] = kafka_cell_if(!transaction->is_partial, kafka_cell_seconds(&transaction->duration));
    cells[COLUMN_REQUESTS] = kafka_cell_integer(row->requests);
    cells[COLUMN_OFFSETS] = kafka_cell_strings(&row->offsets);
}

static void set_logged(struct kafka_cell *cells, const struct row *row)
{
    static const char *const outcomes[] = {[KAFKA_LOG_OPEN] = "OPEN",
                                           [KAFKA_LOG_COMMITTED] = "COMMIT",
                                           [KAFKA_LOG_ABORTED] = "ABORT",
                                           [KAFKA_LOG_UNKNOWN] = NULL};
    const struct kafka_log_transaction *transaction = row->logged;

    cells[COLUMN_PRODUCER_ID] = kafka_cell_nonnegative(transaction->key.producer_id);
    cells[COLUMN_EPOCH] = kafka_cell_nonnegative(transaction->epoch);
    cells[COLUMN_FRAME] = kafka_cell_integer(transaction->first_frame);
    cells[COLUMN_TIME] = kafka_cell_time(&row->first_time);
    cells[COLUMN_END_FRAME] = kafka_cell_if(transaction->end_frame != 0, kafka_cell_integer(transaction->end_frame));
    cells[COLUMN_OUTCOME] = kafka_cell_string(outcomes[transaction->outcome]);
    cells[COLUMN_FIRST_OFFSET] = kafka_cell_nonnegative(transaction->first_offset);
    cells[COLUMN_MARKER_OFFSET] = kafka_cell_nonnegative(transaction->marker_offset);
}

static void add_row(void *data, void *context)
{
    struct kafka_table_run *run = context;
    struct row *row = data;
    struct kafka_cell cells[COLUMN_COUNT] = {[COLUMN_PARTITIONS] = kafka_cell_strings(&row->partitions)};

    /* InitProducerId alone starts no transaction. */
    if (row->is_added || (row->logged == NULL && row->captured->first_frame == 0)) {
        return;
    }
    struct kafka_totals totals;
    kafka_totals_init(&totals, run->scope);
    kafka_totals_merge(&totals, kafka_table_history(), &row->totals);
    cells[COLUMN_RECORDS] = kafka_cell_integer(kafka_totals_records(&totals) + totals.records[KAFKA_STATUS_ABORTED]);
    if (row->logged != NULL) {
        set_logged(cells, row);
    } else {
        set_captured(cells, row);
        cells[COLUMN_FAILED] = kafka_cell_integer(totals.records[KAFKA_STATUS_FAILED]);
        cells[COLUMN_UNACKNOWLEDGED] = kafka_cell_integer(totals.records[KAFKA_STATUS_UNACKNOWLEDGED]);
    }
    kafka_run_add_row(run, cells);
    row->is_added = true;
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    const struct transactions *transactions = run->state;
    wmem_array_t *refs = kafka_tapped_state(message)->transactions.all;

    if (message->stored != NULL) {
        on_chunk(run, message);
    }
    for (uint32_t i = 0; i < kafka_list_count(refs); i++) {
        const struct kafka_transaction *captured = *(struct kafka_transaction **)wmem_array_index(refs, i);
        if (message->pdu->kind == KAFKA_PDU_REQUEST) {
            struct row *row = ensure_row(transactions, captured);
            row->captured = captured;
            row->requests++;
            /* Only requests between brokers combine transactions, and they repeat what the producers sent. */
            if (kafka_list_count(refs) == 1) {
                add_contents(run, message, row);
            }
        } else if (run->is_live && kafka_transaction_is_complete(captured) &&
                   g_hash_table_contains(transactions->index, captured)) {
            add_row(ensure_row(transactions, captured), run);
        }
    }
}

static void finish(struct kafka_table_run *run)
{
    const struct transactions *transactions = run->state;

    g_ptr_array_foreach(transactions->rows, add_row, run);
}

static void init(struct kafka_table_run *run)
{
    struct transactions *transactions = run->state;

    transactions->scope = run->scope;
    transactions->rows = g_ptr_array_new_with_free_func(free_row);
    transactions->index = g_hash_table_new(kafka_direct_hash, g_direct_equal);
}

static void clear(struct kafka_table_run *run)
{
    struct transactions *transactions = run->state;

    g_ptr_array_unref(transactions->rows);
    g_hash_table_destroy(transactions->index);
}

const struct kafka_table kafka_transactions_table = {
    .name = "kafka,transactions",
    .title = "Transactions",
    .topic_column = "partitions",
    .columns = columns,
    .column_count = array_length(columns),
    .reads_records = true,
    .supports_log_files = true,
    .lists_events = true,
    .state_size = sizeof(struct transactions),
    .init = init,
    .on_message = on_message,
    .finish = finish,
    .clear = clear,
};
