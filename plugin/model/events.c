/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/events.h"

#include "containers/list.h"

struct subscriber {
    kafka_event_cb *callback;
    void *context;
};

void kafka_events_subscribe(struct kafka_model *model, kafka_event_cb *callback, void *context)
{
    kafka_list_add(&model->subscribers, model->scope, &(struct subscriber){callback, context},
                   sizeof(struct subscriber));
}

void kafka_events_publish(const struct kafka_model *model, const struct kafka_event *event)
{
    for (uint32_t i = 0; i < kafka_list_count(model->subscribers); i++) {
        const struct subscriber *subscriber = wmem_array_index(model->subscribers, i);
        subscriber->callback(subscriber->context, event);
    }
}
