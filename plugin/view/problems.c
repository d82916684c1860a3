/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/problems.h"

#include <string.h>

#include "host/label.h"
#include "host/tree.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/packet.h"
#include "view/secrets.h"
#include "view/summary/summary.h"
#include "wire/mistakes/body.h"
#include "wire/mistakes/problem.h"

const char *kafka_truncated_reason(const packet_info *pinfo)
{
    /* Wireshark does not reassemble TCP segments that the capture truncated. */
    return pinfo->fd->cap_len < pinfo->fd->pkt_len ? "Message truncated by the capture at"
                                                   : "Incomplete message: data ends at";
}

/* Returns a clause on the sender's mistake, or "". Cached: a message can have thousands of problems. */
static const char *find_mistake(struct kafka_show *show, size_t captured)
{
    struct kafka_decode_info *decoded = &show->decoded;

    if (decoded->mistake == NULL && decoded->message != NULL && captured >= tvb_reported_length(show->tvb)) {
        const struct kafka_body body = {
            decoded->message, decoded->version, {show->data, decoded->start, captured, captured}};
        const struct kafka_readings readings = kafka_find_body_readings(&body, show->is_request);
        decoded->mistake = wmem_strdup(show->pinfo->pool, readings.mistake.text);
    }
    return decoded->mistake != NULL ? decoded->mistake : "";
}

/* Data up to this size is a length, a count or stray bytes rather than a secret, unless the message has secrets. */
#define MAX_UNMASKED_SIZE 4

static bool is_trailing(const struct kafka_problem *problem)
{
    return problem->kind == KAFKA_PROBLEM_TRAILING_BYTES || problem->kind == KAFKA_PROBLEM_TAG_EXCESS;
}

/* Adds an item for the offending bytes. Returns it, or the PDU's item if none could be added. */
static proto_item *add_problem_item(struct kafka_show *show, proto_tree *tree, const struct kafka_problem *problem,
                                    size_t captured)
{
    if (tree == NULL || problem->length == 0 || !kafka_show_can_add_item(show)) {
        return show->item;
    }
    size_t end = problem->offset + problem->length;
    size_t length = end <= captured ? problem->length : captured - problem->offset;
    int hf = is_trailing(problem) ? hf_kafka_undecoded : hf_kafka_problem;
    if (length <= MAX_UNMASKED_SIZE && !show->masks_values) {
        return proto_tree_add_item(tree, hf, show->tvb, (int)problem->offset, (int)length, ENC_NA);
    }
    return kafka_add_raw(show->pinfo, tree, hf, show->tvb, problem->offset, length);
}

void kafka_label_problem(const struct kafka_show *show, proto_item *item, const char *text)
{
    if (item != show->item && kafka_tree_is_visible(show->tree)) {
        proto_item_set_text(item, "Problem: %c%s", g_ascii_toupper(*text), text + 1);
    }
}

void kafka_summarize_mistake(const struct kafka_show *show, const char *mistake)
{
    char **possibilities = kafka_split_possibilities(mistake);

    if (possibilities == NULL) {
        kafka_summary_add(show->summary, mistake);
        return;
    }
    kafka_summary_add(show->summary, wmem_strdup_printf(show->pinfo->pool, "possibly %s (1 of %u possibilities)",
                                                        possibilities[0], g_strv_length(possibilities)));
    g_strfreev(possibilities);
}

static bool is_stray(const struct kafka_show *show, const struct kafka_problem *problem, size_t captured)
{
    return show->api_key == KAFKA_API_API_VERSIONS && show->decoded.version == 0 && problem->length == 4 &&
           problem->offset + 4 <= captured && tvb_get_ntohl(show->tvb, (int)problem->offset) == 0;
}

static expert_field *expert_of_length(const struct kafka_field *field)
{
    if (field == NULL) {
        return &ei_kafka_bad_tag_size;
    }
    return field->type == KAFKA_TYPE_STRING ? &ei_kafka_bad_string_length : &ei_kafka_bad_bytes_length;
}

