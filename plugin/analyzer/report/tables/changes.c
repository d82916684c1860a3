/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "history/cluster/auto_create.h"
#include "containers/hash.h"
#include "analyzer/findings/lru.h"
#include "history/unconfirmed.h"
#include "history/forwarded.h"
#include "history/group/offsets.h"
#include "containers/list.h"
#include "history/exchange_state.h"
#include "analyzer/report/tables/resources.h"

/* Microseconds within which a consumer that has committed is expected to fetch. */
#define FETCH_WAIT 5000000

/* Commits of a partition on one connection that make a routine. */
#define MIN_ROUTINE_COMMITS 3

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_API,
    COLUMN_RESOURCES,
    COLUMN_RESULT,
    COLUMN_ERROR,
    COLUMN_USER,
    COLUMN_CLIENT_ID,
    COLUMN_ADDRESS,
    COLUMN_FORWARDED,
    COLUMN_ASSUMED,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame of the request, or of a response that implies the change",
                      .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_IF_ROOM),
    [COLUMN_API] = {"api", KAFKA_CELL_STRING, "API name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_RESOURCES] = {"resources", KAFKA_CELL_STRINGS, "What is changed; never config values or secrets",
                          .text = KAFKA_SHOW_ALWAYS, .text_width = 44},
    [COLUMN_RESULT] = {"result", KAFKA_CELL_STRING, "succeeded, failed, partly failed or no response",
                       .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_ERROR] = {"error", KAFKA_CELL_STRING, "First error in the response", .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_USER] = {"user", KAFKA_CELL_STRING, "SASL user name, or the principal of a forwarded request",
                     .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_ALWAYS, .text_width = 20},
    [COLUMN_ADDRESS] = {"address", KAFKA_CELL_STRING, "IP address of the client", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_FORWARDED] = KAFKA_FORWARDED_COLUMN,
    [COLUMN_ASSUMED] = KAFKA_ASSUMED_COLUMN,
};

struct change {
    struct kafka_cell *row;
    struct kafka_elements resources;
    const struct kafka_client *committer; /* if this is an OffsetCommit, otherwise NULL */
    struct kafka_key series;              /* its connection and group */
    bool is_rewind;                       /* it moved an offset back */
    const struct kafka_pdu *pdu;
    bool is_done; /* it has a row, or needs none */
};

struct changes {
    GPtrArray *all;           /* struct change */
    GHashTable *pending;      /* struct kafka_exchange → struct change */
    GHashTable *consumers;    /* set of the struct kafka_client that fetch */
    GQueue commits;           /* in a live run: the answered struct change whose client may yet fetch */
    struct kafka_lru *series; /* connection, group and partition → unsigned number of commits that did not rewind */
    uint64_t repeated;        /* commits that were omitted for that reason */
    uint64_t undecided;       /* see is_undecided() */
};

/* Returns whether an API always modifies the cluster on behalf of an operator. */
static bool is_administrative(int16_t api_key)
{
    switch (api_key) {
    case KAFKA_API_CREATE_TOPICS:
    case KAFKA_API_DELETE_TOPICS:
    case KAFKA_API_DELETE_RECORDS:
    case KAFKA_API_CREATE_PARTITIONS:
    case KAFKA_API_ALTER_PARTITION_REASSIGNMENTS:
    case KAFKA_API_ELECT_LEADERS:
    case KAFKA_API_ALTER_CONFIGS:
    case KAFKA_API_INCREMENTAL_ALTER_CONFIGS:
    case KAFKA_API_CREATE_ACLS:
    case KAFKA_API_DELETE_ACLS:
    case KAFKA_API_ALTER_CLIENT_QUOTAS:
    case KAFKA_API_ALTER_USER_SCRAM_CREDENTIALS:
    case KAFKA_API_CREATE_DELEGATION_TOKEN:
    case KAFKA_API_RENEW_DELEGATION_TOKEN:
    case KAFKA_API_EXPIRE_DELEGATION_TOKEN:
    case KAFKA_API_DELETE_GROUPS:
    case KAFKA_API_OFFSET_DELETE:
    case KAFKA_API_ALTER_SHARE_GROUP_OFFSETS:
    case KAFKA_API_DELETE_SHARE_GROUP_OFFSETS:
    case KAFKA_API_ALTER_REPLICA_LOG_DIRS:
    case KAFKA_API_ADD_RAFT_VOTER:
    case KAFKA_API_REMOVE_RAFT_VOTER:
    case KAFKA_API_UNREGISTER_BROKER:
    case KAFKA_API_UNREGISTER_CONTROLLER:
    case KAFKA_API_UPDATE_FEATURES:
        return true;
    default:
        return false;
    }
}

