/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognizes a cluster metadata log or snapshot by its content, because a copy can be in any directory. */
#ifndef KAFKA_WIRE_SEGMENT_METADATA_H
#define KAFKA_WIRE_SEGMENT_METADATA_H

#include "wire/segment/read_ahead.h"

#define KAFKA_METADATA_TOPIC "__cluster_metadata"

/*
 * Returns whether the file holds cluster metadata, judging by its first readable records. Skips corrupt data. Buffers
 * about 16 MiB of `input` at most, and consumes nothing.
 */
bool kafka_is_metadata_log(struct kafka_read_ahead *input);

#endif
