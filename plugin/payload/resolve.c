/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A matching payload rule sets the format. Without one, the payload is checked for a schema ID in its record headers or
 * prefix, then for JSON, and then for text; anything else is binary. A prefix can occur by chance, so is_credible()
 * checks it against the decoding result and the topic's baseline (baseline.h). If an ID has several definitions, the
 * one that decodes with the fewest unknown fields is used. Finally, the baseline decides whether a missing or unknown
 * ID is a problem.
 */
#include "payload/resolve.h"

#include <string.h>

#include "payload/body.h"
#include "payload/container.h"
#include "payload/baseline.h"
#include "payload/message_type.h"
#include "payload/rules.h"
#include "model/topics.h"
#include "wire/payload/avro/decode.h"
#include "wire/payload/json.h"
#include "wire/record/internal.h"
#include "wire/text/kind.h"

/* Registries count up from 1 or 100,001. A larger number is more likely the start of other data. */
#define MAX_INFERRED_ID 0xffffff

/* Digesting an event takes about this many times as long as decoding it. */
#define DIGEST_COST 8

static void reset(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    *payload = (struct kafka_payload){.framing = {.id = -1}, .body = input->bytes, .body_size = input->size};
}

/* Leaves the payload unchanged unless its body is a JSON object or array. */
static bool detect_json(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    if (!kafka_json_is_likely(payload->body, payload->body_size)) {
        return false;
    }
    struct kafka_payload attempt = *payload;
    attempt.format = KAFKA_PAYLOAD_JSON;
    kafka_payload_decode(input, &attempt, NULL, NULL);
    if (attempt.problem == KAFKA_PAYLOAD_MISMATCH) {
        return false;
    }
    *payload = attempt;
    return true;
}

static void apply_schema(const struct kafka_payload_input *input, struct kafka_payload *payload,
                         const struct kafka_payload_schema *schema, const char *type)
{
    static const enum kafka_payload_format formats[] = {
        [KAFKA_SCHEMA_AVRO] = KAFKA_PAYLOAD_AVRO,
        [KAFKA_SCHEMA_PROTOBUF] = KAFKA_PAYLOAD_PROTOBUF,
        [KAFKA_SCHEMA_JSON] = KAFKA_PAYLOAD_JSON,
    };
    struct kafka_compiled_schema compiled = kafka_schemas_compile(input->history->schemas, schema);

    payload->schema = schema;
    payload->is_unconfirmed = schema->is_unconfirmed || compiled.is_unconfirmed;
    payload->format = formats[schema->format];
    if (compiled.error != NULL) {
        kafka_payload_fail(payload, compiled.is_limit ? KAFKA_PAYLOAD_LIMIT : KAFKA_PAYLOAD_BAD_SCHEMA, compiled.error);
    } else if (compiled.protobuf != NULL) {
        kafka_payload_choose_message(input, payload, compiled.protobuf, type);
    } else {
        payload->type = compiled.avro != NULL ? (const void *)compiled.avro : compiled.connect;
        payload->type_name = compiled.avro != NULL ? kafka_avro_schema_name(compiled.avro) : NULL;
        if (kafka_payload_decode(input, payload, NULL, NULL) && compiled.avro != NULL &&
            payload->framing.kind != KAFKA_FRAMING_AVRO_CONTAINER) {
            payload->type_name = kafka_avro_value_type(compiled.avro, payload->body, payload->body_size);
        }
    }
    if (compiled.is_by_name) {
        kafka_payload_add_guess(input, payload, "a reference was found by name, so its version may differ");
    }
}

static void digest_event(void *checksum, const struct kafka_value_event *event)
{
    const int64_t numbers[] = {
        event->kind,         event->integer, event->nanoseconds, event->scale, (int64_t)event->name_length,
        (int64_t)event->size};

    g_checksum_update(checksum, (const uint8_t *)numbers, sizeof numbers);
    g_checksum_update(checksum, (const uint8_t *)&event->real, sizeof event->real);
    if (event->name != NULL) {
        g_checksum_update(checksum, (const uint8_t *)event->name, (gssize)event->name_length);
    }
    if (event->bytes != NULL) {
        g_checksum_update(checksum, event->bytes, (gssize)event->size);
    }
}

/* The events do not show the branch of a union at the root. */
static bool is_same_branch(const struct kafka_payload *a, const struct kafka_payload *b)
{
    return a->format != KAFKA_PAYLOAD_AVRO || a->type_name == kafka_avro_schema_name(a->type) ||
           g_strcmp0(a->type_name, b->type_name) == 0;
}

