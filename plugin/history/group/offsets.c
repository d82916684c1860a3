/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/group/offsets.h"

#include <string.h>

#include "containers/hash.h"
#include "history/fetch/lag.h"
#include "containers/list.h"

struct walk_context {
    const struct kafka_tracking *tracking;
    const char *group;
    struct kafka_topic_cache topic;
    GHashTable *requested; /* struct kafka_topic_partition → struct kafka_commit_lag */
    wmem_array_t *offsets;
};

static unsigned hash_offset(const void *key)
{
    const struct kafka_group_offset *offset = key;

    return KAFKA_HASH_WORDS(kafka_str_hash(offset->group), kafka_topic_partition_hash(&offset->topic_partition));
}

static gboolean has_same_key(const void *a, const void *b)
{
    const struct kafka_group_offset *one = a;
    const struct kafka_group_offset *other = b;

    return kafka_topic_partitions_equal(&one->topic_partition, &other->topic_partition) &&
           strcmp(one->group, other->group) == 0;
}

void kafka_offsets_apply(const struct kafka_tracking *tracking, wmem_array_t *offsets)
{
    struct kafka_history *history = tracking->history;

    if (history->offsets == NULL) {
        history->offsets = wmem_map_new(history->scope, hash_offset, has_same_key);
    }
    for (uint32_t i = 0; i < kafka_list_count(offsets); i++) {
        struct kafka_group_offset *offset = wmem_array_index(offsets, i);
        struct kafka_group_offset *current = wmem_map_lookup(history->offsets, offset);
        if (current == NULL) {
            current = wmem_memdup(history->scope, offset, sizeof *offset);
            wmem_map_insert(history->offsets, current, current);
        } else {
            offset->previous = current->offset;
            current->offset = offset->offset;
        }
    }
    kafka_exchange_state_ensure(history, tracking->exchange)->offsets = offsets;
}

static void set_group(struct walk_context *ctx, const uint8_t *bytes, size_t length)
{
    ctx->group = length > 0 ? (const char *)kafka_name_copy(ctx->tracking->history->scope, bytes, length).bytes : NULL;
}

static struct kafka_topic_partition intern(struct walk_context *ctx, const struct kafka_partition_ref *ref)
{
    return (struct kafka_topic_partition){
        kafka_topic_intern_cached(ctx->tracking->history->topics, &ctx->topic, &ref->topic), ref->partition};
}

static void add_offset(struct walk_context *ctx, struct kafka_topic_partition at, int64_t value)
{
    const struct kafka_group_offset offset = {ctx->group, at, value, -1};

    if (ctx->group != NULL && at.topic != NULL && value >= 0) {
        kafka_list_add(&ctx->offsets, ctx->tracking->history->scope, &offset, sizeof offset);
    }
}

static void walk(struct walk_context *ctx, kafka_partition_leaf_cb *on_leaf)
{
    const struct kafka_identity *identity = ctx->tracking->exchange->identity;

    if (identity != NULL) {
        set_group(ctx, identity->names[KAFKA_IDENTITY_GROUP_ID].bytes, identity->names[KAFKA_IDENTITY_GROUP_ID].length);
    }
    (void)kafka_walk_partitions(&ctx->tracking->info.body, on_leaf, ctx);
}

static void on_commit_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;

    if (leaf->field->meaning == KAFKA_MEANING_ERROR_CODE && leaf->integer == 0) {
        const struct kafka_topic_partition at = intern(ctx, ref);
        const struct kafka_commit_lag *commit = g_hash_table_lookup(ctx->requested, &at);
        if (commit == NULL) {
            /* The topic ID may have been named since the request. */
            const struct kafka_topic_partition by_id = {kafka_topic_find(ctx->tracking->history->topics, &ref->topic),
                                                        ref->partition};
            commit = g_hash_table_lookup(ctx->requested, &by_id);
        }
        add_offset(ctx, at, commit != NULL ? commit->offset : -1);
    }
}

void kafka_offsets_track_commit(const struct kafka_tracking *tracking, struct kafka_transaction *transaction)
{
    wmem_array_t *commits = tracking->exchange->state != NULL ? tracking->exchange->state->commits : NULL;
    struct walk_context ctx = {
        .tracking = tracking,
        .requested = g_hash_table_new(kafka_topic_partition_hash, kafka_topic_partitions_equal),
        .offsets = transaction != NULL ? transaction->offsets : NULL,
    };

    for (uint32_t i = 0; i < kafka_list_count(commits); i++) {
        struct kafka_commit_lag *commit = wmem_array_index(commits, i);
        g_hash_table_insert(ctx.requested, &commit->topic_partition, commit);
    }
    walk(&ctx, on_commit_leaf);
    g_hash_table_destroy(ctx.requested);
    if (transaction != NULL) {
        transaction->offsets = ctx.offsets;
    } else {
        kafka_offsets_apply(tracking, ctx.offsets);
    }
}

/* A partition with an error or without a committed offset has offset -1. */
static void on_fetch_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;

    if (leaf->field->meaning == KAFKA_MEANING_GROUP_ID) {
        set_group(ctx, ctx->tracking->info.body.cursor.data + leaf->value.offset, leaf->value.length);
    } else if (leaf->field->meaning == KAFKA_MEANING_POSITION) {
        add_offset(ctx, intern(ctx, ref), leaf->integer);
    }
}

void kafka_offsets_track_fetch(const struct kafka_tracking *tracking)
{
    struct walk_context ctx = {.tracking = tracking};

    walk(&ctx, on_fetch_leaf);
    kafka_offsets_apply(tracking, ctx.offsets);
}
