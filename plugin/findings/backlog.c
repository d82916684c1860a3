/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/backlog.h"

#include <string.h>

struct kafka_backlog {
    wmem_allocator_t *scope;
    size_t input_size;
    kafka_backlog_cb *process;
    void *state;
    uint8_t *inputs; /* a ring; it wraps only at its full size */
    size_t capacity;
    size_t first;
    size_t count;
};

static const struct kafka_partition *pin(const struct kafka_partition *partition)
{
    bool has_name = partition != NULL && partition->topic != NULL && !partition->topic->ref.is_id;

    return has_name ? kafka_partition_resolve(partition) : partition;
}

struct kafka_occurrence kafka_occurrence_in(const struct kafka_decoded *message,
                                            const struct kafka_partition *partition)
{
    return (struct kafka_occurrence){message->info.at,        pin(partition),      partition,
                                     message->sender->client, message->connection, message->exchange};
}

struct kafka_occurrence kafka_occurrence_of(const struct kafka_event *event)
{
    return (struct kafka_occurrence){event->at,         pin(event->partition), event->partition, event->sender->client,
                                     event->connection, event->exchange};
}

struct kafka_backlog *kafka_backlog_new(wmem_allocator_t *scope, size_t input_size, kafka_backlog_cb *process,
                                        void *state)
{
    const struct kafka_backlog backlog = {scope, input_size, process, .state = state};

    return wmem_memdup(scope, &backlog, sizeof backlog);
}

static void process_oldest(struct kafka_backlog *backlog)
{
    backlog->process(backlog->state, backlog->inputs + backlog->first * backlog->input_size);
    backlog->first = (backlog->first + 1) % KAFKA_BACKLOG_SIZE;
    backlog->count--;
}

void kafka_backlog_add(struct kafka_backlog *backlog, const void *input)
{
    if (backlog->count == KAFKA_BACKLOG_SIZE) {
        process_oldest(backlog);
    } else if (backlog->count == backlog->capacity) {
        backlog->capacity = MAX(2 * backlog->capacity, 1);
        backlog->inputs = wmem_realloc(backlog->scope, backlog->inputs, backlog->capacity * backlog->input_size);
    }
    size_t index = (backlog->first + backlog->count++) % KAFKA_BACKLOG_SIZE;
    memcpy(backlog->inputs + index * backlog->input_size, input, backlog->input_size);
}

void kafka_backlog_flush(struct kafka_backlog *backlog)
{
    while (backlog->count > 0) {
        process_oldest(backlog);
    }
    backlog->first = 0;
}
