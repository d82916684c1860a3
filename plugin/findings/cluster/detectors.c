/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/cluster/detectors.h"

const struct kafka_detector *const kafka_cluster_detectors[] = {
    &kafka_outage_detector,           &kafka_cluster_mismatch_detector,    &kafka_authentication_detector,
    &kafka_missing_sasl_detector,     &kafka_not_enough_replicas_detector, &kafka_persistent_error_detector,
    &kafka_follower_stalled_detector, &kafka_throttled_detector,           NULL,
};
