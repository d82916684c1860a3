/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The detectors for consumers that have stopped or are falling behind. */
#ifndef KAFKA_FINDINGS_CONSUMERS_DETECTORS_H
#define KAFKA_FINDINGS_CONSUMERS_DETECTORS_H

#include "findings/detector.h"

extern const struct kafka_detector kafka_open_transaction_detector;
extern const struct kafka_detector kafka_restart_loop_detector;
extern const struct kafka_detector kafka_poll_interval_detector;
extern const struct kafka_detector kafka_lag_growing_detector;

#endif
