/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks the next offset in each partition, for each connection and group. If a fetch does not continue at its
 * connection's position, it is compared with the expected offset. The offsets between them are skipped in three cases:
 * - The consumer's offset was outside the log (is_outside_log()). That offset is expected, or the group's highest
 *   fetched one if higher.
 * - The capture has all of the group's fetches since its last position (is_followed()). The highest offset that was
 *   fetched or committed is expected.
 * - The application came back under a new group ID (predecessor.h). The old group's highest offset is expected.
 *
 * None applies across a capture drop, an incomplete response or a leader change. Any other forward jump is marked as
 * unexplained, unless it is the first fetch and has no start offset to compare with.
 */
#include "history/fetch/skips.h"

#include "history/close.h"
#include "history/fetch/predecessor.h"
#include "model/partitions.h"
#include "net/connections.h"
#include "net/track/drops.h"
#include "wire/schema/errors.h"

#define LATEST_TIMESTAMP (-1)

/* A member begins to fetch within this time. If it is first seen later, it may have used another leader so far. */
#define MAX_START_DELAY (10000 * KAFKA_MILLISECOND)

/* What is known before a fetch that does not continue at its connection's position. */
struct context {
    const struct kafka_decoded *response;
    const struct kafka_start *start;
    struct kafka_position last; /* of the group, or else of the connection */
    struct kafka_progress progress;
    int64_t reached;       /* the highest offset that the group may have fetched, or has committed */
    uint32_t unseen_frame; /* up to here, the client may have fetched outside the capture */
    bool has_lookup;       /* `start` is a recent answer to OffsetFetch */
};

static bool is_recent(const struct kafka_frame_time *at, const struct kafka_exchange *exchange)
{
    return at->frame != 0 && kafka_time_between(&at->time, &exchange->request_time) <= MAX_START_DELAY;
}

void kafka_skips_track_lookup(const struct kafka_decoded *message)
{
    KAFKA_FOR_EACH_ITEM (item, message) {
        struct kafka_start *start =
            kafka_start_ensure(message->history->model, message->sender->client, item->partition);
        const struct kafka_group *group = item->group != NULL ? item->group : message->sender->group;
        bool is_answer = item->has_offset && !kafka_contents(message)->has_errors;
        if (message->info.is_request) {
            start->wants_latest |= item->has_offset && item->offset == LATEST_TIMESTAMP;
        } else if (is_answer && start->is_rejected && item->offset == start->offset) {
            start->at = message->info.at; /* The group is still at the rejected offset. */
        } else if (is_answer && (!start->is_rejected || item->offset >= 0)) {
            /* If two groups with one client ID start together, the next fetch may belong to either. */
            bool is_ambiguous =
                !start->is_rejected && start->group != group && is_recent(&start->at, message->exchange);
            *start = (struct kafka_start){start->ungrouped, is_ambiguous ? -1 : item->offset, message->info.at,
                                          .group = is_ambiguous ? NULL : group};
        }
    }
}

static void mark_used(struct kafka_group_position *position, const struct kafka_decoded *response)
{
    position->used = response->info.at;
    position->connection = response->connection;
    position->client = response->sender->client;
}

void kafka_skips_track_commit(const struct kafka_decoded *response, const struct kafka_partition *partition)
{
    struct kafka_group_position *position =
        kafka_group_position(response->history->model, response->sender->group, partition);

    position->used = response->info.at;
    /* Any other sender may be a tool. */
    if (response->sender->member != NULL) {
        mark_used(position, response);
    }
}

/* Returns the frame up to which a connection may have continued during a pause of the capture, or 0 if it has ended. */
static uint32_t find_pause_frame(const struct kafka_connection *connection)
{
    if (connection->tcp == NULL || kafka_tcp_close_info(connection).by_client) {
        return 0;
    }
    return kafka_tcp_resumed_frame(connection->tcp->all);
}

