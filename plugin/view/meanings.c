/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/meanings.h"

#include "view/analysis/producers.h"
#include "view/analysis/sessions.h"
#include "view/errors.h"
#include "view/item/fields.h"
#include "host/value_items.h"
#include "host/value_names.h"
#include "view/nested.h"
#include "view/problems.h"
#include "view/sasl/sasl.h"
#include "view/field_state.h"
#include "view/analysis/times.h"
#include "view/analysis/transactions.h"
#include "view/analysis/identity.h"
#include "host/tree.h"

static void show_error(const struct kafka_value *value)
{
    kafka_errors_explain(value);
    kafka_sasl_explain_error_code(value->show, value->item, value->leaf->integer);
}

static bool needs_error(const struct kafka_show *show, const struct kafka_leaf *leaf)
{
    return leaf->integer != 0 && (kafka_wants_errors(show) || show->api_key == KAFKA_API_SASL_HANDSHAKE);
}

/* Shows an integer timestamp as a date and time, or names it if it is a special (negative) value. */
static void show_timestamp(const struct kafka_value *value)
{
    const struct kafka_leaf *leaf = value->leaf;

    if (value->item == NULL) {
        return;
    }
    if (value->show->api_key == KAFKA_API_PRODUCE && !value->show->is_request && kafka_tree_is_visible(value->item)) {
        /* The log append time shares kafka.offset_time, and thus its default label, with ListOffsets. */
        proto_item_set_text(value->item, "%s: %" PRId64, leaf->field->label, leaf->integer);
    }
    if (leaf->integer >= 0) {
        proto_item_set_generated(kafka_add_milliseconds(proto_item_add_subtree(value->item, ett_kafka_leaf),
                                                        hf_kafka_timestamp, value->show->tvb, leaf->offset,
                                                        leaf->length, leaf->integer));
    } else if (kafka_tree_is_visible(value->item)) {
        const char *name = kafka_value_name(leaf->field->meaning, leaf->integer);
        proto_item_append_text(value->item, " (%s)", name != NULL ? name : "none");
    }
}

static bool needs_timestamp(const struct kafka_show *show, const struct kafka_leaf *leaf _U_)
{
    return kafka_is_wanted(show, hf_kafka_timestamp);
}

static void show_operations(const struct kafka_value *value)
{
    if (value->item != NULL) {
        kafka_add_authorized_operations(value->item, value->show->tvb, (int)value->leaf->offset,
                                        (int32_t)value->leaf->integer);
    }
}

static bool needs_operations(const struct kafka_show *show, const struct kafka_leaf *leaf _U_)
{
    return show->tree != NULL && kafka_wants_authorized_operations(show->tree);
}

static void show_lifetime(const struct kafka_value *value)
{
    kafka_sasl_explain_lifetime(value->show, value->item, value->leaf);
}

static void show_throttling(const struct kafka_value *value)
{
    kafka_times_explain_throttling(value->show, value->item, value->leaf);
}

static void show_partition(const struct kafka_value *value)
{
    value->field_state->topic_partition.partition = (int32_t)value->leaf->integer;
    kafka_sessions_show_partition(value->show, value->tree, value->item, &value->field_state->topic_partition.topic,
                                  value->leaf);
}

static void show_offset(const struct kafka_value *value)
{
    kafka_lag_show_offset(&value->field_state->lag, value->show, value->tree, value->item, value->leaf);
    kafka_producers_summarize_last_offset(value->show, &value->field_state->topic_partition, value->leaf);
}

static void show_topic_name(const struct kafka_value *value)
{
    kafka_topic_ids_show_name(&value->field_state->topic_ids, value->show, value->item, value->leaf);
    if (value->captured.length == value->leaf->value.length) {
        kafka_partition_ref_set_topic(&value->field_state->topic_partition.topic, value->show->data, value->leaf,
                                      false);
    }
}

static void show_topic_id(const struct kafka_value *value)
{
    proto_tree *tree = value->item != NULL ? proto_item_add_subtree(value->item, ett_kafka_leaf) : value->tree;

    kafka_topic_ids_show_id(&value->field_state->topic_ids, value->show, tree, value->item, value->leaf);
    kafka_partition_ref_set_topic(&value->field_state->topic_partition.topic, value->show->data, value->leaf, true);
}

static void show_transactional_id(const struct kafka_value *value)
{
    value->field_state->has_transactional_id = true;
    kafka_identity_on_value(value);
}

/* Skips nested messages: records of internal topics are a source of the producer information shown here. */
static void show_producer_id(const struct kafka_value *value)
{
    if (!value->show->is_inner) {
        proto_tree *tree = value->item != NULL ? proto_item_add_subtree(value->item, ett_kafka_leaf) : value->tree;
        if (!value->field_state->has_transactional_id) {
            kafka_transactions_show_id(value->show, tree, value->leaf->integer, value->leaf->offset);
        }
        kafka_producers_show_broker(value->show, tree, value->leaf->integer, value->leaf->offset);
    }
}

