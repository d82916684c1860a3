/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the detectors over a capture and collects their findings. */
#ifndef KAFKA_ANALYZER_FINDINGS_FINDINGS_H
#define KAFKA_ANALYZER_FINDINGS_FINDINGS_H

#include "history/connection.h"
#include "analyzer/findings/report.h"
#include "wire/record/batch_parser.h"
#include "history/decoded.h"

/* What the detectors have seen. */
struct kafka_examined {
    uint64_t messages;                         /* messages, or chunks of a log file */
    uint64_t entries[KAFKA_READ_RESULTS];      /* batches, by result */
    uint32_t first_frames[KAFKA_READ_RESULTS]; /* frame of the first batch with each result */
    struct kafka_frame_time last;
};

/* The packet that is being dissected. */
struct kafka_findings_packet {
    wmem_allocator_t *pool;
    struct kafka_frame_time at;
    struct kafka_options options;
    uint32_t max_items; /* for kafka_parser_max_records() */
};

struct kafka_findings;

/* Creates all detectors, and subscribes them to the events of the model. They live as long as the history. */
struct kafka_findings *kafka_findings_new(struct kafka_history *history);

/* Passes a message that kafka_track() has returned to the detectors and the meter. */
void kafka_findings_track(struct kafka_findings *findings, const struct kafka_findings_packet *packet,
                          const struct kafka_decoded *message);

/* Passes the record sets of a log file's chunk to the detectors. `is_corrupt`: it has no recognizable entry. */
void kafka_findings_track_log(struct kafka_findings *findings, const struct kafka_findings_packet *packet,
                              wmem_array_t *sets, bool is_corrupt);

/* Options for a report. With all of them false, it is complete for the packets so far. */
struct kafka_findings_request {
    bool omits_contents; /* see struct kafka_finding_report */
    bool keeps_similar;  /* see struct kafka_finding_report */
    bool is_interim;     /* more packets follow, so what they may change can wait */
    bool is_preview;     /* more packets follow, but report as if none did, and leave later reports unaffected */
};

/* Returns the findings so far, folded and most severe first, and the measurements. `scope` owns the result. */
struct kafka_finding_report kafka_findings_report(const struct kafka_findings *findings, wmem_allocator_t *scope,
                                                  struct kafka_findings_request request);

/* Returns a report that has only `events` and `omitted`. `scope` owns the result. */
struct kafka_finding_report kafka_findings_timeline(const struct kafka_findings *findings, wmem_allocator_t *scope,
                                                    struct kafka_findings_request request);

const struct kafka_examined *kafka_findings_examined(const struct kafka_findings *findings);

#endif
