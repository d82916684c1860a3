/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/assignments.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "model/progress.h"

/* Bounds the partitions of one task. Further source topics are counted in history->findings_dropped. */
#define MAX_SOURCE_TOPICS 64

/*
 * A task takes 4 bytes, but stands for a partition of each source topic. Those after the first come from a budget that
 * grows with the capture, and are counted in history->findings_dropped when it is used up.
 */
#define EXTRA_PARTITIONS           50000
#define EXTRA_PARTITIONS_PER_FRAME 16

struct kafka_assignments {
    uint64_t extra_partitions; /* assigned so far for the further source topics of tasks */
};

struct topology {
    const struct kafka_decoded *request;
    wmem_array_t *sources; /* of the current subtopology */
};

static void on_topology_leaf(void *context, const struct kafka_partition_ref *ref _U_, const struct kafka_leaf *leaf)
{
    struct topology *topology = context;
    struct kafka_history *history = topology->request->history;
    struct kafka_group *group = topology->request->sender->group;
    const struct kafka_name name = {topology->request->info.body.cursor.data + leaf->value.offset, leaf->value.length};

    if (name.length == 0) {
        return;
    }
    switch (leaf->field->path) {
    case KAFKA_PATH_StreamsGroupHeartbeatRequest_Topology_Subtopologies_SubtopologyId:
        if (group->subtopologies == NULL) {
            group->subtopologies = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
        }
        topology->sources = wmem_array_sized_new(history->scope, sizeof(struct kafka_topic *), 1);
        wmem_map_insert(group->subtopologies, kafka_model_intern(history->model, name), topology->sources);
        break;
    case KAFKA_PATH_StreamsGroupHeartbeatRequest_Topology_Subtopologies_SourceTopics:
    case KAFKA_PATH_StreamsGroupHeartbeatRequest_Topology_Subtopologies_RepartitionSourceTopics_Name:
        if (topology->sources != NULL && kafka_list_count(topology->sources) < MAX_SOURCE_TOPICS) {
            const struct kafka_topic *topic =
                kafka_topic_intern(history->model->topics, &(struct kafka_topic_ref){name.bytes, name.length, false});
            wmem_array_append(topology->sources, (const void *)&topic, 1);
        } else {
            history->findings_dropped++;
        }
        break;
    default:
        break;
    }
}

void kafka_assignments_track_topology(const struct kafka_decoded *request)
{
    if (request->sender->group != NULL && kafka_events_are_wanted(request->history->model)) {
        (void)kafka_walk_partitions(&request->info.body, on_topology_leaf, &(struct topology){request, NULL});
    }
}

static void track_subscription(const struct kafka_decoded *request, struct kafka_member *member, wmem_array_t *names)
{
    struct kafka_model *model = request->history->model;
    uint64_t digest = 0;

    member->subscription = NULL;
    for (uint32_t i = 0; i < kafka_list_count(names); i++) {
        const struct kafka_name *name = wmem_array_index(names, i);
        const struct kafka_topic *topic = kafka_topic_intern(
            model->topics, &(struct kafka_topic_ref){name->bytes, MIN(name->length, KAFKA_TOPIC_NAME_MAX), false});
        kafka_list_add(&member->subscription, model->scope, (const void *)&topic, sizeof(struct kafka_topic *));
        digest += kafka_hash(name->bytes, name->length);
    }
    if (member->subscription_digest != 0 && member->subscription_digest != digest) {
        member->resubscribed_frame = request->info.at.frame;
    }
    member->subscription_digest = digest;
}

void kafka_assignments_track_lists(const struct kafka_decoded *message, struct kafka_member *member,
                                   const struct kafka_membership *lists)
{
    struct kafka_model *model = message->history->model;
    struct kafka_group *group = member->group;

    if (lists->topics != NULL) {
        track_subscription(message, member, lists->topics);
    }
    if (lists->members != NULL) {
        group->roster = NULL;
        group->roster_generation = lists->generation;
    }
    for (uint32_t i = 0; i < kafka_list_count(lists->members); i++) {
        const char *id = kafka_model_intern(model, *(const struct kafka_name *)wmem_array_index(lists->members, i));
        if (id != NULL) {
            kafka_list_add(&group->roster, model->scope, (const void *)&id, sizeof id);
        }
    }
}

static void set_owner(const struct kafka_decoded *response, const struct kafka_member *member,
                      const struct kafka_topic *topic, int32_t index)
{
    struct kafka_model *model = response->history->model;
    struct kafka_progress *progress =
        kafka_progress_ensure(model, member->group, kafka_partition_get(model->topics, topic, index));

    progress->owner = member;
    progress->owner_assignment = member->assignment;
}

static void set_task_owner(const struct kafka_decoded *response, const struct kafka_member *member,
                           const struct kafka_partition_ref *task)
{
    struct kafka_history *history = response->history;
    wmem_map_t *subtopologies = member->group->subtopologies;
    const char *id = kafka_model_intern(history->model, (struct kafka_name){task->topic.bytes, task->topic.length});
    wmem_array_t *sources = subtopologies != NULL ? wmem_map_lookup(subtopologies, id) : NULL;
    uint64_t budget = EXTRA_PARTITIONS + (uint64_t)EXTRA_PARTITIONS_PER_FRAME * response->info.at.frame;

    if (history->assignments == NULL) {
        history->assignments = wmem_new0(history->scope, struct kafka_assignments);
    }
    for (uint32_t i = 0; i < kafka_list_count(sources); i++) {
        if (i > 0) {
            if (history->assignments->extra_partitions >= budget) {
                history->findings_dropped += kafka_list_count(sources) - i;
                return;
            }
            history->assignments->extra_partitions++;
        }
        set_owner(response, member, *(const struct kafka_topic **)wmem_array_index(sources, i), task->partition);
    }
}

void kafka_assignments_track(const struct kafka_decoded *response, const struct kafka_member *member)
{
    struct kafka_model *model = response->history->model;

    if (!kafka_events_are_wanted(model) || member->group->type == KAFKA_GROUP_SHARE) {
        return;
    }
    for (uint32_t i = 0; i < kafka_list_count(member->assignment); i++) {
        const struct kafka_assigned *assigned = wmem_array_index(member->assignment, i);
        if (assigned->is_task) {
            set_task_owner(response, member, &assigned->ref);
        } else {
            set_owner(response, member, kafka_topic_intern(model->topics, &assigned->ref.topic),
                      assigned->ref.partition);
        }
    }
}
