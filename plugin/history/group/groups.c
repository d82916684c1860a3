/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/groups.h"

#include <string.h>

#include "containers/hash.h"
#include "model/identity.h"
#include "wire/key_fields.h"

/* Returns NULL for a null or empty string. */
static const char *copy_string(wmem_allocator_t *scope, const struct kafka_body *body, const struct kafka_span *span)
{
    if (span->length == 0) {
        return NULL;
    }
    return (const char *)kafka_name_copy(scope, body->cursor.data + span->offset, span->length).bytes;
}

static bool strings_equal(const char *one, const char *other)
{
    return one == other || (one != NULL && other != NULL && strcmp(one, other) == 0);
}

/* Merges a message's protocol type and name (either may be NULL) into the stored group. */
static const struct kafka_classic_protocol *update_group(wmem_map_t *groups, wmem_allocator_t *scope,
                                                         const char *group_id, const char *type, const char *name)
{
    const struct kafka_classic_protocol *known = wmem_map_lookup(groups, group_id);

    if (known != NULL) {
        if (type == NULL) {
            type = known->type;
        }
        /* The protocol name carries over only if the type is unchanged. */
        if (name == NULL && strings_equal(type, known->type)) {
            name = known->name;
        }
    }
    if (known != NULL && strings_equal(type, known->type) && strings_equal(name, known->name)) {
        return known;
    }
    struct kafka_classic_protocol *group = wmem_new0(scope, struct kafka_classic_protocol);
    group->type = type;
    group->name = name;
    wmem_map_insert(groups, group_id, group);
    return group;
}

void kafka_groups_track(wmem_map_t **groups, wmem_allocator_t *scope, const struct kafka_body *body, bool is_request,
                        struct kafka_group_exchange **state)
{
    struct kafka_key_fields key_fields;

    kafka_key_fields_read(body, &key_fields);
    if (is_request && key_fields.group_id.length > 0) {
        *state = wmem_new0(scope, struct kafka_group_exchange);
        (*state)->group_id = copy_string(scope, body, &key_fields.group_id);
        /* The leader's SyncGroup carries the assignments that the other members wait for. */
        (*state)->waits = body->message != kafka_apis[KAFKA_API_SYNC_GROUP].request || key_fields.elements == 0;
    }
    if (*state == NULL) {
        return;
    }
    if (key_fields.error != 0) {
        (*state)->waits = false;
    }
    if (*groups == NULL) {
        *groups = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    }
    (*state)->group =
        update_group(*groups, scope, (*state)->group_id, copy_string(scope, body, &key_fields.protocol_type),
                     copy_string(scope, body, &key_fields.protocol_name));
}
