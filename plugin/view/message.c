/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/message.h"

#include "view/analysis/isolation.h"
#include <string.h>

#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/label.h"
#include "view/headings.h"
#include "view/meanings.h"
#include "host/preferences.h"
#include "view/problems.h"
#include "view/record/ages.h"
#include "view/record/records.h"
#include "view/sasl/sasl.h"
#include "view/secrets.h"
#include "view/summary/summary.h"
#include "view/field_state.h"
#include "view/item/string_fields.h"
#include "wire/text/builder.h"
#include "host/value_items.h"
#include "host/value_names.h"
#include "view/item/field_group.h"
#include "host/tree.h"
#include "view/short_names.h"

/* Each array, structure and tag uses one node. The walker nests at most 32 structures. */
#define MAX_NODES 128

/* Visitor context for one message. */
struct tree_builder {
    struct kafka_show *show;
    size_t captured;
    bool visible;          /* the tree is displayed, so labels are needed */
    bool wants_headings;   /* the tree is visible or a heading field is referenced */
    unsigned depth;        /* index of the current node */
    unsigned struct_depth; /* number of structures that enclose the next field */
    uint32_t omitted;
    struct kafka_field_state field_state;
    struct kafka_summary *summary; /* show->summary, which is NULL during a walk that fails */
    bool owns_summary;             /* the summary contains no text from an enclosing message */
    struct kafka_node *nodes;      /* stack of MAX_NODES entries */
};

/* Returns whether another item may be added. If not, counts it as omitted. */
static bool check_item_limit(struct tree_builder *builder)
{
    if (!kafka_show_can_add_item(builder->show)) {
        builder->omitted++;
        return false;
    }
    return true;
}

/* Like kafka_is_wanted(), but counts omitted items. */
static bool is_wanted(struct tree_builder *builder, int hf)
{
    return kafka_is_visible_or_referenced(builder->show, hf) && check_item_limit(builder);
}

/* Like is_wanted(), for a row of kafka_displays[]. */
static bool is_display_wanted(struct tree_builder *builder, uint16_t display)
{
    bool is_requested = builder->visible ||
                        (builder->show->tree != NULL && (kafka_display_references(display) & KAFKA_REFERENCED) != 0);

    return is_requested && check_item_limit(builder);
}

static bool is_alias_wanted(struct tree_builder *builder, uint16_t display)
{
    bool is_requested = builder->visible ? kafka_display_infos[display].alias != NULL
                                         : builder->show->tree != NULL &&
                                               (kafka_display_references(display) & KAFKA_ALIAS_REFERENCED) != 0;

    return is_requested && check_item_limit(builder);
}

static struct kafka_node *top(struct tree_builder *builder)
{
    return &builder->nodes[builder->depth];
}

/* Pushes and returns a new node. For visible trees only. */
static struct kafka_node *push(struct tree_builder *builder, proto_tree *tree, proto_item *item, const char *label)
{
    unsigned subtree_index = top(builder)->subtree_index;

    if (builder->depth + 1 < MAX_NODES) {
        builder->depth++;
    }
    struct kafka_node *node = top(builder);
    kafka_node_init(node, tree, item, label);
    node->subtree_index = subtree_index;
    return node;
}

/* Pops the current node, extending its item to offset `end` and setting its label. */
static void pop(struct tree_builder *builder, size_t end)
{
    struct kafka_node *node = top(builder);

    if (node->item != NULL) {
        size_t covered = end < builder->captured ? end : builder->captured;
        proto_item_set_end(node->item, builder->show->tvb, (int)covered);
        kafka_node_set_label(node);
    }
    if (builder->depth > 0) {
        builder->depth--;
    }
}

/* Adds the hidden kafka.null marker under `item`, or under the current node if `item` is NULL. */
static void mark_null(struct tree_builder *builder, proto_item *item, size_t offset, size_t length)
{
    if (!is_wanted(builder, hf_kafka_null)) {
        return;
    }
    proto_tree *tree = item != NULL ? proto_item_add_subtree(item, ett_kafka_null) : top(builder)->tree;
    proto_item *mark = proto_tree_add_item(tree, hf_kafka_null, builder->show->tvb, (int)offset, (int)length, ENC_NA);
    proto_item_set_generated(mark);
    proto_item_set_hidden(mark);
}

