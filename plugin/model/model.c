/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/model.h"

struct kafka_model *kafka_model_new(wmem_allocator_t *scope)
{
    struct kafka_model *model = wmem_new0(scope, struct kafka_model);

    model->scope = scope;
    model->topic_ids = kafka_topic_ids_new(scope);
    model->strings = kafka_strings_new(scope);
    model->topics = kafka_topics_new(scope, model->topic_ids, model->strings);
    return model;
}

const char *kafka_model_intern(const struct kafka_model *model, struct kafka_name name)
{
    if (name.length == 0) {
        return NULL;
    }
    char *text = kafka_name_to_text(NULL, name.bytes, name.length);
    const char *interned = kafka_strings_intern(model->strings, text, true)->text;
    wmem_free(NULL, text);
    return interned;
}
