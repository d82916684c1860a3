/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/tables/resources.h"

#include <wsutil/str_util.h>

#include "containers/hash.h"
#include "history/group/offsets.h"
#include "containers/list.h"
#include "host/value_names.h"

#define ARROW " \xe2\x86\x92 "

/* ACL pattern type (KIP-290). */
#define PATTERN_LITERAL 3

struct walk {
    struct kafka_elements *list;
    const struct kafka_tapped *message;
    int16_t api_key;
    const uint8_t *data;
    bool is_validate_only;
    bool ends_with_topic;                   /* the last element is a topic without a partition */
    const char *texts[KAFKA_MEANING_COUNT]; /* latest values of fields that are combined with a later one */
};

/* Returns a string, or the name of an enumerated value. In an ACL filter, null matches anything. */
static const char *leaf_text(const struct walk *walk, const struct kafka_leaf *leaf)
{
    if (leaf->field->type == KAFKA_TYPE_STRING) {
        return leaf->value.is_null
                   ? "ANY"
                   : kafka_name_text(walk->message, walk->data + leaf->value.offset, leaf->value.length);
    }
    const char *name = kafka_value_name(leaf->field->meaning, leaf->integer);
    return name != NULL ? name : wmem_strdup_printf(walk->message->pinfo->pool, "%" PRId64, leaf->integer);
}

static const char *saved(const struct walk *walk, enum kafka_meaning meaning)
{
    return walk->texts[meaning] != NULL ? walk->texts[meaning] : "";
}

/*
 * Saves each field of an ACL under its meaning, and lists the ACL at the permission, which is its last field. The host
 * is saved under KAFKA_MEANING_NONE, because it is the only field to which the schema assigns no meaning.
 */
static void on_acl_leaf(void *context, const struct kafka_partition_ref *ref _U_, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;
    bool is_default = leaf->field->meaning == KAFKA_MEANING_PATTERN_TYPE && leaf->integer == PATTERN_LITERAL;

    walk->texts[leaf->field->meaning] = is_default ? NULL : leaf_text(walk, leaf);
    if (leaf->field->meaning == KAFKA_MEANING_ACL_PERMISSION) {
        const char *pattern = saved(walk, KAFKA_MEANING_PATTERN_TYPE);
        kafka_elements_add(walk->list, NULL, "%s %s %s on %s%s%s %s from %s", saved(walk, KAFKA_MEANING_ACL_PERMISSION),
                           saved(walk, KAFKA_MEANING_PRINCIPAL), saved(walk, KAFKA_MEANING_ACL_OPERATION), pattern,
                           *pattern != '\0' ? " " : "", saved(walk, KAFKA_MEANING_RESOURCE_TYPE),
                           saved(walk, KAFKA_MEANING_RESOURCE_NAME), saved(walk, KAFKA_MEANING_NONE));
    }
}

static void drop_last(struct kafka_elements *list)
{
    g_array_remove_index(list->array, list->array->len - 1);
}

/*
 * Lists each topic or partition once, in as much detail as the message has. The fields arrive one at a time, so each
 * replaces the less specific entry before it: "orders" becomes "orders 0", and then "orders 0: before 42".
 */
static void on_topic_leaf(struct walk *walk, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    const struct kafka_topic *topic = kafka_table_topic_of(&ref->topic);
    enum kafka_meaning meaning = leaf->field->meaning;

    if (topic == NULL) {
        return;
    }
    if (meaning == KAFKA_MEANING_TOPIC_NAME || meaning == KAFKA_MEANING_TOPIC_ID) {
        kafka_elements_add(walk->list, topic, "%s", "");
        walk->ends_with_topic = true;
    } else if (meaning == KAFKA_MEANING_PARTITION && walk->api_key != KAFKA_API_CREATE_TOPICS) {
        if (walk->ends_with_topic) {
            drop_last(walk->list);
        }
        kafka_elements_add(walk->list, topic, " %d", ref->partition);
        walk->ends_with_topic = false;
    } else if (meaning != KAFKA_MEANING_PARTITION && walk->message->pdu->kind == KAFKA_PDU_REQUEST) {
        drop_last(walk->list);
        if (walk->api_key == KAFKA_API_DELETE_RECORDS && leaf->integer == -1) { /* the high watermark (KIP-107) */
            kafka_elements_add(walk->list, topic, " %d: all", ref->partition);
        } else {
            kafka_elements_add(walk->list, topic, " %d: %s%" PRId64, ref->partition,
                               walk->api_key == KAFKA_API_DELETE_RECORDS ? "before " : "?" ARROW, leaf->integer);
        }
    }
}

