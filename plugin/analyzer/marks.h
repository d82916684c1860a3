/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the detectors in the first pass if findings are wanted, and marks their evidence frames in later passes. */
#ifndef KAFKA_ANALYZER_MARKS_H
#define KAFKA_ANALYZER_MARKS_H

#include "compat.h"

#include "analyzer/findings/findings.h"

/* Returns whether the detectors run, starting them if needed, and if so describes the packet. First pass only. */
bool kafka_findings_prepare(packet_info *pinfo, struct kafka_findings_packet *packet);

/*
 * Adds the findings for which the packet is evidence to the top-level `tree`, which may be NULL. In the GUI, the first
 * Kafka packet also gets a line that counts all findings. Call in every pass.
 */
void kafka_findings_show(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree);

/* Registers the fields and expert infos. Call once. */
void kafka_findings_register(int proto);

#endif