static bool decode_alike(const struct kafka_payload_input *input, struct kafka_payload *a, struct kafka_payload *b)
{
    if (!a->is_decodable || !b->is_decodable ||
        !kafka_budget_spend(input->history->budget, input->account, DIGEST_COST * (a->work + b->work))) {
        return false;
    }
    GChecksum *first = g_checksum_new(G_CHECKSUM_SHA1);
    GChecksum *second = g_checksum_new(G_CHECKSUM_SHA1);
    bool is_alike = is_same_branch(a, b) && kafka_payload_decode(input, a, digest_event, first) &&
                    kafka_payload_decode(input, b, digest_event, second) &&
                    strcmp(g_checksum_get_string(first), g_checksum_get_string(second)) == 0;

    g_checksum_free(first);
    g_checksum_free(second);
    return is_alike;
}

/*
 * Decodes the payload with each conflicting definition of its schema ID, and keeps the decodable result with the fewest
 * unknown fields. Marks it as a guess if the definitions disagree or the schema is uncertain.
 */
static void apply_definitions(const struct kafka_payload_input *input, struct kafka_payload *payload,
                              const struct kafka_payload_schema *schema)
{
    const struct kafka_payload start = *payload;
    bool is_unanimous = true;

    apply_schema(input, payload, schema, "");
    for (schema = schema->conflict; schema != NULL; schema = schema->conflict) {
        struct kafka_payload other = start;
        apply_schema(input, &other, schema, "");
        if (is_unanimous) {
            is_unanimous = !schema->has_dropped_conflict && decode_alike(input, payload, &other);
        }
        if (payload->is_decodable ? other.is_decodable && other.unknown_fields < payload->unknown_fields
                                  : other.is_decodable || other.problem == KAFKA_PAYLOAD_LIMIT) {
            *payload = other;
        }
        if (schema->has_dropped_conflict && !payload->is_decodable) {
            kafka_payload_fail(payload, KAFKA_PAYLOAD_LIMIT, "the schema ID has too many definitions");
        }
    }
    if (!is_unanimous) {
        kafka_payload_add_guess(input, payload, "the schema ID has conflicting definitions");
    } else if (payload->is_unconfirmed) {
        kafka_payload_add_guess(input, payload, KAFKA_UNCONFIRMED_SCHEMA);
    } else if (payload->schema->source.id_kind ==
               (payload->framing.is_global_id ? KAFKA_ID_CONTENT : KAFKA_ID_GLOBAL)) {
        kafka_payload_add_guess(input, payload,
                                "an Apicurio global ID was matched with a content ID of the same number");
    }
}

struct kafka_framing kafka_payload_find_framing(const struct kafka_payload_input *input)
{
    if (input->record != NULL && input->record->header_count > 0 && input->part != KAFKA_PART_HEADER) {
        struct kafka_framing framing =
            kafka_framing_of_headers(input->record, input->data, input->part == KAFKA_PART_KEY);
        if (framing.kind != KAFKA_FRAMING_NONE) {
            return framing;
        }
    }
    return kafka_framing_of_prefix(input->bytes, input->size);
}

static const struct kafka_payload_schema *find_schema(struct kafka_schemas *schemas,
                                                      const struct kafka_framing *framing)
{
    if (framing->kind == KAFKA_FRAMING_AVRO_SINGLE) {
        return kafka_schemas_find_fingerprint(schemas, GUINT64_SWAP_LE_BE(kafka_load64(framing->id_bytes)));
    }
    return framing->guid != NULL ? kafka_schemas_find_guid(schemas, framing->guid)
                                 : kafka_schemas_find_id(schemas, framing->id);
}

static void apply_framing(const struct kafka_payload_input *input, struct kafka_payload *payload,
                          const struct kafka_framing *framing)
{
    bool is_container = framing->kind == KAFKA_FRAMING_AVRO_CONTAINER;

    payload->schema = find_schema(input->history->schemas, framing);
    bool is_known = is_container || payload->schema != NULL;
    payload->is_id_inferred = !is_known && framing->prefix_size > 0;
    payload->shape = is_known ? KAFKA_SHAPE_KNOWN_ID : KAFKA_SHAPE_UNKNOWN_ID;
    if (!kafka_payload_unframe(input, payload, framing) ||
        (is_container && !kafka_payload_open_container(input, payload))) {
        return;
    }
    if (payload->schema != NULL) {
        apply_definitions(input, payload, payload->schema);
        payload->shape = payload->is_decodable ? KAFKA_SHAPE_DECODED : KAFKA_SHAPE_KNOWN_ID;
    } else if (!detect_json(input, payload)) {
        kafka_payload_fail(payload, KAFKA_PAYLOAD_NO_SCHEMA, "the schema is unknown");
    }
}

/* The records of Kafka's own topics begin with a two-byte version. */
static bool is_internal(const struct kafka_payload_input *input)
{
    const struct kafka_topic *topic =
        kafka_topic_named(kafka_topic_intern(input->history->model->topics, &input->topic));

    return topic != NULL && kafka_record_topic_find((const char *)topic->ref.bytes, topic->ref.length) != NULL;
}