/* Adds a hidden alias of a string field. Encoding errors are reported on the primary field only. */
static void add_string_alias(struct tree_builder *builder, int hf, const struct kafka_leaf *leaf, size_t length,
                             const char *text)
{
    proto_item_set_hidden(
        proto_tree_add_string(top(builder)->tree, hf, builder->show->tvb, (int)leaf->offset, (int)length, text));
}

/* Returns the short name to add for a value, by its field or its alias, or -1. */
static int find_short_name(const struct tree_builder *builder, const struct kafka_leaf *leaf)
{
    if (!builder->wants_headings) {
        return -1;
    }
    const struct kafka_display_infos *infos = &kafka_display_infos[leaf->field->display];
    int hf = kafka_short_name(builder->show, infos->primary->id, leaf->offset);
    return hf < 0 && infos->alias != NULL ? kafka_short_name(builder->show, infos->alias->id, leaf->offset) : hf;
}

/* Returns whether conclusions may be drawn from a value. See kafka_body_valid_end(). */
static bool is_reliable(const struct kafka_show *show, const struct kafka_leaf *leaf)
{
    return !show->has_failed ||
           (show->api_key == KAFKA_API_API_VERSIONS && leaf->field->meaning == KAFKA_MEANING_ERROR_CODE);
}

/* Runs the annotate handler for the value's meaning. `item` may be NULL. */
static void annotate_value(struct tree_builder *builder, proto_item *item, const struct kafka_leaf *leaf,
                           struct kafka_span captured)
{
    struct kafka_value value = {builder->show, &builder->field_state, leaf, captured, top(builder)->tree, item};
    kafka_annotate_cb *annotate = kafka_handlers_by_meaning[leaf->field->meaning].annotate;

    if (annotate != NULL && (is_reliable(builder->show, leaf) || !kafka_annotation_is_analysis(leaf->field->meaning))) {
        annotate(&value);
    }
}

/* Appends a value to the label of the current node. See kafka_node_value_cb for `text`. */
static void append_to_node(struct tree_builder *builder, const struct kafka_leaf *leaf, const char *text)
{
    kafka_node_value_cb *append = kafka_handlers_by_meaning[leaf->field->meaning].append_to_node;

    if (leaf->field != top(builder)->key) {
        (append != NULL ? append : kafka_node_append_default)(top(builder), leaf, text);
    }
}

/* Shows the captured prefix of a truncated string. It is not the value that was sent, so it is not filterable. */
static void show_truncated_string(struct tree_builder *builder, const struct kafka_leaf *leaf, size_t length,
                                  struct kafka_span value)
{
    struct kafka_show *show = builder->show;
    const char *end;

    if (!builder->visible || value.length == 0) {
        return;
    }
    if (!g_utf8_validate((const char *)show->data + value.offset, (gssize)value.length, &end)) {
        /* The capture may end inside a UTF-8 sequence. */
        value.length = (size_t)(end - (const char *)show->data) - value.offset;
    }
    const char *text = wmem_strdup_printf(show->pinfo->pool, "%s\xe2\x80\xa6", kafka_get_display_text(show, value));
    if (is_display_wanted(builder, leaf->field->display)) {
        proto_item *item = kafka_add_label(top(builder)->tree, show->tvb, leaf->offset, length);
        proto_item_set_text(item, "%s: %s", proto_registrar_get_name(hf_kafka_displays[leaf->field->display]), text);
    }
    append_to_node(builder, leaf, text);
}

/*
 * Adds a string under its own field and its other filter names (alias and short name), and to the label of the
 * enclosing subtree. `length` and `value` are the leaf's length and value, clamped to the captured bytes.
 */
static void show_string(struct tree_builder *builder, const struct kafka_leaf *leaf, size_t length,
                        struct kafka_span value)
{
    struct kafka_show *show = builder->show;
    const char *text = NULL;
    proto_item *item = NULL;