/* Operators also use some APIs that are routine for group members and brokers. */
static bool is_change(const struct kafka_tapped *request, int16_t api_key)
{
    if (api_key == KAFKA_API_OFFSET_COMMIT) {
        return kafka_identity_name(request, KAFKA_IDENTITY_MEMBER_ID) == NULL;
    }
    if (api_key == KAFKA_API_LEAVE_GROUP) {
        const struct kafka_member_event *last = kafka_tapped_state(request)->member_event;
        return last != NULL && last->is_removal;
    }
    if (api_key == KAFKA_API_WRITE_TXN_MARKERS) { /* aborts a hanging transaction (KIP-664) */
        const char *client_id = kafka_identity_name(request, KAFKA_IDENTITY_CLIENT_ID);
        return client_id == NULL || !g_str_has_suffix(client_id, "-txn-marker-sender");
    }
    return is_administrative(api_key);
}

/* Returns whether a request may look like a change only because the ID that would make it routine was truncated. */
static bool is_undecided(const struct kafka_tapped *request, int16_t api_key)
{
    if (request->bytes.captured >= request->bytes.limit) {
        return false;
    }
    if (api_key == KAFKA_API_OFFSET_COMMIT) {
        return kafka_tapped_state(request)->commits == NULL; /* the offsets follow the member ID */
    }
    return api_key == KAFKA_API_WRITE_TXN_MARKERS && kafka_identity_name(request, KAFKA_IDENTITY_CLIENT_ID) == NULL;
}

static void set_original_sender(struct kafka_cell *row, const struct kafka_tapped *message,
                                const struct kafka_forwarded *forwarded)
{
    row[COLUMN_API] = kafka_cell_string(kafka_api_text(forwarded->api_key));
    row[COLUMN_USER] = kafka_cell_name(message, forwarded->principal);
    row[COLUMN_CLIENT_ID] = kafka_cell_name(message, forwarded->identity->names[KAFKA_IDENTITY_CLIENT_ID]);
    row[COLUMN_ADDRESS] = kafka_cell_string(kafka_format_address(message->pinfo->pool, &forwarded->client));
}

/* Stores a change without a result, and takes ownership of `resources`. */
static struct change *add_change(struct kafka_table_run *run, const struct kafka_tapped *message,
                                 struct kafka_elements resources)
{
    struct changes *changes = run->state;
    const struct kafka_forwarded *forwarded = kafka_tapped_state(message)->forwarded;
    struct change *change = wmem_new(run->scope, struct change);
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num),
        [COLUMN_TIME] = kafka_cell_time(&message->pinfo->abs_ts),
        [COLUMN_API] = kafka_cell_api(message),
        [COLUMN_USER] = kafka_cell_string(kafka_identity_name(message, KAFKA_IDENTITY_USER)),
        [COLUMN_CLIENT_ID] = kafka_cell_client_id(message),
        [COLUMN_ADDRESS] = kafka_cell_string(kafka_client_address(message->decoded->sender->client)),
        [COLUMN_FORWARDED] = kafka_cell_boolean(forwarded != NULL),
        [COLUMN_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message)),
    };

    if (forwarded != NULL) {
        set_original_sender(row, message, forwarded);
    }
    *change = (struct change){
        .row = kafka_row_copy(run->scope, &run->texts, row, COLUMN_COUNT), .resources = resources, .pdu = message->pdu};
    if (kafka_tapped_api_key(message) == KAFKA_API_OFFSET_COMMIT) {
        change->committer = message->decoded->sender->client;
        change->series = (struct kafka_key){.object = message->connection, .group = message->decoded->sender->group};
    }
    g_ptr_array_add(changes->all, change);
    return change;
}

static void on_request(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct changes *changes = run->state;
    struct kafka_exchange *exchange = message->pdu->exchange;
    const struct kafka_forwarded *forwarded = kafka_tapped_state(message)->forwarded;
    int16_t api_key = (int16_t)(forwarded != NULL ? forwarded->api_key : exchange->api_key);
    struct kafka_elements resources = {0};
    struct kafka_body body;

    if (api_key == KAFKA_API_FETCH) {
        g_hash_table_add(changes->consumers, message->decoded->sender->client);
    }
    if (!is_change(message, api_key)) {
        return;
    }
    if (is_undecided(message, api_key)) {
        changes->undecided++;
        return;
    }
    bool is_readable =
        kafka_tapped_body(message, &body) && (forwarded == NULL || kafka_forwarded_find_request(&body, &body));
    if (!is_readable || kafka_resources_list(&resources, message, api_key, &body)) {
        g_hash_table_insert(changes->pending, exchange, add_change(run, message, resources));
    } else {
        kafka_elements_clear(&resources);
    }
}

