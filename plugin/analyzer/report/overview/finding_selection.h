/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Applies a table filter to findings. Their evidence frames are only a sample, so a message also selects a finding if
 * it falls within its period and concerns its subject.
 */
#ifndef KAFKA_ANALYZER_REPORT_OVERVIEW_FINDING_SELECTION_H
#define KAFKA_ANALYZER_REPORT_OVERVIEW_FINDING_SELECTION_H

#include "analyzer/report/message.h"

#include "analyzer/findings/finding.h"

/* The frames that passed the filter, by subject. */
struct kafka_finding_selection;

struct kafka_finding_selection *kafka_finding_selection_new(void);
void kafka_finding_selection_free(struct kafka_finding_selection *selection);

/* Adds a frame, in ascending order. `message` may be NULL. */
void kafka_finding_selection_add(struct kafka_finding_selection *selection, uint32_t frame,
                                 const struct kafka_tapped *message);

/* Resolves topic IDs to names. Call after adding frames. `scope` must stay valid until the last lookup. */
void kafka_finding_selection_resolve(struct kafka_finding_selection *selection, wmem_allocator_t *scope);

/* Returns whether a frame has been added. */
bool kafka_frame_is_selected(const struct kafka_finding_selection *selection, uint32_t frame);

/* Returns whether the finding, an effect or a similar finding is selected. */
bool kafka_finding_is_selected(const struct kafka_finding_selection *selection, const struct kafka_finding *finding);

#endif
