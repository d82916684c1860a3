/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/model.h"

#include "containers/hash.h"
#include "model/brokers.h"

struct kafka_model *kafka_model_new(wmem_allocator_t *scope)
{
    struct kafka_model *model = wmem_new0(scope, struct kafka_model);

    model->scope = scope;
    model->topic_ids = kafka_topic_ids_new(scope);
    model->topics = kafka_topics_new(scope, model->topic_ids);
    model->brokers = kafka_brokers_new(scope);
    model->strings = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    return model;
}

const char *kafka_model_intern(const struct kafka_model *model, struct kafka_name name)
{
    if (name.length == 0) {
        return NULL;
    }
    char *text = kafka_name_to_text(NULL, name.bytes, name.length);
    char *interned = wmem_map_lookup(model->strings, text);
    if (interned == NULL) {
        interned = wmem_strdup(model->scope, text);
        wmem_map_insert(model->strings, interned, interned);
    }
    wmem_free(NULL, text);
    return interned;
}
