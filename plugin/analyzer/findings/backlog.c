/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/backlog.h"

#include <string.h>

#include "net/close.h"

#define MAX_DELAY (30000 * KAFKA_MILLISECOND)

/* TCP retransmits a damaged segment within this time. */
#define MAX_RETRANSMISSION_DELAY (3000 * KAFKA_MILLISECOND)

struct kafka_backlog {
    struct kafka_backlog *next;
    struct kafka_lru *unlinked; /* shared set of the topics that were examined without their other form */
    wmem_allocator_t *scope;
    size_t input_size;
    kafka_backlog_cb *process;
    void *state;
    uint8_t *inputs; /* a ring; it wraps only at its full size */
    size_t capacity;
    size_t first;
    size_t count;
    bool allows_delay;
    bool requires_proof;
    bool has_unlinked[2]; /* whether it has processed an unlinked name [0] or ID [1] */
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

struct kafka_backlog *kafka_backlog_new(struct kafka_history *history, size_t input_size, kafka_backlog_cb *process,
                                        void *state)
{
    struct kafka_backlog *next = history->findings_backlogs;
    struct kafka_lru *unlinked = next != NULL ? next->unlinked : kafka_lru_new_window(history, 0, KAFKA_LRU_LIMIT);
    const struct kafka_backlog backlog = {next, unlinked, history->scope, input_size, process, .state = state};

    history->findings_backlogs = wmem_memdup(history->scope, &backlog, sizeof backlog);
    return history->findings_backlogs;
}

void kafka_backlog_allow_delay(struct kafka_backlog *backlog)
{
    backlog->allows_delay = true;
}

void kafka_backlog_require_proof(struct kafka_backlog *backlog)
{
    backlog->requires_proof = true;
}

static bool is_proven(const struct kafka_accusation *accusation)
{
    const struct kafka_occurrence *occurrence = &accusation->occurrence;

    return accusation->pdu == NULL ||
           kafka_can_blame(occurrence->connection, accusation->kind, accusation->pdu, occurrence->exchange);
}

/* Returns whether the receiver may have dropped the bytes of an accusation, so that another copy may still follow. */
static bool may_be_retransmitted(const struct kafka_accusation *accusation, const nstime_t *now)
{
    const struct kafka_occurrence *occurrence = &accusation->occurrence;
    const struct kafka_tcp *tcp = accusation->pdu != NULL ? occurrence->connection->tcp : NULL;

    if (tcp == NULL || !tcp->all->has_empty_segments || kafka_tcp_find_close(tcp).frame != 0) {
        return false;
    }
    const struct kafka_tcp_flow *sender = accusation->pdu->to_broker ? tcp->client : kafka_tcp_peer(tcp->client);
    bool is_acknowledged = sender->burst.frame > occurrence->at.frame || sender->acknowledged >= sender->sent.end;
    return !is_acknowledged && kafka_time_between(&occurrence->at.time, now) < MAX_RETRANSMISSION_DELAY;
}

static bool is_linked(const struct kafka_topic *topic)
{
    return kafka_topic_named(topic) != topic || kafka_topic_forms(topic).count > 1;
}

static void note_topic(const struct kafka_backlog *backlog, const struct kafka_topic *topic)
{
    if (backlog != NULL && topic != NULL && !is_linked(topic)) {
        (void)kafka_lru_get(backlog->unlinked, &(struct kafka_key){.object = topic});
    }
}

void kafka_backlogs_note_topic(const struct kafka_history *history, const struct kafka_topic *topic)
{
    note_topic(history->findings_backlogs, topic);
}

static const struct kafka_occurrence *oldest(const struct kafka_backlog *backlog)
{
    return (const void *)(backlog->inputs + backlog->first * backlog->input_size);
}

/* Returns the input's topic if only one of its forms is known, otherwise NULL. */
static const struct kafka_topic *unlinked_topic(const struct kafka_occurrence *input)
{
    const struct kafka_topic *topic = input->wire != NULL ? input->wire->topic : NULL;

    return topic != NULL && !is_linked(topic) ? topic : NULL;
}

static void process_oldest(struct kafka_backlog *backlog)
{
    const struct kafka_occurrence *input = oldest(backlog);
    const struct kafka_topic *topic = unlinked_topic(input);

    if (topic != NULL) {
        backlog->has_unlinked[topic->ref.is_id] = true;
        note_topic(backlog, topic->ref.is_id ? topic : NULL);
    }
    if (!backlog->requires_proof || is_proven((const struct kafka_accusation *)input)) {
        backlog->process(backlog->state, input);
    }
    backlog->first = (backlog->first + 1) % KAFKA_BACKLOG_SIZE;
    backlog->count--;
}

void kafka_backlog_add(struct kafka_backlog *backlog, const void *input)
{
    if (backlog->count == KAFKA_BACKLOG_SIZE) {
        process_oldest(backlog);
    } else if (backlog->capacity < KAFKA_BACKLOG_SIZE && backlog->first + backlog->count == backlog->capacity) {
        backlog->capacity = MAX(2 * backlog->capacity, 1);
        backlog->inputs = wmem_realloc(backlog->scope, backlog->inputs, backlog->capacity * backlog->input_size);
    }
    size_t index = (backlog->first + backlog->count++) % KAFKA_BACKLOG_SIZE;
    memcpy(backlog->inputs + index * backlog->input_size, input, backlog->input_size);
}

/*
 * Returns whether to hold back the oldest input until its topic's ID and name are linked. That is needed only if both
 * unlinked forms occur, because state under one form is found through the link later. An accusation waits for its
 * proof instead.
 */
static bool should_wait(const struct kafka_backlog *backlog, const nstime_t *now)
{
    const struct kafka_topic *topic = unlinked_topic(oldest(backlog));

    if (backlog->requires_proof) {
        return may_be_retransmitted((const struct kafka_accusation *)oldest(backlog), now);
    }
    return backlog->allows_delay && topic != NULL && backlog->has_unlinked[!topic->ref.is_id] &&
           kafka_time_between(&oldest(backlog)->at.time, now) < MAX_DELAY;
}

void kafka_backlogs_flush(const struct kafka_history *history, bool is_interim)
{
    for (struct kafka_backlog *backlog = history->findings_backlogs; backlog != NULL; backlog = backlog->next) {
        while (backlog->count > 0 && !(is_interim && should_wait(backlog, &history->tcp->last_time))) {
            process_oldest(backlog);
        }
        /* Restart an empty ring at slot 0, to reuse its slots instead of growing it. */
        if (backlog->count == 0) {
            backlog->first = 0;
        }
    }
}

void kafka_backlogs_preview(struct kafka_history *history, struct kafka_preview *preview)
{
    history->findings_preview = preview;
    for (const struct kafka_backlog *backlog = history->findings_backlogs; backlog != NULL; backlog = backlog->next) {
        /* Processing only reads the inputs, so draining a copy of the backlog leaves them queued in the original. */
        struct kafka_backlog copy = *backlog;
        while (copy.count > 0) {
            process_oldest(&copy);
        }
    }
    history->findings_preview = NULL;
}

uint32_t kafka_backlogs_count_late_names(const struct kafka_history *history)
{
    const struct kafka_backlog *backlog = history->findings_backlogs;
    uint32_t count = 0;

    for (const void *each = NULL; backlog != NULL && (each = kafka_lru_next(backlog->unlinked, each)) != NULL;) {
        const struct kafka_topic *topic = kafka_lru_key(each)->object;
        const struct kafka_key name = {.object = kafka_topic_named(topic)};
        /* Count a topic once, even if the set has both its ID and its name. */
        if (is_linked(topic) && (!topic->ref.is_id || kafka_lru_find(backlog->unlinked, &name) == NULL)) {
            count++;
        }
    }
    return count;
}