static void keep_first_error(void *context, const struct kafka_response_error *error)
{
    struct kafka_cell *cell = context;

    if (cell->type == KAFKA_CELL_NULL) {
        *cell = kafka_cell_error(error->code);
    }
}

static void set_result(struct change *change, const struct kafka_tapped *response)
{
    const struct kafka_response_errors totals =
        kafka_tapped_errors(response, keep_first_error, &change->row[COLUMN_ERROR]);

    if (totals.failed > 0 && totals.succeeded > 0) {
        change->row[COLUMN_RESULT] = kafka_cell_string("partly failed");
    } else if (totals.is_complete) {
        change->row[COLUMN_RESULT] = kafka_cell_string(totals.failed > 0 ? "failed" : "succeeded");
    }
    kafka_resources_set_previous(&change->resources, kafka_tapped_state(response)->offsets);
}

/* A change has copies of its names, which kafka_strings_hide() does not reach. */
static void hide_names(struct kafka_table_run *run, const struct change *change)
{
    static const size_t names[] = {COLUMN_CLIENT_ID, COLUMN_USER};
    const struct kafka_confirmation *confirmation =
        change->pdu->exchange != NULL ? change->pdu->exchange->confirmation : NULL;
    struct kafka_cell *row = change->row;

    run->has_hidden_name |= change->pdu->is_unconfirmed || kafka_has_unconfirmed_name(confirmation);
    if (row[COLUMN_FORWARDED].integer != 0 && kafka_is_unconfirmed(confirmation)) {
        row[COLUMN_RESOURCES] = row[COLUMN_CLIENT_ID] = row[COLUMN_USER] = row[COLUMN_ADDRESS] = (struct kafka_cell){0};
    } else if (change->pdu->is_unconfirmed || kafka_has_unconfirmed_name(confirmation)) {
        row[COLUMN_RESOURCES] = (struct kafka_cell){0};
    }
    for (size_t i = 0; i < array_length(names); i++) {
        char *text = g_strndup(row[names[i]].data, row[names[i]].length);
        const struct kafka_string *name =
            text != NULL ? wmem_map_lookup(kafka_table_history()->model->strings->all, text) : NULL;
        row[names[i]] = kafka_cell_if(name == NULL || !name->is_unconfirmed, row[names[i]]);
        g_free(text);
    }
}

/* `accepted` is a list of struct kafka_group_offset. */
static void count_commit(const struct changes *changes, struct change *change, wmem_array_t *accepted)
{
    struct kafka_key key = change->series;

    for (uint32_t i = 0; i < kafka_list_count(accepted); i++) {
        const struct kafka_group_offset *offset = wmem_array_index(accepted, i);
        key.partition = offset->partition;
        change->is_rewind |= offset->offset < offset->previous;
        *(unsigned *)kafka_lru_get(changes->series, &key) += offset->offset >= offset->previous;
    }
}

/*
 * Consumers with manually assigned partitions commit without a member ID, just like an offset reset. They differ in
 * that they also fetch or, if that is not in the capture, keep committing the same partitions.
 */
static bool is_routine(struct changes *changes, const struct change *change)
{
    if (change->committer == NULL || g_hash_table_contains(changes->consumers, change->committer)) {
        return change->committer != NULL;
    }
    const struct kafka_exchange_state *state = change->pdu->exchange->state;
    wmem_array_t *offsets = state != NULL ? state->commits : NULL;
    struct kafka_key key = change->series;
    bool is_repeated = offsets != NULL && !change->is_rewind && change->row[COLUMN_ERROR].type == KAFKA_CELL_NULL;

    for (uint32_t i = 0; is_repeated && i < kafka_list_count(offsets); i++) {
        key.partition = ((const struct kafka_group_offset *)wmem_array_index(offsets, i))->partition;
        const unsigned *count = kafka_lru_find(changes->series, &key);
        is_repeated = count != NULL && *count >= MIN_ROUTINE_COMMITS;
    }
    changes->repeated += is_repeated;
    return is_repeated;
}

static void add_row(struct kafka_table_run *run, struct change *change)
{
    if (!change->is_done && !is_routine(run->state, change)) {
        change->row[COLUMN_RESOURCES] =
            kafka_cell_if(change->resources.array != NULL, kafka_cell_strings(&change->resources));
        if (run->hides_names) {
            hide_names(run, change);
        }
        kafka_run_add_row(run, change->row);
    }
    change->is_done = true;
}

