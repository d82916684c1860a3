/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Detectors of clients that work, but at a needless cost. docs/findings.md explains their thresholds. */
#ifndef KAFKA_FINDINGS_WASTE_DETECTORS_H
#define KAFKA_FINDINGS_WASTE_DETECTORS_H

#include "findings/detector.h"

extern const struct kafka_detector kafka_producer_per_message_detector;
extern const struct kafka_detector kafka_unbatched_detector;
extern const struct kafka_detector kafka_commit_per_record_detector;
extern const struct kafka_detector kafka_metadata_storm_detector;
extern const struct kafka_detector kafka_hot_partition_detector;
extern const struct kafka_detector kafka_cross_rack_fetch_detector;

#endif
