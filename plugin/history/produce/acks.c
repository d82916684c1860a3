/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/acks.h"

#include <stddef.h>
#include <string.h>

/* Compact, because there is one per Produce response. */
struct kafka_acks {
    wmem_array_t *partitions; /* struct kafka_ack, sorted by compare_acks(); NULL until parsed */
    const struct kafka_message *message;
    uint32_t size;
    uint32_t captured; /* length of `bytes` */
    int16_t version;
    uint8_t bytes[];
};

struct walk_context {
    const struct kafka_history *history;
    struct kafka_acks *acks;
    struct kafka_ack *ack; /* result for the current partition, or NULL */
};

struct kafka_acks *kafka_acks_store(wmem_allocator_t *scope, const struct kafka_body *body)
{
    const struct kafka_cursor *cursor = &body->cursor;
    size_t captured = kafka_captured_remaining(cursor);
    struct kafka_acks *acks = wmem_alloc(scope, offsetof(struct kafka_acks, bytes) + captured);

    acks->partitions = NULL;
    acks->message = body->message;
    acks->size = (uint32_t)(cursor->limit - cursor->offset);
    acks->captured = (uint32_t)captured;
    acks->version = body->version;
    memcpy(acks->bytes, cursor->data + cursor->offset, captured);
    return acks;
}

static void on_leaf(void *context, const struct kafka_partition_ref *ref, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    const struct kafka_history *history = ctx->history;
    struct kafka_acks *acks = ctx->acks;

    if (leaf->field == history->produce_fields.error) {
        const struct kafka_ack ack = {
            .topic_partition = {kafka_topic_intern(history->topics, &ref->topic), ref->partition},
            .base_offset = -1,
            .error = (int16_t)leaf->integer,
            .append_time = -1,
        };
        wmem_array_append_one(acks->partitions, ack);
        ctx->ack = wmem_array_index(acks->partitions, wmem_array_get_count(acks->partitions) - 1);
    } else if (ctx->ack == NULL || ctx->ack->error != 0) {
        return;
    } else if (leaf->field == history->produce_fields.base_offset) {
        ctx->ack->base_offset = MAX(leaf->integer, -1);
    } else if (leaf->field == history->produce_fields.append_time) {
        ctx->ack->append_time = leaf->integer;
    }
}

/* Orders by the first member of struct kafka_ack. */
static int compare_acks(const void *a, const void *b)
{
    const struct kafka_topic_partition *one = a;
    const struct kafka_topic_partition *other = b;

    if (one->topic != other->topic) {
        return (uintptr_t)one->topic < (uintptr_t)other->topic ? -1 : 1;
    }
    return (one->partition > other->partition) - (one->partition < other->partition);
}

const struct kafka_ack *kafka_acks_find(const struct kafka_history *history, struct kafka_acks *acks,
                                        const struct kafka_partition_ref *ref)
{
    if (acks == NULL) {
        return NULL;
    }
    if (acks->partitions == NULL) {
        struct walk_context ctx = {.history = history, .acks = acks};
        acks->partitions = wmem_array_sized_new(history->scope, sizeof(struct kafka_ack), 1);
        const struct kafka_body body = {acks->message, acks->version, {acks->bytes, 0, acks->size, acks->captured}};
        (void)kafka_walk_partitions(&body, on_leaf, &ctx);
        wmem_array_sort(acks->partitions, compare_acks);
    }
    const struct kafka_topic_partition at = {kafka_topic_find(history->topics, &ref->topic), ref->partition};
    return bsearch(&at, wmem_array_get_raw(acks->partitions), wmem_array_get_count(acks->partitions),
                   sizeof(struct kafka_ack), compare_acks);
}
