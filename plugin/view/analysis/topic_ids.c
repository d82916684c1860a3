/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/topic_ids.h"

#include <string.h>

#include "containers/hash.h"
#include "view/generated.h"
#include "view/capture.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/item/string_fields.h"
#include "view/show.h"
#include "host/preferences.h"
#include "view/short_names.h"

static int hf_topic_name = -1; /* "kafka.topic_name", registered with the schema fields */
static int hf_topic_name_frame = -1;
static int hf_topic_name_inferred = -1;
static int ett_topic_name = -1;
static expert_field ei_topic_id_conflict = EI_INIT;

/*
 * Names carried over from earlier captures. tshark resets its state for each ring buffer file and periodically with -M,
 * but clients refresh their metadata only every five minutes.
 */
static struct kafka_topic_ids *saved_names;

/* Maps each topic ID field to the name field of the same structure. */
static wmem_map_t *name_fields;

/* Returns the name field paired with the topic ID in `leaf`, or NULL if this version has none. */
static const struct kafka_field *find_name_field(const struct kafka_show *show, const struct kafka_leaf *leaf)
{
    const struct kafka_field *name = wmem_map_lookup(name_fields, leaf->field);

    return name != NULL && kafka_versions_has(name->versions, show->decoded.version) ? name : NULL;
}

/* Returns whether the name field, which precedes the ID in its structure, had a non-empty value. */
static bool was_named(const struct kafka_topic_ids_walk *walk, const struct kafka_field *name)
{
    return walk->last_name == name && walk->last_value.length > 0;
}

/* Returns whether the name after the ID is null. All versions with topic IDs are flexible, so null is a zero byte. */
static bool is_followed_by_null(const struct kafka_show *show, const struct kafka_leaf *leaf)
{
    size_t end = leaf->offset + leaf->length;

    return end < tvb_captured_length(show->tvb) && show->data[end] == 0;
}

const char *kafka_topic_ids_resolve_unnamed(const struct kafka_topic_ids_walk *walk, const struct kafka_show *show,
                                            const struct kafka_leaf *leaf)
{
    const struct kafka_field *name = find_name_field(show, leaf);

    if (leaf->field->meaning != KAFKA_MEANING_TOPIC_ID ||
        (name != NULL && (name > leaf->field ? !is_followed_by_null(show, leaf) : was_named(walk, name)))) {
        return NULL;
    }
    const struct kafka_topic_name *topic =
        kafka_topic_ids_find(kafka_capture->model->topic_ids, show->data + leaf->value.offset);
    return topic != NULL ? topic->name : NULL;
}

static void add_frame(struct kafka_show *show, proto_tree *tree, const struct kafka_topic_name *topic, size_t offset)
{
    if (topic->frame != 0) {
        kafka_generate_uint(show, tree, hf_topic_name_frame, offset, KAFKA_UUID_SIZE, topic->frame);
    }
}

/* Adds the resolved name as a generated item over the topic ID at `offset`. */
static void add_name(struct kafka_show *show, proto_tree *tree, size_t offset)
{
    bool wants_name = kafka_is_wanted(show, hf_topic_name);
    bool wants_source = kafka_is_wanted(show, hf_topic_name_frame) || kafka_is_wanted(show, hf_topic_name_inferred);
    const struct kafka_topic_name *topic =
        wants_name || wants_source || kafka_short_name(show, hf_topic_name, offset) >= 0
            ? kafka_topic_ids_find(kafka_capture->model->topic_ids, show->data + offset)
            : NULL;

    if (topic == NULL) {
        return;
    }
    kafka_add_short_name(show, tree, hf_topic_name, offset, KAFKA_UUID_SIZE, topic->name);
    if (wants_name) {
        proto_item *item =
            proto_tree_add_string(tree, hf_topic_name, show->tvb, (int)offset, KAFKA_UUID_SIZE, topic->name);
        proto_item_set_generated(item);
        if (topic->is_inferred) {
            proto_item_append_text(item, "%s", kafka_topic_name_suffix(topic));
        }
        tree = proto_item_add_subtree(item, ett_topic_name);
    }
    if (topic->is_inferred) {
        proto_item_set_generated(
            proto_tree_add_boolean(tree, hf_topic_name_inferred, show->tvb, (int)offset, KAFKA_UUID_SIZE, true));
    }
    add_frame(show, tree, topic, offset);
}

