/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/errors.h"

#include "containers/hash.h"
#include "view/generated.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/value_items.h"
#include "host/value_names.h"
#include "view/item/field_group.h"
#include "view/analysis/members.h"
#include "view/analysis/transactions.h"
#include "view/summary/summary.h"
#include "view/field_state.h"

static int hf_kafka_error_name = -1;
static int hf_kafka_error_severity = -1;
static int hf_kafka_error_cause = -1;

/* Indexed by position in kafka_errors[], then by severity. All severities of an error share one filter name. */
static expert_field (*ei_kafka_errors)[KAFKA_SEVERITY_COUNT];
static expert_field ei_kafka_error_unknown = EI_INIT;

static expert_field ei_kafka_unreadable_rejection = EI_INIT;

static struct kafka_field_group error_fields;

static const int severities[] = {
    [KAFKA_SEVERITY_CHAT] = PI_CHAT,
    [KAFKA_SEVERITY_NOTE] = PI_NOTE,
    [KAFKA_SEVERITY_WARNING] = PI_WARN,
};

bool kafka_wants_errors(const struct kafka_show *show)
{
    return show->wants_expert || (show->tree != NULL && kafka_any_referenced(&error_fields));
}

static void hide(proto_item *item)
{
    proto_item_set_generated(item);
    proto_item_set_hidden(item);
}

/* Adds the name and severity for filters and columns. They are hidden because the expert info already shows them. */
static void add_hidden(const struct kafka_value *value, const char *name, enum kafka_severity severity)
{
    struct kafka_show *show = value->show;
    size_t offset = value->leaf->offset;
    size_t length = value->leaf->length;
    proto_tree *tree = value->item != NULL ? proto_item_add_subtree(value->item, ett_kafka_leaf) : value->tree;

    if (kafka_is_wanted(show, hf_kafka_error_name)) {
        hide(proto_tree_add_string(tree, hf_kafka_error_name, show->tvb, (int)offset, (int)length, name));
    }
    if (kafka_is_wanted(show, hf_kafka_error_severity)) {
        hide(kafka_add_uint(tree, hf_kafka_error_severity, show->tvb, offset, length, (uint32_t)severities[severity]));
    }
}

/* An ApiVersions rejection must use version 0: the client does not yet know which versions the broker supports. */
static void check_rejection_version(const struct kafka_value *value, int64_t code)
{
    const struct kafka_show *show = value->show;

    if (code == KAFKA_ERROR_UNSUPPORTED_VERSION && show->api_key == KAFKA_API_API_VERSIONS &&
        show->decoded.version != 0 && !show->has_failed) {
        kafka_expert_add_format(
            show->pinfo, value->item, &ei_kafka_unreadable_rejection,
            "This response must use version 0 so that any client can parse it (KIP-511), but uses version %d",
            show->decoded.version);
    }
}

/* The reason that the broker returned an error. */
struct cause {
    const char *text; /* NULL if unknown */
    uint32_t frame;   /* frame that the text refers to, or 0 */
};

/* Returns the cause of an error, never NULL. Cached, because a message can repeat an error thousands of times. */
static const struct cause *find_cause(const struct kafka_value *value, const struct kafka_error *error)
{
    const struct kafka_show *show = value->show;
    wmem_allocator_t *pool = show->pinfo->pool;
    wmem_map_t **causes = &value->field_state->causes;

    if (*causes == NULL) {
        *causes = wmem_map_new(pool, kafka_direct_hash, g_direct_equal);
    }
    struct cause *cause = wmem_map_lookup(*causes, error);
    if (cause == NULL) {
        cause = wmem_new0(pool, struct cause);
        cause->text = kafka_error_cause_in(error, show->api_key);
        if (cause->text == NULL) {
            cause->text = kafka_members_explain(show, error->code, &cause->frame);
        }
        if (cause->text == NULL) {
            cause->text = kafka_transactions_explain(show, error->code, &cause->frame);
        }
        wmem_map_insert(*causes, error, cause);
    }
    return cause;
}

