/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "containers/hash.h"
#include "history/group/rebalances.h"
#include "containers/list.h"
#include "model/usage.h"
#include "wire/text/builder.h"

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_GROUP,
    COLUMN_EVENT,
    COLUMN_GENERATION,
    COLUMN_DURATION,
    COLUMN_MEMBER,
    COLUMN_CLIENT_ID,
    COLUMN_DETAILS,
    COLUMN_ERROR,
    COLUMN_REASON,
    COLUMN_PARTITIONS,
    COLUMN_ASSUMED,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame number", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = KAFKA_TIME_COLUMN(KAFKA_SHOW_ALWAYS),
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRING, "Group ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_EVENT] = {"event", KAFKA_CELL_STRING, "What happened, or the API of a rejected request",
                      .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_GENERATION] = {"generation", KAFKA_CELL_INTEGER, "Group generation or member epoch",
                           .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_DURATION] = {"duration", KAFKA_CELL_SECONDS, "Time since the request that started the rebalance",
                         .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_MEMBER] = {"member", KAFKA_CELL_STRING, "Member ID or group instance ID", .text = KAFKA_SHOW_ALWAYS,
                       .text_width = 18},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client ID", .text = KAFKA_SHOW_NEVER},
    [COLUMN_DETAILS] = {"details", KAFKA_CELL_STRINGS, "The error, reason or partitions",
                        .text = KAFKA_SHOW_EXCLUSIVELY, .text_width = 32},
    [COLUMN_ERROR] = {"error", KAFKA_CELL_STRING, "First error for the member", .text = KAFKA_SHOW_NEVER},
    [COLUMN_REASON] = {"reason", KAFKA_CELL_STRING, "The client's reason for joining or leaving",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_PARTITIONS] = {"partitions", KAFKA_CELL_STRINGS, "Assigned partitions or Kafka Streams tasks",
                           .text = KAFKA_SHOW_NEVER},
    [COLUMN_ASSUMED] = KAFKA_ASSUMED_COLUMN,
};

/* Bytes of a reason in text output. */
#define MAX_DETAIL 44

struct groups {
    wmem_map_t *assignments; /* tracked assignment → struct kafka_cell */
};

struct source {
    struct kafka_table_run *run;
    const struct kafka_tapped *message;
    int16_t api_key;
    const struct kafka_exchange_state *state; /* never NULL */
    bool has_error;
};

/* Completes and adds a row, and returns the run's copy. `detail` is the text for the details column, or NULL. */
static struct kafka_cell *add_row(const struct source *source, struct kafka_cell *row, const char *detail)
{
    const struct kafka_tapped *message = source->message;
    struct kafka_elements details = {0};

    if (detail != NULL) {
        int length = (int)kafka_utf8_prefix(detail, strlen(detail), MAX_DETAIL);
        kafka_elements_add(&details, NULL, "%.*s%s", length, detail, detail[length] != '\0' ? KAFKA_ELLIPSIS : "");
    }
    row[COLUMN_FRAME] = kafka_cell_integer(message->pinfo->num);
    row[COLUMN_TIME] = kafka_cell_time(&message->pinfo->abs_ts);
    row[COLUMN_GROUP] = kafka_cell_string(kafka_identity_name(message, KAFKA_IDENTITY_GROUP_ID));
    row[COLUMN_CLIENT_ID] = kafka_cell_client_id(message);
    row[COLUMN_DETAILS] = kafka_cell_if(detail != NULL, kafka_cell_strings(&details));
    row[COLUMN_ASSUMED] = kafka_cell_boolean(kafka_tapped_is_assumed(message));
    struct kafka_cell *copy = kafka_run_add_row(source->run, row);
    kafka_elements_clear(&details);
    return copy;
}

static struct kafka_cell text_cell(const struct source *source, const char *text)
{
    return kafka_cell_name(source->message,
                           (struct kafka_name){(const uint8_t *)text, text != NULL ? strlen(text) : 0});
}

static const char *event_name(const struct kafka_member_event *event)
{
    if (event->is_removal) {
        return "removed";
    }
    return event->is_leave ? "leave" : "join";
}

/* Adds the row for a member's join, leave or removal. This is a GFunc over the events of one request. */
static void add_event(void *data, void *context)
{
    const struct kafka_member_event *event = data;
    const struct source *source = context;
    /* In the second pass, a first join already has the ID from its response. */
    const char *member =
        event->is_leave ? event->member : kafka_identity_name(source->message, KAFKA_IDENTITY_MEMBER_ID);
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_EVENT] = kafka_cell_string(event_name(event)),
        [COLUMN_MEMBER] = text_cell(source, member != NULL ? member : event->instance),
        [COLUMN_REASON] = text_cell(source, event->reason),
    };

    add_row(source, row, row[COLUMN_REASON].data);
}

static void on_request(struct source *source)
{
    GSList *events = NULL;

    for (struct kafka_member_event *event = source->state->member_event; event != NULL;
         event = event->index > 0 ? event->previous : NULL) {
        events = g_slist_prepend(events, event);
    }
    g_slist_foreach(events, add_event, source);
    g_slist_free(events);
}

static void add_error(void *context, const struct kafka_response_error *error)
{
    struct source *source = context;
    bool is_expired = error->code == KAFKA_ERROR_UNKNOWN_MEMBER_ID && source->state->session_timeout != NULL;

    /* Only LeaveGroup concerns several members. */
    if (source->has_error && source->api_key != KAFKA_API_LEAVE_GROUP) {
        return;
    }
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_EVENT] = kafka_cell_string(is_expired ? "timed out" : kafka_api_text(source->api_key)),
        [COLUMN_MEMBER] = kafka_cell_name(source->message, error->member.length > 0 ? error->member : error->instance),
        [COLUMN_ERROR] = kafka_cell_error(error->code),
    };
    add_row(source, row, row[COLUMN_ERROR].data);
    source->has_error = true;
}

