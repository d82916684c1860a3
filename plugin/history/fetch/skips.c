/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks the next offset in each partition, for each connection and group. If a fetch does not continue at its
 * connection's position, the skip is the distance from the expected offset, which is known in two cases:
 * - The consumer's offset was outside the log: it got OFFSET_OUT_OF_RANGE, or OffsetFetch returned an offset below the
 *   log start within KAFKA_MAX_START_DELAY. That offset is expected, or the group's highest fetched one if higher.
 * - The capture has all of the group's fetches since its last position (is_followed()). The highest offset that was
 *   fetched or committed is expected.
 *
 * Neither applies across a capture drop, an incomplete response or a leader change. Without an expected offset, a
 * forward jump is marked as unknown, unless it is the first fetch and has no start offset to compare with.
 */
#include "history/fetch/skips.h"

#include "history/close.h"
#include "model/partitions.h"
#include "model/progress.h"
#include "net/connections.h"
#include "wire/schema/errors.h"

#define LATEST_TIMESTAMP (-1)

static bool is_recent(const struct kafka_frame_time *at, const struct kafka_exchange *exchange)
{
    return at->frame != 0 && kafka_time_between(&at->time, &exchange->request_time) <= KAFKA_MAX_START_DELAY;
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
            *start = (struct kafka_start){is_ambiguous ? -1 : item->offset, start->highest, message->info.at,
                                          .group = is_ambiguous ? NULL : group};
        }
    }
}

/* Returns whether the capture has every fetch of a group since its position `last`. */
static bool is_followed(const struct kafka_decoded *response, const struct kafka_position *last, uint32_t unseen_frame)
{
    const struct kafka_group *group = last->group;

    if (group == NULL || last->offset < 0 || group->coordinated.frame == 0 || group->active.tail == NULL ||
        !is_recent(&((const struct kafka_member *)group->active.tail->data)->answered, response->exchange)) {
        return false;
    }
    if (last->connection != response->connection) {
        /* Without a new assignment, this may be another consumer with the same client ID. */
        if (!is_recent(&group->changed, response->exchange)) {
            return false;
        }
        /* Unless the previous connection was seen to end, it may have continued during a pause of the capture. */
        if (!kafka_tcp_close_info(last->connection).by_client) {
            unseen_frame = MAX(unseen_frame, kafka_tcp_resumed_frame(response->history->tcp));
        }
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

/* Returns the offset at which a consumer should have continued, or -1 if the capture does not show it. */
static int64_t find_expected(const struct kafka_decoded *response, const struct kafka_item *item,
                             const struct kafka_start *start, const struct kafka_position *last, int64_t reached)
{
    uint32_t unseen_frame = find_unseen_frame(response, item);
    /* A rejection expires with an assignment that may have come from a member outside the capture. */
    bool is_outside_log = start->is_rejected
                              ? last->group == NULL || last->group->unseen_frame < start->at.frame
                              : start->offset < item->log_start_offset && is_recent(&start->at, response->exchange);

    if (start->at.frame > unseen_frame && start->offset >= 0 && is_outside_log) {
        return MAX(start->offset, last->group != NULL ? last->highest : 0);
    }
    return is_followed(response, last, unseen_frame) ? reached : -1;
}

/* Handles a fetch that does not continue at `own`, the position of its connection. */
static struct kafka_skip track_jump(const struct kafka_decoded *response, const struct kafka_item *item, int64_t offset,
                                    struct kafka_position *own)
{
    struct kafka_model *model = response->history->model;
    struct kafka_start *start = kafka_start_ensure(model, response->sender->client, item->partition);
    bool has_lookup = is_recent(&start->at, response->exchange) && !start->is_rejected;

    if (response->exchange->request_frame < start->at.frame) {
        return (struct kafka_skip){0};
    }
    own->group = has_lookup ? start->group : own->group;
    if (item->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE) {
        /* Without a commit, offset 0 is a way to ask for the beginning. */
        start->offset = offset > 0 || (start->at.frame != 0 && start->offset == 0) ? offset : -1;
        start->at = response->info.at;
        start->is_rejected = true;
        return (struct kafka_skip){0};
    }
    const struct kafka_position *last =
        own->group != NULL ? kafka_group_position(model, own->group, item->partition) : own;
    /* A consumer that is no member may have committed. The client's fetches without a known group may be this one's. */
    int64_t committed = kafka_group_progress(model, own->group, item->partition).committed.offset;
    int64_t reached = MAX(committed, MAX(last->highest, start->highest));
    int64_t expected = find_expected(response, item, start, last, reached);
    bool is_first = last->at.frame == 0 && start->highest == 0 && (start->at.frame == 0 || start->offset < 0);
    struct kafka_skip skip = {expected >= 0 ? offset - expected : 0, own->group,
                              has_lookup && start->offset < 0 ? start->at : (struct kafka_frame_time){0},
                              .wants_latest = start->wants_latest,
                              .is_unknown = expected < 0 && !is_first && offset > MAX(reached, start->offset)};
    if (is_first && start->at.frame == 0 && item->log_start_offset > 0 && find_unseen_frame(response, item) == 0 &&
        item->partition->topic != NULL && kafka_topic_named(item->partition->topic)->ref.is_id) {
        skip =
            (struct kafka_skip){.client = response->sender->client, response->exchange, offset, item->log_start_offset};
    }
    *start = (struct kafka_start){.highest = start->highest};
    return skip;
}

const struct kafka_skip *kafka_skips_track_fetch(const struct kafka_decoded *response, const struct kafka_item *item,
                                                 int64_t offset, int64_t next)
{
    struct kafka_model *model = response->history->model;
    const struct kafka_client *client = response->sender->client;
    struct kafka_position *own = kafka_connection_position(model, response->connection, item->partition);
    bool continues = own->at.frame != 0 && own->offset == offset;
    struct kafka_skip skip = {0};

    own->group = own->group != NULL ? own->group : kafka_client_group(client);
    if (offset >= 0 && !response->exchange->is_late &&
        (item->error == 0 ? !continues : item->error == KAFKA_ERROR_OFFSET_OUT_OF_RANGE)) {
        skip = track_jump(response, item, offset, own);
    }
    /* After an error or a redirection to a follower (KIP-392), the client may fetch outside the capture. */
    bool may_leave = item->error != 0 || (client->rack != NULL && !continues && item->records.length == 0);
    struct kafka_position *shared =
        own->group != NULL ? kafka_group_position(model, own->group, item->partition) : NULL;
    int64_t *highest = shared != NULL ? &shared->highest : &kafka_start_ensure(model, client, item->partition)->highest;
    *highest = MAX(*highest, next);
    *own =
        (struct kafka_position){may_leave ? -1 : next, *highest, response->info.at, own->group, response->connection};
    if (shared != NULL) {
        *shared = *own;
    }
    return skip.count > 0 || skip.is_unknown || skip.exchange != NULL ? wmem_memdup(model->scope, &skip, sizeof skip)
                                                                      : NULL;
}

int64_t kafka_skips_count_late(const struct kafka_model *model, const struct kafka_skip *skip,
                               const struct kafka_partition *partition)
{
    const struct kafka_partition *named =
        kafka_partition_get(model->topics, kafka_topic_named(partition->topic), partition->index);
    const struct kafka_start *start = kafka_start_find(model, skip->client, named);
    bool is_start =
        start != NULL && start->at.frame < skip->exchange->request_frame && is_recent(&start->at, skip->exchange);

    return is_start && start->offset >= 0 && start->offset < skip->log_start ? MAX(skip->offset - start->offset, 0) : 0;
}
