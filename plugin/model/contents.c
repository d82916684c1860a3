/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/contents.h"

#include "containers/list.h"
#include "model/groups.h"

/* Bounds the memory for one message. */
#define MAX_ITEMS (1U << 20)

struct collector {
    struct kafka_contents *contents;
    wmem_allocator_t *pool;
    struct kafka_model *model;
    const struct kafka_cursor *bytes;
    bool is_request;
    uint32_t capacity;        /* of contents->items */
    struct kafka_item unused; /* takes the values that belong to no stored partition */
    /* The latest values: */
    struct kafka_topic_ref topic;
    struct kafka_group *group;
    struct kafka_item *item; /* never NULL */
    int16_t early_error;     /* precedes the index or name that it belongs to */
    struct kafka_advertised_broker broker;
    int64_t producer_id;
    struct kafka_share_range range;
};

static void *last_of(wmem_array_t *list)
{
    return wmem_array_index(list, wmem_array_get_count(list) - 1);
}

static struct kafka_name name_of(const struct collector *collector, const struct kafka_leaf *leaf)
{
    return (struct kafka_name){collector->bytes->data + leaf->value.offset, leaf->value.length};
}

static struct kafka_partition *intern_partition(const struct collector *collector, const struct kafka_leaf *leaf)
{
    return kafka_partition_intern(collector->model->topics,
                                  &(struct kafka_partition_ref){collector->topic, (int32_t)leaf->integer});
}

/*
 * Starts the item for a partition, with its values unknown (-1). Beyond MAX_ITEMS, notes where the overflow began and
 * directs the partition's fields to a scratch item.
 */
static void add_item(struct collector *collector, const struct kafka_leaf *leaf)
{
    struct kafka_contents *contents = collector->contents;

    if (contents->item_count == MAX_ITEMS) {
        if (contents->overflow == 0) {
            contents->overflow = leaf->offset;
        }
        collector->item = &collector->unused;
        return;
    }
    if (contents->item_count == collector->capacity) {
        collector->capacity = MAX(2 * collector->capacity, 1);
        contents->items = wmem_realloc(collector->pool, contents->items, collector->capacity * sizeof *contents->items);
    }
    collector->item = &contents->items[contents->item_count++];
    *collector->item = (struct kafka_item){
        .partition = intern_partition(collector, leaf),
        .offset = -1,
        .error = collector->early_error,
        .leader = KAFKA_LEADER_UNKNOWN,
        .leader_epoch = -1,
        .group = collector->group,
        .high_watermark = -1,
        .last_stable_offset = -1,
        .log_start_offset = -1,
        .diverging_offset = -1,
        .append_time = -1,
    };
}

static void read_error(struct collector *collector, const struct kafka_leaf *leaf)
{
    struct kafka_contents *contents = collector->contents;
    int16_t code = (int16_t)leaf->integer;

    contents->has_errors |= code != 0;
    if (!contents->has_error && contents->item_count == 0) {
        contents->has_error = true;
        contents->error = code;
    }
    switch (leaf->field->path) {
    case KAFKA_PATH_MetadataResponse_Topics_ErrorCode:
    case KAFKA_PATH_MetadataResponse_Topics_Partitions_ErrorCode:
    case KAFKA_PATH_OffsetForLeaderEpochResponse_Topics_Partitions_ErrorCode:
        collector->early_error = code;
        break;
    case KAFKA_PATH_ShareFetchResponse_Responses_Partitions_AcknowledgeErrorCode:
        collector->item->acknowledge_error = code;
        break;
    case KAFKA_PATH_MetadataResponse_ErrorCode:
        break;
    default:
        if (!collector->item->has_error) {
            collector->item->has_error = true;
            collector->item->error = code;
        }
        break;
    }
}

