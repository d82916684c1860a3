/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An application is recognized by its client ID, unless that is a library's default. A new pod often has a new client
 * ID, so only the timing links it to the old one. Tools that just look at a topic do not commit, so the old group must
 * have committed offsets.
 */
#include "history/fetch/predecessor.h"

#include "history/close.h"

/* A deployment starts the new pod, and stops the old one, within this time. Either may come first. */
#define MAX_HANDOVER (120000 * KAFKA_MILLISECOND)

/* A running member sends at least one heartbeat in this time. The default interval is 3 to 5 s. */
#define MAX_SILENCE (10000 * KAFKA_MILLISECOND)

/* If the groups overlap, the new one must outlast the old one by this time. Otherwise both were just shut down. */
#define MIN_SURVIVAL (5000 * KAFKA_MILLISECOND)

/* Only the newest groups of a partition are examined, to bound the time. */
#define MAX_GROUPS 16

struct kafka_frame_time kafka_group_last_seen(const struct kafka_group_position *position)
{
    const struct kafka_member *member = kafka_group_newest_member(position->group);
    const struct kafka_member_event *event = position->group->last_event;
    struct kafka_frame_time last = position->used;

    if (member != NULL && member->answered.frame > last.frame) {
        last = member->answered;
    }
    if (event != NULL && event->at.frame > last.frame) {
        last = event->at;
    }
    return last;
}

static bool has_left(const struct kafka_group *group)
{
    return group->type != KAFKA_GROUP_UNKNOWN && kafka_group_newest_member(group) == NULL;
}

/* Returns whether the capture continues for long after the group was last seen. */
static bool is_silent(const struct kafka_group_position *position)
{
    const struct kafka_frame_time last = kafka_group_last_seen(position);
    const struct kafka_tcp *tcp = position->connection->tcp;

    return tcp != NULL && kafka_time_between(&last.time, &tcp->all->last_time) > MAX_SILENCE;
}

/* Returns whether the group's members have left, or their processes have ended without leaving. */
static bool has_stopped(const struct kafka_group_position *position)
{
    const struct kafka_close_info close = kafka_tcp_close_info(position->connection);

    if (has_left(position->group)) {
        return true;
    }
    return close.by_client && (close.frame > kafka_group_last_seen(position).frame || is_silent(position));
}

/* Returns whether unrelated applications may have this client ID. */
static bool is_default_id(const char *id)
{
    static const char *const ids[] = {"",        "console-consumer", "kafkajs", "kgo",
                                      "rdkafka", "ruby-kafka",       "sarama",  NULL};

    if (id == NULL || g_strv_contains(ids, id)) {
        return true;
    }
    return g_str_has_prefix(id, "aiokafka-") || g_str_has_prefix(id, "kafka-python-");
}

/* Returns whether a group had ended before the new one looked up its offsets. */
static bool precedes(const struct kafka_group_position *position, const struct kafka_jump *start)
{
    bool may_still_fetch = position->fetched.at.frame != 0 && !has_stopped(position) && !is_silent(position);

    return !may_still_fetch && kafka_group_last_seen(position).frame < start->since.frame;
}

const struct kafka_group_position *kafka_find_renamed(const struct kafka_jump *start)
{
    const struct kafka_group_position *each = start->position->earlier;
    const struct kafka_group_position *newest = NULL;

    if (is_default_id(start->client->id)) {
        return NULL;
    }
    for (unsigned i = 0; each != NULL && i < MAX_GROUPS; i++, each = each->earlier) {
        if (each->client == NULL || each->client->id != start->client->id || !precedes(each, start)) {
            continue;
        }
        if (newest == NULL) {
            newest = each;
        }
        /* The groups in between may have crashed before their first commit. */
        if (each->group->has_offsets) {
            return newest;
        }
    }
    return NULL;
}

/* Returns whether a group stopped at about the time of the start, and the new group continued. */
static bool is_handover(const struct kafka_group_position *position, const struct kafka_jump *start)
{
    const struct kafka_frame_time stopped = kafka_group_last_seen(position);
    const struct kafka_frame_time continued = kafka_group_last_seen(start->position);
    int64_t gap = kafka_time_between(&stopped.time, &start->at.time);
    bool is_tool = has_left(start->group) && !start->group->has_offsets;

    if (is_tool || gap < -MAX_HANDOVER || gap > MAX_HANDOVER) {
        return false;
    }
    return gap >= 0 || kafka_time_between(&stopped.time, &continued.time) >= MIN_SURVIVAL;
}

const struct kafka_group_position *kafka_find_replaced(const struct kafka_jump *start)
{
    const struct kafka_group_position *last = NULL;
    unsigned count = 0;

    for (const struct kafka_group_position *each = start->position->earlier; each != NULL; each = each->earlier) {
        if (++count > MAX_GROUPS) {
            return NULL;
        }
        if (each->connection == NULL) {
            continue;
        }
        if (!has_stopped(each)) {
            return NULL;
        }
        bool is_later = last == NULL || kafka_group_last_seen(each).frame > kafka_group_last_seen(last).frame;
        if (each->group->has_offsets && is_later) {
            last = each;
        }
    }
    return last != NULL && is_handover(last, start) ? last : NULL;
}
