/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/in_flight.h"

#include <glib.h>

#include "containers/hash.h"

static void *correlation_key(int32_t correlation_id)
{
    return GUINT_TO_POINTER((uint32_t)correlation_id);
}

/* Starts the queue for a new correlation ID. */
static void add_head(struct kafka_in_flight *in_flight, wmem_allocator_t *scope, struct kafka_exchange *exchange)
{
    if (in_flight->count < KAFKA_IN_FLIGHT_SLOTS) {
        in_flight->ids[in_flight->count] = exchange->correlation_id;
        in_flight->heads[in_flight->count++] = exchange;
        return;
    }
    if (in_flight->overflow == NULL) {
        in_flight->overflow = wmem_map_new(scope, kafka_direct_hash, g_direct_equal);
    }
    wmem_map_insert(in_flight->overflow, correlation_key(exchange->correlation_id), exchange);
}

/* Makes `next` the head of a queue, or deletes the queue if `next` is NULL. */
static void replace_head(struct kafka_in_flight *in_flight, int32_t correlation_id, struct kafka_exchange *next)
{
    for (uint32_t i = 0; i < in_flight->count; i++) {
        if (in_flight->ids[i] == correlation_id) {
            if (next == NULL) {
                in_flight->count--;
                in_flight->ids[i] = in_flight->ids[in_flight->count];
                next = in_flight->heads[in_flight->count];
            }
            in_flight->heads[i] = next;
            return;
        }
    }
    if (next != NULL) {
        wmem_map_insert(in_flight->overflow, correlation_key(correlation_id), next);
    } else {
        wmem_map_remove(in_flight->overflow, correlation_key(correlation_id));
    }
}

struct kafka_exchange *kafka_in_flight_peek(const struct kafka_in_flight *in_flight, int32_t correlation_id)
{
    for (uint32_t i = 0; i < in_flight->count; i++) {
        if (in_flight->ids[i] == correlation_id) {
            return in_flight->heads[i];
        }
    }
    return in_flight->overflow != NULL ? wmem_map_lookup(in_flight->overflow, correlation_key(correlation_id)) : NULL;
}

void kafka_in_flight_add(struct kafka_in_flight *in_flight, wmem_allocator_t *scope, struct kafka_exchange *exchange)
{
    struct kafka_exchange *head = kafka_in_flight_peek(in_flight, exchange->correlation_id);

    exchange->next = NULL;
    if (head == NULL) {
        exchange->previous = exchange;
        add_head(in_flight, scope, exchange);
        return;
    }
    exchange->previous = head->previous;
    head->previous->next = exchange;
    head->previous = exchange;
}

void kafka_in_flight_remove(struct kafka_in_flight *in_flight, struct kafka_exchange *exchange)
{
    if (exchange->previous == NULL) {
        return;
    }
    struct kafka_exchange *head = kafka_in_flight_peek(in_flight, exchange->correlation_id);
    if (exchange->next != NULL) {
        exchange->next->previous = exchange->previous;
    } else {
        head->previous = exchange->previous;
    }
    if (exchange == head) {
        replace_head(in_flight, exchange->correlation_id, exchange->next);
    } else {
        exchange->previous->next = exchange->next;
    }
    exchange->previous = NULL;
}

void kafka_in_flight_move_before(struct kafka_in_flight *in_flight, struct kafka_exchange *exchange,
                                 struct kafka_exchange *other)
{
    if (other->previous == NULL || other->next != exchange) {
        return;
    }
    kafka_in_flight_remove(in_flight, exchange);
    exchange->next = other;
    exchange->previous = other->previous;
    if (other == kafka_in_flight_peek(in_flight, other->correlation_id)) {
        replace_head(in_flight, other->correlation_id, exchange);
    } else {
        other->previous->next = exchange;
    }
    other->previous = exchange;
}

bool kafka_in_flight_is_empty(const struct kafka_in_flight *in_flight)
{
    return in_flight->count == 0 && (in_flight->overflow == NULL || wmem_map_size(in_flight->overflow) == 0);
}
