/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/node.h"

#include <string.h>

#include "host/label.h"
#include "wire/text/builder.h"

void kafka_node_init(struct kafka_node *node, proto_tree *tree, proto_item *item, const char *label)
{
    node->tree = tree;
    node->item = item;
    node->label = label;
    node->number_kind = KAFKA_NODE_NO_NUMBER;
    node->is_null = false;
    node->key = NULL;
    node->is_identified = false;
    node->subtree_index = 0;
    node->port = 0;
    node->error = NULL;
    kafka_text_init(&node->text, node->buffer, sizeof node->buffer);
    kafka_item_set_label(item, label, strlen(label));
}

void kafka_node_set_label(const struct kafka_node *node)
{
    struct kafka_text text;

    if (!kafka_label_begin(&text, node->item)) {
        return;
    }
    kafka_text_string(&text, node->label);
    if (node->number_kind != KAFKA_NODE_NO_NUMBER) {
        kafka_text_string(&text, node->number_kind == KAFKA_NODE_COUNT ? " (" : " (tag ");
        kafka_text_number(&text, node->number);
        kafka_text_put(&text, ")", 1);
    }
    kafka_text_string(&text, node->is_null ? ": null" : "");
    kafka_text_begin(&text);
    if (node->text.used > 0) {
        kafka_text_put(&text, ":", 1);
        kafka_text_put(&text, node->buffer, node->text.used);
        kafka_text_string(&text, node->text.is_truncated ? " \xe2\x80\xa6" : "");
    }
    if (node->error != NULL) {
        kafka_text_string(&text, node->text.used > 0 ? ", " : ": ");
        kafka_text_string(&text, node->error);
    }
}

/* Maximum number of bytes of a name to include in a summary. */
#define MAX_NAME_LENGTH 60

struct kafka_text *kafka_node_append(struct kafka_node *node)
{
    struct kafka_text *text = &node->text;

    kafka_text_begin(text);
    kafka_text_string(text, text->used > 0 ? ", " : " ");
    return text;
}

/* Appends text, replacing control characters with Control Pictures (U+2400...) so that terminals do not act on them. */
static void append_printable(struct kafka_text *text, const char *name, size_t length)
{
    size_t start = 0;

    for (size_t i = 0; i < length; i++) {
        unsigned char c = (unsigned char)name[i];
        if (c < 0x20 || c == 0x7f) {
            const char picture[] = {'\xe2', '\x90', (char)(0x80 + (c == 0x7f ? 0x21 : c))};
            kafka_text_put(text, name + start, i - start);
            kafka_text_put(text, picture, sizeof picture);
            start = i + 1;
        }
    }
    kafka_text_put(text, name + start, length - start);
}

void kafka_node_append_part(struct kafka_node *node, const char *name)
{
    struct kafka_text *text = kafka_node_append(node);
    size_t length = strlen(name);
    size_t prefix_length = kafka_utf8_prefix(name, length, MAX_NAME_LENGTH);

    append_printable(text, name, prefix_length);
    kafka_text_string(text, prefix_length < length ? KAFKA_ELLIPSIS : "");
}

void kafka_node_append_key(struct kafka_node *node, const char *label, const char *text)
{
    if (label == NULL) {
        kafka_node_append_part(node, text);
    } else {
        struct kafka_text *summary = kafka_node_append(node);
        kafka_text_string(summary, label);
        kafka_text_put(summary, " ", 1);
        kafka_text_string(summary, text);
    }
    node->is_identified = true;
}

static void append_labeled_number(struct kafka_node *node, const char *label, int64_t number)
{
    struct kafka_text *text = kafka_node_append(node);

    kafka_text_string(text, label);
    kafka_text_put(text, " ", 1);
    kafka_text_number(text, number);
}

/* Appends ":port" to the preceding host. */
static void append_port(struct kafka_node *node, int64_t port)
{
    kafka_text_begin(&node->text);
    kafka_text_put(&node->text, ":", 1);
    kafka_text_number(&node->text, port);
}

void kafka_node_append_name(struct kafka_node *node, const struct kafka_leaf *leaf _U_, const char *text)
{
    kafka_node_append_part(node, text);
    node->is_identified = true;
}

void kafka_node_append_host(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text)
{
    kafka_node_append_name(node, leaf, text);
    if (node->port > 0) {
        append_port(node, node->port);
    }
    node->port = -1;
}

void kafka_node_append_port(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text _U_)
{
    /* Some messages have the port before the host. */
    if (node->port < 0) {
        append_port(node, leaf->integer);
    } else {
        node->port = leaf->integer;
    }
}

void kafka_node_append_error(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text)
{
    /* Defer the error so that it follows the name of the entity it applies to. */
    if (leaf->integer != 0) {
        node->error = text != NULL ? text : "unknown error";
    }
}

void kafka_node_append_partition(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text _U_)
{
    kafka_text_number(kafka_node_append(node), leaf->integer);
    node->is_identified = true;
}

void kafka_node_append_offset(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text _U_)
{
    if (leaf->integer >= 0) {
        append_labeled_number(node, leaf->field->label, leaf->integer);
    }
}

void kafka_node_append_broker(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text)
{
    if (!node->is_identified) {
        kafka_node_append_partition(node, leaf, text);
    } else {
        kafka_node_append_offset(node, leaf, text);
    }
}

void kafka_node_append_labeled(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text _U_)
{
    append_labeled_number(node, leaf->field->label, leaf->integer);
}

void kafka_node_append_nothing(struct kafka_node *node _U_, const struct kafka_leaf *leaf _U_, const char *text _U_)
{
}

void kafka_node_append_default(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text)
{
    if (leaf->field->type != KAFKA_TYPE_STRING) {
        if (text != NULL) {
            kafka_text_string(kafka_node_append(node), text);
        }
    } else if (!node->is_identified || leaf->index >= 0) {
        kafka_node_append_name(node, leaf, text);
    }
}
