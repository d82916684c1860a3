/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares each member's latest assignment with its subscription. A member is idle if it has had no partitions for
 * MIN_DURATION. In the current generation of a classic group, a topic is stray if it went to a member that does not
 * subscribe to it. A subscribed topic is starved if no member has had it for MIN_DURATION, and all members are in the
 * capture. Kafka Streams groups are exempt.
 */
#include "analyzer/findings/detector.h"
#include "history/group/groups.h"
#include "model/partitions.h"

/* How long a condition must last. This exceeds the rounds of a cooperative rebalance. */
#define MIN_DURATION (10000 * KAFKA_MILLISECOND)

struct assignment {
    const struct kafka_member *member;
    wmem_array_t *partitions;   /* struct kafka_assigned */
    wmem_array_t *subscription; /* at that time; NULL unless the member is classic */
    struct kafka_frame_time at;
};

struct group {
    uint32_t members;
    uint32_t current; /* members with the latest generation */
    uint32_t idle;
    const struct assignment *first_idle;
    const struct assignment *stray; /* with a topic outside its subscription */
    const struct kafka_topic *stray_topic;
    const struct assignment *starved; /* whose subscription has a topic that no member in the capture was assigned */
    const struct kafka_topic *starved_topic;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct assignment), KAFKA_LRU_LIMIT);
}

/* Returns whether the group uses Kafka Streams, whose members may have only standby tasks or unread subscriptions. */
static bool is_streams(const struct kafka_event *event)
{
    const struct kafka_group_exchange *exchange = event->exchange->state != NULL ? event->exchange->state->group : NULL;

    return event->group->type == KAFKA_GROUP_STREAMS ||
           (exchange != NULL && g_strcmp0(exchange->group->name, "stream") == 0);
}

static void on_event(void *state, const struct kafka_event *event)
{
    const struct kafka_member *member = event->member;

    /* Treat a join as the first assignment, because a heartbeat response may omit an empty one. */
    bool is_first = event->kind == KAFKA_EVENT_MEMBER_JOINED && member != NULL && !member->is_classic;

    if ((is_first || event->kind == KAFKA_EVENT_ASSIGNMENT_CHANGED) && !is_streams(event)) {
        struct assignment *known = kafka_lru_get(state, &(struct kafka_key){.object = member});
        bool stays_idle =
            known->member != NULL && kafka_list_count(known->partitions) + kafka_list_count(member->assignment) == 0;
        *known = (struct assignment){member, member->assignment, member->is_classic ? member->subscription : NULL,
                                     stays_idle ? known->at : event->at};
    }
}

/* Forgets the member's assignment after a truncated response, which may have held a new one. */
static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_member *member = message->sender->member;

    if (member != NULL && member->is_pending && !message->info.is_request &&
        kafka_contents(message)->result == KAFKA_WALK_TRUNCATED) {
        kafka_lru_remove(state, kafka_lru_find(state, &(struct kafka_key){.object = member}));
    }
}

static bool has_lasted(const struct assignment *assignment)
{
    return kafka_time_between(&assignment->at.time, &assignment->member->answered.time) >= MIN_DURATION;
}

static const struct kafka_topic *topic_at(wmem_array_t *topics, uint32_t index)
{
    return *(const struct kafka_topic **)wmem_array_index(topics, index);
}

/*
 * Counts a member in `group`, and notes whether it is idle or has a topic that it does not subscribe to (`stray`). Adds
 * its subscribed topics (by member) and assigned topics (by group) to the set `topics`, for find_starved().
 */
static void add_member(const struct kafka_finding_report *report, struct group *group, const struct assignment *each,
                       struct kafka_lru *topics)
{
    const struct kafka_member *member = each->member;

    group->members++;
    if (kafka_list_count(each->partitions) == 0 && has_lasted(each)) {
        if (group->idle == 0) {
            group->first_idle = each;
        }
        group->idle++;
    }
    if (each->subscription == NULL || member->generation != member->group->stable_epoch) {
        return;
    }
    group->current++;
    for (uint32_t i = 0; i < kafka_list_count(each->subscription); i++) {
        (void)kafka_lru_add(topics, &(struct kafka_key){.topic = topic_at(each->subscription, i), .object = member});
    }
    for (uint32_t i = 0; i < kafka_list_count(each->partitions); i++) {
        const struct kafka_assigned *assigned = wmem_array_index(each->partitions, i);
        const struct kafka_topic *topic = kafka_topic_intern(report->history->model->topics, &assigned->ref.topic);
        (void)kafka_lru_add(topics, &(struct kafka_key){.topic = topic, .group = member->group});
        if (kafka_lru_find(topics, &(struct kafka_key){.topic = topic, .object = member}) == NULL) {
            group->stray = each;
            group->stray_topic = topic;
        }
    }
}