/*
 * Returns whether the payload's prefix really is a schema ID. Numbers and other binary data often begin with a zero
 * byte too. `baseline` describes what is normal for the topic.
 */
static bool is_credible(const struct kafka_payload_input *input, const struct kafka_payload *payload,
                        const struct kafka_payload_baseline *baseline)
{
    if (payload->framing.prefix_size == 0 || payload->is_decompressed) {
        return true;
    }
    if (input->size == sizeof(int64_t)) {
        /* This is the size of a serialized long or double, so a schema and the baseline must agree. */
        if (payload->schema == NULL) {
            return false;
        }
        return payload->is_decodable ? !kafka_baseline_is_binary(baseline) : kafka_baseline_is_confirmed(baseline);
    }
    if (payload->is_decodable || kafka_baseline_is_confirmed(baseline)) {
        return true;
    }
    if (input->part == KAFKA_PART_HEADER || is_internal(input) || kafka_baseline_is_binary(baseline)) {
        return false;
    }
    if (payload->schema != NULL) {
        return true;
    }
    return payload->framing.id <= MAX_INFERRED_ID && payload->problem != KAFKA_PAYLOAD_MISMATCH;
}

static void detect_format(const struct kafka_payload_input *input, struct kafka_payload *payload,
                          const struct kafka_payload_baseline *baseline)
{
    struct kafka_framing framing = kafka_payload_find_framing(input);

    if (framing.kind != KAFKA_FRAMING_NONE) {
        apply_framing(input, payload, &framing);
        if (!is_credible(input, payload, baseline)) {
            reset(input, payload);
        }
    } else if (detect_json(input, payload)) {
        payload->shape = KAFKA_SHAPE_TEXT;
    } else if (kafka_is_text(input->bytes, input->size)) {
        payload->format = KAFKA_PAYLOAD_STRING;
        payload->is_decodable = true;
        payload->shape = KAFKA_SHAPE_TEXT;
    } else {
        payload->shape = KAFKA_SHAPE_BINARY;
    }
}

static void detect_and_classify(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    struct kafka_payload_baseline *baseline = kafka_baseline_get(input);

    detect_format(input, payload, baseline);
    payload->baseline = baseline;
    kafka_baseline_add(baseline, input, payload->shape);
    enum kafka_payload_problem problem = kafka_baseline_classify(baseline, payload->shape);
    if (problem != KAFKA_PAYLOAD_OK) {
        payload->problem = problem;
        payload->error = problem == KAFKA_PAYLOAD_UNFRAMED ? "no schema ID, unlike other records of the topic"
                                                           : "the schema is unknown, unlike others of the topic";
    }
}

static void apply_format(const struct kafka_payload_input *input, struct kafka_payload *payload,
                         const struct kafka_payload_rule *rule)
{
    payload->format = rule->format;
    if (rule->format != KAFKA_PAYLOAD_AVRO && rule->format != KAFKA_PAYLOAD_PROTOBUF) {
        kafka_payload_decode(input, payload, NULL, NULL);
        return;
    }
    const struct kafka_payload_schema *schema =
        kafka_schemas_find_file(input->history->schemas, rule->file,
                                rule->format == KAFKA_PAYLOAD_AVRO ? KAFKA_SCHEMA_AVRO : KAFKA_SCHEMA_PROTOBUF);
    if (schema != NULL) {
        apply_schema(input, payload, schema, rule->type);
    } else {
        kafka_payload_fail(payload, KAFKA_PAYLOAD_BAD_SCHEMA, "the schema file could not be loaded");
    }
}

/* Users who have a schema file but no registry also write rules for framed topics. The writer's schema comes first. */
static void retry_framed(const struct kafka_payload_input *input, struct kafka_payload *payload,
                         const struct kafka_payload_rule *rule)
{
    struct kafka_framing framing = kafka_payload_find_framing(input);
    struct kafka_payload attempt;

    if (framing.kind == KAFKA_FRAMING_NONE) {
        return;
    }
    reset(input, &attempt);
    apply_framing(input, &attempt, &framing);
    if (attempt.problem == KAFKA_PAYLOAD_NO_SCHEMA) {
        attempt.problem = KAFKA_PAYLOAD_OK;
        attempt.error = NULL;
        apply_format(input, &attempt, rule);
        kafka_payload_add_guess(input, &attempt, "the rule is used instead of the unknown schema ID");
    }
    if ((attempt.is_decodable || attempt.problem == KAFKA_PAYLOAD_LIMIT) && is_credible(input, &attempt, NULL)) {
        *payload = attempt;
    }
}