/* Adds an expert info if the capture maps the ID to a name other than `name`. */
static void check_conflict(struct kafka_show *show, proto_tree *tree, proto_item *item, size_t id_offset,
                           const struct kafka_span *name)
{
    bool is_complete = name->offset + name->length <= tvb_captured_length(show->tvb);
    const struct kafka_topic_name *topic =
        is_complete ? kafka_topic_ids_find_conflict(kafka_capture->model->topic_ids, show->data + id_offset,
                                                    (const char *)show->data + name->offset, name->length)
                    : NULL;

    if (topic != NULL) {
        kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_topic_id_conflict,
                                "This topic ID maps to %s in frame %u and to %s in frame %u", topic->name, topic->frame,
                                kafka_get_display_text(show, *name), show->pinfo->num);
        add_frame(show, tree, topic, id_offset);
    }
}

void kafka_topic_ids_show_id(struct kafka_topic_ids_walk *walk, struct kafka_show *show, proto_tree *tree,
                             proto_item *item, const struct kafka_leaf *leaf)
{
    const struct kafka_field *name = find_name_field(show, leaf);

    if (name != NULL && name > leaf->field) {
        walk->pending_name = name;
        walk->pending_id = leaf->value;
        walk->pending_tree = tree;
    } else if (name != NULL && was_named(walk, name)) {
        check_conflict(show, tree, item, leaf->value.offset, &walk->last_value);
    } else {
        add_name(show, tree, leaf->value.offset);
    }
}

void kafka_topic_ids_show_name(struct kafka_topic_ids_walk *walk, struct kafka_show *show, proto_item *item,
                               const struct kafka_leaf *leaf)
{
    /* An ID later in the structure is paired with this name. */
    walk->last_name = leaf->field;
    walk->last_value = leaf->value;
    if (walk->pending_name != leaf->field) {
        return;
    }
    walk->pending_name = NULL;
    if (leaf->value.length > 0) {
        check_conflict(show, walk->pending_tree, item, walk->pending_id.offset, &leaf->value);
    } else {
        add_name(show, walk->pending_tree, walk->pending_id.offset);
    }
}

static void index_name_fields(const struct kafka_struct *layout)
{
    for (size_t i = 0; i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (field->members != NULL) {
            index_name_fields(field->members);
        } else if (field->meaning == KAFKA_MEANING_TOPIC_ID && !field->is_array) {
            const struct kafka_field *name = kafka_sibling_topic_name_field(layout, field);
            if (name != NULL) {
                wmem_map_insert(name_fields, field, (void *)name);
            }
        }
    }
}

void kafka_topic_ids_seed_history(struct kafka_history *history)
{
    kafka_preferences_apply_topic_ids(history->model->topic_ids);
    kafka_topic_ids_restore(history->model->topic_ids, saved_names);
}

static void save_names(void)
{
    if (kafka_capture != NULL) {
        kafka_topic_ids_save(saved_names, kafka_capture->model->topic_ids);
    }
}

const char *kafka_topic_text(wmem_allocator_t *scope, const struct kafka_topic_ref *topic)
{
    return kafka_topic_ids_text(kafka_capture->model->topic_ids, scope, topic);
}

void kafka_topic_ids_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_topic_name_frame,
         {"Named in Frame", "kafka.topic_name_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame that maps this topic ID to its name, or that has the evidence for an inferred name", HFILL}},
        {&hf_topic_name_inferred,
         {"Inferred", "kafka.topic_name_inferred", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The name was inferred from matching batches or offsets, because no message maps the topic ID to a name",
          HFILL}},
    };
    static int *etts[] = {&ett_topic_name};
    static ei_register_info infos[] = {
        {&ei_topic_id_conflict,
         {"kafka.topic_id_conflict", PI_PROTOCOL, PI_NOTE, "Topic ID maps to multiple names", EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    proto_register_subtree_array(etts, array_length(etts));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
    hf_topic_name = proto_registrar_get_id_byname("kafka.topic_name");
    saved_names = kafka_topic_ids_new(wmem_epan_scope());
    register_cleanup_routine(save_names);
    name_fields = wmem_map_new(wmem_epan_scope(), kafka_direct_hash, g_direct_equal);
    for (size_t i = 0; i < kafka_api_count; i++) {
        index_name_fields(kafka_apis[i].request->body);
        index_name_fields(kafka_apis[i].response->body);
    }
}
