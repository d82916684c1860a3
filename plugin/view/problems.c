/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/problems.h"

#include <string.h>

#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/packet.h"
#include "view/secrets.h"

const char *kafka_truncated_reason(const packet_info *pinfo)
{
    /* Wireshark does not reassemble TCP segments that the capture truncated. */
    return pinfo->fd->cap_len < pinfo->fd->pkt_len ? "Message truncated by the capture at"
                                                   : "Incomplete message: data ends at";
}

static const char *get_field_name(const struct kafka_problem *problem)
{
    return problem->field != NULL ? problem->field->name : "a tagged field";
}

static const char *format_index(wmem_allocator_t *scope, const struct kafka_problem *problem)
{
    return problem->index >= 0 ? wmem_strdup_printf(scope, "[%d]", problem->index) : "";
}

static const char *format_remaining(wmem_allocator_t *scope, const struct kafka_problem *problem)
{
    if (problem->remaining == 0) {
        return "no bytes remain";
    }
    return problem->remaining == 1 ? "1 byte remains"
                                   : wmem_strdup_printf(scope, "%zu bytes remain", problem->remaining);
}

/*
 * Returns the other versions in which the body parses exactly ("2, 3"), or "". The most common cause of a malformed
 * body is a sender that encodes a different version than it declares.
 */
static const char *find_matching_versions(const struct kafka_show *show, size_t captured)
{
    const struct kafka_message *message = show->decoded.message;

    if (message == NULL || captured < tvb_reported_length(show->tvb)) {
        return "";
    }
    wmem_strbuf_t *text = wmem_strbuf_new(show->pinfo->pool, "");
    for (int version = message->versions.first; version <= message->versions.last; version++) {
        struct kafka_cursor cursor = {show->data, show->decoded.start, captured, captured};
        if (version != show->decoded.version &&
            kafka_check_fit(&cursor, message, (int16_t)version) == KAFKA_WALK_COMPLETE) {
            wmem_strbuf_append_printf(text, "%s%d", wmem_strbuf_get_len(text) == 0 ? "" : ", ", version);
        }
    }
    return wmem_strbuf_get_str(text);
}

/* Returns an expert info suffix that lists the matching versions. Cached: a message can have thousands of problems. */
static const char *format_version_hint(const struct kafka_show *show, size_t captured, const char **matching_versions)
{
    if (*matching_versions == NULL) {
        *matching_versions = find_matching_versions(show, captured);
    }
    return **matching_versions != '\0'
               ? wmem_strdup_printf(show->pinfo->pool, "; would parse as version %s", *matching_versions)
               : "";
}

/* Data up to this size is a length, a count or stray bytes rather than a secret, and is not masked. */
#define MAX_UNMASKED_SIZE 4

/* Adds an item for the offending bytes. Returns it, or the PDU's item if none could be added. */
static proto_item *add_problem_item(struct kafka_show *show, proto_tree *tree, const struct kafka_problem *problem,
                                    size_t captured)
{
    if (tree == NULL || problem->length == 0 || !kafka_show_can_add_item(show)) {
        return show->item;
    }
    size_t end = problem->offset + problem->length;
    size_t length = end <= captured ? problem->length : captured - problem->offset;
    bool is_trailing = problem->kind == KAFKA_PROBLEM_TRAILING_BYTES || problem->kind == KAFKA_PROBLEM_TAG_EXCESS;
    int hf = is_trailing ? hf_kafka_undecoded : hf_kafka_problem;
    if (length <= MAX_UNMASKED_SIZE) {
        return proto_tree_add_item(tree, hf, show->tvb, (int)problem->offset, (int)length, ENC_NA);
    }
    return kafka_add_raw(show->pinfo, tree, hf, show->tvb, problem->offset, length);
}

static bool is_stray(const struct kafka_show *show, const struct kafka_problem *problem, size_t captured)
{
    return show->api_key == KAFKA_API_API_VERSIONS && show->decoded.version == 0 && problem->length == 4 &&
           problem->offset + 4 <= captured && kafka_load32(show->data + problem->offset) == 0;
}

