/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One-line summary of a log segment chunk, for the Info column. */
#ifndef KAFKA_SEGMENT_SUMMARY_H
#define KAFKA_SEGMENT_SUMMARY_H

#include "wire/text/builder.h"
#include "wire/cursor.h"
#include "wire/segment/pseudo_header.h"

/* Buffer size that fits any summary. */
#define KAFKA_CHUNK_SUMMARY_SIZE 240

/*
 * Appends the summary of the chunk at `cursor` to `text`. Returns true if the chunk is a batch whose checksum was
 * verified as correct, so that the caller need not compute it again.
 */
bool kafka_chunk_summarize(struct kafka_text *text, const struct kafka_pseudo_header *header,
                           const struct kafka_cursor *cursor);

#endif
