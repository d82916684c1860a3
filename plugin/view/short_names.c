/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/short_names.h"

static struct {
    const char *long_name;
    const char *short_name;
    int long_hf;
    int short_hf;
} names[] = {
    {"kafka.topic_name", "kafka.topic", -1, -1},
    {"kafka.consumer_group", "kafka.group", -1, -1},
    {"kafka.partition_id", "kafka.partition", -1, -1},
};

int kafka_short_name(const struct kafka_show *show, int hf, size_t offset)
{
    for (size_t i = 0; i < array_length(names); i++) {
        if (names[i].long_hf == hf) {
            bool is_heading = show->heading_hf == names[i].short_hf && show->heading_key_offset == offset;
            return !is_heading && kafka_is_wanted(show, names[i].short_hf) ? names[i].short_hf : -1;
        }
    }
    return -1;
}

void kafka_add_short_name(const struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                          const char *text)
{
    int short_hf = kafka_short_name(show, hf, offset);

    if (short_hf >= 0) {
        proto_item_set_hidden(proto_tree_add_string(tree, short_hf, show->tvb, (int)offset, (int)length, text));
    }
}

void kafka_short_names_register(void)
{
    for (size_t i = 0; i < array_length(names); i++) {
        names[i].long_hf = proto_registrar_get_id_byname(names[i].long_name);
        names[i].short_hf = proto_registrar_get_id_byname(names[i].short_name);
    }
}