static void find_starved(struct group *group, const struct assignment *each, const struct kafka_lru *topics)
{
    const struct kafka_group *model = each->member->group;

    /* Require all members to be in the capture, because the owner could otherwise be on another host. */
    if (each->member->generation != model->roster_generation || group->current != kafka_list_count(model->roster) ||
        !has_lasted(each)) {
        return;
    }
    for (uint32_t i = 0; i < kafka_list_count(each->subscription); i++) {
        const struct kafka_topic *topic = topic_at(each->subscription, i);
        if (kafka_lru_find(topics, &(struct kafka_key){.topic = topic, .group = model}) == NULL) {
            group->starved = each;
            group->starved_topic = topic;
        }
    }
}

static struct kafka_evidence evidence_of(const struct assignment *assignment)
{
    struct kafka_evidence evidence = {0};

    kafka_evidence_add(&evidence, &assignment->at);
    kafka_evidence_add(&evidence, &assignment->member->answered);
    return evidence;
}

/* Reports a topic that went to a member that does not subscribe to it. */
static void report_stray(struct kafka_finding_report *report, const struct group *group)
{
    const struct kafka_member *member = group->stray->member;
    const struct kafka_key subject = {.topic = group->stray_topic, .client = member->client, .group = member->group};
    const struct kafka_evidence evidence = evidence_of(group->stray);
    struct kafka_finding *finding = kafka_finding_add(report, KAFKA_FINDING_UNASSIGNED_PARTITIONS, &subject, &evidence,
                                                      "Group %s assigned topic %s to the wrong member",
                                                      subject.group->id, kafka_describe_topic(report, subject.topic));

    kafka_finding_observe(report, finding, "%s does not subscribe to that topic",
                          kafka_describe_client(report, subject.client));
    if (group->starved != NULL) {
        kafka_finding_observe(report, finding, "No member was assigned %s",
                              kafka_describe_topic(report, group->starved_topic));
    }
}

/* Reports a subscribed topic that went to no member. */
static void report_starved(struct kafka_finding_report *report, const struct group *group)
{
    const struct kafka_member *member = group->starved->member;
    const struct kafka_key subject = {.topic = group->starved_topic, .client = member->client, .group = member->group};
    const struct kafka_evidence evidence = evidence_of(group->starved);
    struct kafka_finding *finding = kafka_finding_add(report, KAFKA_FINDING_UNASSIGNED_PARTITIONS, &subject, &evidence,
                                                      "Group %s assigned topic %s to no member", subject.group->id,
                                                      kafka_describe_topic(report, subject.topic));

    kafka_finding_observe(report, finding, "%s subscribes to that topic",
                          kafka_describe_client(report, subject.client));
    const struct kafka_partition *first = kafka_partition_get(report->history->model->topics, subject.topic, 0);
    bool exists = kafka_partition_leadership(first)->leader >= 0;
    finding->advice = exists ? KAFKA_ADVICE_UNASSIGNED_PARTITIONS_EXISTING : KAFKA_ADVICE_UNASSIGNED_PARTITIONS_TOPIC;
    finding->severity = KAFKA_FINDING_NOTE;
}

static void report_idle(struct kafka_finding_report *report, const struct group *group)
{
    const struct kafka_member *member = group->first_idle->member;
    const struct kafka_evidence evidence = evidence_of(group->first_idle);

    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_IDLE_MEMBERS, &(struct kafka_key){.client = member->client, .group = member->group},
        &evidence, "%u of the %s seen in group %s had no partitions", group->idle,
        kafka_describe_count(report, group->members, "member"), member->group->id);

    kafka_finding_observe(report, finding, "%s had none for %s", kafka_describe_client(report, member->client),
                          kafka_describe_duration(report, kafka_evidence_duration(&evidence)));
    if (group->idle == group->members) {
        finding->advice = KAFKA_ADVICE_IDLE_MEMBERS_ALL;
    }
    finding->count = group->idle;
}

/*
 * Reports idle members, and topics that went to a non-subscriber (stray) or to no member (starved). Finding the latter
 * takes a second pass, because it needs the assignments of all members.
 */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    struct kafka_lru *groups = kafka_lru_new_totals(report->scope, sizeof(struct group));
    struct kafka_lru *topics = kafka_lru_new_totals(report->scope, 0);

    for (const struct assignment *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        add_member(report, kafka_lru_get(groups, &(struct kafka_key){.group = each->member->group}), each, topics);
    }
    for (const struct assignment *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        find_starved(kafka_lru_get(groups, &(struct kafka_key){.group = each->member->group}), each, topics);
    }
    for (const struct group *each = NULL; (each = kafka_lru_next(groups, each)) != NULL;) {
        if (each->stray != NULL) {
            report_stray(report, each);
        } else if (each->starved != NULL) {
            report_starved(report, each);
        }
        if (each->idle > 0) {
            report_idle(report, each);
        }
    }
}

const struct kafka_detector kafka_assignments_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .report = report_findings,
};
