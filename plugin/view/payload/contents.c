/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/payload/contents.h"

#include "host/custom_fields.h"
#include "host/label.h"
#include "view/payload/custom.h"
#include "view/record/payload.h"
#include "wire/payload/json_writer.h"
#include "wire/payload/text.h"

/* Maximum bytes of a name and of a value in a label. */
#define MAX_LABEL_NAME  60
#define MAX_LABEL_VALUE 150

/* U+2400, which stands for NUL in all string fields. */
#define NUL_SYMBOL "\xe2\x90\x80"

/* An open container, or the payload itself at depth 0. */
struct level {
    proto_item *item; /* NULL unless displayed */
    proto_tree *tree;
    size_t offset;
    size_t path_length;
    int64_t children;
    bool is_array;
};

struct builder {
    const struct kafka_payload_view *view;
    const struct kafka_payload_wants *wants;
    bool is_displayed;
    struct kafka_json_writer preview;
    unsigned depth;
    unsigned values;                                /* seen so far, including containers */
    struct level levels[KAFKA_VALUE_MAX_DEPTH + 2]; /* a windowed key adds one */
};

/* These buffers are reused, so that an exception cannot leak them. */
static GString *path; /* of the current event; for a scalar, "=" and the value are appended */
static GString *preview;

static void append_text(const char *text, size_t length)
{
    for (const char *nul; length > 0 && (nul = memchr(text, '\0', length)) != NULL; text = nul + 1) {
        g_string_append(g_string_append(path, text), NUL_SYMBOL);
        length -= (size_t)(nul + 1 - text);
    }
    g_string_append_len(path, text, (gssize)length);
}

static proto_item *add_path(const struct builder *builder, int hf, const struct kafka_value_event *event)
{
    if (!kafka_payload_reserve_items(builder->view, 1 + path->len / KAFKA_BYTES_PER_ITEM)) {
        return NULL;
    }
    return proto_tree_add_string(builder->levels[builder->depth].tree, hf, builder->view->body, (int)event->offset,
                                 (int)event->length, path->str);
}

/* Labels an item with its name, which ends at `name_end` in the path, or its index. `value` may be NULL. */
static void set_label(const struct builder *builder, proto_item *item, const struct kafka_value_event *event,
                      size_t name_end, const char *value)
{
    const struct level *parent = &builder->levels[builder->depth];
    char buffer[ITEM_LABEL_LENGTH];
    struct kafka_text label;

    kafka_text_init(&label, buffer, sizeof buffer);
    if (event->name != NULL) {
        size_t start = parent->path_length + 1;
        kafka_append_text_preview(&label, (const uint8_t *)path->str + start, name_end - start, MAX_LABEL_NAME);
    } else if (parent->is_array) {
        kafka_text_labeled(&label, "#", parent->children);
    } else {
        kafka_text_string(&label, "Decoded");
    }
    if (value != NULL) {
        kafka_text_string(&label, value[0] != '\0' ? ": " : ": (empty)");
        kafka_append_text_preview(&label, (const uint8_t *)value, strlen(value), MAX_LABEL_VALUE);
    }
    if (event->type != NULL && event->kind != KAFKA_VALUE_OBJECT && event->kind != KAFKA_VALUE_ARRAY) {
        kafka_text_string(&label, " (");
        kafka_append_text_preview(&label, (const uint8_t *)event->type, strlen(event->type), MAX_LABEL_NAME);
        kafka_text_string(&label, ")");
    }
    if (event->is_default) {
        kafka_text_string(&label, " (default)");
        proto_item_set_generated(item);
    }
    kafka_item_set_label(item, label.bytes, label.used);
}

static void open_container(struct builder *builder, const struct kafka_value_event *event)
{
    struct level level = {
        .tree = builder->levels[builder->depth].tree,
        .offset = event->offset,
        .path_length = path->len,
        .is_array = event->kind == KAFKA_VALUE_ARRAY,
    };

    DISSECTOR_ASSERT(builder->depth + 1 < array_length(builder->levels));
    /* The members of the outermost container go directly below the key or value. */
    if (builder->is_displayed && builder->depth > 0) {
        level.item = add_path(builder, hf_kafka_decoded_path, event);
        level.tree = proto_item_add_subtree(
            level.item, kafka_subtree_type(&ett_kafka_decoded, builder->view->records->budget->decoded_items));
    } else if (builder->wants->paths) {
        proto_item_set_hidden(add_path(builder, hf_kafka_decoded_path, event));
    }
    if (level.item != NULL) {
        set_label(builder, level.item, event, path->len, event->type);
    }
    builder->levels[++builder->depth] = level;
}

static void close_container(struct builder *builder, const struct kafka_value_event *event)
{
    const struct level *level = &builder->levels[builder->depth--];

    if (level->item != NULL && event->offset + event->length > level->offset) {
        proto_item_set_len(level->item, (int)(event->offset + event->length - level->offset));
    }
    if (level->item != NULL && level->is_array) {
        proto_item_append_text(level->item, " (%" PRId64 ")", level->children);
    }
}