/* Returns whether the capture has every fetch of a group since its position `last`. */
static bool is_followed(const struct kafka_decoded *response, const struct kafka_position *last, uint32_t unseen_frame)
{
    const struct kafka_group *group = last->group;

    if (group == NULL || last->offset < 0 || group->coordinated.frame == 0) {
        return false;
    }
    const struct kafka_member *member = kafka_group_newest_member(group);
    if (member == NULL || !is_recent(&member->answered, response->exchange)) {
        return false;
    }
    if (last->connection != response->connection) {
        /* Without a new assignment, this may be another consumer with the same client ID. */
        if (!is_recent(&group->changed, response->exchange)) {
            return false;
        }
        unseen_frame = MAX(unseen_frame, find_pause_frame(last->connection));
    }
    return MAX(unseen_frame, kafka_drops_frame(&group->unreadable)) <= last->at.frame &&
           MAX(group->coordinated.frame, group->unseen_frame) <= last->at.frame &&
           (last->connection == response->connection || group->changed.frame > last->at.frame);
}

/* Returns the frame up to which the client may have fetched unseen: in a gap or an incomplete response, or from the
 * previous leader. */
static uint32_t find_unseen_frame(const struct kafka_decoded *response, const struct kafka_item *item)
{
    const struct kafka_client *client = response->sender->client;
    uint32_t unreadable_frame = MAX(kafka_drops_frame(&client->unreadable), client->partial_fetch_frame);

    return MAX(MAX(unreadable_frame, response->connection->lost_frame),
               kafka_partition_leadership(item->partition)->leader_frame);
}

/* Returns whether the group has not fetched, committed or rebalanced since its lookup, as after a slow start. */
static bool is_lookup_current(const struct context *context, const struct kafka_jump *jump)
{
    const struct kafka_start *start = context->start;

    if (start->group == NULL || start->group != jump->group) {
        return false;
    }
    return MAX(start->group->changed.frame, context->last.at.frame) < start->at.frame &&
           context->progress.committed.offset == start->offset;
}

/* Returns whether the consumer was to start at an offset that the log does not have. */
static bool is_outside_log(const struct context *context, const struct kafka_jump *jump)
{
    const struct kafka_start *start = context->start;
    const struct kafka_group *group = context->last.group;

    if (start->at.frame <= context->unseen_frame || start->offset < 0) {
        return false;
    }
    if (start->is_rejected) {
        /* A rejection expires with an assignment that may have come from a member outside the capture. */
        return group == NULL || group->unseen_frame < start->at.frame;
    }
    if (start->offset >= jump->log_start) {
        return false;
    }
    return context->has_lookup || is_lookup_current(context, jump);
}

/* Sets the cause and the expected offset, and counts the offsets from there as skipped. */
static void set_skipped(struct kafka_jump *jump, enum kafka_jump_cause cause, int64_t from)
{
    jump->cause = cause;
    jump->from = from;
    jump->skipped = MAX(jump->to - from, 0);
    jump->is_unexplained = false;
}

static void explain_outside_log(const struct context *context, struct kafka_jump *jump)
{
    const struct kafka_start *start = context->start;
    int64_t from = start->offset;

    /* Offsets that the group has already fetched are not skipped. */
    if (jump->to > from && context->last.group != NULL) {
        from = CLAMP(context->last.highest, from, jump->to);
    }
    set_skipped(jump, start->is_rejected ? KAFKA_JUMP_OUT_OF_RANGE : KAFKA_JUMP_DELETED, from);
}

/* Returns whether the group's lookup found no offset. */
static bool lacks_commit(const struct context *context)
{
    return context->has_lookup && context->start->offset < 0 && context->start->group != NULL;
}

/* Returns whether the lookup found no offset, although the group had one before it was sent. */
static bool has_lost_commit(const struct context *context)
{
    uint32_t committed = context->progress.committed.at.frame;

    return lacks_commit(context) && committed != 0 && committed < context->start->at.frame;
}

