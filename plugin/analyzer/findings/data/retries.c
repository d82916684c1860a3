/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the last WINDOW distinct produced records by a hash of their content. If the same client sends one to the
 * same partition again, is_retry() checks whether the earlier attempt failed, went unanswered (for MIN_TIMEOUT, or
 * until its connection closed), or had a response that the client may have missed. If not, the content is marked as
 * common and no longer counts. Fetch responses add the offsets at which a retried record is stored.
 */
#include "analyzer/findings/data/retries.h"

#include <string.h>

#include "containers/hash.h"
#include "history/close.h"
#include "net/connections.h"

#define WINDOW      131072                    /* distinct records */
#define MIN_TIMEOUT (500 * KAFKA_MILLISECOND) /* a faster repetition is unlikely to follow a timeout */

/*
 * The latest record with some content and partition number. The key of the first topic to receive it is the fingerprint
 * alone, so that a Fetch response with an unnamed topic ID can find it. Other topics and clusters use other_key().
 */
struct recent {
    const struct kafka_client *client;
    struct kafka_attempt attempt;
    int64_t number; /* its key in `retried` */
    int64_t timestamp;
    int64_t fetched; /* offset, or -1 */
    bool is_common;  /* the content was also sent for other reasons than a retry */
    bool has_others; /* the content also went to another topic or cluster */
};

void kafka_retries_init(struct kafka_retries *retries, struct kafka_history *history)
{
    retries->recent = kafka_lru_new_window(history, sizeof(struct recent), WINDOW);
    retries->retried = kafka_lru_new(history, sizeof(struct kafka_retry), KAFKA_LRU_LIMIT);
    retries->count = 0;
}

/* Returns a hash of the partition index and the record's key, value and headers, which are adjacent in memory. */
static int64_t fingerprint(const struct kafka_data_record *record, int32_t partition)
{
    const int64_t prefix[] = {partition, (int64_t)record->key.length};
    uint64_t seed = kafka_fingerprint(0, (const uint8_t *)prefix, sizeof prefix);

    return (int64_t)kafka_fingerprint(seed, record->data + record->key.offset, record->v2->end - record->key.offset);
}

/* Returns whether a successful response may have come too late for the client, or never reached it. */
static bool may_have_missed(const struct kafka_attempt *attempt, bool has_waited)
{
    const struct kafka_connection *connection = attempt->connection;
    const struct kafka_exchange *exchange = attempt->exchange;
    const struct kafka_tcp_flow *client = connection->tcp != NULL ? connection->tcp->client : NULL;
    const struct kafka_close_info close = kafka_tcp_close_info(connection);

    if (close.frame != 0 && close.effective_frame < exchange->response_frame) {
        return true;
    }
    /* Assume that the response arrived if the client resent the record quickly, or has sent many requests since. */
    if (client == NULL || !has_waited || connection->request_count - exchange->number >= KAFKA_IN_FLIGHT_SLOTS) {
        return false;
    }
    /* Check for an abandoned connection, because the client then discards its unread responses. */
    bool was_abandoned = close.frame != 0 && (connection->last_answered < connection->request_count ||
                                              connection->response_frame > close.effective_frame ||
                                              client->delivery.last_retransmission.frame > exchange->request_frame);
    return was_abandoned || kafka_tcp_peer(client)->delivery.last_retransmission.frame >= exchange->response_frame ||
           MAX(client->last.frame, kafka_tcp_peer(client)->overtaken_frame) < exchange->response_frame;
}

static bool is_retry(const struct kafka_decoded *message, const struct recent *old, const struct recent *now)
{
    const struct kafka_exchange *exchange = old->attempt.exchange;

    if (old->is_common || !kafka_partitions_equal(old->attempt.partition, now->attempt.partition) ||
        old->client != now->client || !exchange->expects_response) {
        return false;
    }
    enum kafka_record_status status = kafka_outcome_find(message->history, exchange, old->attempt.partition).status;
    bool has_reconnected = old->attempt.connection != message->connection;
    bool has_waited = kafka_time_between(&exchange->request_time, &message->info.at.time) >= MIN_TIMEOUT;
    if (status == KAFKA_STATUS_ACKNOWLEDGED) {
        /* Accept a retry on the same connection, as KafkaJS sends it, if packet loss delayed the response. */
        const struct kafka_tcp *tcp = old->attempt.connection->tcp;
        bool was_delayed =
            has_waited && tcp != NULL && kafka_tcp_peer(tcp->client)->delivery.loss_frame > exchange->response_frame;
        return has_reconnected ? may_have_missed(&old->attempt, has_waited) : was_delayed;
    }
    if (status == KAFKA_STATUS_FAILED) {
        return true;
    }
    const struct kafka_close_info close = kafka_tcp_close_info(old->attempt.connection);
    bool was_answered =
        kafka_find_unanswered_reason(exchange, old->attempt.connection, &close) == KAFKA_UNANSWERED_NOT_CAPTURED;
    return has_reconnected ? has_waited || close.frame != 0 : has_waited && !was_answered;
}

