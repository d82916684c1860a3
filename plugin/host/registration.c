/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/registration.h"

int proto_kafka = -1;

void kafka_protocol_register(void)
{
    /* The built-in dissector normally registers the protocol, and registering it twice aborts Wireshark. */
    proto_kafka = proto_get_id_by_filter_name("kafka");
    if (proto_kafka < 0) {
        proto_kafka = proto_register_protocol("Kafka", "Kafka", "kafka");
    }
}

/*
 * Sets `*id` to the field named info->abbrev. A built-in field with the same name and type is reused and given our
 * label and formatting, because comparisons with value strings on duplicate fields vary between Wireshark versions. If
 * the type differs, which would crash filters, "_" is appended to our name. A startup test checks our types against
 * those of all supported versions.
 */
static void register_field(int *id, const header_field_info *info)
{
    int existing = proto_registrar_get_id_byname(info->abbrev);

    if (existing >= 0) {
        header_field_info *builtin = proto_registrar_get_nth((unsigned)existing);
        if (builtin->type == info->type) {
            /* The built-in dissector registers some names twice. */
            for (int same = existing; same != -1; same = builtin->same_name_prev_id) {
                builtin = proto_registrar_get_nth((unsigned)same);
                builtin->name = info->name;
                builtin->blurb = info->blurb;
                builtin->display = info->display;
                builtin->strings = info->strings;
            }
            *id = existing;
            return;
        }
    }
    hf_register_info *row = wmem_new0(wmem_epan_scope(), hf_register_info);
    row->p_id = id;
    row->hfinfo = *info;
    if (existing >= 0) {
        row->hfinfo.abbrev = wmem_strdup_printf(wmem_epan_scope(), "%s_", info->abbrev);
    }
    proto_register_field_array(proto_kafka, row, 1);
}

void kafka_register_rows(const struct kafka_field_row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        register_field(rows[i].id, &rows[i].info);
    }
}