/* Returns the cause of a forward jump of a group whose fetches are all in the capture. */
static enum kafka_jump_cause find_followed_cause(const struct context *context)
{
    bool is_restart = context->has_lookup || context->last.group->changed.frame > context->last.at.frame;

    if (has_lost_commit(context)) {
        return KAFKA_JUMP_LOST_COMMIT;
    }
    if (lacks_commit(context)) {
        return KAFKA_JUMP_NO_COMMIT;
    }
    if (is_restart && context->progress.committed.at.frame != 0) {
        return KAFKA_JUMP_PAST_COMMIT;
    }
    return KAFKA_JUMP_SEEK;
}

/*
 * Returns the frame in which the consumer learned where to start, or 0. That is a lookup, or else an assignment,
 * because a member that seeks need not look up the commit. A member that was not seen to join may be ahead of its
 * commits.
 */
static uint32_t find_start_frame(const struct context *context)
{
    const struct kafka_member *owner = context->progress.owner;

    if (context->has_lookup) {
        return context->start->at.frame;
    }
    if (owner == NULL || owner->join == NULL || !is_recent(&owner->group->changed, context->response->exchange)) {
        return 0;
    }
    bool is_commit_current = context->progress.committed.at.frame > kafka_drops_frame(&owner->group->unreadable);
    bool is_first_fetch = owner->group->changed.frame > context->last.at.frame;
    return is_commit_current && is_first_fetch ? owner->group->changed.frame : 0;
}

/* Compares a start with the group's commit. Nothing is skipped, because another member may have read the offsets. */
static void compare_with_commit(const struct context *context, struct kafka_jump *jump)
{
    bool is_assigned = context->progress.owner != NULL && !lacks_commit(context);

    jump->from = context->progress.committed.offset;
    if (has_lost_commit(context) && (jump->to < jump->from || jump->to > context->reached)) {
        jump->cause = KAFKA_JUMP_LOST_COMMIT;
    } else if (is_assigned && jump->to > context->reached) {
        jump->cause = KAFKA_JUMP_PAST_COMMIT;
    }
}

/* Returns whether this is a client's first fetch of a topic without a name, whose log has lost its oldest offsets. */
static bool may_follow_expired_commit(const struct context *context, const struct kafka_jump *jump)
{
    const struct kafka_topic *topic = jump->partition->topic;

    if (context->start->at.frame != 0 || context->unseen_frame != 0 || jump->log_start <= 0) {
        return false;
    }
    return topic != NULL && kafka_topic_named(topic)->ref.is_id;
}

static void explain(const struct context *context, struct kafka_jump *jump)
{
    const struct kafka_start *start = context->start;
    bool has_position = context->last.at.frame != 0 || start->ungrouped.highest > 0;
    bool has_start_offset = start->at.frame != 0 && start->offset >= 0;
    bool is_new_group = lacks_commit(context) && context->last.at.frame == 0 && !has_lost_commit(context);

    jump->is_unexplained = (has_position || has_start_offset) && jump->to > MAX(context->reached, start->offset);
    if (is_outside_log(context, jump)) {
        explain_outside_log(context, jump);
    } else if (jump->to > context->reached && is_followed(context->response, &context->last, context->unseen_frame)) {
        set_skipped(jump, find_followed_cause(context), context->reached);
    } else if (!has_position && may_follow_expired_commit(context, jump)) {
        jump->cause = KAFKA_JUMP_UNNAMED;
    } else if (find_start_frame(context) <= context->unseen_frame) {
        jump->cause = KAFKA_JUMP_NONE; /* This may not be the consumer's first fetch. */
    } else if (is_new_group) {
        jump->cause = jump->position->earlier != NULL ? KAFKA_JUMP_FIRST_START : KAFKA_JUMP_NONE;
    } else {
        compare_with_commit(context, jump);
    }
}

