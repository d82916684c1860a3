/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/identity.h"

#include "history/connection.h"
#include "view/item/string_fields.h"
#include "view/item/field_group.h"
#include "view/packet.h"
#include "host/tree.h"
#include "view/short_names.h"

/* Filter name and optional alias of each part of the identity. */
static const struct {
    const char *filter;
    const char *alias;
} names[KAFKA_IDENTITY_KINDS] = {
    [KAFKA_IDENTITY_CLIENT_ID] = {"kafka.client_id", NULL},
    [KAFKA_IDENTITY_GROUP_ID] = {"kafka.consumer_group", "kafka.group_id"},
    [KAFKA_IDENTITY_MEMBER_ID] = {"kafka.member_id", NULL},
    [KAFKA_IDENTITY_TRANSACTIONAL_ID] = {"kafka.transactional_id", NULL},
    [KAFKA_IDENTITY_USER] = {"kafka.sasl_user", NULL},
};

static int hf_names[KAFKA_IDENTITY_KINDS];
static int hf_aliases[KAFKA_IDENTITY_KINDS]; /* -1 if there is no alias */
static struct kafka_field_group fields;

static int find_field(const char *filter)
{
    int id = filter != NULL ? proto_registrar_get_id_byname(filter) : -1;

    if (id >= 0) {
        kafka_field_group_add(&fields, id);
    }
    return id;
}

void kafka_identity_handoff(void)
{
    for (unsigned kind = 0; kind < KAFKA_IDENTITY_KINDS; kind++) {
        hf_names[kind] = find_field(names[kind].filter);
        hf_aliases[kind] = find_field(names[kind].alias);
    }
    /* Called for its side effect: a filter on the short name must also cause the identity to be shown. */
    (void)find_field("kafka.group");
}

static const enum kafka_identity_kind kinds[KAFKA_MEANING_COUNT] = {
    [KAFKA_MEANING_GROUP_ID] = KAFKA_IDENTITY_GROUP_ID,
    [KAFKA_MEANING_MEMBER_ID] = KAFKA_IDENTITY_MEMBER_ID,
    [KAFKA_MEANING_TRANSACTIONAL_ID] = KAFKA_IDENTITY_TRANSACTIONAL_ID,
};

void kafka_identity_on_value(const struct kafka_value *value)
{
    enum kafka_identity_kind kind = kinds[value->leaf->field->meaning];
    const struct kafka_identity *identity = value->show->identity;
    const struct kafka_name name = {value->show->data + value->captured.offset, value->captured.length};

    if (identity != NULL && kafka_names_equal(&identity->names[kind], &name)) {
        kafka_identity_mark_shown(value->show, kind);
    }
}

/* Adds `name` as a generated item. Returns NULL if `hf` is -1 or not wanted. */
static proto_item *add_name(struct kafka_show *show, int hf, const struct kafka_name *name)
{
    struct kafka_show name_show = *show;

    if (hf < 0 || !kafka_is_wanted(show, hf)) {
        return NULL;
    }
    name_show.data = name->bytes;
    proto_item *item =
        proto_tree_add_string(show->tree, hf, show->tvb, 0, 0,
                              kafka_get_display_text(&name_show, (struct kafka_span){.length = name->length}));
    proto_item_set_generated(item);
    return item;
}

/* A bare SASL token belongs to no exchange, so its user comes from the authentication state. */
static const struct kafka_name *user_of_token(const struct kafka_show *show)
{
    const struct kafka_authentication *authentication =
        show->pdu->authentication != 0 ? kafka_get_authentication(kafka_connection_get(show->pinfo), show->pdu) : NULL;

    return authentication != NULL && authentication->user_frame <= show->pinfo->num ? &authentication->user : NULL;
}

/* Returns the message's name of one kind, or NULL. A message without an identity can only have a SASL token's user. */
static const struct kafka_name *find_name(const struct kafka_show *show, unsigned kind)
{
    if (show->identity != NULL) {
        return &show->identity->names[kind];
    }
    return kind == KAFKA_IDENTITY_USER ? user_of_token(show) : NULL;
}

void kafka_identity_show(struct kafka_show *show, proto_item *last)
{
    if (show->tree == NULL || (!kafka_tree_is_visible(show->tree) && !kafka_any_referenced(&fields))) {
        return;
    }
    for (unsigned kind = 0; kind < KAFKA_IDENTITY_KINDS; kind++) {
        const struct kafka_name *name = find_name(show, kind);
        if (name == NULL || name->length == 0 || (show->identity_in_message >> kind & 1) != 0) {
            continue;
        }
        proto_item *item = add_name(show, hf_names[kind], name);
        if (item != NULL && last != NULL) {
            proto_tree_move_item(show->tree, last, item);
            last = item;
        }
        proto_item_set_hidden(add_name(show, hf_aliases[kind], name));
        proto_item_set_hidden(add_name(show, kafka_short_name(show, hf_names[kind], 0), name));
    }
}