void kafka_show_problem(struct kafka_show *show, proto_tree *tree, const struct kafka_problem *problem, size_t captured,
                        const char **matching_versions)
{
    packet_info *pinfo = show->pinfo;
    const char *name = get_field_name(problem);
    const char *element = format_index(pinfo->pool, problem);
    proto_item *item = add_problem_item(show, tree, problem, captured);

    if (kafka_is_newer_than_schema(&show->decoded) && problem->kind != KAFKA_PROBLEM_TRUNCATED) {
        /* In a version newer than the schema, a mismatch does not mean that the message is malformed. */
        kafka_expert_add_format(pinfo, item, &ei_kafka_unsupported_api_version,
                                "Unknown version %d differs from version %d here", show->decoded.declared_version,
                                show->decoded.version);
        return;
    }
    switch (problem->kind) {
    case KAFKA_PROBLEM_TRUNCATED:
        kafka_expert_add_format(pinfo, item, &ei_kafka_truncated, "%s %s%s", kafka_truncated_reason(pinfo), name,
                                element);
        break;
    case KAFKA_PROBLEM_SHORT:
        kafka_expert_add_format(pinfo, item, &ei_kafka_short, "Message too short: %s%s needs %" PRId64 " byte%s, %s%s",
                                name, element, problem->declared, problem->declared == 1 ? "" : "s",
                                format_remaining(pinfo->pool, problem),
                                format_version_hint(show, captured, matching_versions));
        break;
    case KAFKA_PROBLEM_VARINT:
        kafka_expert_add_format(pinfo, item, &ei_kafka_bad_varint, "Varint of %s%s is too long or too large", name,
                                element);
        break;
    case KAFKA_PROBLEM_LENGTH: {
        expert_field *ei = &ei_kafka_bad_bytes_length;
        if (problem->field == NULL) {
            ei = &ei_kafka_bad_tag_size;
        } else if (problem->field->type == KAFKA_TYPE_STRING) {
            ei = &ei_kafka_bad_string_length;
        }
        bool in_bounds = problem->declared > 0 && (uint64_t)problem->declared <= problem->remaining;
        kafka_expert_add_format(
            pinfo, item, ei, "%s%s has invalid length %" PRId64 ": %s%s", name, element, problem->declared,
            in_bounds ? "Kafka limits strings to 32,767 bytes" : format_remaining(pinfo->pool, problem),
            format_version_hint(show, captured, matching_versions));
        break;
    }
    case KAFKA_PROBLEM_COUNT:
        kafka_expert_add_format(
            pinfo, item, &ei_kafka_bad_array_length, "%s%s has invalid element count %" PRId64 ": %s%s",
            problem->field != NULL ? name : "a tag section", element, problem->declared,
            format_remaining(pinfo->pool, problem), format_version_hint(show, captured, matching_versions));
        break;
    case KAFKA_PROBLEM_NULL:
        kafka_expert_add_format(pinfo, item, &ei_kafka_unexpected_null, "%s%s is null, which version %d does not allow",
                                name, element, show->decoded.version);
        break;
    case KAFKA_PROBLEM_PRESENCE:
        kafka_expert_add_format(pinfo, item, &ei_kafka_bad_presence,
                                "Presence byte of %s is %" PRId64 ", expected -1 or 1", name, problem->declared);
        break;
    case KAFKA_PROBLEM_BOOLEAN:
        kafka_expert_add_format(pinfo, item, &ei_kafka_bad_boolean, "Boolean %s%s is %" PRId64 ", expected 0 or 1",
                                name, element, problem->declared);
        break;
    case KAFKA_PROBLEM_TAG_ORDER:
        kafka_expert_add_format(pinfo, item, &ei_kafka_bad_tag_order, "Tag %" PRId64 " is not in ascending order",
                                problem->declared);
        break;
    case KAFKA_PROBLEM_TAG_EXCESS:
        kafka_expert_add_format(pinfo, item, &ei_kafka_pdu_length_mismatch,
                                "%zu trailing byte%s in tagged field %s (size %" PRId64 ")", problem->length,
                                problem->length == 1 ? "" : "s", name, problem->declared);
        break;
    case KAFKA_PROBLEM_TRAILING_BYTES:
        if (is_stray(show, problem, captured)) {
            kafka_expert_add(pinfo, item, &ei_kafka_stray_bytes);
        } else {
            kafka_expert_add_format(pinfo, item, &ei_kafka_pdu_length_mismatch,
                                    "%zu trailing byte%s after the last field%s", problem->length,
                                    problem->length == 1 ? "" : "s",
                                    format_version_hint(show, captured, matching_versions));
        }
        break;
    }
}

static bool is_loopback_host(const char *host, size_t length)
{
    static const char *const names[] = {"localhost", "::1"};

    for (size_t i = 0; i < array_length(names); i++) {
        if (length == strlen(names[i]) && g_ascii_strncasecmp(host, names[i], length) == 0) {
            return true;
        }
    }
    return length > 4 && memcmp(host, "127.", 4) == 0 && g_ascii_isdigit(host[length - 1]);
}

/* Adds an expert info, if wanted, to `item`, or to the PDU's item if `item` is NULL. */
static void add_note(const struct kafka_show *show, proto_item *item, expert_field *ei)
{
    if (item != NULL || show->wants_expert || kafka_is_visible_or_referenced(show, ei->hf)) {
        kafka_expert_add(show->pinfo, item != NULL ? item : show->item, ei);
    }
}

void kafka_check_host(const struct kafka_value *value)
{
    const struct kafka_show *show = value->show;

    if (!show->is_request && !show->is_inner &&
        is_loopback_host((const char *)show->data + value->captured.offset, value->captured.length) &&
        !kafka_endpoint_is_loopback(&kafka_connection_get(show->pinfo)->client_endpoint)) {
        add_note(show, value->item, &ei_kafka_loopback_host);
    }
}

void kafka_check_array(const struct kafka_show *show, proto_item *item, const struct kafka_field *field, int32_t count)
{
    if (count == 0 && show->api_key == KAFKA_API_METADATA && field->meaning == KAFKA_MEANING_BROKERS) {
        add_note(show, item, &ei_kafka_no_brokers);
    }
}