    if (value.length < leaf->value.length) {
        show_truncated_string(builder, leaf, length, value);
        return;
    }
    if (is_display_wanted(builder, leaf->field->display) || kafka_should_report_text(show, value)) {
        item = kafka_add_text(show, top(builder)->tree, hf_kafka_displays[leaf->field->display], leaf->offset, length,
                              value, &text);
    }
    if (value.is_null) {
        mark_null(builder, item, leaf->offset, length);
    }
    if (is_alias_wanted(builder, leaf->field->display)) {
        if (text == NULL) {
            text = kafka_get_display_text(show, value);
        }
        add_string_alias(builder, hf_kafka_displays[kafka_displays[leaf->field->display].alias], leaf, length, text);
    }
    int short_hf = find_short_name(builder, leaf);
    if (short_hf >= 0) {
        add_string_alias(builder, short_hf, leaf, length, text != NULL ? text : kafka_get_display_text(show, value));
    }
    annotate_value(builder, item, leaf, value);
    if (builder->visible && text != NULL && leaf->value.length > 0) {
        append_to_node(builder, leaf, text);
    }
}

static bool is_envelope(const struct kafka_field *field)
{
    return field->meaning == KAFKA_MEANING_ENVELOPE_REQUEST || field->meaning == KAFKA_MEANING_ENVELOPE_RESPONSE;
}

/* Shows a bytes field as a string. The item excludes the length prefix. */
static void show_text_bytes(struct tree_builder *builder, const struct kafka_leaf *leaf, struct kafka_span value)
{
    struct kafka_leaf text = *leaf;

    text.offset = value.offset;
    text.length = value.length;
    show_string(builder, &text, value.length, value);
}

static void show_bytes(struct tree_builder *builder, const struct kafka_leaf *leaf, struct kafka_span value)
{
    struct kafka_show *show = builder->show;
    int hf = hf_kafka_displays[leaf->field->display];

    proto_item *item = NULL;

    if (leaf->field->meaning == KAFKA_MEANING_SASL_BYTES && !value.is_null) {
        kafka_sasl_show(show, top(builder)->tree, &leaf->value);
        return;
    }
    if (leaf->field->meaning == KAFKA_MEANING_TEXT_BYTES) {
        show_text_bytes(builder, leaf, value);
        return;
    }
    if (is_display_wanted(builder, leaf->field->display)) {
        /* The message inside an Envelope may contain secrets. */
        item = is_envelope(leaf->field) && value.length > 0
                   ? kafka_add_secret(show, top(builder)->tree, hf, leaf->offset, value)
                   : proto_tree_add_bytes_with_length(top(builder)->tree, hf, show->tvb, (int)value.offset,
                                                      (int)value.length, show->data + value.offset, (int)value.length);
    }
    if (value.is_null) {
        if (item != NULL) {
            proto_item_set_text(item, "%s: " KAFKA_NULL_TEXT, leaf->field->label);
        }
        mark_null(builder, item, value.offset, 0);
    } else if (item != NULL && value.length == 0) {
        proto_item_set_text(item, "%s: (empty)", leaf->field->label);
    }
    annotate_value(builder, item, leaf, value);
}

static void show_records(struct tree_builder *builder, const struct kafka_leaf *leaf, size_t length,
                         struct kafka_span value)
{
    struct kafka_show *show = builder->show;
    int hf = hf_kafka_displays[leaf->field->display];
    proto_tree *tree = top(builder)->tree;
    proto_item *item = NULL;

    int32_t size = leaf->value.is_null ? -1 : (int32_t)leaf->value.length;

    if (is_display_wanted(builder, leaf->field->display)) {
        item = kafka_add_int(tree, hf, show->tvb, leaf->offset, length, size);
        tree = proto_item_add_subtree(item, kafka_subtree_type(&ett_kafka_records, top(builder)->subtree_index));
    }
    if (is_wanted(builder, hf_kafka_records_size)) {
        kafka_add_int(tree, hf_kafka_records_size, show->tvb, leaf->offset, value.offset - leaf->offset, size);
    }
    if (!show->has_failed) {
        kafka_lag_show_records(&builder->field_state.lag, show, tree, leaf);
        kafka_show_ages(show, tree, leaf);
    }
    if (size <= 0) {
        kafka_mark_rejection(show, item != NULL ? item : show->item,
                             kafka_rejection_of_set(kafka_produce_request_of(show), 0));
    }
    if (value.is_null) {
        if (item != NULL) {
            proto_item_set_text(item, "%s (null)", leaf->field->label);
        }
        mark_null(builder, item, leaf->offset, length);
    } else {
        kafka_show_record_set(show, tree, item, &builder->field_state.topic_partition, &leaf->value);
    }
    kafka_isolation_show_records(show, tree, item, leaf);
}