static void add_attempt(struct kafka_retries *retries, struct recent *old, const struct recent *now)
{
    struct kafka_retry *retry = kafka_lru_get(retries->retried, &(struct kafka_key){.number = old->number});

    if (retry->attempt_count == 0) {
        *retry = (struct kafka_retry){old->client, .attempt_count = 1, .fetched_count = old->fetched >= 0 ? 1 : 0,
                                      .attempts = {old->attempt}, .fetched = {old->fetched}};
    } else if (retry->attempt_count == KAFKA_MAX_ATTEMPTS) {
        retry->attempt_count--;
        retry->is_incomplete = true;
    }
    retry->attempts[retry->attempt_count++] = now->attempt;
    retry->has_new_timestamp |= old->timestamp != now->timestamp;
    old->attempt = now->attempt;
}

/* Returns the key for the content of `first` in another topic or cluster. Its partition is NULL if neither differs. */
static struct kafka_key other_key(const struct recent *first, const struct kafka_decoded *message,
                                  const struct kafka_partition *partition)
{
    const struct kafka_model *model = message->history->model;
    const char *cluster = kafka_peer_cluster(model, &message->connection->broker);
    bool is_elsewhere = kafka_clusters_differ(cluster, kafka_peer_cluster(model, &first->attempt.connection->broker));
    bool is_same = !is_elsewhere && kafka_partitions_equal(first->attempt.partition, partition);

    return (struct kafka_key){.partition = is_same ? NULL : partition,
                              .name = is_elsewhere ? cluster : NULL,
                              .number = kafka_lru_key(first)->number};
}

static void track_produced(struct kafka_retries *retries, const struct kafka_decoded *message,
                           const struct kafka_key *key, struct recent now)
{
    struct recent *old = kafka_lru_get(retries->recent, key);
    const struct kafka_key other = old->client != NULL ? other_key(old, message, now.attempt.partition) : *key;

    if (other.partition != NULL) {
        old->has_others = true;
        old = kafka_lru_get(retries->recent, &other);
    }
    if (old->client != NULL && is_retry(message, old, &now)) {
        add_attempt(retries, old, &now);
        return;
    }
    if (old->client != NULL && kafka_partitions_equal(old->attempt.partition, now.attempt.partition)) {
        struct kafka_retry *retry = kafka_lru_find(retries->retried, &(struct kafka_key){.number = old->number});
        if (retry != NULL && retry->has_new_timestamp) {
            kafka_lru_remove(retries->retried, retry);
        }
        now.is_common = true;
    }
    now.has_others = old->has_others;
    *old = now;
}

/* Returns whether the topics may be the same. An ID without a known name matches any name. */
static bool may_be_same_topic(const struct kafka_partition *one, const struct kafka_partition *other)
{
    const struct kafka_topic *a = kafka_topic_named(one->topic);
    const struct kafka_topic *b = kafka_topic_named(other->topic);

    return a == b || a->ref.is_id != b->ref.is_id;
}

/*
 * Records the offset of a fetched record that was produced recently. Several offsets for a retried record prove a
 * duplicate. `recent` is the produced record with the same content, or NULL.
 */
static void track_fetched(struct kafka_retries *retries, const struct kafka_decoded *message, struct recent *recent,
                          const struct kafka_record_set *set, const struct kafka_data_record *record)
{
    if (recent != NULL && recent->has_others) {
        const struct kafka_key other = other_key(recent, message, set->partition);
        if (other.partition != NULL) {
            recent = kafka_lru_find(retries->recent, &other);
        }
    }
    /* Ignore a record with an earlier timestamp, which is an older one with the same content. */
    if (recent == NULL || recent->is_common || record->offset < 0 || record->timestamp < recent->timestamp ||
        !may_be_same_topic(recent->attempt.partition, set->partition)) {
        return;
    }
    struct kafka_retry *retry = kafka_lru_find(retries->retried, &(struct kafka_key){.number = recent->number});
    recent->fetched = record->offset;
    if (retry == NULL || retry->fetched_count == KAFKA_MAX_ATTEMPTS) {
        return;
    }
    for (unsigned i = 0; i < retry->fetched_count; i++) {
        if (retry->fetched[i] == record->offset) {
            return;
        }
    }
    retry->fetched[retry->fetched_count++] = record->offset;
    retry->fetched_frame = message->info.at.frame;
}

void kafka_retries_track(struct kafka_retries *retries, const struct kafka_decoded *message,
                         const struct kafka_record_set *set, const struct kafka_data_record *record)
{
    const struct kafka_key key = {.number = fingerprint(record, set->partition->index)};

    if (set->origin != KAFKA_SET_PRODUCE) {
        track_fetched(retries, message, kafka_lru_find(retries->recent, &key), set, record);
        return;
    }
    const struct recent now = {
        .client = message->sender->client,
        .attempt = {message->connection, message->exchange, set->partition, record->index},
        .number = retries->count++,
        .timestamp = record->timestamp,
        .fetched = -1,
    };
    track_produced(retries, message, &key, now);
}
