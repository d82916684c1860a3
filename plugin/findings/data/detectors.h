/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The detectors of harm to data. */
#ifndef KAFKA_FINDINGS_DATA_DETECTORS_H
#define KAFKA_FINDINGS_DATA_DETECTORS_H

#include "findings/detector.h"

extern const struct kafka_detector kafka_lost_writes_detector;
extern const struct kafka_detector kafka_lost_reads_detector;
extern const struct kafka_detector kafka_offset_reset_detector;
extern const struct kafka_detector kafka_retry_duplicates_detector;
extern const struct kafka_detector kafka_corrupt_batch_detector;
extern const struct kafka_detector kafka_poison_pill_detector;

#endif
