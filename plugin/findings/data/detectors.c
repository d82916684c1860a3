/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/data/detectors.h"

const struct kafka_detector *const kafka_data_detectors[] = {
    &kafka_lost_writes_detector,
    &kafka_lost_reads_detector,
    &kafka_offset_reset_detector,
    &kafka_retry_duplicates_detector,
    &kafka_corrupt_batch_detector,
    &kafka_poison_pill_detector,
    NULL,
};