/* Reads the fields that have the same role in every message. */
static void read_by_meaning(struct collector *collector, const struct kafka_leaf *leaf)
{
    struct kafka_contents *contents = collector->contents;

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_TOPIC_NAME:
    case KAFKA_MEANING_TOPIC_ID:
        kafka_partition_ref_set_topic(&collector->topic, collector->bytes->data, leaf,
                                      leaf->field->meaning == KAFKA_MEANING_TOPIC_ID);
        if (contents->first_topic.bytes == NULL) {
            contents->first_topic = collector->topic;
        }
        break;
    case KAFKA_MEANING_PARTITION:
        if (leaf->index < 0) {
            add_item(collector, leaf);
        }
        break;
    case KAFKA_MEANING_ERROR_CODE:
        read_error(collector, leaf);
        break;
    case KAFKA_MEANING_BROKER_ID:
    case KAFKA_MEANING_SUBJECT_BROKER:
        collector->broker.id = (int32_t)leaf->integer;
        break;
    case KAFKA_MEANING_HOST:
        collector->broker.host = name_of(collector, leaf);
        break;
    case KAFKA_MEANING_PORT:
        collector->broker.port = (int32_t)leaf->integer;
        kafka_list_add(&contents->brokers, collector->pool, &collector->broker, sizeof collector->broker);
        break;
    case KAFKA_MEANING_RACK:
        if (collector->is_request) {
            contents->rack = name_of(collector, leaf);
        } else if (contents->brokers != NULL) {
            ((struct kafka_advertised_broker *)last_of(contents->brokers))->rack = name_of(collector, leaf);
        }
        break;
    default:
        break;
    }
}

static void read_message_field(struct collector *collector, const struct kafka_leaf *leaf)
{
    struct kafka_contents *contents = collector->contents;
    struct kafka_fetch_parameters *fetch = &contents->fetch;

    switch (leaf->field->path) {
    case KAFKA_PATH_FetchRequest_SessionId:
    case KAFKA_PATH_FetchResponse_SessionId:
        fetch->has_session_id = true;
        fetch->session_id = (int32_t)leaf->integer;
        break;
    case KAFKA_PATH_FetchRequest_SessionEpoch:
    case KAFKA_PATH_ShareFetchRequest_ShareSessionEpoch:
    case KAFKA_PATH_ShareAcknowledgeRequest_ShareSessionEpoch:
        fetch->has_epoch = true;
        fetch->epoch = (int32_t)leaf->integer;
        break;
    case KAFKA_PATH_FetchRequest_MaxWaitMs:
    case KAFKA_PATH_ShareFetchRequest_MaxWaitMs:
        fetch->max_wait = (int32_t)leaf->integer;
        contents->timeout = MAX(fetch->max_wait, 0);
        break;
    case KAFKA_PATH_ProduceRequest_TimeoutMs:
    case KAFKA_PATH_AddRaftVoterRequest_TimeoutMs:
    case KAFKA_PATH_AlterPartitionReassignmentsRequest_TimeoutMs:
    case KAFKA_PATH_CreatePartitionsRequest_TimeoutMs:
    case KAFKA_PATH_CreateTopicsRequest_timeoutMs:
    case KAFKA_PATH_DeleteRecordsRequest_TimeoutMs:
    case KAFKA_PATH_DeleteTopicsRequest_TimeoutMs:
    case KAFKA_PATH_ElectLeadersRequest_TimeoutMs:
    case KAFKA_PATH_ListPartitionReassignmentsRequest_TimeoutMs:
    case KAFKA_PATH_UpdateFeaturesRequest_timeoutMs:
        contents->timeout = (int32_t)MAX(leaf->integer, 0);
        break;
    case KAFKA_PATH_InitProducerIdRequest_TransactionTimeoutMs:
        contents->transaction_timeout = (int32_t)MAX(leaf->integer, 0);
        break;
    case KAFKA_PATH_ProduceRequest_Acks:
        contents->has_acks = true;
        contents->acks = (int16_t)leaf->integer;
        break;
    case KAFKA_PATH_ApiVersionsRequest_ClientSoftwareName:
        contents->software = name_of(collector, leaf);
        break;
    case KAFKA_PATH_ApiVersionsRequest_ClientSoftwareVersion:
        contents->software_version = name_of(collector, leaf);
        break;
    case KAFKA_PATH_FetchRequest_MinBytes:
    case KAFKA_PATH_ShareFetchRequest_MinBytes:
        fetch->has_min_bytes = true;
        fetch->min_bytes = (int32_t)leaf->integer;
        break;
    case KAFKA_PATH_FetchRequest_IsolationLevel:
        fetch->reads_committed = leaf->integer == 1;
        break;
    case KAFKA_PATH_FetchRequest_ReplicaId:
    case KAFKA_PATH_FetchRequest_ReplicaState_ReplicaId:
        fetch->replica = (int32_t)leaf->integer;
        break;
    case KAFKA_PATH_FetchRequest_ForgottenTopicsData_Partitions:
    case KAFKA_PATH_ShareFetchRequest_ForgottenTopicsData_Partitions: {
        const struct kafka_partition *forgotten = intern_partition(collector, leaf);
        kafka_list_add(&fetch->forgotten, collector->pool, (const void *)&forgotten, sizeof(struct kafka_partition *));
        break;
    }
    case KAFKA_PATH_MetadataRequest_AllowAutoTopicCreation:
        contents->forbids_auto_create = leaf->integer == 0;
        break;
    case KAFKA_PATH_MetadataResponse_ClusterId:
        contents->cluster_id = name_of(collector, leaf);
        break;
    case KAFKA_PATH_MetadataRequest_Topics_Name:
    case KAFKA_PATH_MetadataResponse_Topics_Name: {
        const struct kafka_topic_status topic = {name_of(collector, leaf), NULL, collector->early_error};
        kafka_list_add(&contents->topics, collector->pool, &topic, sizeof topic);
        break;
    }
    case KAFKA_PATH_MetadataResponse_Topics_TopicId:
        if (contents->topics != NULL) {
            ((struct kafka_topic_status *)last_of(contents->topics))->id = name_of(collector, leaf).bytes;
        }
        break;
    case KAFKA_PATH_OffsetFetchResponse_Groups_GroupId:
        collector->group = kafka_group_intern(collector->model, name_of(collector, leaf));
        break;
    default:
        break;
    }
}

