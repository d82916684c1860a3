/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Detectors for brokers that are unavailable, reject clients or slow them down. */
#ifndef KAFKA_FINDINGS_CLUSTER_DETECTORS_H
#define KAFKA_FINDINGS_CLUSTER_DETECTORS_H

#include "findings/detector.h"

extern const struct kafka_detector kafka_outage_detector;
extern const struct kafka_detector kafka_cluster_mismatch_detector;
extern const struct kafka_detector kafka_authentication_detector;
extern const struct kafka_detector kafka_missing_sasl_detector;
extern const struct kafka_detector kafka_not_enough_replicas_detector;
extern const struct kafka_detector kafka_persistent_error_detector;
extern const struct kafka_detector kafka_follower_stalled_detector;
extern const struct kafka_detector kafka_throttled_detector;

#endif
