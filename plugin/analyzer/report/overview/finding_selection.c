/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/overview/finding_selection.h"

#include "containers/hash.h"
#include "containers/list.h"

/* Frames are ascending arrays of uint32_t. Names are interned, and compared by pointer because they may be hidden. */
struct kafka_finding_selection {
    wmem_allocator_t *scope;
    const struct kafka_history *history;
    wmem_array_t *frames;
    wmem_map_t *clients; /* client ID → frames */
    wmem_map_t *groups;  /* group → frames */
    wmem_map_t *topics;  /* struct kafka_topic → frames */
    wmem_map_t *names;   /* topic name → struct alias */
    wmem_allocator_t *names_scope;
    uint32_t frame; /* the latest one */
};

/* A name can stand for several topics, because messages refer to it by name or by ID. */
struct alias {
    wmem_array_t *frames;
    const struct alias *next;
};

struct kafka_finding_selection *kafka_finding_selection_new(void)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
    const struct kafka_finding_selection selection = {
        .scope = scope,
        .frames = wmem_array_new(scope, sizeof(uint32_t)),
        .clients = wmem_map_new(scope, kafka_direct_hash, g_direct_equal),
        .groups = wmem_map_new(scope, kafka_direct_hash, g_direct_equal),
        .topics = wmem_map_new(scope, kafka_direct_hash, g_direct_equal),
    };

    return wmem_memdup(scope, &selection, sizeof selection);
}

void kafka_finding_selection_free(struct kafka_finding_selection *selection)
{
    wmem_destroy_allocator(selection->scope);
}

static uint32_t frame_at(wmem_array_t *frames, uint32_t index)
{
    return *(uint32_t *)wmem_array_index(frames, index);
}

static void add_frame(wmem_array_t *frames, uint32_t frame)
{
    uint32_t count = wmem_array_get_count(frames);

    if (count == 0 || frame_at(frames, count - 1) < frame) {
        wmem_array_append(frames, &frame, 1);
    }
}

static void add_subject(const struct kafka_finding_selection *selection, wmem_map_t *map, const void *subject)
{
    if (subject == NULL) {
        return;
    }
    wmem_array_t *frames = wmem_map_lookup(map, subject);
    if (frames == NULL) {
        frames = wmem_array_new(selection->scope, sizeof(uint32_t));
        wmem_map_insert(map, subject, frames);
    }
    add_frame(frames, selection->frame);
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf _U_)
{
    struct kafka_finding_selection *selection = context;

    add_subject(selection, selection->topics, kafka_topic_intern(selection->history->model->topics, &ref->topic));
}

void kafka_finding_selection_add(struct kafka_finding_selection *selection, uint32_t frame,
                                 const struct kafka_tapped *message)
{
    struct kafka_body body;

    add_frame(selection->frames, frame);
    if (message == NULL) {
        return;
    }
    selection->frame = frame;
    selection->history = message->history;
    if (message->stored != NULL) {
        on_leaf(selection, message->stored, NULL);
    } else if (kafka_tapped_body(message, &body)) {
        const struct kafka_identity *sender = message->decoded->sender;
        add_subject(selection, selection->clients, sender->client->id);
        add_subject(selection, selection->groups, sender->group != NULL ? sender->group->id : NULL);
        (void)kafka_walk_partitions(&body, on_leaf, selection);
    }
}

static void add_alias(void *key, void *frames, void *context)
{
    const struct kafka_finding_selection *selection = context;
    const char *name = kafka_topic_named(key)->text;
    const struct alias alias = {frames, wmem_map_lookup(selection->names, name)};

    wmem_map_insert(selection->names, name, wmem_memdup(selection->names_scope, &alias, sizeof alias));
}

void kafka_finding_selection_resolve(struct kafka_finding_selection *selection, wmem_allocator_t *scope)
{
    selection->names_scope = scope;
    selection->names = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    wmem_map_foreach(selection->topics, add_alias, selection);
}

/* `frames` may be NULL. */
static bool has_frame(wmem_array_t *frames, uint32_t first, uint32_t last)
{
    uint32_t count = kafka_list_count(frames);
    uint32_t index;

    KAFKA_LOWER_BOUND(index, count, frame_at(frames, index) < first);
    return index < count && frame_at(frames, index) <= last;
}

bool kafka_frame_is_selected(const struct kafka_finding_selection *selection, uint32_t frame)
{
    return has_frame(selection->frames, frame, frame);
}

static bool matches(const struct kafka_finding_selection *selection, const struct kafka_finding *finding)
{
    const struct kafka_evidence *evidence = &finding->evidence;
    uint32_t first = evidence->first.frame;
    uint32_t last = evidence->last.frame;

    for (uint32_t i = 0; i < evidence->count; i++) {
        if (kafka_frame_is_selected(selection, evidence->frames[i])) {
            return true;
        }
    }
    /* The topic of an outage is only an example. */
    if (finding->address != NULL || (finding->topic == NULL && finding->group == NULL)) {
        const char *client_id = finding->client_id;
        return has_frame(client_id != NULL ? wmem_map_lookup(selection->clients, client_id) : selection->frames, first,
                         last);
    }
    const struct alias *alias = wmem_map_lookup(selection->names, kafka_finding_topic(finding));
    for (; alias != NULL; alias = alias->next) {
        if (has_frame(alias->frames, first, last)) {
            return true;
        }
    }
    return finding->group != NULL && has_frame(wmem_map_lookup(selection->groups, finding->group), first, last);
}

/* NOLINTNEXTLINE(misc-no-recursion): only a finding that is listed has effects */
bool kafka_finding_is_selected(const struct kafka_finding_selection *selection, const struct kafka_finding *finding)
{
    wmem_array_t *lists[] = {finding->effects, finding->similar};

    for (size_t i = 0; i < G_N_ELEMENTS(lists); i++) {
        KAFKA_FOR_EACH (const struct kafka_finding, other, lists[i]) {
            if (kafka_finding_is_selected(selection, other)) {
                return true;
            }
        }
    }
    return matches(selection, finding);
}
