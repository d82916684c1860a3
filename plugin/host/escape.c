/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/escape.h"

#include "host/label.h"
#include "host/tree.h"
#include "wire/text/escape.h"
#include "wire/text/kind.h"

const char *kafka_printable(wmem_allocator_t *scope, const char *text)
{
    size_t length = strlen(text);
    size_t plain = kafka_printable_length((const uint8_t *)text, length);

    /* Most labels that are not plain ASCII are shortened ones. */
    if (plain == length || strcmp(text + plain, KAFKA_ELLIPSIS) == 0) {
        return text;
    }
    GString *escaped = g_string_new_len(text, (gssize)plain);
    kafka_append_escaped(escaped, text + plain, length - plain, KAFKA_QUOTE_NONE);
    const char *result = strcmp(escaped->str, text) == 0 ? text : wmem_strdup(scope, escaped->str);
    g_string_free(escaped, TRUE);
    return result;
}

const char *kafka_printable_label(wmem_allocator_t *scope, const char *text)
{
    text = kafka_printable(scope, text);
    if (strlen(text) < ITEM_LABEL_LENGTH) {
        return text;
    }
    size_t length = kafka_utf8_prefix(text, ITEM_LABEL_LENGTH, ITEM_LABEL_LENGTH - sizeof KAFKA_ELLIPSIS);
    return wmem_strdup_printf(scope, "%.*s" KAFKA_ELLIPSIS, (int)length, text);
}

static void escape_label(proto_item *item)
{
    field_info *info = PITEM_FINFO(item);
    char buffer[ITEM_LABEL_LENGTH];
    const char *label = buffer;

    if (info != NULL && info->rep != NULL) {
        label = info->rep->representation;
    } else if (info != NULL && info->hfinfo->type == FT_STRING && !proto_item_is_hidden(item)) {
        (void)kafka_fill_label(info, buffer); /* which characters this escapes depends on the version */
    } else {
        return;
    }
    const char *escaped = kafka_printable_label(PNODE_POOL(item), label);
    if (escaped != label) {
        kafka_item_set_label(item, escaped, strlen(escaped));
    }
}

void kafka_escape_labels(proto_tree *tree, const proto_item *previous)
{
    if (!kafka_tree_is_visible(tree)) {
        return;
    }
    for (proto_node *node = previous != NULL ? previous->next : tree->first_child; node != NULL; node = node->next) {
        escape_label(node);
        if (node->first_child != NULL) {
            kafka_escape_labels(node, NULL);
        }
    }
}
