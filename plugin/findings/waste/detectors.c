/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/waste/detectors.h"

const struct kafka_detector *const kafka_waste_detectors[] = {
    &kafka_producer_per_message_detector,
    &kafka_unbatched_detector,
    &kafka_commit_per_record_detector,
    &kafka_metadata_storm_detector,
    &kafka_hot_partition_detector,
    &kafka_cross_rack_fetch_detector,
    NULL,
};