/* Returns the text of a scalar, after appending it to the path if that still ends at `path_length`. */
static const char *value_text(const struct kafka_value_event *event, size_t path_length)
{
    if (path->len == path_length) {
        g_string_append_c(path, '=');
        if (event->kind == KAFKA_VALUE_STRING) {
            append_text((const char *)event->bytes, event->size);
        } else {
            kafka_value_append_text(path, event);
        }
    }
    return path->str + path_length + 1;
}

static void add_custom_fields(const struct builder *builder, const struct kafka_value_event *event, size_t path_length)
{
    size_t count;
    const struct kafka_custom_field *fields = kafka_custom_fields(&count);

    for (size_t i = 0; i < count; i++) {
        if (strncmp(fields[i].path, path->str, path_length) == 0 && fields[i].path[path_length] == '\0') {
            kafka_add_custom_field(builder->view, builder->levels[builder->depth].tree, fields[i].hf, event,
                                   value_text(event, path_length));
        }
    }
}

static void add_scalar(const struct builder *builder, const struct kafka_value_event *event)
{
    size_t path_length = path->len;

    if (builder->wants->paths) {
        proto_item_set_hidden(add_path(builder, hf_kafka_decoded_path, event));
    }
    if (builder->is_displayed || builder->wants->values) {
        const char *text = value_text(event, path_length);
        proto_item *item = add_path(builder, hf_kafka_decoded, event);
        if (builder->is_displayed && item != NULL) {
            set_label(builder, item, event, path_length, text);
        } else {
            proto_item_set_hidden(item);
        }
    }
    if (builder->wants->custom && event->kind != KAFKA_VALUE_NULL) {
        add_custom_fields(builder, event, path_length);
    }
}

static void on_event(void *context, const struct kafka_value_event *event)
{
    struct builder *builder = context;
    struct level *parent = &builder->levels[builder->depth];

    if (builder->is_displayed && preview->len <= KAFKA_MAX_PREVIEW_TEXT) {
        kafka_json_write(&builder->preview, event);
    }
    if (event->kind == KAFKA_VALUE_END) {
        close_container(builder, event);
        return;
    }
    /* Values may share an offset. 4.6 takes 50,000 such items for a loop, unless one has another data source. */
    if (KAFKA_WIRESHARK_AT_LEAST(4, 6) && ++builder->values % 8192 == 0 &&
        kafka_payload_reserve_items(builder->view, 1)) {
        tvbuff_t *other = tvb_new_child_real_data(builder->view->body, (const uint8_t *)"", 1, 1);
        bool was_visible = proto_tree_set_visible(builder->view->tree, true);
        proto_item_set_hidden(kafka_add_label(builder->view->tree, other, 1, 0)); /* the check ignores offset 0 */
        proto_tree_set_visible(builder->view->tree, was_visible);
    }
    g_string_truncate(path, parent->path_length);
    if (event->name != NULL) {
        g_string_append_c(path, '.');
        append_text(event->name, event->name_length);
    }
    if (event->kind == KAFKA_VALUE_OBJECT || event->kind == KAFKA_VALUE_ARRAY) {
        open_container(builder, event);
    } else {
        add_scalar(builder, event);
    }
    parent->children++;
}

static void reset_buffers(const struct kafka_payload_input *input)
{
    static const char *const roots[] = {
        [KAFKA_PART_KEY] = "key", [KAFKA_PART_VALUE] = "value", [KAFKA_PART_HEADER] = "header."};

    if (path == NULL) {
        path = g_string_new(NULL);
        preview = g_string_new(NULL);
    }
    g_string_truncate(preview, 0);
    g_string_assign(path, roots[input->part]);
    if (input->part == KAFKA_PART_HEADER && kafka_value_is_utf8(input->header_name, input->header_name_size)) {
        append_text((const char *)input->header_name, input->header_name_size);
    }
}

const char *kafka_show_contents(struct kafka_payload_view *view, bool is_displayed)
{
    const struct kafka_payload_wants *wants = &view->records->payloads;

    if (!is_displayed && !wants->values && !wants->paths && !wants->custom) {
        return NULL;
    }
    reset_buffers(&view->input);
    struct builder builder = {
        .view = view,
        .wants = wants,
        .is_displayed = is_displayed,
        .preview = {.out = preview},
        .levels = {{.tree = view->tree, .path_length = path->len}},
    };
    bool is_complete = kafka_payload_walk(&view->input, &view->payload, on_event, &builder);
    /* The extra byte makes the label end in an ellipsis. */
    return is_displayed && is_complete ? wmem_strndup(view->input.scope, preview->str, KAFKA_MAX_PREVIEW_TEXT + 1)
                                       : NULL;
}
