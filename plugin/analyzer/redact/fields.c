/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/redact/fields.h"

#include <glib.h>

#include "wire/plausible.h"
#include "wire/schema/password_configs.h"
#include "wire/schema/privacy.h"
#include "wire/secret.h"

/* The state of the walk that decides whether a body is understood. */
struct check {
    const uint8_t *data;
    bool is_request;
    bool has_failed;
    bool has_odd_numbers;
    unsigned run; /* for kafka_looks_like_numbers() */
};

static bool is_sized(const struct kafka_field *field)
{
    return field->type == KAFKA_TYPE_STRING || field->type == KAFKA_TYPE_BYTES || field->type == KAFKA_TYPE_RECORDS;
}

static void check_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct check *check = context;
    const uint8_t *bytes = check->data + leaf->offset;

    if (is_sized(leaf->field) || leaf->field->type == KAFKA_TYPE_UUID) {
        check->has_odd_numbers |= leaf->field->type == KAFKA_TYPE_UUID && kafka_is_text(bytes, leaf->length);
        check->run = 0;
    } else {
        check->has_odd_numbers |= !kafka_looks_like_numbers(bytes, leaf->length, &check->run);
    }
}

static void check_problem(void *context, const struct kafka_problem *problem)
{
    struct check *check = context;

    check->has_failed |= kafka_problem_fails_parse(problem, check->is_request);
}

static bool is_understood(const struct kafka_body *body, const struct kafka_body_context *context)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct check check = {.data = body->cursor.data, .is_request = context->is_request};
    struct kafka_cursor cursor = body->cursor;
    struct kafka_cursor fields = body->cursor;

    visitor.leaf = check_leaf;
    visitor.problem = check_problem;
    enum kafka_walk_result result = kafka_walk(&cursor, body->message, body->version, &visitor, &check);
    if (check.has_failed || (context->is_certain && cursor.offset == cursor.limit)) {
        return !check.has_failed;
    }
    if (result != KAFKA_WALK_TRUNCATED) {
        fields.limit = cursor.offset; /* without trailing bytes */
    }
    return !check.has_odd_numbers &&
           kafka_check_plausibility(&fields, body->message, body->version, context->is_request).result !=
               KAFKA_WALK_MALFORMED;
}

/* The state of the walk that copies. */
struct walk {
    struct kafka_copy *copy;
    const struct kafka_cursor *bytes;
    struct kafka_body_context context;
    enum kafka_nested_kind user_data; /* what a field with user data contains */
    size_t position;                  /* everything before it has been copied or skipped */
    struct kafka_config config;
    struct kafka_topic_ref topic; /* the latest one */
};

/* Copies up to `end`. The walker has reported every value, so these are numbers, lengths, counts and tags. */
static void keep_structure(void *context, size_t end)
{
    struct walk *walk = context;

    kafka_keep(walk->copy, walk->position, MIN(end, walk->bytes->captured));
    walk->position = MAX(walk->position, end);
}

static void skip_to(struct walk *walk, size_t end)
{
    walk->position = MAX(walk->position, end);
}

static bool redact(struct walk *walk, const struct kafka_body *body);

static void redact_nested(const struct walk *outer, const struct kafka_span *value, enum kafka_nested_kind kind)
{
    static const char usual_type[] = "consumer";
    struct kafka_cursor bytes = kafka_enter_span(outer->bytes, value);
    struct walk walk = {
        .copy = outer->copy,
        .context.group = outer->context.group,
        .user_data =
            kind == KAFKA_NESTED_METADATA ? KAFKA_NESTED_METADATA_USER_DATA : KAFKA_NESTED_ASSIGNMENT_USER_DATA,
    };
    struct kafka_group_protocol *group = &walk.context.group;
    bool is_known = group->type != NULL;
    struct kafka_nested nested;

    if (!is_known) {
        group->type = usual_type;
        group->type_length = strlen(usual_type);
    }
    enum kafka_nested_result result = kafka_nested_find(&bytes, kind, group, &nested);
    if ((result != KAFKA_NESTED_FITS && result != KAFKA_NESTED_TRUNCATED) || nested.start > bytes.captured) {
        return;
    }
    walk.context.is_certain = is_known && nested.end == bytes.limit && nested.version >= nested.declared_version;
    bytes.offset = nested.start;
    bytes.limit = nested.end;
    if (redact(&walk, &(struct kafka_body){nested.message, nested.version, bytes})) {
        kafka_keep(outer->copy, value->offset, nested.start);
    }
}

