/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/finding.h"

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
    for (uint32_t i = 0; i < other->count; i++) {
        kafka_evidence_add_frame(evidence, other->frames[i]);
    }
    kafka_evidence_add(evidence, &other->first);
    kafka_evidence_add(evidence, &other->last);
}

int64_t kafka_evidence_duration(const struct kafka_evidence *evidence)
{
    return kafka_time_between(&evidence->first.time, &evidence->last.time);
}