static void apply_window(const struct kafka_payload_input *input, struct kafka_payload *payload,
                         const struct kafka_payload_rule *rule)
{
    size_t size = kafka_window_size(rule->format);
    struct kafka_payload_input inner = *input;

    if (input->size < size) {
        kafka_payload_fail(payload, KAFKA_PAYLOAD_MISMATCH, "too short for a windowed key");
        return;
    }
    inner.size -= size;
    reset(&inner, payload);
    payload->format = kafka_scalar_format_find(rule->type);
    if (payload->format != KAFKA_PAYLOAD_BYTES) {
        kafka_payload_decode(&inner, payload, NULL, NULL);
    } else {
        detect_format(&inner, payload, NULL);
        /* The window is worth showing even if the key remains bytes. It must directly follow the body. */
        if (!payload->is_decodable || payload->body + payload->body_size != inner.bytes + inner.size) {
            reset(&inner, payload);
            payload->is_decodable = true;
        }
    }
    payload->window = rule->format;
    payload->body_size += size;
}

void kafka_payload_resolve(const struct kafka_payload_input *input, struct kafka_payload *payload)
{
    uint64_t shortfalls = input->account->shortfalls;

    reset(input, payload);
    if (input->history->is_redacted ||
        !kafka_payload_spend(input, payload, 1 + (input->size + input->topic.length) / KAFKA_BYTES_PER_UNIT)) {
        return;
    }
    const struct kafka_payload_rule *rule = kafka_payload_rules_find(input);
    if (rule == NULL) {
        detect_and_classify(input, payload);
    } else if (kafka_window_size(rule->format) > 0) {
        apply_window(input, payload, rule);
    } else if (rule->format != KAFKA_PAYLOAD_BYTES) {
        apply_format(input, payload, rule);
        if (payload->problem == KAFKA_PAYLOAD_MISMATCH && rule->format < KAFKA_PAYLOAD_STRING) {
            retry_framed(input, payload, rule);
        }
    }
    payload->is_from_rule = rule != NULL;
    /* An attempt that was stopped early might have succeeded. */
    if (input->account->shortfalls != shortfalls && !payload->is_decodable) {
        kafka_payload_fail(payload, KAFKA_PAYLOAD_LIMIT, KAFKA_BUDGET_ERROR);
    }
}

void kafka_payload_count_unchecked(const struct kafka_payload_input *input, const struct kafka_payload *payload,
                                   struct kafka_unchecked *unchecked)
{
    const char *reason = NULL;

    if (payload->problem == KAFKA_PAYLOAD_LIMIT || payload->problem == KAFKA_PAYLOAD_BAD_SCHEMA) {
        reason = payload->error;
    } else if (payload->problem == KAFKA_PAYLOAD_NO_SCHEMA || payload->problem == KAFKA_PAYLOAD_UNKNOWN_ID) {
        reason = kafka_schemas_problem(input->history->schemas);
    }
    if (reason != NULL && unchecked->count++ == 0) {
        unchecked->first_frame = input->account->frame;
        g_strlcpy(unchecked->first_reason, reason, sizeof unchecked->first_reason);
    }
}

/* Passes on the events of a window's inner key as the member "key". */
struct inner_key {
    kafka_value_cb *callback;
    void *context;
    bool is_named;
    unsigned depth; /* of open containers, including the window */
};

static void forward_key(void *context, const struct kafka_value_event *event)
{
    struct inner_key *key = context;
    struct kafka_value_event copy = *event;

    key->depth += event->kind == KAFKA_VALUE_OBJECT || event->kind == KAFKA_VALUE_ARRAY;
    if (key->depth > KAFKA_VALUE_MAX_DEPTH) {
        return;
    }
    key->depth -= event->kind == KAFKA_VALUE_END;
    if (!key->is_named) {
        copy.name = "key";
        copy.name_length = strlen(copy.name);
        key->is_named = true;
    }
    key->callback(key->context, &copy);
}

bool kafka_payload_walk(const struct kafka_payload_input *input, struct kafka_payload *payload,
                        kafka_value_cb *callback, void *context)
{
    struct inner_key key = {.callback = callback, .context = context, .depth = 1};

    if (payload->window == KAFKA_PAYLOAD_BYTES) {
        return kafka_payload_decode(input, payload, callback, context);
    }
    callback(context, &(struct kafka_value_event){.kind = KAFKA_VALUE_OBJECT});
    if (!kafka_payload_decode(input, payload, forward_key, &key)) {
        return false;
    }
    if (key.depth > KAFKA_VALUE_MAX_DEPTH) {
        kafka_payload_fail(payload, KAFKA_PAYLOAD_LIMIT, "the key is nested too deeply");
        return false;
    }
    kafka_window_emit(payload->window, payload->body, payload->body_size - kafka_window_size(payload->window), callback,
                      context);
    callback(context, &(struct kafka_value_event){.kind = KAFKA_VALUE_END, .length = payload->body_size});
    return true;
}