void kafka_errors_explain(const struct kafka_value *value)
{
    struct kafka_show *show = value->show;
    int64_t code = value->leaf->integer;
    bool is_wanted = value->item != NULL || kafka_wants_errors(show);

    if (code == 0 || (!is_wanted && show->summary == NULL)) {
        return;
    }
    const struct kafka_error *error = kafka_error_find(code);
    const struct cause unknown = {0};
    const struct cause *cause = error != NULL ? find_cause(value, error) : &unknown;
    if (show->summary != NULL && cause->frame != 0) {
        kafka_summary_set_cause_frame(show->summary, cause->frame);
    }
    if (!is_wanted) {
        return;
    }
    if (error == NULL) {
        add_hidden(value, wmem_strdup_printf(show->pinfo->pool, "error %" PRId64, code), KAFKA_SEVERITY_WARNING);
        kafka_expert_add_format(show->pinfo, value->item, &ei_kafka_error_unknown, "Unknown error code %" PRId64, code);
        return;
    }
    check_rejection_version(value, code);
    enum kafka_severity severity = kafka_error_severity(error, show->api_key);
    add_hidden(value, error->name, severity);
    if (cause->frame != 0 && value->item != NULL) {
        kafka_generate_uint(show, proto_item_add_subtree(value->item, ett_kafka_leaf), hf_kafka_error_cause,
                            value->leaf->offset, value->leaf->length, cause->frame);
    }
    /* The cause of a rebalance replaces the generic description, because a label is too short for both. */
    bool is_rebalance = code == KAFKA_ERROR_REBALANCE_IN_PROGRESS || code == KAFKA_ERROR_ILLEGAL_GENERATION;
    if (is_rebalance && cause->text != NULL) {
        kafka_expert_add_format(show->pinfo, value->item, &ei_kafka_errors[error - kafka_errors][severity], "%s: %s",
                                error->name, cause->text);
        return;
    }
    kafka_expert_add_format(show->pinfo, value->item, &ei_kafka_errors[error - kafka_errors][severity], "%s: %s%s%s",
                            error->name, error->meaning, cause->text != NULL ? " " : "",
                            cause->text != NULL ? cause->text : "");
}

static const char *make_filter_name(wmem_allocator_t *scope, const struct kafka_error *error)
{
    char *name = wmem_strdup_printf(scope, "kafka.error.%s", error->name);

    for (char *c = name; *c != '\0'; c++) {
        *c = g_ascii_tolower(*c);
    }
    return name;
}

void kafka_errors_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_kafka_error_name,
         {"Error", "kafka.error.name", FT_STRING, BASE_NONE, NULL, 0, "Name of an error code other than NONE", HFILL}},
        {&hf_kafka_error_severity,
         {"Severity", "kafka.error.severity", FT_UINT32, BASE_NONE, VALS(expert_severity_vals), 0,
          "Severity of the error: Chat if routine for a healthy client, Note if transient, otherwise Warning", HFILL}},
        {&hf_kafka_error_cause,
         {"Caused in Frame", "kafka.error.cause_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame with the message, from this or another client, that caused the error", HFILL}},
    };
    static ei_register_info unknown[] = {
        {&ei_kafka_error_unknown, {"kafka.error.unknown", PI_RESPONSE_CODE, PI_WARN, "Unknown error code", EXPFILL}},
        {&ei_kafka_unreadable_rejection,
         {"kafka.api_versions.unreadable_rejection", PI_PROTOCOL, PI_WARN,
          "ApiVersions rejection is not in version 0, so clients may fail to parse it", EXPFILL}},
    };
    wmem_allocator_t *scope = wmem_epan_scope();
    ei_register_info *infos = wmem_alloc_array(scope, ei_register_info, kafka_error_count * KAFKA_SEVERITY_COUNT);
    size_t count = 0;

    ei_kafka_errors = wmem_alloc(scope, kafka_error_count * sizeof *ei_kafka_errors);
    for (size_t i = 0; i < kafka_error_count; i++) {
        const struct kafka_error *error = &kafka_errors[i];
        const char *filter = make_filter_name(scope, error);
        for (enum kafka_severity severity = 0; severity < KAFKA_SEVERITY_COUNT; severity++) {
            ei_kafka_errors[i][severity] = (expert_field)EI_INIT;
            if (error->code != 0 && kafka_error_can_have_severity(error, severity)) {
                infos[count++] =
                    (ei_register_info){&ei_kafka_errors[i][severity],
                                       {filter, PI_RESPONSE_CODE, severities[severity], error->name, EXPFILL}};
            }
        }
    }
    kafka_register_group_rows(&error_fields, fields, array_length(fields));
    kafka_register_group_experts(&error_fields, proto, unknown, array_length(unknown));
    kafka_register_group_experts(&error_fields, proto, infos, count);
}