static expert_field *expert_of(const struct kafka_problem *problem)
{
    static expert_field *const by_kind[] = {
        [KAFKA_PROBLEM_SHORT] = &ei_kafka_short,
        [KAFKA_PROBLEM_VARINT] = &ei_kafka_bad_varint,
        [KAFKA_PROBLEM_COUNT] = &ei_kafka_bad_array_length,
        [KAFKA_PROBLEM_NULL] = &ei_kafka_unexpected_null,
        [KAFKA_PROBLEM_PRESENCE] = &ei_kafka_bad_presence,
        [KAFKA_PROBLEM_BOOLEAN] = &ei_kafka_bad_boolean,
        [KAFKA_PROBLEM_TAG_ORDER] = &ei_kafka_bad_tag_order,
        [KAFKA_PROBLEM_TAG_EXCESS] = &ei_kafka_pdu_length_mismatch,
        [KAFKA_PROBLEM_TRAILING_BYTES] = &ei_kafka_pdu_length_mismatch,
    };

    return problem->kind == KAFKA_PROBLEM_LENGTH ? expert_of_length(problem->field) : by_kind[problem->kind];
}

/* Reports a problem that is the sender's fault. `item` is from add_problem_item(). */
static void show_defect(struct kafka_show *show, proto_tree *tree, proto_item *item,
                        const struct kafka_problem *problem, const char *description, const char *mistake)
{
    const char *remark = mistake;

    if (*mistake != '\0') {
        bool lacks_item = problem->length == 0 && kafka_tree_is_visible(tree) && kafka_show_can_add_item(show);
        if (lacks_item) {
            item = kafka_add_label(tree, show->tvb, problem->offset, 0);
        }
        kafka_label_problem(show, item, mistake);
    } else if (!is_trailing(problem)) {
        kafka_label_problem(show, item, description);
    }
    bool is_failure = problem->kind == KAFKA_PROBLEM_NULL || kafka_problem_fails_parse(problem, show->is_request);
    if (*mistake == '\0' && show->has_failed && is_failure) {
        remark = "parsing failed here, but the cause may be earlier";
    }
    kafka_expert_add_format(show->pinfo, item, expert_of(problem), "%s%s%s", description, *remark != '\0' ? "; " : "",
                            remark);
}

void kafka_show_problem(struct kafka_show *show, proto_tree *tree, const struct kafka_problem *problem, size_t captured)
{
    packet_info *pinfo = show->pinfo;
    const struct kafka_clause description = kafka_describe_problem(problem, show->decoded.version, show->masks_values);
    proto_item *item = add_problem_item(show, tree, problem, captured);

    if (problem->kind == KAFKA_PROBLEM_TRUNCATED) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_truncated, "%s %s", kafka_truncated_reason(pinfo),
                                description.text);
    } else if (kafka_is_newer_than_schema(&show->decoded)) {
        /* In a version newer than the schema, a mismatch does not mean that the message is malformed. */
        kafka_expert_add_format(pinfo, item, &ei_kafka_unsupported_api_version,
                                "Unknown version %d differs from version %d here", show->decoded.declared_version,
                                show->decoded.version);
    } else if (problem->kind == KAFKA_PROBLEM_TRAILING_BYTES && is_stray(show, problem, captured)) {
        kafka_expert_add(pinfo, item, &ei_kafka_stray_bytes);
    } else {
        show_defect(show, tree, item, problem, description.text, find_mistake(show, captured));
    }
}

void kafka_show_misplaced_tag(const struct kafka_show *show, proto_item *item, const struct kafka_tag *tag)
{
    if (!kafka_is_newer_than_schema(&show->decoded) && !show->has_failed) {
        const struct kafka_clause description = kafka_describe_misplaced_tag(tag, show->decoded.version);
        kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_kafka_misplaced_tag, "%s",
                                description.text);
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
