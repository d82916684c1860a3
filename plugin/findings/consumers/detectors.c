/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/consumers/detectors.h"

const struct kafka_detector *const kafka_consumer_detectors[] = {
    &kafka_open_transaction_detector,
    &kafka_restart_loop_detector,
    &kafka_poll_interval_detector,
    &kafka_lag_growing_detector,
    NULL,
};