static void on_response(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct changes *changes = run->state;
    struct change *change = g_hash_table_lookup(changes->pending, message->pdu->exchange);
    wmem_array_t *created = kafka_tapped_state(message)->created;
    int16_t api_key = kafka_tapped_api_key(message);
    struct kafka_body body;

    if (kafka_tapped_is_assumed(message) && is_administrative(api_key) && kafka_tapped_body(message, &body)) {
        change = add_change(run, message, (struct kafka_elements){0});
        (void)kafka_resources_list(&change->resources, message, api_key, &body);
    }
    if (change != NULL) {
        set_result(change, message);
        g_hash_table_remove(changes->pending, message->pdu->exchange);
    }
    if (change != NULL && change->committer != NULL) {
        count_commit(changes, change, kafka_tapped_state(message)->offsets);
    }
    if (change != NULL && run->is_live && change->committer != NULL) {
        g_queue_push_tail(&changes->commits, change);
    } else if (change != NULL && run->is_live) {
        add_row(run, change);
    }
    for (uint32_t i = 0; i < kafka_list_count(created); i++) {
        const struct kafka_created_topic *topic = wmem_array_index(created, i);
        change = add_change(run, message, (struct kafka_elements){0});
        kafka_elements_add(&change->resources, kafka_table_topic(topic->topic), "%s", "");
        change->row[COLUMN_RESULT] = kafka_cell_string("succeeded");
        if (run->is_live) {
            add_row(run, change);
        }
    }
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    if (message->pdu->kind == KAFKA_PDU_REQUEST && message->pdu->exchange != NULL) {
        on_request(run, message);
    } else if (message->pdu->kind == KAFKA_PDU_RESPONSE) {
        on_response(run, message);
    }
}

static void update(struct kafka_table_run *run)
{
    struct changes *changes = run->state;
    int64_t now = kafka_cell_time(&run->now).integer;

    while (changes->commits.head != NULL &&
           now - ((struct change *)changes->commits.head->data)->row[COLUMN_TIME].integer >= FETCH_WAIT) {
        add_row(run, g_queue_pop_head(&changes->commits));
    }
}

/* The result remains unknown if the response is incomplete or the table's filter excluded it. */
static void mark_unanswered(void *key, void *value, void *context _U_)
{
    const struct kafka_exchange *exchange = key;
    struct change *change = value;

    change->row[COLUMN_RESULT] = kafka_cell_string(exchange->response_frame == 0 ? "no response" : NULL);
}

static void finish(struct kafka_table_run *run)
{
    struct changes *changes = run->state;

    KAFKA_WARN(&run->warnings, "truncated-changes",
               "omitted {count} truncated OffsetCommit or WriteTxnMarkers request{|s} that may be routine",
               "capture whole packets", .count = changes->undecided, .unit = "messages");
    if (!kafka_run_ends_with_reset(run)) {
        g_hash_table_foreach(changes->pending, mark_unanswered, NULL);
    }
    for (unsigned i = 0; i < changes->all->len; i++) {
        add_row(run, changes->all->pdata[i]);
    }
    KAFKA_NOTE(&run->warnings, "routine-commits", "omitted {count} routine commit{|s} by clients outside their groups",
               .count = changes->repeated, .unit = "messages");
}

static void clear_change(void *change)
{
    kafka_elements_clear(&((struct change *)change)->resources);
}

static void init(struct kafka_table_run *run)
{
    struct changes *changes = run->state;

    changes->all = g_ptr_array_new_with_free_func(clear_change);
    changes->pending = g_hash_table_new(kafka_direct_hash, g_direct_equal);
    changes->series = kafka_lru_new_totals(run->scope, sizeof(unsigned));
    changes->consumers = g_hash_table_new(kafka_direct_hash, g_direct_equal);
}

static void clear(struct kafka_table_run *run)
{
    struct changes *changes = run->state;

    g_queue_clear(&changes->commits);
    g_ptr_array_unref(changes->all);
    g_hash_table_destroy(changes->pending);
    g_hash_table_destroy(changes->consumers);
}

const struct kafka_table kafka_changes_table = {
    .name = "kafka,changes",
    .title = "Changes",
    .columns = columns,
    .column_count = array_length(columns),
    .lists_events = true,
    .state_size = sizeof(struct changes),
    .init = init,
    .on_message = on_message,
    .update = update,
    .finish = finish,
    .clear = clear,
};
