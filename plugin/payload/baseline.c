/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Samples the first SAMPLE_SIZE distinct keys or values of each topic. The topic is framed if at least half of them
 * have a schema ID. Sampling stops early if the first CONVINCING_RUN all have one. In a framed topic, unframed text is
 * a poison pill. So is unframed binary data, if sampling stopped early or a schema has decoded a record. An unknown
 * schema ID is flagged only after a schema has decoded another record.
 */
#include "payload/baseline.h"

#include "containers/hash.h"
#include "model/topics.h"

#define SAMPLE_SIZE 64

/* A topic that begins with this many framed records stays framed, however many others follow. */
#define CONVINCING_RUN 3

struct kafka_payload_baseline {
    uint32_t sample[SAMPLE_SIZE]; /* fingerprints of the first distinct records */
    unsigned count;
    unsigned framed;
    unsigned binary;
    bool began_framed;
    bool has_decoded;
};

struct kafka_payload_baselines {
    wmem_map_t *by_topic; /* topic → array of struct kafka_payload_baseline, for the key and the value */
};

struct kafka_payload_baseline *kafka_baseline_get(const struct kafka_payload_input *input)
{
    struct kafka_history *history = input->history;

    if (input->part == KAFKA_PART_HEADER) {
        return NULL;
    }
    if (history->payload_baselines == NULL) {
        history->payload_baselines = wmem_new(history->scope, struct kafka_payload_baselines);
        history->payload_baselines->by_topic = wmem_map_new(history->scope, kafka_direct_hash, g_direct_equal);
    }
    wmem_map_t *by_topic = history->payload_baselines->by_topic;
    const struct kafka_topic *topic = kafka_topic_resolve(kafka_topic_intern(history->model->topics, &input->topic));
    struct kafka_payload_baseline *parts = wmem_map_lookup(by_topic, topic);
    const struct kafka_topic_forms forms = kafka_topic_forms(topic);
    for (unsigned i = 1; parts == NULL && i < forms.count; i++) {
        parts = wmem_map_lookup(by_topic, forms.all[i]);
    }
    if (parts == NULL) {
        parts = wmem_alloc0(history->scope, (KAFKA_PART_VALUE + 1) * sizeof *parts);
        wmem_map_insert(by_topic, topic, parts);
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

void kafka_baseline_add(struct kafka_payload_baseline *baseline, const struct kafka_payload_input *input,
                        enum kafka_payload_shape shape)
{
    if (baseline == NULL || shape == KAFKA_SHAPE_NONE) {
        return;
    }
    baseline->has_decoded |= shape == KAFKA_SHAPE_DECODED;
    if (baseline->count == SAMPLE_SIZE || baseline->began_framed) {
        return;
    }
    bool is_framed = shape >= KAFKA_SHAPE_UNKNOWN_ID;
    uint32_t hash = fingerprint(input, is_framed);
    for (unsigned i = 0; i < baseline->count; i++) {
        if (baseline->sample[i] == hash) {
            return;
        }
    }
    baseline->sample[baseline->count++] = hash;
    baseline->framed += is_framed;
    baseline->binary += shape == KAFKA_SHAPE_BINARY;
    baseline->began_framed = baseline->count == CONVINCING_RUN && baseline->framed == CONVINCING_RUN;
}

static bool is_framed(const struct kafka_payload_baseline *baseline)
{
    return baseline != NULL && baseline->framed > 0 && 2 * baseline->framed >= baseline->count;
}

bool kafka_baseline_is_confirmed(const struct kafka_payload_baseline *baseline)
{
    return is_framed(baseline) && baseline->has_decoded;
}

bool kafka_baseline_is_binary(const struct kafka_payload_baseline *baseline)
{
    return baseline != NULL && baseline->binary >= CONVINCING_RUN && 2 * baseline->binary > baseline->count;
}

/*
 * Detects a poison pill by comparing a record with its topic's baseline (what is normal there): it lacks the usual
 * schema ID framing, or has an unknown ID although other records were decoded.
 */
enum kafka_payload_problem kafka_baseline_classify(const struct kafka_payload_baseline *baseline,
                                                   enum kafka_payload_shape shape)
{
    if (is_framed(baseline)) {
        /* Without a schema, binary records of which only some look framed may well be of one format. */
        bool is_framing_certain = baseline->has_decoded || baseline->began_framed;
        if (shape == KAFKA_SHAPE_TEXT || (shape == KAFKA_SHAPE_BINARY && is_framing_certain)) {
            return KAFKA_PAYLOAD_UNFRAMED;
        }
    }
    if (shape == KAFKA_SHAPE_UNKNOWN_ID && baseline != NULL && baseline->has_decoded) {
        return KAFKA_PAYLOAD_UNKNOWN_ID;
    }
    return KAFKA_PAYLOAD_OK;
}
