/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/groups.h"

struct kafka_group *kafka_group_intern(struct kafka_model *model, struct kafka_name name)
{
    struct kafka_group *group =
        name.length > 0 ? kafka_named_ensure(model->scope, &model->groups, name, sizeof *group) : NULL;

    if (group != NULL && group->id == NULL) {
        group->id = kafka_model_intern(model, name);
    }
    return group;
}

struct kafka_member *kafka_member_intern(struct kafka_model *model, struct kafka_group *group, struct kafka_name name)
{
    struct kafka_member *member = group != NULL && name.length > 0
                                      ? kafka_named_ensure(model->scope, &group->members, name, sizeof *member)
                                      : NULL;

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
