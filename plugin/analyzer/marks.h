/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the detectors in the first pass if findings are wanted, and marks their evidence frames once the capture is
 * complete. The functions that the dissector calls are in analyzer.h.
 */
#ifndef KAFKA_ANALYZER_MARKS_H
#define KAFKA_ANALYZER_MARKS_H

/* Registers the fields and expert infos. Call once. */
void kafka_findings_register(int proto);

#endif
