/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/clients.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "model/groups.h"

static unsigned hash_client(const void *key)
{
    const struct kafka_client *client = key;

    return KAFKA_HASH_WORDS((uintptr_t)client->address, (uintptr_t)client->id);
}

static gboolean is_same_client(const void *a, const void *b)
{
    const struct kafka_client *one = a;
    const struct kafka_client *other = b;

    return one->address == other->address && one->id == other->id;
}

static struct kafka_client *ensure_client(struct kafka_model *model, const struct kafka_endpoint *source,
                                          struct kafka_name id)
{
    char *address = kafka_format_address(NULL, source);
    const struct kafka_client key = {.address = address != NULL && *address != '\0'
                                                    ? kafka_strings_intern(model->strings, address, false)->text
                                                    : NULL,
                                     .id = kafka_model_intern(model, id)};

    wmem_free(NULL, address);
    if (model->clients == NULL) {
        model->clients = wmem_map_new(model->scope, hash_client, is_same_client);
    }
    struct kafka_client *client = wmem_map_lookup(model->clients, &key);
    if (client == NULL) {
        client = wmem_memdup(model->scope, &key, sizeof key);
        wmem_map_insert(model->clients, client, client);
    }
    return client;
}

static struct kafka_group *group_at(const struct kafka_client *client, uint32_t index)
{
    return *(struct kafka_group **)wmem_array_index(client->groups, index);
}

static void add_group(wmem_allocator_t *scope, struct kafka_client *client, struct kafka_group *group)
{
    uint32_t count = kafka_list_count(client->groups);

    for (uint32_t i = 0; i < count; i++) {
        if (group_at(client, i) == group) {
            return;
        }
    }
    if (count <= KAFKA_MAX_CLIENT_GROUPS) {
        kafka_list_add(&client->groups, scope, (const void *)&group, sizeof(struct kafka_group *));
    }
}

void kafka_model_identify(struct kafka_model *model, struct kafka_identity *identity,
                          const struct kafka_endpoint *source)
{
    const struct kafka_name *names = identity->names;

    identity->client = ensure_client(model, source, names[KAFKA_IDENTITY_CLIENT_ID]);
    identity->group = kafka_group_intern(model, names[KAFKA_IDENTITY_GROUP_ID]);
    identity->member = kafka_member_intern(model, identity->group, names[KAFKA_IDENTITY_MEMBER_ID]);
    identity->transactional_id = kafka_model_intern(model, names[KAFKA_IDENTITY_TRANSACTIONAL_ID]);
    identity->user = kafka_model_intern(model, names[KAFKA_IDENTITY_USER]);
    if (identity->group != NULL) {
        add_group(model->scope, identity->client, identity->group);
    }
}

const struct kafka_group *kafka_client_group(const struct kafka_client *client)
{
    return kafka_list_count(client->groups) == 1 ? group_at(client, 0) : NULL;
}