/* Adds a UUID in Kafka's text form as a hidden field. `reserved` is the name of a reserved value, or NULL. */
static void add_uuid_text(const struct kafka_show *show, proto_tree *tree, const struct kafka_leaf *leaf,
                          const char *text, const char *reserved)
{
    const char *label = text;

    if (reserved != NULL) {
        label = wmem_strdup_printf(show->pinfo->pool, "%s (%s)", text, reserved);
    }
    proto_item *item = proto_tree_add_string_format_value(tree, hf_kafka_uuid, show->tvb, (int)leaf->offset,
                                                          (int)leaf->length, text, "%s", label);
    proto_item_set_generated(item);
    proto_item_set_hidden(item);
}

/*
 * Adds a UUID and its text form. Also labels the enclosing subtree with the topic name that the UUID resolves to, or
 * else with the UUID if nothing else identifies the subtree.
 */
static void show_uuid(struct tree_builder *builder, const struct kafka_leaf *leaf)
{
    struct kafka_show *show = builder->show;
    int hf = hf_kafka_displays[leaf->field->display];
    proto_tree *tree = top(builder)->tree;
    char text[KAFKA_UUID_TEXT_SIZE];
    const uint8_t *uuid = show->data + leaf->value.offset;
    const char *reserved = kafka_uuid_reserved_name(uuid, leaf->field->meaning);
    const char *id = reserved != NULL ? reserved : text;
    bool is_topic_id = leaf->field->meaning == KAFKA_MEANING_TOPIC_ID;
    const char *topic_name = NULL;
    proto_item *item = NULL;

    kafka_uuid_to_text(uuid, text);
    if (is_display_wanted(builder, leaf->field->display)) {
        item = proto_tree_add_item(tree, hf, show->tvb, (int)leaf->offset, (int)leaf->length, ENC_BIG_ENDIAN);
        proto_item_append_text(item, " (%s)", id);
        tree = proto_item_add_subtree(item, ett_kafka_leaf);
    }
    if (is_wanted(builder, hf_kafka_uuid)) {
        add_uuid_text(show, tree, leaf, text, reserved);
    }
    if (is_topic_id && builder->visible) {
        topic_name = kafka_topic_ids_resolve_unnamed(&builder->field_state.topic_ids, show, leaf);
    }
    annotate_value(builder, item, leaf, leaf->value);
    if (!builder->visible) {
        return;
    }
    /* A reserved topic ID is typically a placeholder and does not identify the topic. */
    bool is_placeholder = is_topic_id && reserved != NULL;
    if (topic_name != NULL) {
        kafka_node_append_part(top(builder), topic_name);
    } else if (!is_placeholder && !top(builder)->is_identified) {
        kafka_node_append_part(top(builder), id);
    }
}

static proto_item *add_number(struct tree_builder *builder, proto_tree *tree, uint16_t display,
                              const struct kafka_leaf *leaf)
{
    int hf = hf_kafka_displays[display];
    tvbuff_t *tvb = builder->show->tvb;
    size_t offset = leaf->offset;
    size_t length = leaf->length;

    switch (kafka_displays[display].type) {
    case KAFKA_DISPLAY_BOOLEAN:
        return kafka_add_boolean(tree, hf, tvb, offset, length, leaf->integer != 0);
    case KAFKA_DISPLAY_INT8:
    case KAFKA_DISPLAY_INT16:
    case KAFKA_DISPLAY_INT32:
        return kafka_add_int(tree, hf, tvb, offset, length, (int32_t)leaf->integer);
    case KAFKA_DISPLAY_INT64:
        return kafka_add_int64(tree, hf, tvb, offset, length, leaf->integer);
    case KAFKA_DISPLAY_UINT8:
    case KAFKA_DISPLAY_UINT16:
    case KAFKA_DISPLAY_UINT32:
        return kafka_add_uint(tree, hf, tvb, offset, length, (uint32_t)leaf->integer);
    case KAFKA_DISPLAY_UINT64:
        return kafka_add_uint64(tree, hf, tvb, offset, length, (uint64_t)leaf->integer);
    case KAFKA_DISPLAY_DOUBLE:
        return proto_tree_add_double(tree, hf, tvb, (int)offset, (int)length, leaf->real);
    case KAFKA_DISPLAY_TIME:
        return kafka_add_milliseconds(tree, hf, tvb, offset, length, leaf->integer);
    default:
        return NULL;
    }
}

