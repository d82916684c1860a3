/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/copies.h"

#include "view/generated.h"
#include "view/item/fields.h"
#include "view/packet.h"

static int hf_copy = -1;
static int hf_original = -1;

void kafka_copies_show(struct kafka_show *show)
{
    if (kafka_is_visible_or_referenced(show, hf_copy)) {
        proto_item_set_generated(proto_tree_add_boolean(show->tree, hf_copy, show->tvb, 0, 0, true));
    }
    if (kafka_is_visible_or_referenced(show, hf_original)) {
        const struct kafka_pdu *original = kafka_connection_find_original(kafka_connection_get(show->pinfo), show->pdu);
        if (original != NULL) {
            kafka_generate_uint(show, show->tree, hf_original, 0, 0, original->frame);
        }
    }
}

void kafka_copies_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_copy,
         {"Copy After Address Translation", "kafka.copy", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The message was also captured with the client's addresses; tables and findings omit this copy", HFILL}},
        {&hf_original,
         {"Copy of Frame", "kafka.copy_of", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame that has the same message with the client's addresses", HFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
}
