/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/string_fields.h"

#include <string.h>

#include "wire/text/kind.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/value_items.h"

const char *kafka_copy_text(wmem_allocator_t *scope, const void *bytes, size_t length)
{
    char *copy = wmem_alloc(scope, length + 1);

    memcpy(copy, bytes, length);
    copy[length] = '\0';
    return copy;
}

/* Returns a copy of the bytes with NUL replaced by U+2400 and invalid UTF-8 by U+FFFD. */
static const char *sanitize_text(wmem_allocator_t *scope, const char *bytes, size_t length, bool *has_nul,
                                 bool *is_utf8)
{
    wmem_strbuf_t *sanitized = wmem_strbuf_new(scope, "");

    *has_nul = false;
    *is_utf8 = true;
    while (length > 0) {
        const char *valid_end;
        g_utf8_validate(bytes, (gssize)length, &valid_end);
        size_t valid = (size_t)(valid_end - bytes);
        wmem_strbuf_append_len(sanitized, bytes, valid);
        bytes += valid;
        length -= valid;
        if (length == 0) {
            break;
        }
        if (*bytes == '\0') {
            *has_nul = true;
            wmem_strbuf_append(sanitized, "\xe2\x90\x80");
        } else {
            *is_utf8 = false;
            wmem_strbuf_append(sanitized, "\xef\xbf\xbd");
        }
        bytes++;
        length--;
    }
    return wmem_strbuf_get_str(sanitized);
}

/* Properties of a string before it was sanitized. */
struct text_flags {
    bool is_printable; /* printable ASCII only */
    bool has_nul;
    bool is_utf8;
};

/* Returns the display text of a string and fills in *flags so that the caller can add expert infos. */
static const char *get_display_text(struct kafka_show *show, struct kafka_span value, struct text_flags *flags)
{
    const char *bytes = (const char *)show->data + value.offset;

    *flags = (struct text_flags){.is_printable = true, .is_utf8 = true};
    if (value.is_null) {
        return KAFKA_NULL_TEXT;
    }
    flags->is_printable = kafka_text_kind((const uint8_t *)bytes, value.length) == KAFKA_TEXT_PRINTABLE;
    if (flags->is_printable || g_utf8_validate(bytes, (gssize)value.length, NULL)) {
        return kafka_copy_text(show->pinfo->pool, bytes, value.length);
    }
    return sanitize_text(show->pinfo->pool, bytes, value.length, &flags->has_nul, &flags->is_utf8);
}

const char *kafka_get_display_text(struct kafka_show *show, struct kafka_span value)
{
    struct text_flags flags;

    return get_display_text(show, value, &flags);
}

proto_item *kafka_add_text(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                           struct kafka_span value, const char **text)
{
    struct text_flags flags;

    *text = get_display_text(show, value, &flags);
    proto_item *item = proto_tree_add_string(tree, hf, show->tvb, (int)offset, (int)length, *text);
    if (flags.is_printable) {
        kafka_label_string(item, *text, strlen(*text));
    }
    if (flags.has_nul) {
        kafka_expert_add(show->pinfo, item, &ei_kafka_nul_in_string);
    }
    if (!flags.is_utf8) {
        kafka_expert_add(show->pinfo, item, &ei_kafka_bad_utf8);
    }
    return item;
}

proto_item *kafka_add_string(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, struct kafka_span value)
{
    const char *text;
    proto_item *item = kafka_add_text(show, tree, hf, offset, value.offset + value.length - offset, value, &text);

    if (value.is_null) {
        proto_item *mark = proto_tree_add_item(proto_item_add_subtree(item, ett_kafka_null), hf_kafka_null, show->tvb,
                                               (int)offset, (int)(value.offset - offset), ENC_NA);
        proto_item_set_generated(mark);
        proto_item_set_hidden(mark);
    }
    return item;
}

bool kafka_should_report_text(const struct kafka_show *show, struct kafka_span value)
{
    return show->wants_text_errors && !value.is_null && kafka_show_can_annotate(show) &&
           !g_utf8_validate((const char *)show->data + value.offset, (gssize)value.length, NULL);
}