static void show_number(struct tree_builder *builder, const struct kafka_leaf *leaf)
{
    const struct kafka_meaning_handlers *handlers = &kafka_handlers_by_meaning[leaf->field->meaning];
    proto_item *item = NULL;
    int short_hf = find_short_name(builder, leaf);

    if (short_hf >= 0) {
        proto_item_set_hidden(proto_tree_add_int(top(builder)->tree, short_hf, builder->show->tvb, (int)leaf->offset,
                                                 (int)leaf->length, (int32_t)leaf->integer));
    }
    if (!builder->visible && handlers->annotate == NULL && kafka_display_references(leaf->field->display) == 0) {
        return; /* Fast path: the common case when filtering. */
    }
    if (is_display_wanted(builder, leaf->field->display) ||
        (handlers->needs_item != NULL && handlers->needs_item(builder->show, leaf) &&
         kafka_show_can_annotate(builder->show))) {
        item = add_number(builder, top(builder)->tree, leaf->field->display, leaf);
    }
    if (is_alias_wanted(builder, leaf->field->display)) {
        proto_item *hidden = add_number(builder, top(builder)->tree, kafka_displays[leaf->field->display].alias, leaf);
        if (hidden != NULL) {
            proto_item_set_hidden(hidden);
        }
    }
    annotate_value(builder, item, leaf, leaf->value);
    if (!builder->visible || item == NULL) {
        return;
    }
    if (leaf->index >= 0) {
        struct kafka_text *text = &top(builder)->text;
        kafka_text_begin(text);
        kafka_text_string(text, leaf->index > 0 ? ", " : " ");
        kafka_text_number(text, leaf->integer);
    } else {
        append_to_node(builder, leaf, kafka_value_name(leaf->field->meaning, leaf->integer));
    }
}

/* Returns whether a value has too few significant bytes to be a secret. */
static bool is_harmless(const struct kafka_leaf *leaf)
{
    if (leaf->field->type == KAFKA_TYPE_FLOAT64) {
        return leaf->real == 0;
    }
    return leaf->value.length == 0 && kafka_is_harmless_number(leaf->integer);
}

/* Adds a secret value. `length` and `value` are the leaf's length and value, clamped to the captured bytes. */
static void show_secret(struct tree_builder *builder, const struct kafka_leaf *leaf, size_t length,
                        struct kafka_span value)
{
    struct kafka_show *show = builder->show;
    bool has_masked_form = leaf->field->type == KAFKA_TYPE_STRING || leaf->field->type == KAFKA_TYPE_BYTES;

    if (has_masked_form && is_display_wanted(builder, leaf->field->display)) {
        kafka_add_secret(show, top(builder)->tree, hf_kafka_displays[leaf->field->display], leaf->offset, value);
    } else if (!has_masked_form && is_wanted(builder, hf_kafka_undecoded)) {
        kafka_add_raw(show->pinfo, top(builder)->tree, hf_kafka_undecoded, show->tvb, leaf->offset, length);
    }
}

