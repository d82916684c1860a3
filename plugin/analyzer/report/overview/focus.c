/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/overview/focus.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "model/clients.h"
#include "analyzer/report/names.h"

enum relation { UNKNOWN, UNRELATED, RELATED };

/* The maps go from a name to an enum relation. */
struct kafka_focus {
    struct kafka_topic_selection *topic;
    const char *group;
    wmem_map_t *groups_of_topic;
    wmem_map_t *clients_of_topic;
    wmem_map_t *topics_of_group;
    wmem_map_t *clients_of_group;
    bool group_reads_unnamed; /* a topic that is known only by ID, which may be any other */
    bool may_have_topic;
    bool may_have_group;
};

static enum relation find_relation(wmem_map_t *map, const char *name)
{
    return name != NULL ? GPOINTER_TO_UINT(wmem_map_lookup(map, kafka_name_key(name))) : UNKNOWN;
}

static void relate(wmem_map_t *map, const char *name, bool is_related)
{
    if (name != NULL && find_relation(map, name) != RELATED) {
        wmem_map_insert(map, kafka_name_key(name), GUINT_TO_POINTER(is_related ? RELATED : UNRELATED));
    }
}

static void add_row(struct kafka_focus *focus, const struct kafka_topic_row *row)
{
    const struct kafka_topic *topic = kafka_topic_named(row->key.topic);
    const char *group = row->group != NULL ? row->group->id : NULL;
    bool is_topic = topic == NULL || kafka_topic_selection_may_include(focus->topic, row->key.topic);
    bool is_group = row->is_group_unknown || g_strcmp0(kafka_name_key(group), focus->group) == 0;

    focus->may_have_topic |= is_topic;
    focus->may_have_group |= is_group;
    relate(focus->groups_of_topic, group, is_topic);
    relate(focus->clients_of_topic, row->key.client->id, is_topic);
    relate(focus->clients_of_group, row->key.client->id, is_group);
    if (topic != NULL) {
        relate(focus->topics_of_group, topic->text, is_group);
        focus->group_reads_unnamed |= is_group && topic->ref.is_id;
    }
}

struct kafka_focus *kafka_focus_new(wmem_allocator_t *scope, const struct kafka_measurements *measured,
                                    struct kafka_topic_selection *topic, const char *group)
{
    if (topic->text == NULL && group == NULL) {
        return NULL;
    }
    struct kafka_focus focus = {
        .topic = topic,
        .group = group,
        .groups_of_topic = wmem_map_new(scope, kafka_str_hash, g_str_equal),
        .clients_of_topic = wmem_map_new(scope, kafka_str_hash, g_str_equal),
        .topics_of_group = wmem_map_new(scope, kafka_str_hash, g_str_equal),
        .clients_of_group = wmem_map_new(scope, kafka_str_hash, g_str_equal),
    };

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, measured->producers) {
        add_row(&focus, row);
    }
    KAFKA_FOR_EACH (const struct kafka_topic_row, row, measured->consumers) {
        add_row(&focus, row);
    }
    return wmem_memdup(scope, &focus, sizeof focus);
}

static bool concerns_topic(const struct kafka_focus *focus, struct kafka_focus_subject subject)
{
    if (subject.topic != NULL) {
        return kafka_topic_selection_may_include(focus->topic, subject.topic);
    }
    return (subject.group != NULL ? find_relation(focus->groups_of_topic, subject.group)
                                  : find_relation(focus->clients_of_topic, subject.client_id)) != UNRELATED;
}

static bool concerns_group(const struct kafka_focus *focus, struct kafka_focus_subject subject)
{
    const struct kafka_topic *topic = kafka_topic_named(subject.topic);

    if (subject.group != NULL) {
        return strcmp(kafka_name_key(subject.group), focus->group) == 0;
    }
    if (topic == NULL) {
        return find_relation(focus->clients_of_group, subject.client_id) != UNRELATED;
    }
    return focus->group_reads_unnamed || topic->ref.is_id ||
           find_relation(focus->topics_of_group, topic->text) != UNRELATED;
}

bool kafka_focus_includes(const struct kafka_focus *focus, struct kafka_focus_subject subject)
{
    return focus == NULL ||
           (concerns_topic(focus, subject) && (focus->group == NULL || concerns_group(focus, subject)));
}

/* NOLINTNEXTLINE(misc-no-recursion): only a finding that is listed has effects */
bool kafka_focus_includes_finding(const struct kafka_focus *focus, const struct kafka_finding *finding)
{
    wmem_array_t *lists[] = {finding->effects, finding->similar};
    /* The topic of an outage is only an example. */
    const struct kafka_topic *topic = finding->address == NULL ? kafka_table_topic_of(&finding->topic_ref) : NULL;

    for (size_t i = 0; i < G_N_ELEMENTS(lists); i++) {
        KAFKA_FOR_EACH (const struct kafka_finding, other, lists[i]) {
            if (kafka_focus_includes_finding(focus, other)) {
                return true;
            }
        }
    }
    return kafka_focus_includes(focus, (struct kafka_focus_subject){topic, finding->group, finding->client_id});
}

void kafka_focus_warn(const struct kafka_focus *focus, struct kafka_warnings *warnings)
{
    if (focus != NULL && focus->topic->text != NULL && !focus->may_have_topic) {
        KAFKA_NOTE(warnings, "topic-not-seen", "no producer or consumer of this topic was seen", "check its name");
    }
    if (focus != NULL && focus->group != NULL && !focus->may_have_group) {
        KAFKA_NOTE(warnings, "group-not-seen", "no consumer of this group was seen", "check its name");
    }
}
