/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/work_counts.h"

#include "compat.h"

#include <wsutil/wslog.h>

#include "history/inference.h"
#include "net/deferred/journal.h"
#include "net/track/assign.h"
#include "payload/budget.h"
#include "wire/record/batch_parser.h"
#include "wire/walk.h"

struct kafka_work kafka_work;

static void log_count(const char *name, uint64_t count)
{
    ws_log("Kafka", LOG_LEVEL_NOISY, "work: %s %" PRIu64, name, count);
}

static void log_work(void)
{
    log_count("checksums", kafka_work.checksums);
    log_count("decompressions", kafka_work.decompressions);
    log_count("record_walks", kafka_work.record_walks);
    log_count("records", kafka_work.records);
    log_count("assumptions", kafka_assumptions_made);
    log_count("payloads", kafka_work.payloads);
    log_count("examined", kafka_work.examined);
    log_count("payload_units", kafka_units_spent);
    log_count("parser_checksums", kafka_parser_checksums);
    log_count("parser_decompressions", kafka_parser_decompressions);
    log_count("walks", kafka_walk_count);
    log_count("bytes_examined", kafka_bytes_examined);
    log_count("tracked_connections", kafka_tracked_connections);
    log_count("stored_segments", kafka_stored_segments);
}

void kafka_work_counts_handoff(void)
{
    register_cleanup_routine(log_work);
}
