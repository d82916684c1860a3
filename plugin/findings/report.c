/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/report.h"

#include <inttypes.h>

#include "model/topic_ids.h"

struct kafka_finding *kafka_finding_add(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                        const struct kafka_evidence *evidence, const char *format, ...)
{
    struct kafka_finding *finding = wmem_new(report->scope, struct kafka_finding);
    va_list arguments;

    va_start(arguments, format);
    *finding = (struct kafka_finding){
        .kind = kind,
        .summary = wmem_strdup_vprintf(report->scope, format, arguments),
        .partition = -1,
        .broker = -1,
        .offset = -1,
        .count = -1,
        .settings = kafka_finding_types[kind].settings,
        .evidence = *evidence,
    };
    va_end(arguments);
    wmem_array_append(report->findings, (const void *)&finding, 1);
    return finding;
}

static bool is_unnamed(const struct kafka_finding_report *report, const struct kafka_topic *topic)
{
    return topic != NULL && topic->ref.is_id &&
           kafka_topic_ids_find(report->history->model->topic_ids, topic->ref.bytes) == NULL;
}

const char *kafka_describe_topic(const struct kafka_finding_report *report, const struct kafka_topic *topic)
{
    const char *text = topic != NULL
                           ? kafka_topic_ids_text(report->history->model->topic_ids, report->scope, &topic->ref)
                           : "an unknown topic";

    if (is_unnamed(report, topic)) {
        text = wmem_strdup_printf(report->scope, "topic ID %s", text);
    }
    if (report->topics != NULL) {
        wmem_map_insert(report->topics, text, (void *)topic);
    }
    return text;
}

const char *kafka_describe_partition(const struct kafka_finding_report *report, const struct kafka_topic *topic,
                                     int64_t partition)
{
    const char *text = kafka_describe_topic(report, topic);

    if (partition < 0) {
        return text;
    }
    return topic == NULL || is_unnamed(report, topic)
               ? wmem_strdup_printf(report->scope, "partition %" PRId64 " of %s", partition, text)
               : wmem_strdup_printf(report->scope, "%s-%" PRId64, text, partition);
}

const char *kafka_describe_duration(const struct kafka_finding_report *report, int64_t duration)
{
    int64_t milliseconds = duration / KAFKA_MILLISECOND;
    int64_t tenths = (milliseconds + 50) / 100;

    return milliseconds < 1000
               ? wmem_strdup_printf(report->scope, "%" PRId64 " ms", milliseconds)
               : wmem_strdup_printf(report->scope, "%" PRId64 ".%" PRId64 " s", tenths / 10, tenths % 10);
}