/*
 * Returns the latest position of a group. If consumers share a client ID, the group of a fetch is known only after a
 * lookup. A group that was already running is then taken to have made the client's fetches before that.
 */
static struct kafka_position find_last(const struct kafka_group_position *shared, const struct kafka_start *start)
{
    struct kafka_position last = start->ungrouped;
    uint32_t coordinated = shared->group->coordinated.frame;

    if (shared->fetched.at.frame != 0 || coordinated == 0 || coordinated > last.at.frame) {
        return shared->fetched;
    }
    last.group = shared->group;
    return last;
}

static void track_rejection(const struct kafka_decoded *response, struct kafka_start *start, int64_t offset)
{
    /* Without a commit, offset 0 is a way to ask for the beginning. */
    bool is_position = offset > 0 || (start->at.frame != 0 && start->offset == 0);

    start->offset = is_position ? offset : -1;
    start->at = response->info.at;
    start->is_rejected = true;
}

/* Handles a fetch that does not continue at `own`, the position of its connection. Returns the jump, or NULL. */
static const struct kafka_jump *track_jump(const struct kafka_decoded *response, const struct kafka_item *item,
                                           int64_t offset, struct kafka_position *own)
{
    struct kafka_model *model = response->history->model;
    struct kafka_start *start = kafka_start_ensure(model, response->sender->client, item->partition);
    bool has_lookup = is_recent(&start->at, response->exchange) && !start->is_rejected;

    if (response->exchange->request_frame < start->at.frame) {
        return NULL;
    }
    if (has_lookup) {
        own->group = start->group;
    }
    if (item->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE) {
        track_rejection(response, start, offset);
        return NULL;
    }
    /* A rejection leaves its connection without an offset. So this is another consumer with the same client ID. */
    bool was_reading = own->at.frame != 0 && own->offset >= 0;
    if (start->is_rejected && was_reading) {
        return NULL;
    }
    const struct kafka_group_position *shared =
        own->group != NULL ? kafka_group_position(model, own->group, item->partition) : NULL;
    struct context context = {
        .response = response,
        .start = start,
        .last = shared != NULL ? find_last(shared, start) : *own,
        .progress = kafka_group_progress(model, own->group, item->partition),
        .unseen_frame = find_unseen_frame(response, item),
        .has_lookup = has_lookup,
    };
    /* A consumer that is no member may have committed. The client's fetches without a known group may be this one's. */
    context.reached = MAX(context.progress.committed.offset, MAX(context.last.highest, start->ungrouped.highest));
    struct kafka_jump jump = {
        .wants_latest = start->wants_latest,
        .to = offset,
        .log_start = item->log_start_offset,
        .since = start->at.frame != 0 ? start->at : context.last.at,
        .at = response->info.at,
        .exchange = response->exchange,
        .client = response->sender->client,
        .partition = item->partition,
        .group = own->group,
        .position = shared,
        .unseen_frame = context.unseen_frame,
    };
    explain(&context, &jump);
    *start = (struct kafka_start){.ungrouped = start->ungrouped};
    if (jump.cause == KAFKA_JUMP_NONE && !jump.is_unexplained) {
        return NULL;
    }
    return wmem_memdup(model->scope, &jump, sizeof jump);
}

/* Returns the position that a fetch shares with others: that of its group, or else of its client. */
static struct kafka_position *use_shared_position(const struct kafka_decoded *response, const struct kafka_group *group,
                                                  const struct kafka_partition *partition)
{
    struct kafka_model *model = response->history->model;

    if (group == NULL) {
        return &kafka_start_ensure(model, response->sender->client, partition)->ungrouped;
    }
    struct kafka_group_position *position = kafka_group_position(model, group, partition);
    mark_used(position, response);
    return &position->fetched;
}