/* Adds the item for a value and any derived items. */
static void show_leaf(struct tree_builder *builder, const struct kafka_leaf *leaf, bool is_secret)
{
    /* Clamp a truncated value to the captured bytes. */
    size_t length = leaf->length;
    struct kafka_span value = leaf->value;
    if (leaf->offset + length > builder->captured) {
        length = builder->captured - leaf->offset;
        value.length = builder->captured - value.offset;
    }
    if (leaf->field->type == KAFKA_TYPE_BYTES && is_wanted(builder, hf_kafka_bytes_length)) {
        kafka_add_bytes_length(top(builder)->tree, builder->show->tvb, leaf->field->label, leaf->offset, &leaf->value);
    }
    if (is_secret) {
        show_secret(builder, leaf, length, value);
        return;
    }
    /* Secrets returned above: the mask of a string must not reveal its length. */
    if (leaf->field->type == KAFKA_TYPE_STRING && kafka_shows_string_lengths() &&
        is_wanted(builder, hf_kafka_bytes_length)) {
        kafka_add_bytes_length(top(builder)->tree, builder->show->tvb, leaf->field->label, leaf->offset, &leaf->value);
    }
    switch (leaf->field->type) {
    case KAFKA_TYPE_STRING:
        show_string(builder, leaf, length, value);
        break;
    case KAFKA_TYPE_BYTES:
        show_bytes(builder, leaf, value);
        break;
    case KAFKA_TYPE_RECORDS:
        show_records(builder, leaf, length, value);
        break;
    case KAFKA_TYPE_UUID:
        show_uuid(builder, leaf);
        break;
    default:
        show_number(builder, leaf);
        break;
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct tree_builder *builder = context;
    kafka_summary_value_cb *append = kafka_handlers_by_meaning[leaf->field->meaning].summarize;
    bool is_secret = kafka_may_be_secret(leaf->field) &&
                     kafka_is_secret(&builder->field_state.config, builder->show->data, leaf, builder->captured);

    is_secret |= builder->show->masks_values && !is_harmless(leaf);
    if (builder->summary != NULL && append != NULL && !is_secret && is_reliable(builder->show, leaf)) {
        append(builder->summary, leaf, builder->captured, builder->struct_depth);
    }
    show_leaf(builder, leaf, is_secret);
}

static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    struct tree_builder *builder = context;
    proto_tree *tree = top(builder)->tree;
    proto_item *item = NULL;
    int hf = hf_kafka_displays[field->count_display];

    if (builder->show->summary != NULL) {
        kafka_summary_on_array(builder->show->summary, field, count, builder->struct_depth,
                               builder->show->decoded.version);
    }
    if (builder->visible && field->members != NULL && builder->struct_depth > 0 && count > 0 &&
        field != top(builder)->key) {
        struct kafka_text *text = kafka_node_append(top(builder));
        kafka_text_number(text, count);
        kafka_text_put(text, " ", 1);
        kafka_text_string(text, count == 1 ? field->element_label : field->count_label);
    }
    if (is_display_wanted(builder, field->count_display)) {
        item = proto_tree_add_int(tree, hf, builder->show->tvb, (int)offset, (int)prefix, count);
        tree = proto_item_add_subtree(
            item, kafka_subtree_type(&ett_kafka_array, top(builder)->subtree_index + field->count_display));
    }
    if (!builder->show->has_failed) {
        kafka_check_array(builder->show, item, field, count);
    }
    if (builder->visible) {
        struct kafka_node *node = push(builder, tree, item, field->members != NULL ? field->count_label : field->label);
        node->number = count;
        node->number_kind = count < 0 ? KAFKA_NODE_NO_NUMBER : KAFKA_NODE_COUNT;
        node->is_null = count < 0;
    }
}

static void on_subtree_end(void *context, size_t end)
{
    struct tree_builder *builder = context;

    if (builder->visible) {
        pop(builder, end);
    }
}

/* Adds a text-only item. It cannot be filtered on, so it is useful in visible trees only. */
static proto_item *add_text_node(struct tree_builder *builder, size_t offset)
{
    return check_item_limit(builder) ? kafka_add_label(top(builder)->tree, builder->show->tvb, offset, 0) : NULL;
}

/* Pushes a node for `item`. If the item was omitted (NULL), children are added to the parent's tree. */
static struct kafka_node *push_item(struct tree_builder *builder, proto_item *item, const struct kafka_subtrees *types,
                                    unsigned subtree_index, const char *label)
{
    proto_tree *tree =
        item != NULL ? proto_item_add_subtree(item, kafka_subtree_type(types, subtree_index)) : top(builder)->tree;
    struct kafka_node *node = push(builder, tree, item, label);

    node->subtree_index = subtree_index;
    return node;
}

/*
 * Starts a structure's summary with its heading key. The structure's own strings, UUIDs, partitions and broker IDs are
 * skipped here; they are appended when the walk reaches them, next to related values such as a port.
 */
