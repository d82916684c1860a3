/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Labels for array, structure and tag subtrees. A label consists of a name and a summary of the contents ("Topic:
 * orders, 2 Partitions") that is accumulated during the walk.
 */
#ifndef KAFKA_VIEW_ITEM_NODE_H
#define KAFKA_VIEW_ITEM_NODE_H

#include "compat.h"

#include "wire/walk.h"
#include "wire/text/builder.h"

/* Size of a node's summary buffer in bytes. */
#define KAFKA_NODE_TEXT_SIZE 160

/* How to interpret kafka_node.number. */
enum kafka_node_number_kind {
    KAFKA_NODE_NO_NUMBER,
    KAFKA_NODE_COUNT, /* number of array elements or tagged fields */
    KAFKA_NODE_TAG,
};

/* A subtree under construction. */
struct kafka_node {
    proto_tree *tree;
    proto_item *item;  /* NULL if the node has no item */
    const char *label; /* name at the start of the label */
    int64_t number;    /* shown in parentheses after the name */
    enum kafka_node_number_kind number_kind;
    bool is_null;
    const struct kafka_field *key; /* key field that is already in the summary, or NULL */
    bool is_identified;            /* the summary already identifies the structure */
    unsigned subtree_index;        /* derived from the node's position; selects the subtree type */
    int64_t port;                  /* port waiting for its host; 0 if none, -1 once the host is appended */
    const char *error;             /* name of an error other than NONE, or NULL */
    struct kafka_text text;
    char buffer[KAFKA_NODE_TEXT_SIZE];
};

/* Initializes a node. `item` may be NULL. `label` must outlive the node. */
void kafka_node_init(struct kafka_node *node, proto_tree *tree, proto_item *item, const char *label);

/* Writes the final label to the node's item. */
void kafka_node_set_label(const struct kafka_node *node);

/* Starts a new part of the summary, including its separator, and returns the builder to write it to. */
struct kafka_text *kafka_node_append(struct kafka_node *node);

/* Appends a UTF-8 name to the summary, shortening it if it is long and making control characters visible. */
void kafka_node_append_part(struct kafka_node *node, const char *name);

/* Appends the value that identifies the structure. `label` is prepended unless it is NULL. */
void kafka_node_append_key(struct kafka_node *node, const char *label, const char *text);

/*
 * Appends a value to the node's summary; meanings.c selects the callback. `text` is the non-empty display text of a
 * string, the symbolic name of a number, or NULL for a plain number.
 */
typedef void kafka_node_value_cb(struct kafka_node *node, const struct kafka_leaf *leaf, const char *text);
kafka_node_value_cb kafka_node_append_broker;
kafka_node_value_cb kafka_node_append_error;
kafka_node_value_cb kafka_node_append_host;
kafka_node_value_cb kafka_node_append_labeled; /* field label and number */
kafka_node_value_cb kafka_node_append_name;    /* name that identifies the structure */
kafka_node_value_cb kafka_node_append_nothing;
kafka_node_value_cb kafka_node_append_offset;
kafka_node_value_cb kafka_node_append_default; /* default: enum names, and strings if still unnamed */
kafka_node_value_cb kafka_node_append_partition;
kafka_node_value_cb kafka_node_append_port;

#endif
