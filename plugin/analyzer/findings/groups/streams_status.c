/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds streams groups (KIP-1071) that get no tasks. The coordinator gives the reason as a status, not as an error.
 * Successive heartbeat responses with the same status form an episode. The current episode is reported at once, or
 * after MIN_DURATION for MISSING_INTERNAL_TOPICS. Otherwise, the latest one that lasted for MIN_DURATION is reported.
 */
#include "analyzer/findings/detector.h"

/* This duration exceeds the time needed to create internal topics. */
#define MIN_DURATION (10000 * KAFKA_MILLISECOND)

/* The values of StatusCode in StreamsGroupHeartbeatResponse.json that prevent any assignment. */
enum status { READY, MISSING_SOURCE_TOPICS, INCORRECTLY_PARTITIONED_TOPICS, MISSING_INTERNAL_TOPICS, STATUSES };

static const char *const reasons[STATUSES] = {
    [MISSING_SOURCE_TOPICS] = "Source topics are missing",
    [INCORRECTLY_PARTITIONED_TOPICS] = "Topics have the wrong number of partitions",
    [MISSING_INTERNAL_TOPICS] = "Internal topics have not been created",
};

struct heartbeat {
    const uint8_t *data;
    bool is_member; /* the response has no error, and does not confirm a leave */
    enum status status;
    bool awaits_detail;
    struct kafka_name detail;
};

/* Successive heartbeat responses of a group with the same status. */
struct episode {
    enum status status;
    const char *detail; /* may be NULL */
    const struct kafka_client *client;
    struct kafka_evidence evidence;
};

struct group {
    struct episode current;
    struct episode ended; /* the latest one that lasted for MIN_DURATION */
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT);
}

/*
 * Reads one field of a StreamsGroupHeartbeat response into `context`: whether the client is a member (a positive
 * epoch), and a status that prevents any assignment. The detail text follows its status code.
 */
static void on_leaf(void *context, const struct kafka_partition_ref *ref _U_, const struct kafka_leaf *leaf)
{
    struct heartbeat *heartbeat = context;

    if (leaf->field->meaning == KAFKA_MEANING_MEMBER_EPOCH) {
        heartbeat->is_member = leaf->integer > 0;
    } else if (leaf->field->path == KAFKA_PATH_StreamsGroupHeartbeatResponse_Status_StatusCode) {
        heartbeat->awaits_detail = leaf->integer > READY && leaf->integer < STATUSES;
        if (heartbeat->awaits_detail) {
            heartbeat->status = (enum status)leaf->integer;
        }
    } else if (leaf->field->path == KAFKA_PATH_StreamsGroupHeartbeatResponse_Status_StatusDetail &&
               heartbeat->awaits_detail) {
        heartbeat->detail = (struct kafka_name){heartbeat->data + leaf->value.offset, leaf->value.length};
    }
}

static bool has_lasted(const struct episode *episode)
{
    return episode->status != READY && kafka_evidence_duration(&episode->evidence) >= MIN_DURATION;
}

/*
 * Tracks for how long a streams group's heartbeat responses have had the same status. A change starts a new episode.
 * The previous one is kept if its status prevented assignments for MIN_DURATION.
 */
static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_key key = {.group = message->sender->group};
    struct heartbeat heartbeat = {.data = message->info.body.cursor.data};

    if (message->info.api_key != KAFKA_API_STREAMS_GROUP_HEARTBEAT || message->info.is_request || key.group == NULL ||
        kafka_walk_partitions(&message->info.body, on_leaf, &heartbeat) != KAFKA_WALK_COMPLETE ||
        !heartbeat.is_member) {
        return;
    }
    struct group *group = kafka_lru_get(state, &key);
    if (heartbeat.status != group->current.status) {
        if (has_lasted(&group->current)) {
            group->ended = group->current;
        }
        group->current =
            (struct episode){heartbeat.status, kafka_model_intern(message->history->model, heartbeat.detail),
                             .client = message->sender->client};
    }
    kafka_evidence_add(&group->current.evidence, &message->info.at);
}

/* Reports a streams group that got no tasks during an episode, with the coordinator's status as the cause. */
static void add_finding(struct kafka_finding_report *report, const struct group *group, const struct episode *episode)
{
    const struct kafka_key key = {.client = episode->client, .group = kafka_lru_key(group)->group};
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_UNASSIGNED_PARTITIONS, &key, &episode->evidence,
                          "Streams group %s got no tasks", key.group->id);

    const char *client = kafka_describe_client(report, key.client);
    if (has_lasted(episode)) {
        kafka_finding_observe(report, finding, "The coordinator reported this to %s for %s", client,
                              kafka_describe_duration(report, kafka_evidence_duration(&episode->evidence)));
    } else {
        kafka_finding_observe(report, finding, "The coordinator reported this to %s", client);
    }
    kafka_finding_quote(report, finding, episode->detail);
    kafka_finding_explain(report, finding, "%s", reasons[episode->status]);
    finding->advice = KAFKA_ADVICE_UNASSIGNED_PARTITIONS_STREAMS;
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct group *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        /* Report at once, because a client may stop at the first response. Only internal topics appear on their own. */
        if (has_lasted(&each->current) ||
            (each->current.status != READY && each->current.status != MISSING_INTERNAL_TOPICS)) {
            add_finding(report, each, &each->current);
        } else if (each->ended.status != READY) {
            add_finding(report, each, &each->ended);
        }
    }
}

const struct kafka_detector kafka_streams_status_detector = {
    .create = create,
    .on_message = on_message,
    .report = report_findings,
};