const struct kafka_jump *kafka_skips_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                                 int64_t offset, int64_t next)
{
    const struct kafka_client *client = response->sender->client;
    struct kafka_position *own =
        kafka_connection_position(response->history->model, response->connection, item->partition);
    bool continues = own->at.frame != 0 && own->offset == offset;
    bool moves = item->error == 0 ? !continues : item->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE;
    const struct kafka_jump *jump = NULL;

    if (own->group == NULL) {
        own->group = kafka_client_group(client);
    }
    if (moves && offset >= 0 && !response->exchange->is_late) {
        jump = track_jump(response, item, offset, own);
    }
    /* After an error or a redirection to a follower (KIP-392), the client may fetch outside the capture. */
    bool may_leave = item->error != 0 || (client->rack != NULL && !continues && item->records.length == 0);
    /* If the log was truncated or recreated, the higher offsets will hold other records. */
    bool is_log_shorter = jump != NULL && jump->cause == KAFKA_JUMP_OUT_OF_RANGE && jump->to < jump->from;
    struct kafka_position *shared = use_shared_position(response, own->group, item->partition);
    int64_t highest = MAX(is_log_shorter ? offset : shared->highest, next);

    *own = (struct kafka_position){may_leave ? -1 : next, highest, response->info.at, own->group, response->connection};
    *shared = *own;
    return jump;
}

/* Compares a first fetch by topic ID with a commit that was looked up under the topic's name. */
static void resolve_unnamed(const struct kafka_model *model, struct kafka_jump *jump)
{
    const struct kafka_partition *named =
        kafka_partition_get(model->topics, kafka_topic_named(jump->partition->topic), jump->partition->index);
    const struct kafka_start *start = kafka_start_find(model, jump->client, named);

    if (start == NULL || start->at.frame >= jump->exchange->request_frame || !is_recent(&start->at, jump->exchange)) {
        return;
    }
    if (start->offset >= 0 && start->offset < jump->log_start) {
        set_skipped(jump, KAFKA_JUMP_DELETED, start->offset);
        jump->since = start->at;
        jump->group = start->group;
    }
}

/* Returns whether the capture shows where a group stopped, before the first fetch of its successor. */
static bool is_followed_to_end(const struct kafka_group_position *old, const struct kafka_jump *jump)
{
    uint32_t last_frame = old->fetched.at.frame != 0 ? old->fetched.at.frame : old->used.frame;
    uint32_t unseen_frame = MAX(jump->unseen_frame, kafka_drops_frame(&old->group->unreadable));

    unseen_frame = MAX(unseen_frame, find_pause_frame(old->connection));
    return unseen_frame <= last_frame && old->fetched.offset >= 0 && !old->group->has_unseen_members;
}

/* Compares the first fetch of a new group with the position of the group that it replaced. */
static void resolve_first_start(const struct kafka_model *model, struct kafka_jump *jump)
{
    const struct kafka_group_position *renamed = kafka_find_renamed(jump);
    const struct kafka_group_position *old = renamed != NULL ? renamed : kafka_find_replaced(jump);

    if (old == NULL) {
        return;
    }
    int64_t committed = kafka_group_progress(model, old->group, jump->partition).committed.offset;
    jump->predecessor = old;
    jump->from = MAX(committed, old->fetched.highest);
    if (renamed != NULL && is_followed_to_end(old, jump)) {
        set_skipped(jump, KAFKA_JUMP_NEW_GROUP, jump->from);
    } else {
        jump->cause = KAFKA_JUMP_HANDOVER;
    }
}

struct kafka_jump kafka_jump_resolve(const struct kafka_model *model, const struct kafka_jump *jump)
{
    struct kafka_jump result = *jump;

    if (jump->cause == KAFKA_JUMP_UNNAMED) {
        result.cause = KAFKA_JUMP_NONE;
        resolve_unnamed(model, &result);
    } else if (jump->cause == KAFKA_JUMP_FIRST_START) {
        result.cause = KAFKA_JUMP_NONE;
        resolve_first_start(model, &result);
    }
    return result;
}
