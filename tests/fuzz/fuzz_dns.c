/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks DNS messages, and reports on them. Each message follows a byte of flags, a delay and its size. */
#include "fuzz.h"

#include <string.h>

#include "containers/list.h"
#include "analyzer/findings/findings.h"
#include "history/track.h"
#include "model/dns.h"

#define PREFIX_SIZE 3

enum { FROM_RESOLVER = 1, QUOTED = 2, OTHER_RESOLVER = 4, FIRST_NAME = 8 };

static const char *const names[] = {"b1", "b1.kafka.example", "b2.kafka.example"};

/* Lists the names that the flags select, as a Metadata response would. */
static void list_names(const struct kafka_model *model, unsigned flags, const struct kafka_frame_time *at)
{
    wmem_array_t *listed = NULL;

    for (unsigned i = 0; i < G_N_ELEMENTS(names); i++) {
        if ((flags & (unsigned)FIRST_NAME << i) != 0) {
            const struct kafka_hostname *name = kafka_hostname_get(model->dns, names[i]);
            kafka_list_add(&listed, model->scope, (const void *)&name, sizeof(void *));
        }
    }
    kafka_hostnames_list(model->dns, listed, at);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    struct kafka_history *history = kafka_history_new(scope);
    const struct kafka_findings *findings = kafka_findings_new(history);
    struct kafka_frame_time at = {0};

    for (size_t offset = 0; offset + PREFIX_SIZE <= size; offset += PREFIX_SIZE + (size_t)data[offset + 2]) {
        unsigned flags = data[offset];
        size_t length = MIN(data[offset + 2], size - offset - PREFIX_SIZE);
        /* A separate allocation lets AddressSanitizer see a read beyond the message, or after the call. */
        uint8_t *bytes = g_memdup2(data + offset + PREFIX_SIZE, length);
        const struct kafka_endpoint ends[] = {{{10, 0, 0, 1}, 4, 40000},
                                              {{10, 0, 1, (uint8_t)(flags & OTHER_RESOLVER)}, 4, KAFKA_DNS_PORT}};
        at.frame++;
        at.time.secs += (int8_t)data[offset + 1];
        kafka_dns_track(history->model->dns,
                        &(struct kafka_dns_datagram){at, ends[flags & FROM_RESOLVER], ends[~flags & FROM_RESOLVER],
                                                     (flags & QUOTED) != 0, length, bytes});
        g_free(bytes);
        list_names(history->model, flags, &at);
    }
    wmem_array_t *found = kafka_findings_report(findings, scope, (struct kafka_findings_request){0}).findings;
    KAFKA_FOR_EACH (const struct kafka_finding, finding, found) {
        REQUIRE(finding->kind == KAFKA_FINDING_NAME_RESOLUTION && finding->count > 0);
        REQUIRE(strlen(finding->title) > 0 && strlen(finding->observed) > 0);
        REQUIRE(finding->evidence.count > 0 && finding->evidence.last.frame <= at.frame);
    }
    wmem_destroy_allocator(scope);
    return 0;
}