static void show_mechanism(const struct kafka_value *value)
{
    kafka_sasl_explain_mechanism(value->show, value->item);
}

static void show_error_message(const struct kafka_value *value)
{
    kafka_sasl_explain_error(value->show, value->item, value->captured);
}

/* The config name determines whether the value that follows is a secret. */
static void save_config_name(const struct kafka_value *value)
{
    value->field_state->config.name = value->captured;
}

const struct kafka_meaning_handlers kafka_handlers_by_meaning[KAFKA_MEANING_COUNT] = {
    [KAFKA_MEANING_TOPIC_NAME] = {show_topic_name, kafka_summary_on_topic_name, kafka_node_append_name, NULL},
    [KAFKA_MEANING_TOPIC_ID] = {show_topic_id, kafka_summary_on_topic_id, NULL, NULL},
    [KAFKA_MEANING_PARTITION] = {show_partition, kafka_summary_on_partition, kafka_node_append_partition, NULL},
    [KAFKA_MEANING_BROKER_ID] = {NULL, kafka_summary_on_broker, kafka_node_append_broker, NULL},
    [KAFKA_MEANING_IN_SYNC_REPLICA] = {NULL, kafka_summary_on_broker, kafka_node_append_broker, NULL},
    [KAFKA_MEANING_SUBJECT_BROKER] = {NULL, kafka_summary_on_broker, kafka_node_append_broker, NULL},
    [KAFKA_MEANING_HOST] = {kafka_check_host, kafka_summary_on_host, kafka_node_append_host, NULL},
    [KAFKA_MEANING_PORT] = {NULL, kafka_summary_on_port, kafka_node_append_port, NULL},
    [KAFKA_MEANING_GROUP_ID] = {kafka_identity_on_value, kafka_summary_on_group, kafka_node_append_name, NULL},
    [KAFKA_MEANING_MEMBER_ID] = {kafka_identity_on_value, kafka_summary_on_member, kafka_node_append_name, NULL},
    [KAFKA_MEANING_TRANSACTIONAL_ID] = {show_transactional_id, kafka_summary_on_transactional_id,
                                        kafka_node_append_name, NULL},
    [KAFKA_MEANING_GROUP_INSTANCE_ID] = {NULL, kafka_summary_on_instance, NULL, NULL},
    [KAFKA_MEANING_REASON] = {NULL, kafka_summary_on_reason, NULL, NULL},
    [KAFKA_MEANING_CONFIG_OPERATION] = {NULL, kafka_summary_on_config_operation, NULL, NULL},
    [KAFKA_MEANING_CONFIG_VALUE] = {NULL, kafka_summary_on_config_value, NULL, NULL},
    [KAFKA_MEANING_PRODUCER_ID] = {show_producer_id, kafka_summary_on_producer_id, NULL, NULL},
    [KAFKA_MEANING_PRODUCER_EPOCH] = {NULL, kafka_summary_on_producer_epoch, NULL, NULL},
    [KAFKA_MEANING_COORDINATOR_KEY] = {NULL, kafka_summary_on_coordinator_key, kafka_node_append_name, NULL},
    [KAFKA_MEANING_RESOURCE_NAME] = {NULL, kafka_summary_on_resource_name, kafka_node_append_name, NULL},
    [KAFKA_MEANING_CONFIG_NAME] = {save_config_name, kafka_summary_on_config_name, kafka_node_append_name, NULL},
    [KAFKA_MEANING_FEATURE_NAME] = {NULL, NULL, kafka_node_append_name, NULL},
    [KAFKA_MEANING_UPDATED_FEATURE] = {NULL, kafka_summary_on_name, kafka_node_append_name, NULL},
    [KAFKA_MEANING_FEATURE_LEVEL] = {NULL, kafka_summary_on_new_value, NULL, NULL},
    [KAFKA_MEANING_SUBJECT_NAME] = {NULL, kafka_summary_on_name, kafka_node_append_name, NULL},
    [KAFKA_MEANING_QUOTA_ENTITY_TYPE] = {NULL, kafka_summary_on_quota_entity_type, NULL, NULL},
    [KAFKA_MEANING_QUOTA_ENTITY_NAME] = {NULL, kafka_summary_on_quota_entity_name, NULL, NULL},
    [KAFKA_MEANING_QUOTA_VALUE] = {NULL, kafka_summary_on_quota_value, NULL, NULL},
    [KAFKA_MEANING_QUOTA_REMOVAL] = {NULL, kafka_summary_on_quota_removal, NULL, NULL},
    [KAFKA_MEANING_PARTITION_COUNT] = {NULL, kafka_summary_on_partition_count, NULL, NULL},
    [KAFKA_MEANING_REPLICATION_FACTOR] = {NULL, kafka_summary_on_replication_factor, NULL, NULL},
    [KAFKA_MEANING_RESOURCE_TYPE] = {NULL, kafka_summary_on_resource_type, NULL, NULL},
    [KAFKA_MEANING_CONFIG_RESOURCE_TYPE] = {NULL, kafka_summary_on_resource_type, NULL, NULL},
    [KAFKA_MEANING_MEMBER_EPOCH] = {NULL, kafka_summary_on_member_epoch, NULL, NULL},
    [KAFKA_MEANING_STREAMS_STATUS] = {NULL, kafka_summary_on_status, NULL, NULL},
    [KAFKA_MEANING_SUBTOPOLOGY] = {NULL, NULL, kafka_node_append_labeled, NULL},
    [KAFKA_MEANING_SOFTWARE_NAME] = {NULL, kafka_summary_on_name, NULL, NULL},
    [KAFKA_MEANING_SOFTWARE_VERSION] = {NULL, kafka_summary_on_software_version, NULL, NULL},
    [KAFKA_MEANING_SASL_MECHANISM] = {show_mechanism, kafka_summary_on_name, NULL, NULL},
    [KAFKA_MEANING_PROTOCOL_TYPE] = {kafka_nested_set_protocol_type, NULL, NULL, NULL},
    [KAFKA_MEANING_PROTOCOL_NAME] = {kafka_nested_set_protocol_name, kafka_summary_on_protocol, NULL, NULL},
    [KAFKA_MEANING_ERROR_CODE] = {show_error, kafka_summary_on_error, kafka_node_append_error, needs_error},
    [KAFKA_MEANING_ERROR_MESSAGE] = {show_error_message, NULL, kafka_node_append_nothing, NULL},
    [KAFKA_MEANING_API_VERSION] = {NULL, NULL, kafka_node_append_labeled, NULL},
    [KAFKA_MEANING_OFFSET] = {show_offset, kafka_summary_on_offset, kafka_node_append_offset, NULL},
    [KAFKA_MEANING_ACKNOWLEDGE_TYPE] = {NULL, kafka_summary_on_acknowledgment, NULL, NULL},
    [KAFKA_MEANING_POSITION] = {show_offset, kafka_summary_on_position, kafka_node_append_offset, NULL},
    [KAFKA_MEANING_GENERATION] = {NULL, kafka_summary_on_generation, NULL, NULL},
    [KAFKA_MEANING_TIMESTAMP_MS] = {show_timestamp, NULL, NULL, needs_timestamp},
    [KAFKA_MEANING_LIST_OFFSETS_TIMESTAMP] = {show_timestamp, kafka_summary_on_list_offsets_timestamp, NULL,
                                              needs_timestamp},
    [KAFKA_MEANING_SESSION_LIFETIME] = {show_lifetime, NULL, NULL, NULL},
    [KAFKA_MEANING_THROTTLE_TIME] = {show_throttling, kafka_summary_on_throttle_time, NULL, NULL},
    [KAFKA_MEANING_AUTHORIZED_OPERATIONS] = {show_operations, NULL, NULL, needs_operations},
    [KAFKA_MEANING_TRANSACTION_RESULT] = {NULL, kafka_summary_on_transaction_result, NULL, NULL},
    [KAFKA_MEANING_CONSUMER_METADATA] = {kafka_nested_show_metadata, NULL, NULL, NULL},
    [KAFKA_MEANING_CONSUMER_ASSIGNMENT] = {kafka_nested_show_assignment, NULL, NULL, NULL},
    [KAFKA_MEANING_CONSUMER_USER_DATA] = {kafka_nested_show_user_data, NULL, NULL, NULL},
    [KAFKA_MEANING_CONNECT_ALLOCATION] = {kafka_nested_show_allocation, NULL, NULL, NULL},
    [KAFKA_MEANING_ENVELOPE_REQUEST] = {kafka_nested_show_forwarded, NULL, NULL, NULL},
    [KAFKA_MEANING_ENVELOPE_RESPONSE] = {kafka_nested_show_forwarded, NULL, NULL, NULL},
    [KAFKA_MEANING_ENVELOPE_PRINCIPAL] = {kafka_nested_show_principal, NULL, NULL, NULL},
    [KAFKA_MEANING_CLIENT_ADDRESS] = {kafka_nested_show_address, NULL, NULL, NULL},
    [KAFKA_MEANING_SECRET] = {NULL, NULL, kafka_node_append_nothing, NULL},
};

bool kafka_annotation_is_analysis(enum kafka_meaning meaning)
{
    switch (meaning) {
    case KAFKA_MEANING_ERROR_CODE:
    case KAFKA_MEANING_ERROR_MESSAGE:
    case KAFKA_MEANING_HOST:
    case KAFKA_MEANING_OFFSET:
    case KAFKA_MEANING_POSITION:
    case KAFKA_MEANING_PRODUCER_ID:
    case KAFKA_MEANING_SASL_MECHANISM:
    case KAFKA_MEANING_SESSION_LIFETIME:
    case KAFKA_MEANING_THROTTLE_TIME:
        return true;
    default:
        return false;
    }
}
