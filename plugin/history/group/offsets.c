/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/offsets.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "history/fetch/skips.h"
#include "model/progress.h"

void kafka_offsets_apply(const struct kafka_decoded *message, wmem_array_t *offsets)
{
    struct kafka_model *model = message->history->model;
    bool is_commit = message->info.api_key != KAFKA_API_OFFSET_FETCH;

    for (uint32_t i = 0; i < kafka_list_count(offsets); i++) {
        struct kafka_group_offset *offset = wmem_array_index(offsets, i);
        const struct kafka_mark previous = kafka_group_progress(model, offset->group, offset->partition).committed;
        offset->is_superseded = message->exchange->is_late && previous.at.frame > message->exchange->request_frame;
        if (offset->is_superseded) {
            continue;
        }
        offset->previous = previous.at.frame != 0 ? previous.offset : -1;
        kafka_progress_ensure(model, offset->group, offset->partition)->committed =
            (struct kafka_mark){offset->offset, message->info.at};
        kafka_group_intern(model, offset->group->name)->has_offsets = true;
        bool is_own = offset->group == message->sender->group;
        if (is_commit && is_own) {
            kafka_skips_track_commit(message, offset->partition);
        }
        kafka_decoded_publish(message,
                              (struct kafka_event){
                                  .kind = is_commit ? KAFKA_EVENT_OFFSET_COMMITTED : KAFKA_EVENT_OFFSET_FETCHED,
                                  .partition = offset->partition,
                                  .group = offset->group,
                                  .member = is_own ? message->sender->member : NULL,
                                  .offset = {offset->offset, offset->previous},
                              });
    }
    kafka_exchange_state_ensure(message->history, message->exchange)->offsets = offsets;
}

static void add_offset(const struct kafka_decoded *message, wmem_array_t **list, struct kafka_group_offset offset)
{
    if (offset.group != NULL && offset.partition->topic != NULL && offset.offset >= 0) {
        kafka_list_add(list, message->history->scope, &offset, sizeof offset);
    }
}

void kafka_offsets_track_request(const struct kafka_decoded *message)
{
    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_group_offset commit = {message->sender->group, item->partition, item->offset,
                                                  .previous = -1};
        if (item->has_offset) {
            kafka_list_add(&kafka_exchange_state_ensure(message->history, message->exchange)->commits,
                           message->history->scope, &commit, sizeof commit);
        }
    }
}

void kafka_offsets_track_commit(const struct kafka_decoded *message, struct kafka_transaction *transaction)
{
    wmem_array_t *commits = kafka_exchange_state(message)->commits;
    wmem_array_t *accepted = transaction != NULL ? transaction->offsets : NULL;
    GHashTable *requested = g_hash_table_new(kafka_direct_hash, g_direct_equal);

    for (uint32_t i = 0; i < kafka_list_count(commits); i++) {
        struct kafka_group_offset *commit = wmem_array_index(commits, i);
        g_hash_table_insert(requested, (void *)commit->partition, commit);
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_group_offset *commit = g_hash_table_lookup(requested, item->partition);
        if (commit != NULL && item->has_error && item->error == 0) {
            add_offset(message, &accepted, *commit);
        }
    }
    g_hash_table_destroy(requested);
    if (transaction != NULL) {
        transaction->offsets = accepted;
    } else {
        kafka_offsets_apply(message, accepted);
    }
}

/* A partition with an error or without a committed offset has offset -1. */
void kafka_offsets_track_fetch(const struct kafka_decoded *message)
{
    wmem_array_t *offsets = NULL;

    KAFKA_FOR_EACH_ITEM (item, message) {
        const struct kafka_group *group = item->group != NULL ? item->group : message->sender->group;
        add_offset(message, &offsets,
                   (struct kafka_group_offset){group, item->partition, item->offset, .previous = -1});
    }
    kafka_offsets_apply(message, offsets);
}
