/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is normal for the keys or the values of a topic, which decides whether a record is a poison pill.
 *
 * Only records that something resolves are sampled. The tree and several tables may visit a record any number of
 * times, so the sample is a set. Within one pass, a record is classified by those before it; a table can reclassify it
 * at the end with kafka_evidence_classify().
 */
#ifndef KAFKA_PAYLOAD_EVIDENCE_H
#define KAFKA_PAYLOAD_EVIDENCE_H

#include "payload/payload.h"

struct kafka_payload_evidence;

/*
 * Returns the evidence for the input's topic and part, owned by the history. Returns NULL for a header; the other
 * functions accept that. An unknown topic, as in a log file outside its directory, counts as one topic.
 */
struct kafka_payload_evidence *kafka_evidence_get(const struct kafka_payload_input *input);

void kafka_payload_evidence_add(struct kafka_payload_evidence *evidence, const struct kafka_payload_input *input,
                                enum kafka_evidence_kind kind);

/* Returns whether the topic is framed and a schema has confirmed it. */
bool kafka_evidence_is_confirmed(const struct kafka_payload_evidence *evidence);

/* Returns whether the topic holds unframed binary data, some of which will look framed by chance. */
bool kafka_evidence_is_binary(const struct kafka_payload_evidence *evidence);

/* Returns KAFKA_PAYLOAD_UNFRAMED, KAFKA_PAYLOAD_UNKNOWN_ID or KAFKA_PAYLOAD_OK for a record of this kind. */
enum kafka_payload_problem kafka_evidence_classify(const struct kafka_payload_evidence *evidence,
                                                   enum kafka_evidence_kind kind);

#endif