static void append_key(struct kafka_node *node, const struct kafka_struct *layout, const struct kafka_heading *heading)
{
    const struct kafka_field *key = heading->key;
    bool is_inner = key < layout->fields || key >= layout->fields + layout->count;
    kafka_node_value_cb *append = kafka_handlers_by_meaning[key->meaning].append_to_node;
    bool is_appended_by_walk = key->type == KAFKA_TYPE_STRING || key->type == KAFKA_TYPE_UUID ||
                               append == kafka_node_append_partition || append == kafka_node_append_broker;

    if (!is_inner && !key->is_array && is_appended_by_walk) {
        return;
    }
    node->key = key;
    kafka_node_append_key(node, heading->label, heading->text);
}

static void on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset, bool is_null)
{
    struct tree_builder *builder = context;
    struct kafka_heading heading = {NULL, NULL, NULL};
    proto_item *item = NULL;

    if (builder->wants_headings && kafka_show_can_add_item(builder->show)) {
        item = kafka_add_heading(builder->show, top(builder)->tree, field, offset, is_null, &heading);
    }
    if (builder->visible) {
        /* Mix in the parent's index so that both siblings and cousins get different subtree types. */
        unsigned subtree_index = top(builder)->subtree_index * 31 + (unsigned)(index + 1);
        struct kafka_node *node =
            push_item(builder, item != NULL ? item : add_text_node(builder, offset), &ett_kafka_struct, subtree_index,
                      index >= 0 ? field->element_label : field->label);
        if (is_null) {
            kafka_node_append_part(node, KAFKA_NULL_TEXT);
        } else if (heading.key != NULL) {
            append_key(node, field->members, &heading);
        }
    }
    builder->struct_depth++;
    if (builder->show->summary != NULL) {
        kafka_summary_on_struct(builder->show->summary, builder->struct_depth);
    }
    if (is_null) {
        mark_null(builder, NULL, offset, 1);
    }
}

static void on_struct_end(void *context, size_t end)
{
    struct tree_builder *builder = context;

    builder->struct_depth--;
    on_subtree_end(builder, end);
}

static void on_tags_begin(void *context, size_t offset, size_t prefix, uint32_t count)
{
    struct tree_builder *builder = context;
    proto_tree *tree = top(builder)->tree;
    proto_item *item = NULL;

    if (is_wanted(builder, hf_kafka_tagged_fields_count)) {
        item = proto_tree_add_uint(tree, hf_kafka_tagged_fields_count, builder->show->tvb, (int)offset, (int)prefix,
                                   count);
        tree = proto_item_add_subtree(item, kafka_subtree_type(&ett_kafka_tags, top(builder)->subtree_index));
    }
    if (builder->visible) {
        struct kafka_node *node = push(builder, tree, item, "Tagged Fields");
        node->number = count;
        node->number_kind = KAFKA_NODE_COUNT;
    }
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    struct tree_builder *builder = context;
    tvbuff_t *tvb = builder->show->tvb;
    int size_offset = (int)(tag->offset + tag->tag_length);
    const struct kafka_field *field = tag->field != NULL ? tag->field : tag->misplaced;
    const char *name = field != NULL ? field->label : "Unknown";
    proto_item *item = NULL;

    if (is_wanted(builder, hf_kafka_tagged_field)) {
        item = proto_tree_add_string(top(builder)->tree, hf_kafka_tagged_field, tvb, (int)tag->offset, 0, name);
    }
    if (tag->misplaced != NULL) {
        kafka_show_misplaced_tag(builder->show, item, tag);
    }
    if (builder->visible) {
        struct kafka_node *node = push_item(builder, item, &ett_kafka_tag, top(builder)->subtree_index, name);
        node->number_kind = KAFKA_NODE_TAG;
        node->number = tag->tag;
    }
    if (is_wanted(builder, hf_kafka_tagged_field_tag)) {
        proto_tree_add_uint64(top(builder)->tree, hf_kafka_tagged_field_tag, tvb, (int)tag->offset,
                              (int)tag->tag_length, tag->tag);
    }
    if (is_wanted(builder, hf_kafka_tagged_field_size)) {
        proto_tree_add_uint(top(builder)->tree, hf_kafka_tagged_field_size, tvb, size_offset, (int)tag->size_length,
                            (uint32_t)tag->data.length);
    }
    if (tag->field == NULL && is_wanted(builder, hf_kafka_tagged_field_data)) {
        size_t length = tag->data.length;
        if (tag->data.offset + length > builder->captured) {
            length = builder->captured - tag->data.offset;
        }
        kafka_add_tag_data(builder->show, top(builder)->tree, hf_kafka_tagged_field_data, tag->data.offset, length);
    }
}

