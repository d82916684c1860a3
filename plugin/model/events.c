/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/events.h"

#include "containers/list.h"

struct subscriber {
    kafka_event_cb *callback;
    void *context;
};

struct kafka_subscribers {
    wmem_array_t *all; /* struct subscriber */
};

void kafka_events_subscribe(struct kafka_model *model, kafka_event_cb *callback, void *context)
{
    if (model->subscribers == NULL) {
        model->subscribers = wmem_new0(model->scope, struct kafka_subscribers);
    }
    kafka_list_add(&model->subscribers->all, model->scope, &(struct subscriber){callback, context},
                   sizeof(struct subscriber));
}

void kafka_events_publish(const struct kafka_model *model, const struct kafka_event *event)
{
    if (model->subscribers == NULL) {
        return;
    }
    for (uint32_t i = 0; i < kafka_list_count(model->subscribers->all); i++) {
        const struct subscriber *subscriber = wmem_array_index(model->subscribers->all, i);
        subscriber->callback(subscriber->context, event);
    }
}
