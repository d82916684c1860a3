/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Per-meaning handlers that add field values to the Info summary. */
#ifndef KAFKA_VIEW_SUMMARY_VALUES_H
#define KAFKA_VIEW_SUMMARY_VALUES_H

#include "view/summary/subject.h"

/*
 * Adds a value to the summary; meanings.c selects the callback. `captured` is the offset at which the captured data
 * ends. `depth` is the number of enclosing structures, 0 for a top-level field.
 */
typedef void kafka_summary_value_cb(struct kafka_summary *summary, const struct kafka_leaf *leaf, size_t captured,
                                    unsigned depth);
kafka_summary_value_cb kafka_summary_on_acknowledgment;
kafka_summary_value_cb kafka_summary_on_broker;
kafka_summary_value_cb kafka_summary_on_config_name;
kafka_summary_value_cb kafka_summary_on_config_operation;
kafka_summary_value_cb kafka_summary_on_config_value;
kafka_summary_value_cb kafka_summary_on_coordinator_key;
kafka_summary_value_cb kafka_summary_on_error;
kafka_summary_value_cb kafka_summary_on_generation;
kafka_summary_value_cb kafka_summary_on_group;
kafka_summary_value_cb kafka_summary_on_host;
kafka_summary_value_cb kafka_summary_on_instance;
kafka_summary_value_cb kafka_summary_on_member;
kafka_summary_value_cb kafka_summary_on_member_epoch;
kafka_summary_value_cb kafka_summary_on_name;
kafka_summary_value_cb kafka_summary_on_new_value;
kafka_summary_value_cb kafka_summary_on_offset;
kafka_summary_value_cb kafka_summary_on_position;
kafka_summary_value_cb kafka_summary_on_partition;
kafka_summary_value_cb kafka_summary_on_partition_count;
kafka_summary_value_cb kafka_summary_on_port;
kafka_summary_value_cb kafka_summary_on_producer_epoch;
kafka_summary_value_cb kafka_summary_on_producer_id;
kafka_summary_value_cb kafka_summary_on_protocol;
kafka_summary_value_cb kafka_summary_on_quota_entity_name;
kafka_summary_value_cb kafka_summary_on_quota_entity_type;
kafka_summary_value_cb kafka_summary_on_quota_removal;
kafka_summary_value_cb kafka_summary_on_quota_value;
kafka_summary_value_cb kafka_summary_on_reason;
kafka_summary_value_cb kafka_summary_on_replication_factor;
kafka_summary_value_cb kafka_summary_on_resource_name;
kafka_summary_value_cb kafka_summary_on_resource_type;
kafka_summary_value_cb kafka_summary_on_software_version;
kafka_summary_value_cb kafka_summary_on_status;
kafka_summary_value_cb kafka_summary_on_throttle_time;
kafka_summary_value_cb kafka_summary_on_list_offsets_timestamp;
kafka_summary_value_cb kafka_summary_on_topic_id;
kafka_summary_value_cb kafka_summary_on_topic_name;
kafka_summary_value_cb kafka_summary_on_transaction_result;
kafka_summary_value_cb kafka_summary_on_transactional_id;

#endif