static bool is_keyword(const uint8_t *data, const struct kafka_span *value)
{
    static const char *const keywords[] = {
        "compact",  "delete",   "CreateTime",    "LogAppendTime", "producer", "uncompressed",
        "gzip",     "snappy",   "lz4",           "zstd",          "broker",   "controller",
        "classic",  "consumer", "share",         "streams",       "none",     "requested",
        "required", "TLSv1.2",  "TLSv1.3",       "PLAINTEXT",     "SSL",      "SASL_PLAINTEXT",
        "SASL_SSL", "PLAIN",    "SCRAM-SHA-256", "SCRAM-SHA-512", "GSSAPI",   "OAUTHBEARER"};

    for (size_t i = 0; i < G_N_ELEMENTS(keywords); i++) {
        if (kafka_span_equals(data, value, keywords[i])) {
            return true;
        }
    }
    return false;
}

static bool is_keyword_list(const uint8_t *data, const struct kafka_span *value)
{
    struct kafka_span word = {.offset = value->offset};

    for (size_t at = value->offset; at < value->offset + value->length; at++) {
        if (data[at] != ',') {
            word.length++;
        } else if (is_keyword(data, &word)) {
            word = (struct kafka_span){.offset = at + 1};
        } else {
            return false;
        }
    }
    return is_keyword(data, &word);
}

/*
 * Returns whether a configuration value may be kept: both its name and its form must be known to be harmless. Any other
 * value could be a credential under the wrong name, or a URL that contains one.
 */
static bool is_public_config(struct walk *walk, const struct kafka_leaf *leaf)
{
    const uint8_t *data = walk->bytes->data;
    size_t captured = walk->bytes->captured;

    if (kafka_is_secret(&walk->config, data, leaf, captured)) {
        return false;
    }
    bool is_truncated = leaf->offset + leaf->length > captured;
    if (is_truncated ||
        !kafka_is_plain_config((const char *)data + walk->config.name.offset, walk->config.name.length)) {
        return false;
    }
    return kafka_is_harmless_config_value(data, &leaf->value, captured) || is_keyword_list(data, &leaf->value);
}

/* A reason may quote an exception, and thus a record. The poll-interval finding needs only this phrase. */
static void redact_reason(struct kafka_copy *copy, const struct kafka_span *value)
{
    static const char phrase[] = "poll timeout";
    const char *text = (const char *)copy->data + value->offset;
    const char *found = g_strstr_len(text, (gssize)value->length, phrase);

    if (found != NULL) {
        size_t start = value->offset + (size_t)(found - text);
        kafka_keep(copy, start, start + strlen(phrase));
    }
}

static void redact_structured(struct walk *walk, const struct kafka_leaf *leaf, bool is_captured)
{
    const struct kafka_span *value = &leaf->value;

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_CONSUMER_METADATA:
        redact_nested(walk, value, KAFKA_NESTED_METADATA);
        break;
    case KAFKA_MEANING_CONSUMER_ASSIGNMENT:
    case KAFKA_MEANING_CONNECT_ALLOCATION:
        redact_nested(walk, value, KAFKA_NESTED_ASSIGNMENT);
        break;
    case KAFKA_MEANING_CONSUMER_USER_DATA:
        redact_nested(walk, value, walk->user_data);
        break;
    case KAFKA_MEANING_ENVELOPE_PRINCIPAL:
        redact_nested(walk, value, KAFKA_NESTED_PRINCIPAL);
        break;
    case KAFKA_MEANING_CLIENT_ADDRESS:
        if (is_captured && (value->length == 4 || value->length == 16)) {
            kafka_keep(walk->copy, value->offset, value->offset + value->length);
        }
        break;
    case KAFKA_MEANING_CONFIG_VALUE:
    case KAFKA_MEANING_DESCRIBED_CONFIG_VALUE:
        if (is_public_config(walk, leaf)) {
            kafka_keep_text(walk->copy, value);
        }
        break;
    case KAFKA_MEANING_REASON:
        if (is_captured) {
            redact_reason(walk->copy, value);
        }
        break;
    default:
        if (walk->context.on_embedded != NULL) {
            walk->context.on_embedded(walk->context.context, leaf, &walk->topic);
        }
        break;
    }
}

