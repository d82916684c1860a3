/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/brokers.h"

#include "model/brokers.h"
#include "history/history.h"
#include "view/capture.h"
#include "view/item/fields.h"
#include "host/value_items.h"
#include "view/packet.h"

static int hf_kafka_broker = -1;

void kafka_brokers_show(struct kafka_show *show)
{
    if (!kafka_is_visible_or_referenced(show, hf_kafka_broker)) {
        return;
    }
    int32_t id = kafka_brokers_find(kafka_capture->model->brokers, &kafka_connection_get(show->pinfo)->broker,
                                    show->pinfo->num, show->pinfo->fd->visited);
    if (id >= 0) {
        proto_item_set_generated(kafka_add_int(show->tree, hf_kafka_broker, show->tvb, 0, 0, id));
    }
}

void kafka_brokers_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_kafka_broker,
         {"Broker", "kafka.broker", FT_INT32, BASE_DEC, NULL, 0,
          "Node ID of the broker on this connection, derived from other messages", HFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
}
