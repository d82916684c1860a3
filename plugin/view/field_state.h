/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State carried from earlier to later fields of one message. */
#ifndef KAFKA_VIEW_FIELD_STATE_H
#define KAFKA_VIEW_FIELD_STATE_H

#include "wire/secret.h"
#include "view/analysis/lag.h"
#include "view/analysis/topic_ids.h"

/* Zero-initialized at the start of each message. */
struct kafka_field_state {
    struct kafka_partition_ref topic_partition; /* current topic and partition */
    struct kafka_topic_ids_walk topic_ids;
    struct kafka_lag_walk lag;
    struct kafka_config config;
    bool has_transactional_id;
    wmem_map_t *causes; /* cache for errors.c, keyed by struct kafka_error pointer; created on first use */
};

#endif
