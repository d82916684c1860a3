/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counters that let tests verify that unneeded work is skipped. */
#ifndef KAFKA_HOST_WORK_COUNTS_H
#define KAFKA_HOST_WORK_COUNTS_H

#include <stdint.h>

/* Totals since the process started. */
struct kafka_work {
    uint64_t checksums;
    uint64_t decompressions;
    uint64_t record_walks;
    uint64_t records;  /* records parsed */
    uint64_t payloads; /* keys, values and headers resolved */
    uint64_t examined; /* messages and log file chunks passed to the detectors of findings */
};
extern struct kafka_work kafka_work;

/* Logs the counters whenever a capture is closed. To see them, set WIRESHARK_LOG_NOISY=Kafka. */
void kafka_work_counts_handoff(void);

#endif
