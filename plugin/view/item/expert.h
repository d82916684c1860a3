/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Expert infos for framing and message decoding, and a per-packet limit on how many are added. */
#ifndef KAFKA_VIEW_ITEM_EXPERT_H
#define KAFKA_VIEW_ITEM_EXPERT_H

#include "compat.h"

extern expert_field ei_kafka_truncated;
extern expert_field ei_kafka_short;
extern expert_field ei_kafka_pdu_length_mismatch;
extern expert_field ei_kafka_bad_varint;
extern expert_field ei_kafka_bad_string_length;
extern expert_field ei_kafka_bad_bytes_length;
extern expert_field ei_kafka_bad_array_length;
extern expert_field ei_kafka_unexpected_null;
extern expert_field ei_kafka_bad_presence;
extern expert_field ei_kafka_bad_boolean;
extern expert_field ei_kafka_bad_utf8;
extern expert_field ei_kafka_nul_in_string;
extern expert_field ei_kafka_bad_tag_order;
extern expert_field ei_kafka_bad_tag_size;
extern expert_field ei_kafka_unknown_api_key;
extern expert_field ei_kafka_unsupported_api_version;
extern expert_field ei_kafka_removed_version;
extern expert_field ei_kafka_other_body_version;
extern expert_field ei_kafka_stray_bytes;
extern expert_field ei_kafka_request_missing;
extern expert_field ei_kafka_assumed;
extern expert_field ei_kafka_loopback_host;
extern expert_field ei_kafka_no_brokers;
extern expert_field ei_kafka_bad_length;
extern expert_field ei_kafka_wrong_length;
extern expert_field ei_kafka_wrong_header;
extern expert_field ei_kafka_wrong_correlation_id;
extern expert_field ei_kafka_response_to_acks_zero;
extern expert_field ei_kafka_misplaced_tag;
extern expert_field ei_kafka_wrong_token_form;
extern expert_field ei_kafka_not_a_message;
extern expert_field ei_kafka_assumed_reading;
extern expert_field ei_kafka_other_protocol;
extern expert_field ei_kafka_continuation;
extern expert_field ei_kafka_items_omitted;
extern expert_field ei_kafka_trial_limit;
extern expert_field ei_kafka_records_omitted;

/* Registers the expert infos above. Call once. */
void kafka_expert_register(int proto);

/*
 * Wrappers for expert_add_info() and expert_add_info_format() that drop expert infos beyond the per-packet limit.
 * Formatted text is shortened to fit an item label.
 */
void kafka_expert_add(packet_info *pinfo, proto_item *item, expert_field *ei);
void kafka_expert_add_format(packet_info *pinfo, proto_item *item, expert_field *ei, const char *format, ...)
    G_GNUC_PRINTF(4, 5);

#endif