/* Remembers what determines the format of later fields. */
static void track_leaf(struct walk *walk, const struct kafka_leaf *leaf)
{
    const char *text = leaf->value.length > 0 ? (const char *)walk->bytes->data + leaf->value.offset : NULL;
    struct kafka_group_protocol *group = &walk->context.group;
    enum kafka_meaning meaning = leaf->field->meaning;

    if (meaning == KAFKA_MEANING_TOPIC_NAME || meaning == KAFKA_MEANING_TOPIC_ID) {
        kafka_partition_ref_set_topic(&walk->topic, walk->bytes->data, leaf, meaning == KAFKA_MEANING_TOPIC_ID);
    } else if (meaning == KAFKA_MEANING_CONFIG_NAME) {
        walk->config.name = leaf->value;
    } else if (meaning == KAFKA_MEANING_PROTOCOL_TYPE && text != NULL) {
        group->type = text;
        group->type_length = leaf->value.length;
    } else if (meaning == KAFKA_MEANING_PROTOCOL_NAME && text != NULL) {
        group->name = text;
        group->name_length = leaf->value.length;
    }
}

/* Lists the hosts that the trackers pass to kafka_brokers_advertise(). Other hosts may be clients'. */
static void list_broker_host(const struct kafka_copy *copy, const struct kafka_leaf *leaf)
{
    switch (leaf->field->path) {
    case KAFKA_PATH_MetadataResponse_Brokers_Host:
    case KAFKA_PATH_DescribeClusterResponse_Brokers_Host:
    case KAFKA_PATH_FindCoordinatorResponse_Host:
    case KAFKA_PATH_FindCoordinatorResponse_Coordinators_Host:
    case KAFKA_PATH_ProduceResponse_NodeEndpoints_Host:
    case KAFKA_PATH_FetchResponse_NodeEndpoints_Host:
    case KAFKA_PATH_ShareFetchResponse_NodeEndpoints_Host:
    case KAFKA_PATH_ShareAcknowledgeResponse_NodeEndpoints_Host:
    case KAFKA_PATH_RegisterBrokerRecord_EndPoints_Host:
    case KAFKA_PATH_RegisterControllerRecord_EndPoints_Host:
    case KAFKA_PATH_VotersRecord_Voters_Endpoints_Host:
        if (copy->hosts != NULL) {
            g_string_append_len(copy->hosts, (const char *)copy->out + leaf->value.offset, (gssize)leaf->value.length);
            g_string_append_c(copy->hosts, '\0');
        }
        break;
    default:
        break;
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;
    size_t end = leaf->offset + leaf->length;
    bool is_captured = end <= walk->bytes->captured;

    if (is_captured) {
        track_leaf(walk, leaf);
    }
    if (!is_sized(leaf->field)) {
        return;
    }
    keep_structure(walk, leaf->value.offset);
    skip_to(walk, end);
    if (kafka_privacy[leaf->field->path] == KAFKA_SAFE && is_captured) {
        kafka_keep_text(walk->copy, &leaf->value);
        list_broker_host(walk->copy, leaf);
    } else if (kafka_privacy[leaf->field->path] == KAFKA_STRUCTURED && leaf->value.length > 0) {
        redact_structured(walk, leaf, is_captured);
    }
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    keep_structure(context, tag->data.offset);
    if (tag->field == NULL) {
        skip_to(context, tag->data.offset + tag->data.length);
    }
}

static void on_problem(void *context, const struct kafka_problem *problem)
{
    keep_structure(context, problem->offset);
    if (problem->kind == KAFKA_PROBLEM_TRUNCATED) {
        skip_to(context, SIZE_MAX);
    } else if (problem->kind == KAFKA_PROBLEM_TAG_EXCESS) {
        skip_to(context, problem->offset + problem->length);
    }
}

static struct kafka_visitor copying_visitor(void)
{
    struct kafka_visitor visitor = kafka_noop_visitor;

    visitor.leaf = on_leaf;
    visitor.tag_begin = on_tag_begin;
    visitor.problem = on_problem;
    return visitor;
}

static bool redact(struct walk *walk, const struct kafka_body *body)
{
    const struct kafka_visitor visitor = copying_visitor();
    struct kafka_cursor cursor = body->cursor;

    if (!is_understood(body, &walk->context)) {
        return false;
    }
    walk->bytes = &body->cursor;
    walk->position = cursor.offset;
    (void)kafka_walk(&cursor, body->message, body->version, &visitor, walk);
    keep_structure(walk, cursor.offset);
    return true;
}

bool kafka_redact_body(struct kafka_copy *copy, const struct kafka_body *body, const struct kafka_body_context *context)
{
    return redact(&(struct walk){.copy = copy, .context = *context}, body);
}

void kafka_redact_header_tags(struct kafka_copy *copy, const struct kafka_cursor *tags)
{
    const struct kafka_visitor visitor = copying_visitor();
    struct kafka_cursor cursor = *tags;
    struct walk walk = {.copy = copy, .bytes = tags, .position = tags->offset};

    (void)kafka_walk_header_tags(&cursor, &visitor, &walk);
    keep_structure(&walk, cursor.offset);
}
