/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/finding.h"

#include "containers/list.h"

void kafka_evidence_add_frame(struct kafka_evidence *evidence, uint32_t frame)
{
    for (uint32_t i = 0; i < evidence->count; i++) {
        if (evidence->frames[i] == frame) {
            return;
        }
    }
    if (evidence->count == KAFKA_EVIDENCE_FRAMES) {
        evidence->frames[evidence->count - 1] = MAX(evidence->frames[evidence->count - 1], frame);
    } else if (frame != 0) {
        evidence->frames[evidence->count++] = frame;
    }
}

void kafka_evidence_add(struct kafka_evidence *evidence, const struct kafka_frame_time *at)
{
    if (at->frame == 0) {
        return;
    }
    if (evidence->first.frame == 0 || at->frame < evidence->first.frame) {
        evidence->first = *at;
    }
    if (at->frame > evidence->last.frame) {
        evidence->last = *at;
    }
    kafka_evidence_add_frame(evidence, at->frame);
}

void kafka_evidence_merge(struct kafka_evidence *evidence, const struct kafka_evidence *other)
{
    /* Keep the later end time separately, because a period may last beyond its last frame. */
    bool ends_later = evidence->last.frame != 0 && nstime_cmp(&evidence->last.time, &other->last.time) > 0;
    const nstime_t end = ends_later ? evidence->last.time : other->last.time;

    for (uint32_t i = 0; i < other->count; i++) {
        kafka_evidence_add_frame(evidence, other->frames[i]);
    }
    kafka_evidence_add(evidence, &other->first);
    kafka_evidence_add(evidence, &other->last);
    evidence->last.time = end;
}

int64_t kafka_evidence_duration(const struct kafka_evidence *evidence)
{
    return kafka_time_between(&evidence->first.time, &evidence->last.time);
}

struct kafka_advice kafka_finding_advice(const struct kafka_finding *finding)
{
    static const char *const none[] = {NULL};
    struct kafka_advice advice = kafka_advice[finding->advice];

    if (finding->remedy != NULL) {
        advice.remedy = finding->remedy;
    }
    if (finding->possible_causes != NULL) {
        advice.possible_causes = finding->possible_causes;
    }
    return finding->cause != NULL ? (struct kafka_advice){finding->cause, none, advice.remedy} : advice;
}

const char *kafka_finding_topic(const struct kafka_finding *finding)
{
    const struct kafka_topic *topic = kafka_topic_named(kafka_key_topic(&finding->subject));

    return topic != NULL ? topic->text : finding->topic;
}

static const char *const part_names[] = {"kind",  "error", "broker",    "address",   "host",
                                         "group", "topic", "partition", "client_id", "cluster"};

static const char *format_number(wmem_allocator_t *scope, int32_t number, int32_t unknown)
{
    return number != unknown ? wmem_strdup_printf(scope, "%d", number) : NULL;
}

/* Returns the values of `part_names`, each of which may be NULL. */
static const char **list_parts(wmem_allocator_t *scope, const struct kafka_finding *finding)
{
    const char *parts[G_N_ELEMENTS(part_names)] = {kafka_finding_types[finding->kind].name,
                                                   format_number(scope, finding->error, 0),
                                                   format_number(scope, finding->broker, -1),
                                                   finding->address,
                                                   finding->host,
                                                   finding->group,
                                                   kafka_finding_topic(finding),
                                                   format_number(scope, finding->partition, -1),
                                                   finding->client_id,
                                                   finding->cluster};

    return (const char **)wmem_memdup(scope, (const void *)parts, sizeof parts);
}

const char **kafka_finding_identity(wmem_allocator_t *scope, const struct kafka_finding *finding, wmem_array_t *others)
{
    const char **parts = list_parts(scope, finding);
    const char **identity = wmem_alloc0_array(scope, const char *, G_N_ELEMENTS(part_names) + 1);

    KAFKA_FOR_EACH (const struct kafka_finding, other, others) {
        const char **theirs = list_parts(scope, other);
        for (size_t i = 0; i < G_N_ELEMENTS(part_names); i++) {
            if (kafka_names_compare(parts[i], theirs[i]) != 0) {
                parts[i] = NULL;
            }
        }
    }
    for (size_t i = 0, count = 0; i < G_N_ELEMENTS(part_names); i++) {
        if (parts[i] != NULL) {
            identity[count++] = g_strdelimit(wmem_strdup_printf(scope, "%s=%s", part_names[i], parts[i]), "\t", ' ');
        }
    }
    return identity;
}
