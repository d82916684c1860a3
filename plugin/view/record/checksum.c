/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/expert.h"
#include "host/label.h"
#include "view/record/context.h"
#include "wire/mistakes/batch.h"
#include "wire/text/builder.h"
#include "host/tree.h"
#include "view/record/checksum.h"

static void append_hex(struct kafka_text *text, uint32_t number)
{
    char digits[] = "0x00000000";

    for (size_t i = sizeof digits - 2; number > 0; i--) {
        digits[i] = "0123456789abcdef"[number & 0xf];
        number >>= 4;
    }
    kafka_text_put(text, digits, sizeof digits - 1);
}

static void set_label(proto_item *item, const struct kafka_checksum *checksum)
{
    struct kafka_text text;

    if (!kafka_label_begin(&text, item)) {
        return;
    }
    kafka_text_string(&text, kafka_item_name(item));
    kafka_text_string(&text, ": ");
    append_hex(&text, checksum->stored);
    switch (checksum->status) {
    case PROTO_CHECKSUM_E_GOOD:
        kafka_text_string(&text, " [correct]");
        break;
    case PROTO_CHECKSUM_E_BAD:
        kafka_text_string(&text, " incorrect, should be ");
        append_hex(&text, checksum->computed);
        break;
    default:
        kafka_text_string(&text, " [unverified]");
        break;
    }
}

void kafka_add_checksum(const struct kafka_records_view *view, const struct kafka_checksum *checksum)
{
    proto_item *item = view->item;

    if (kafka_is_wanted(view->show, checksum->hf)) {
        item = proto_tree_add_uint(view->tree, checksum->hf, view->tvb, (int)checksum->offset, KAFKA_CHECKSUM_SIZE,
                                   checksum->stored);
        if (view->wants.visible) {
            set_label(item, checksum);
        }
    }
    /* The status is hidden because the checksum label already includes it. */
    if (kafka_is_wanted(view->show, checksum->hf_status)) {
        proto_item *status = proto_tree_add_uint(view->tree, checksum->hf_status, view->tvb, (int)checksum->offset,
                                                 KAFKA_CHECKSUM_SIZE, checksum->status);
        proto_item_set_generated(status);
        proto_item_set_hidden(status);
    }
    if (checksum->status == PROTO_CHECKSUM_E_BAD) {
        const struct kafka_clause mistake = kafka_name_checksum_mistake(
            view->data + checksum->entry.offset, checksum->entry.length, &view->budget->read.searched);
        kafka_expert_add_format(view->show->pinfo, item, checksum->ei, "Bad %s of %s [should be 0x%08x]%s%s",
                                proto_registrar_get_name(checksum->hf), kafka_entry_text(view), checksum->computed,
                                kafka_clause_is_empty(&mistake) ? "" : ": ", mistake.text);
    }
}
