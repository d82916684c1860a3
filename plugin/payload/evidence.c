/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/evidence.h"

#include "containers/hash.h"
#include "history/topics.h"

#define SAMPLE_SIZE 64

/* A topic that begins with this many framed records stays framed, however many others follow. */
#define CONVINCING_RUN 3

struct kafka_payload_evidence {
    uint32_t sample[SAMPLE_SIZE]; /* fingerprints of the first distinct records */
    unsigned count;
    unsigned framed;
    unsigned binary;
    bool began_framed;
    bool has_decoded;
};

struct kafka_payload_evidence *kafka_evidence_get(const struct kafka_payload_input *input)
{
    struct kafka_history *history = input->history;

    if (input->part == KAFKA_PART_HEADER) {
        return NULL;
    }
    if (history->payload_evidence == NULL) {
        history->payload_evidence = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
    }
    const struct kafka_topic *topic = kafka_topic_intern_name(history->topics, &input->topic);
    struct kafka_payload_evidence *parts = wmem_map_lookup(history->payload_evidence, topic);
    if (parts == NULL) {
        parts = wmem_alloc0(history->scope, (KAFKA_PART_VALUE + 1) * sizeof *parts);
        wmem_map_insert(history->payload_evidence, topic, parts);
    }
    return &parts[input->part];
}

/* FNV-1a. Repeats count once, so that a consumer stuck on a poison pill does not make it the norm. */
static uint32_t fingerprint(const struct kafka_payload_input *input, bool is_framed)
{
    uint32_t hash = 2166136261U + is_framed;

    for (size_t i = 0; i < input->size; i++) {
        hash = (hash ^ input->bytes[i]) * 16777619U;
    }
    return hash;
}

void kafka_payload_evidence_add(struct kafka_payload_evidence *evidence, const struct kafka_payload_input *input,
                                enum kafka_evidence_kind kind)
{
    if (evidence == NULL || kind == KAFKA_EVIDENCE_NONE) {
        return;
    }
    evidence->has_decoded |= kind == KAFKA_EVIDENCE_DECODED;
    if (evidence->count == SAMPLE_SIZE || evidence->began_framed) {
        return;
    }
    bool is_framed = kind >= KAFKA_EVIDENCE_UNKNOWN_ID;
    uint32_t hash = fingerprint(input, is_framed);
    for (unsigned i = 0; i < evidence->count; i++) {
        if (evidence->sample[i] == hash) {
            return;
        }
    }
    evidence->sample[evidence->count++] = hash;
    evidence->framed += is_framed;
    evidence->binary += kind == KAFKA_EVIDENCE_BINARY;
    evidence->began_framed = evidence->count == CONVINCING_RUN && evidence->framed == CONVINCING_RUN;
}

static bool is_framed(const struct kafka_payload_evidence *evidence)
{
    return evidence != NULL && evidence->framed > 0 && 2 * evidence->framed >= evidence->count;
}

bool kafka_evidence_is_confirmed(const struct kafka_payload_evidence *evidence)
{
    return is_framed(evidence) && evidence->has_decoded;
}

bool kafka_evidence_is_binary(const struct kafka_payload_evidence *evidence)
{
    return evidence != NULL && evidence->binary >= CONVINCING_RUN && 2 * evidence->binary > evidence->count;
}

enum kafka_payload_problem kafka_evidence_classify(const struct kafka_payload_evidence *evidence,
                                                   enum kafka_evidence_kind kind)
{
    /* Without a schema, binary records of which only some look framed may well be of one format. */
    if (is_framed(evidence) && (kind == KAFKA_EVIDENCE_TEXT ||
                                (kind == KAFKA_EVIDENCE_BINARY && (evidence->has_decoded || evidence->began_framed)))) {
        return KAFKA_PAYLOAD_UNFRAMED;
    }
    if (kind == KAFKA_EVIDENCE_UNKNOWN_ID && evidence != NULL && evidence->has_decoded) {
        return KAFKA_PAYLOAD_UNKNOWN_ID;
    }
    return KAFKA_PAYLOAD_OK;
}