static void on_problem(void *context, const struct kafka_problem *problem)
{
    struct tree_builder *builder = context;

    if (problem->field != NULL && problem->field == builder->show->decoded.missing) {
        return;
    }
    kafka_show_problem(builder->show, builder->show->tree != NULL ? top(builder)->tree : NULL, problem,
                       builder->captured);
}

static void on_undecoded(void *context, size_t offset, size_t length)
{
    struct tree_builder *builder = context;

    if (is_wanted(builder, hf_kafka_undecoded)) {
        kafka_add_raw(builder->show->pinfo, top(builder)->tree, hf_kafka_undecoded, builder->show->tvb, offset, length);
    }
}

/* For an invisible tree no nodes are pushed and the items form a flat list, which does not affect filters. */
static const struct kafka_visitor tree_visitor = {
    .leaf = on_leaf,
    .array_begin = on_array_begin,
    .array_end = on_subtree_end,
    .struct_begin = on_struct_begin,
    .struct_end = on_struct_end,
    .tags_begin = on_tags_begin,
    .tag_begin = on_tag_begin,
    .tag_end = on_subtree_end,
    .tags_end = on_subtree_end,
    .problem = on_problem,
    .undecoded = on_undecoded,
};

static void summarize_problems(const struct tree_builder *builder)
{
    const struct kafka_show *show = builder->show;
    const char *mistake = show->decoded.mistake;

    if (mistake != NULL && *mistake != '\0' && builder->owns_summary && show->has_failed) {
        /* Discard the summary: values that were misread are meaningless. */
        kafka_summary_begin(show->summary, show->data, show->is_request);
        kafka_summarize_mistake(show, mistake);
    } else if (show->has_failed) {
        bool has_error_code = show->api_key == KAFKA_API_API_VERSIONS && !show->is_request;
        kafka_summary_add(show->summary, has_error_code ? "unreadable after the error code" : "unreadable body");
    }
}

/* Shows the fields of `message`, or a header tag section if `message` is NULL. */
static enum kafka_walk_result show_fields(struct kafka_show *show, struct kafka_cursor *cursor,
                                          const struct kafka_message *message)
{
    struct kafka_node nodes[MAX_NODES];
    struct tree_builder builder = {
        .show = show,
        .captured = cursor->captured,
        .visible = kafka_tree_is_visible(show->tree),
        .summary = show->summary,
        .nodes = nodes,
    };
    builder.owns_summary = show->summary != NULL && show->summary->line.used == 0;
    /* A heading repeats a value. */
    builder.wants_headings = !show->masks_values && (builder.visible || (show->tree != NULL && kafka_wants_headings()));

    kafka_node_init(&nodes[0], show->tree, NULL, "");
    if (show->has_failed) {
        show->summary = NULL;
    }
    enum kafka_walk_result result = message != NULL
                                        ? kafka_walk(cursor, message, show->decoded.version, &tree_visitor, &builder)
                                        : kafka_walk_header_tags(cursor, &tree_visitor, &builder);
    show->summary = builder.summary;
    if (show->summary != NULL) {
        summarize_problems(&builder);
    }
    if (builder.omitted > 0) {
        kafka_expert_add_format(show->pinfo, show->item, &ei_kafka_items_omitted,
                                "%u fields omitted: the limit per packet (preference kafka.max_items) is %u",
                                builder.omitted, kafka_max_items());
    }
    return result;
}

enum kafka_walk_result kafka_show_body(struct kafka_show *show, struct kafka_cursor *cursor)
{
    enum kafka_walk_result result = show_fields(show, cursor, show->decoded.message);

    kafka_isolation_show_unchanged(show);
    return result;
}

enum kafka_walk_result kafka_show_header_tags(struct kafka_show *show, struct kafka_cursor *cursor)
{
    return show_fields(show, cursor, NULL);
}