static void read_partition_field(struct collector *collector, const struct kafka_leaf *leaf)
{
    struct kafka_item *item = collector->item;

    switch (leaf->field->path) {
    case KAFKA_PATH_FetchRequest_Topics_Partitions_FetchOffset:
    case KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_BaseOffset:
    case KAFKA_PATH_OffsetCommitRequest_Topics_Partitions_CommittedOffset:
    case KAFKA_PATH_TxnOffsetCommitRequest_Topics_Partitions_CommittedOffset:
    case KAFKA_PATH_OffsetFetchResponse_Topics_Partitions_CommittedOffset:
    case KAFKA_PATH_OffsetFetchResponse_Groups_Topics_Partitions_CommittedOffset:
    case KAFKA_PATH_OffsetForLeaderEpochResponse_Topics_Partitions_EndOffset:
    case KAFKA_PATH_ListOffsetsRequest_Topics_Partitions_Timestamp:
        item->has_offset = true;
        item->offset = leaf->integer;
        break;
    case KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_LogAppendTimeMs:
        item->append_time = leaf->integer;
        break;
    case KAFKA_PATH_FetchResponse_Responses_Partitions_HighWatermark:
        item->high_watermark = MAX(leaf->integer, -1);
        break;
    case KAFKA_PATH_FetchResponse_Responses_Partitions_LastStableOffset:
        item->last_stable_offset = MAX(leaf->integer, -1);
        break;
    case KAFKA_PATH_FetchResponse_Responses_Partitions_LogStartOffset:
    case KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_LogStartOffset:
        item->log_start_offset = MAX(leaf->integer, -1);
        break;
    case KAFKA_PATH_FetchResponse_Responses_Partitions_DivergingEpoch_EndOffset:
        item->diverging_offset = MAX(leaf->integer, -1);
        break;
    case KAFKA_PATH_MetadataResponse_Topics_Partitions_LeaderId:
    case KAFKA_PATH_FetchResponse_Responses_Partitions_CurrentLeader_LeaderId:
    case KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_CurrentLeader_LeaderId:
    case KAFKA_PATH_ShareFetchResponse_Responses_Partitions_CurrentLeader_LeaderId:
        item->leader = (int32_t)MAX(leaf->integer, -1);
        break;
    case KAFKA_PATH_MetadataResponse_Topics_Partitions_LeaderEpoch:
    case KAFKA_PATH_FetchResponse_Responses_Partitions_CurrentLeader_LeaderEpoch:
    case KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_CurrentLeader_LeaderEpoch:
    case KAFKA_PATH_ShareFetchResponse_Responses_Partitions_CurrentLeader_LeaderEpoch:
    case KAFKA_PATH_FetchRequest_Topics_Partitions_CurrentLeaderEpoch:
    case KAFKA_PATH_OffsetForLeaderEpochRequest_Topics_Partitions_LeaderEpoch:
    case KAFKA_PATH_OffsetForLeaderEpochResponse_Topics_Partitions_LeaderEpoch:
        item->leader_epoch = (int32_t)leaf->integer;
        break;
    case KAFKA_PATH_FetchResponse_Responses_Partitions_AbortedTransactions_ProducerId:
        collector->producer_id = leaf->integer;
        break;
    case KAFKA_PATH_FetchResponse_Responses_Partitions_AbortedTransactions_FirstOffset: {
        const struct kafka_aborted_transaction aborted = {leaf->integer, collector->producer_id};
        kafka_list_add(&item->aborted, collector->pool, &aborted, sizeof aborted);
        break;
    }
    case KAFKA_PATH_ShareFetchResponse_Responses_Partitions_AcquiredRecords_FirstOffset:
    case KAFKA_PATH_ShareFetchRequest_Topics_Partitions_AcknowledgementBatches_FirstOffset:
    case KAFKA_PATH_ShareAcknowledgeRequest_Topics_Partitions_AcknowledgementBatches_FirstOffset:
        collector->range.first = leaf->integer;
        break;
    case KAFKA_PATH_ShareFetchResponse_Responses_Partitions_AcquiredRecords_LastOffset:
    case KAFKA_PATH_ShareFetchRequest_Topics_Partitions_AcknowledgementBatches_LastOffset:
    case KAFKA_PATH_ShareAcknowledgeRequest_Topics_Partitions_AcknowledgementBatches_LastOffset:
        collector->range.last = leaf->integer;
        break;
    case KAFKA_PATH_ShareFetchResponse_Responses_Partitions_AcquiredRecords_DeliveryCount:
        collector->range.delivery_count = (int16_t)leaf->integer;
        kafka_list_add(&item->ranges, collector->pool, &collector->range, sizeof collector->range);
        break;
    default:
        read_message_field(collector, leaf);
        break;
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct collector *collector = context;

    if (leaf->field->type == KAFKA_TYPE_RECORDS) {
        collector->item->has_records = true;
        collector->item->records_field = leaf->offset;
        collector->item->records = leaf->value;
        collector->item->records.offset = leaf->offset + leaf->length - leaf->value.length;
    } else if (leaf->value.offset + leaf->value.length <= collector->bytes->captured) {
        read_by_meaning(collector, leaf);
        read_partition_field(collector, leaf);
    }
}

/* Keeps arrays of fixed-size numbers as they are on the wire, if they were captured completely. */
static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    struct collector *collector = context;
    size_t start = offset + prefix;
    size_t end = MIN(collector->bytes->captured, collector->bytes->limit);

    if (count < 0 || start > end) {
        return;
    }
    if (field->path == KAFKA_PATH_MetadataResponse_Topics_Partitions_IsrNodes &&
        (size_t)count <= (end - start) / sizeof(int32_t)) {
        collector->item->isr = collector->bytes->data + start;
        collector->item->isr_count = (uint32_t)count;
    } else if ((field->path == KAFKA_PATH_ShareFetchRequest_Topics_Partitions_AcknowledgementBatches_AcknowledgeTypes ||
                field->path ==
                    KAFKA_PATH_ShareAcknowledgeRequest_Topics_Partitions_AcknowledgementBatches_AcknowledgeTypes) &&
               (size_t)count <= end - start) {
        collector->range.types = collector->bytes->data + start;
        collector->range.type_count = (uint32_t)count;
        kafka_list_add(&collector->item->ranges, collector->pool, &collector->range, sizeof collector->range);
    }
}

static void on_problem(void *context, const struct kafka_problem *problem)
{
    const struct collector *collector = context;

    collector->contents->has_failed |= kafka_problem_fails_parse(problem, collector->is_request);
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    const struct collector *collector = context;

    collector->contents->has_misplaced_tag |= tag->misplaced != NULL;
}

void kafka_contents_read(struct kafka_contents *contents, wmem_allocator_t *pool, struct kafka_model *model,
                         const struct kafka_body *body, bool is_request)
{
    struct collector collector = {contents, pool, model, &body->cursor, is_request, .broker.id = -1};
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_cursor cursor = body->cursor;

    *contents = (struct kafka_contents){.fetch.replica = -1};
    collector.item = &collector.unused;
    visitor.leaf = on_leaf;
    visitor.array_begin = on_array_begin;
    visitor.tag_begin = on_tag_begin;
    visitor.problem = on_problem;
    contents->result = kafka_walk(&cursor, body->message, body->version, &visitor, &collector);
    if (contents->overflow != 0 && contents->result == KAFKA_WALK_COMPLETE) {
        contents->result = KAFKA_WALK_TRUNCATED;
    }
}
