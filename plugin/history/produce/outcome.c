/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/produce/outcome.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "wire/schema/errors.h"

/* One transmission of a batch that was sent more than once. */
struct attempt {
    const struct kafka_exchange *exchange;
    const struct kafka_partition *partition;
    struct attempt *first;
    const struct kafka_exchange *acknowledged; /* in the first attempt: the exchange that succeeded first, or NULL */
};

struct kafka_outcomes {
    wmem_map_t *attempts; /* set of struct attempt, by exchange and partition */
};

/* The batches of one Produce request that were sent more than once. */
struct kafka_exchange_attempts {
    wmem_array_t *all; /* struct attempt * */
};

static unsigned hash_attempt(const void *key)
{
    const struct attempt *attempt = key;

    return KAFKA_HASH_WORDS((uintptr_t)attempt->exchange, (uintptr_t)attempt->partition);
}

static gboolean is_same_attempt(const void *a, const void *b)
{
    const struct attempt *one = a;
    const struct attempt *other = b;

    return one->exchange == other->exchange && one->partition == other->partition;
}

static struct attempt *find_attempt(const struct kafka_history *history, const struct kafka_exchange *exchange,
                                    const struct kafka_partition *partition)
{
    if (exchange->state == NULL || exchange->state->attempts == NULL) {
        return NULL;
    }
    const struct attempt key = {exchange, .partition = partition};
    return wmem_map_lookup(history->outcomes->attempts, &key);
}

static void apply_response(const struct attempt *attempt)
{
    const struct kafka_ack *ack = kafka_acks_find(attempt->exchange->acks, attempt->partition);
    /* DUPLICATE_SEQUENCE_NUMBER confirms that an earlier attempt was stored. */
    bool is_stored =
        ack != NULL &&
        (ack->error == 0 || (ack->error == KAFKA_ERROR_DUPLICATE_SEQUENCE_NUMBER && attempt != attempt->first));

    if (is_stored && attempt->first->acknowledged == NULL) {
        attempt->first->acknowledged = attempt->exchange;
    }
}

static void add_to_exchange(struct kafka_history *history, struct kafka_exchange *exchange, struct attempt *attempt)
{
    struct kafka_exchange_state *state = kafka_exchange_state_ensure(history, exchange);

    if (state->attempts == NULL) {
        state->attempts = wmem_new0(history->scope, struct kafka_exchange_attempts);
    }
    kafka_list_add(&state->attempts->all, history->scope, (const void *)&attempt, sizeof(struct attempt *));
}

static struct attempt *ensure_attempt(struct kafka_history *history, struct kafka_exchange *exchange,
                                      const struct kafka_partition *partition, struct attempt *first)
{
    struct attempt *attempt = find_attempt(history, exchange, partition);

    if (attempt == NULL) {
        attempt = wmem_new(history->scope, struct attempt);
        *attempt = (struct attempt){
            .exchange = exchange,
            .partition = partition,
            .first = first != NULL ? first : attempt,
        };
        wmem_map_insert(history->outcomes->attempts, attempt, attempt);
        add_to_exchange(history, exchange, attempt);
        apply_response(attempt);
    }
    return attempt;
}

void kafka_outcome_track_retry(struct kafka_history *history, struct kafka_exchange *original,
                               struct kafka_exchange *retry, const struct kafka_partition *partition)
{
    if (history->outcomes == NULL) {
        history->outcomes = wmem_new(history->scope, struct kafka_outcomes);
        history->outcomes->attempts = wmem_map_new(history->scope, hash_attempt, is_same_attempt);
    }
    (void)ensure_attempt(history, retry, partition, ensure_attempt(history, original, partition, NULL));
}

void kafka_outcome_track_response(const struct kafka_exchange *exchange)
{
    if (exchange->state == NULL || exchange->state->attempts == NULL) {
        return;
    }
    KAFKA_FOR_EACH (const struct attempt, attempt, exchange->state->attempts->all) {
        apply_response(attempt);
    }
}

struct kafka_produce_outcome kafka_outcome_find(const struct kafka_history *history,
                                                const struct kafka_exchange *exchange,
                                                const struct kafka_partition *partition)
{
    const struct kafka_ack *ack = kafka_acks_find(exchange->acks, partition);
    const struct attempt *attempt = find_attempt(history, exchange, partition);
    const struct kafka_exchange *acknowledged = attempt != NULL ? attempt->first->acknowledged : NULL;
    bool is_retry = attempt != NULL && attempt != attempt->first;

    if (ack == NULL) {
        bool was_acknowledged = acknowledged != NULL && acknowledged->request_frame < exchange->request_frame;
        return (struct kafka_produce_outcome){was_acknowledged ? KAFKA_STATUS_DUPLICATE : KAFKA_STATUS_UNACKNOWLEDGED,
                                              0, is_retry, -1, -1};
    }
    enum kafka_record_status status = ack->error == 0 ? KAFKA_STATUS_ACKNOWLEDGED : KAFKA_STATUS_FAILED;
    if (ack->error == KAFKA_ERROR_DUPLICATE_SEQUENCE_NUMBER || (ack->error == 0 && acknowledged != NULL)) {
        status = acknowledged == exchange ? KAFKA_STATUS_ACKNOWLEDGED : KAFKA_STATUS_DUPLICATE;
    }
    return (struct kafka_produce_outcome){status, ack->error, is_retry, ack->base_offset, ack->append_time};
}
