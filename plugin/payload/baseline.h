/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is normal for the keys or the values of a topic, which decides whether a record is a poison pill.
 *
 * Only records that something resolves are sampled. The tree and several tables may visit a record any number of
 * times, so the sample is a set. Within one pass, a record is classified by those before it; a table can reclassify it
 * at the end with kafka_baseline_classify().
 */
#ifndef KAFKA_PAYLOAD_BASELINE_H
#define KAFKA_PAYLOAD_BASELINE_H

#include "payload/payload.h"

struct kafka_payload_baseline;

/*
 * Returns the baseline for the input's topic and part, owned by the history. Returns NULL for a header; the other
 * functions accept that. An unknown topic, as in a log file outside its directory, counts as one topic.
 */
struct kafka_payload_baseline *kafka_baseline_get(const struct kafka_payload_input *input);

void kafka_baseline_add(struct kafka_payload_baseline *baseline, const struct kafka_payload_input *input,
                        enum kafka_payload_shape shape);

/* Returns whether the topic is framed and a schema has confirmed it. */
bool kafka_baseline_is_confirmed(const struct kafka_payload_baseline *baseline);

/* Returns whether the topic holds unframed binary data, some of which will look framed by chance. */
bool kafka_baseline_is_binary(const struct kafka_payload_baseline *baseline);

/* Returns KAFKA_PAYLOAD_UNFRAMED, KAFKA_PAYLOAD_UNKNOWN_ID or KAFKA_PAYLOAD_OK for a record of this shape. */
enum kafka_payload_problem kafka_baseline_classify(const struct kafka_payload_baseline *baseline,
                                                   enum kafka_payload_shape shape);

#endif
