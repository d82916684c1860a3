/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/work_counts.h"

#include "compat.h"

#include <stdio.h>
#include <stdlib.h>

#include "history/inference.h"
#include "net/deferred/journal.h"
#include "net/track/assign.h"
#include "payload/budget.h"
#include "wire/record/batch_parser.h"
#include "wire/walk.h"

struct kafka_work kafka_work;

#ifdef KAFKA_TEST_HOOKS
static void write_work(void)
{
    const char *path = getenv("KAFKA_WORK_COUNTS");
    FILE *file = path != NULL ? fopen(path, "w") : NULL;

    if (file != NULL) {
        fprintf(file,
                "checksums %" PRIu64 "\ndecompressions %" PRIu64 "\nrecord_walks %" PRIu64 "\nrecords %" PRIu64 "\n",
                kafka_work.checksums, kafka_work.decompressions, kafka_work.record_walks, kafka_work.records);
        fprintf(file, "assumptions %" PRIu64 "\n", kafka_assumptions_made);
        fprintf(file, "payloads %" PRIu64 "\n", kafka_work.payloads);
        fprintf(file, "examined %" PRIu64 "\n", kafka_work.examined);
        fprintf(file, "payload_units %" PRIu64 "\n", kafka_units_spent);
        fprintf(file, "parser_checksums %" PRIu64 "\n", kafka_parser_checksums);
        fprintf(file, "parser_decompressions %" PRIu64 "\n", kafka_parser_decompressions);
        fprintf(file, "walks %" PRIu64 "\n", kafka_walk_count);
        fprintf(file, "tracked_connections %" PRIu64 "\n", kafka_tracked_connections);
        fprintf(file, "stored_segments %" PRIu64 "\n", kafka_stored_segments);
        fclose(file);
    }
}
#endif

void kafka_work_counts_handoff(void)
{
#ifdef KAFKA_TEST_HOOKS
    register_cleanup_routine(write_work);
#endif
}