/*
 * Returns the event name for a response that changed a member's state. In the heartbeat-based protocols (KIP-848),
 * `generation` is the member epoch, and a negative one means that the member left.
 */
static const char *change_name(int16_t api_key, int32_t generation)
{
    if (api_key == KAFKA_API_JOIN_GROUP) {
        return "joined";
    }
    if (api_key == KAFKA_API_SYNC_GROUP) {
        return "synced";
    }
    if (generation >= 0) {
        return "epoch";
    }
    return generation == KAFKA_EPOCH_STATIC_LEAVE ? "left temporarily" : "left";
}

/* Returns a cell in the run's scope. An assignment that is carried over to later epochs is copied only once. */
static const struct kafka_cell *assignment_cell(const struct source *source, wmem_array_t *assignment)
{
    const struct groups *groups = source->run->state;
    struct kafka_cell *copy = wmem_map_lookup(groups->assignments, assignment);
    struct kafka_elements partitions = {0};

    if (copy != NULL) {
        return copy;
    }
    for (uint32_t i = 0; i < kafka_list_count(assignment); i++) {
        const struct kafka_assigned *assigned = wmem_array_index(assignment, i);
        const struct kafka_topic *topic = kafka_table_topic_of(&assigned->ref.topic);
        kafka_elements_add(&partitions, topic, "%s%c%d", topic != NULL ? "" : "?", assigned->is_task ? '_' : ' ',
                           assigned->ref.partition);
    }
    const struct kafka_cell cell = kafka_cell_strings(&partitions);
    copy = kafka_row_copy(source->run->scope, &source->run->texts, &cell, 1);
    kafka_elements_clear(&partitions);
    /* An untracked assignment is freed with its packet, so its address may be reused. */
    if (source->state->member_change != NULL) {
        wmem_map_insert(groups->assignments, assignment, copy);
    }
    return copy;
}

static void add_change(const struct source *source, const struct kafka_member_change *change)
{
    const struct kafka_membership *now = &change->membership;
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_EVENT] = kafka_cell_string(change_name(source->api_key, now->generation)),
        [COLUMN_GENERATION] = kafka_cell_if(now->has_generation, kafka_cell_nonnegative(now->generation)),
        [COLUMN_DURATION] =
            kafka_cell_if(change->duration >= 0 && !kafka_group_is_shared(source->message->decoded->sender->group),
                          kafka_cell_nanoseconds(change->duration)),
        [COLUMN_MEMBER] = kafka_cell_name(source->message, now->member),
    };
    bool is_empty = now->assignment != NULL && kafka_list_count(now->assignment) == 0;
    struct kafka_cell *copy = add_row(source, row, is_empty ? "none" : NULL);

    if (now->assignment != NULL) {
        copy[COLUMN_PARTITIONS] = *assignment_cell(source, now->assignment);
        copy[COLUMN_DETAILS] = copy[is_empty ? COLUMN_DETAILS : COLUMN_PARTITIONS];
    }
}

/*
 * Adds a row for a response whose group is unknown, if the response alone shows a change: a join, a sync, a leave or an
 * assignment. The duration of the rebalance is unknown (-1).
 */
static void on_untracked_response(const struct source *source)
{
    struct kafka_body body;

    if (!kafka_tapped_body(source->message, &body)) {
        return;
    }
    const struct kafka_membership now =
        kafka_membership_read(source->message->pinfo->pool, source->message->pinfo->pool, &body, NULL);
    if (!now.is_accepted) {
        return;
    }
    bool is_rebalance_step = source->api_key == KAFKA_API_JOIN_GROUP || source->api_key == KAFKA_API_SYNC_GROUP;
    bool has_left = now.generation < 0;
    if (is_rebalance_step || has_left || now.assignment != NULL) {
        add_change(source, &(struct kafka_member_change){now, -1});
    }
}

static bool is_group_api(int16_t api_key)
{
    switch (api_key) {
    case KAFKA_API_JOIN_GROUP:
    case KAFKA_API_SYNC_GROUP:
    case KAFKA_API_LEAVE_GROUP:
    case KAFKA_API_HEARTBEAT:
    case KAFKA_API_OFFSET_COMMIT:
    case KAFKA_API_CONSUMER_GROUP_HEARTBEAT:
    case KAFKA_API_SHARE_GROUP_HEARTBEAT:
    case KAFKA_API_STREAMS_GROUP_HEARTBEAT:
        return true;
    default:
        return false;
    }
}

static void on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct source source = {run, message, kafka_tapped_api_key(message), .state = kafka_tapped_state(message)};

    if (!is_group_api(source.api_key)) {
        return;
    }
    if (message->pdu->kind == KAFKA_PDU_REQUEST) {
        on_request(&source);
        return;
    }
    (void)kafka_tapped_errors(message, add_error, &source);
    if (source.state->member_change != NULL) {
        add_change(&source, source.state->member_change);
    } else if (kafka_identity_name(message, KAFKA_IDENTITY_GROUP_ID) == NULL) {
        on_untracked_response(&source);
    }
}

static void init(struct kafka_table_run *run)
{
    struct groups *groups = run->state;

    groups->assignments = wmem_map_new(run->scope, kafka_direct_hash, g_direct_equal);
}

const struct kafka_table kafka_groups_table = {
    .name = "kafka,groups",
    .title = "Groups",
    .group_column = "group",
    .columns = columns,
    .column_count = array_length(columns),
    .lists_events = true,
    .state_size = sizeof(struct groups),
    .init = init,
    .on_message = on_message,
};