/* Returns the text that precedes a value, or NULL if the field does not identify a resource. */
static const char *label_of(const struct walk *walk, const struct kafka_leaf *leaf)
{
    switch (leaf->field->meaning) {
    case KAFKA_MEANING_GROUP_ID:
        return "group ";
    case KAFKA_MEANING_MEMBER_ID:
        return "member ";
    case KAFKA_MEANING_GROUP_INSTANCE_ID:
        return "instance ";
    case KAFKA_MEANING_PRODUCER_ID:
        return "producer ";
    case KAFKA_MEANING_BROKER_ID:
    case KAFKA_MEANING_SUBJECT_BROKER:
        return leaf->index < 0 ? "node " : NULL;
    case KAFKA_MEANING_PRINCIPAL:
        if (walk->message->pdu->kind != KAFKA_PDU_REQUEST) {
            return "";
        }
        return g_str_has_prefix(leaf->field->name, "Owner") ? "owner " : "renewer ";
    case KAFKA_MEANING_CONFIG_NAME: /* a CreateTopics response lists the defaults too */
        return walk->message->pdu->kind == KAFKA_PDU_REQUEST ? "" : NULL;
    case KAFKA_MEANING_ELECTION_TYPE:
    case KAFKA_MEANING_SUBJECT_NAME:
    case KAFKA_MEANING_TRANSACTION_RESULT:
    case KAFKA_MEANING_UPDATED_FEATURE:
        return "";
    default:
        return NULL;
    }
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk *walk = context;
    const char *label = label_of(walk, leaf);

    switch (leaf->field->meaning) {
    case KAFKA_MEANING_VALIDATE_ONLY:
        walk->is_validate_only = leaf->integer != 0;
        break;
    case KAFKA_MEANING_TOPIC_NAME:
    case KAFKA_MEANING_TOPIC_ID:
    case KAFKA_MEANING_PARTITION:
    case KAFKA_MEANING_POSITION:
    case KAFKA_MEANING_OFFSET:
        on_topic_leaf(walk, ref, leaf);
        break;
    case KAFKA_MEANING_CONFIG_RESOURCE_TYPE:
    case KAFKA_MEANING_QUOTA_ENTITY_TYPE:
        walk->texts[KAFKA_MEANING_RESOURCE_TYPE] =
            wmem_ascii_strdown(walk->message->pinfo->pool, leaf_text(walk, leaf), -1);
        break;
    case KAFKA_MEANING_RESOURCE_NAME:
    case KAFKA_MEANING_QUOTA_ENTITY_NAME:
        kafka_elements_add(walk->list, NULL, "%s %s", saved(walk, KAFKA_MEANING_RESOURCE_TYPE),
                           leaf->value.length > 0 ? leaf_text(walk, leaf) : "<default>");
        break;
    default:
        if (label != NULL && (leaf->field->type != KAFKA_TYPE_STRING || leaf->value.length > 0)) {
            kafka_elements_add(walk->list, NULL, "%s%s", label, leaf_text(walk, leaf));
        }
        break;
    }
}

bool kafka_resources_list(struct kafka_elements *list, const struct kafka_tapped *message, int16_t api_key,
                          const struct kafka_body *body)
{
    struct walk walk = {list, message, api_key, .data = body->cursor.data};
    bool is_acl = api_key == KAFKA_API_CREATE_ACLS || api_key == KAFKA_API_DELETE_ACLS;

    (void)kafka_walk_partitions(body, is_acl ? on_acl_leaf : on_leaf, &walk);
    return !walk.is_validate_only;
}

const struct kafka_topic *kafka_resource_topic(const struct kafka_element *element)
{
    static const char prefix[] = "topic "; /* the type of a config resource */

    if (element->topic != NULL || !g_str_has_prefix(element->text, prefix)) {
        return element->topic;
    }
    const char *name = element->text + strlen(prefix);
    return kafka_table_topic_of(&(struct kafka_topic_ref){(const uint8_t *)name, strlen(name), false});
}

void kafka_resources_set_previous(struct kafka_elements *list, wmem_array_t *offsets)
{
    GHashTable *by_text = g_hash_table_new_full(kafka_str_hash, g_str_equal, g_free, NULL);

    for (uint32_t i = 0; i < kafka_list_count(offsets); i++) {
        struct kafka_group_offset *offset = wmem_array_index(offsets, i);
        const void *topic = kafka_use_topic_name(kafka_table_topic(offset->partition->topic));
        g_hash_table_insert(
            by_text, g_strdup_printf("%p %d: ?" ARROW "%" PRId64, topic, offset->partition->index, offset->offset),
            offset);
    }
    for (unsigned i = 0; list->array != NULL && i < list->array->len; i++) {
        struct kafka_element *element = &g_array_index(list->array, struct kafka_element, i);
        char *key = g_strdup_printf("%p%s", (const void *)kafka_use_topic_name(element->topic), element->text);
        const struct kafka_group_offset *offset = g_hash_table_lookup(by_text, key);
        if (offset != NULL && offset->previous >= 0) {
            g_free(element->text);
            element->text = g_strdup_printf(" %d: %" PRId64 ARROW "%" PRId64, offset->partition->index,
                                            offset->previous, offset->offset);
        }
        g_free(key);
    }
    g_hash_table_destroy(by_text);
}
