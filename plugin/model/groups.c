/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/groups.h"

#include "containers/hash.h"

static unsigned hash_name(const void *key)
{
    const struct kafka_name *name = key;

    return kafka_hash(name->bytes, name->length);
}

static gboolean names_equal(const void *a, const void *b)
{
    return kafka_names_equal(a, b);
}

/* Finds or creates a zeroed struct of `size` bytes whose first member is the nonempty name. */
static void *ensure_named(wmem_allocator_t *scope, wmem_map_t **map, struct kafka_name name, size_t size)
{
    if (*map == NULL) {
        *map = wmem_map_new(scope, hash_name, names_equal);
    }
    struct kafka_name *entry = wmem_map_lookup(*map, &name);
    if (entry == NULL) {
        entry = wmem_alloc0(scope, size);
        *entry = (struct kafka_name){wmem_memdup(scope, name.bytes, name.length), name.length};
        wmem_map_insert(*map, entry, entry);
    }
    return entry;
}

struct kafka_group *kafka_group_intern(struct kafka_model *model, struct kafka_name name)
{
    struct kafka_group *group =
        name.length > 0 ? ensure_named(model->scope, &model->groups, name, sizeof *group) : NULL;

    if (group != NULL && group->id == NULL) {
        group->id = kafka_model_intern(model, name);
    }
    return group;
}

struct kafka_member *kafka_member_intern(struct kafka_model *model, struct kafka_group *group, struct kafka_name name)
{
    struct kafka_member *member =
        group != NULL && name.length > 0 ? ensure_named(model->scope, &group->members, name, sizeof *member) : NULL;

    if (member != NULL && member->id == NULL) {
        member->id = kafka_model_intern(model, name);
        member->group = group;
        member->link.data = member;
    }
    return member;
}

const char *kafka_group_type_name(enum kafka_group_type type)
{
    static const char *const names[] = {[KAFKA_GROUP_CLASSIC] = "classic",
                                        [KAFKA_GROUP_CONSUMER] = "consumer",
                                        [KAFKA_GROUP_SHARE] = "share",
                                        [KAFKA_GROUP_STREAMS] = "streams"};

    return names[type];
}
