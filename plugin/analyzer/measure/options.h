/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a meter counts only on request. */
#ifndef KAFKA_ANALYZER_MEASURE_OPTIONS_H
#define KAFKA_ANALYZER_MEASURE_OPTIONS_H

#include <stdbool.h>

struct kafka_meter_options {
    bool decompress;       /* read all records, to measure and validate their batches */
    bool followers;        /* also create partition rows for replication traffic */
    bool counts_refetched; /* keep the offsets that each client has received; the meter can then be read only once */
};

#endif
