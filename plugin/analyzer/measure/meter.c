/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts requests by client, API and topic, and record sets and commits also by partition. readout.c merges the rows.
 * Three values are inferred:
 * - A record is redelivered if its delivery count exceeds 1, or if its group (or its client, without a group) has
 *   already received that offset or a higher one.
 * - A Fetch response waited for fetch.min.bytes if that exceeds 1, and the response took at least MIN_HOLD and has less
 *   than twice that many bytes.
 * - A produced batch lingered if its first record is at least MIN_HOLD old, its last is less than half as old, and the
 *   client sent no batch to the partition for nearly all of that time.
 */
#include "analyzer/measure/meter.h"

#include "history/cluster/auto_create.h"
#include "history/errors.h"
#include "history/exchange_state.h"
#include "history/group/offsets.h"
#include "analyzer/measure/rows.h"
#include "model/clusters.h"

/* Bounds the time for one incremental Fetch request, which need not list the partitions that it covers. */
#define MAX_SESSION_PARTITIONS 4096

/* Minimum bytes that must follow a record set for the message to contain another one. */
#define MIN_SET_SIZE 26

/* Records that waited this long, in milliseconds, count as delayed. */
#define MIN_HOLD 1000

struct kafka_meter *kafka_meter_new(wmem_allocator_t *scope, struct kafka_history *history,
                                    struct kafka_meter_options options)
{
    struct kafka_meter *meter = wmem_new(scope, struct kafka_meter);

    *meter = (struct kafka_meter){
        .history = history,
        .options = options,
        .clients = kafka_rows_new(scope, sizeof(struct kafka_metered_client)),
        .members = kafka_rows_new(scope, sizeof(struct kafka_metered_member)),
        .topics = kafka_rows_new(scope, sizeof(struct kafka_metered_topic)),
        .partitions = kafka_rows_new(scope, sizeof(struct kafka_metered_partition)),
        .logs = kafka_rows_new(scope, sizeof(struct kafka_metered_log)),
        .commits = kafka_rows_new(scope, sizeof(struct kafka_metered_commits)),
        .ends = kafka_rows_new(scope, sizeof(struct kafka_delivered_end)),
    };
    return meter;
}

void kafka_meter_clear(struct kafka_meter *meter)
{
    KAFKA_FOR_EACH (struct kafka_metered_partition, row, meter->partitions.list) {
        kafka_offset_set_clear(&row->delivered);
    }
}

static void observe(struct kafka_setting *setting, int32_t value)
{
    kafka_setting_merge(setting, (struct kafka_setting){true, value, value});
}

static void occur(struct kafka_occurrences *occurrences, const struct kafka_frame_time *at)
{
    kafka_occurrences_merge(occurrences, &(struct kafka_occurrences){1, *at, *at});
}

/* Returns the row of the current sender and API for a topic, which may be NULL. */
static struct kafka_metered_topic *get_topic(struct kafka_meter *meter, const struct kafka_topic *topic)
{
    struct kafka_row_key key = meter->sender;

    key.topic = topic;
    if (meter->topic == NULL || memcmp(&meter->topic->key, &key, sizeof key) != 0) {
        meter->topic = kafka_rows_get(&meter->topics, key);
    }
    return meter->topic;
}

static struct kafka_metered_partition *get_partition(const struct kafka_meter *meter, struct kafka_row_key key,
                                                     const struct kafka_partition *partition,
                                                     enum kafka_set_origin origin)
{
    key.topic = partition->topic;
    key.partition = partition->index;
    struct kafka_metered_partition *row = kafka_rows_get(&meter->partitions, key);

    if (row->partition == NULL) {
        *row = (struct kafka_metered_partition){key, origin, .partition = partition};
        kafka_totals_init(&row->totals, meter->partitions.scope);
    }
    return row;
}

static int64_t response_time(const struct kafka_decoded *response)
{
    return kafka_time_between(&response->exchange->request_time, &response->info.at.time);
}

static void count_produce(struct kafka_activity *activity, wmem_allocator_t *scope, const struct kafka_decoded *message)
{
    if (!message->info.is_request) {
        kafka_histogram_add(&activity->response_times, scope, response_time(message), 1);
    } else if (kafka_contents(message)->has_acks) {
        observe(&activity->acks, kafka_contents(message)->acks);
    }
}

static void count_fetch_request(struct kafka_activity *activity, const struct kafka_decoded *request)
{
    const struct kafka_contents *contents = kafka_contents(request);

    /* Skip a request that only closes a share session or acknowledges records: it lacks the client's settings. */
    if (!contents->fetch.has_min_bytes ||
        (request->info.api_key == KAFKA_API_SHARE_FETCH && contents->fetch.epoch < 0)) {
        return;
    }
    observe(&activity->min_bytes, contents->fetch.min_bytes);
    observe(&activity->max_wait, contents->fetch.max_wait);
    if (request->info.api_key == KAFKA_API_FETCH &&
        (contents->item_count > 0 || contents->result == KAFKA_WALK_COMPLETE)) {
        observe(&activity->reads_committed, contents->fetch.reads_committed);
    }
}

/* Counts a Produce, Fetch or ShareFetch message once for a topic. */
static void count_for_topic(struct kafka_meter *meter, const struct kafka_decoded *message,
                            const struct kafka_topic *topic)
{
    struct kafka_metered_topic *row = get_topic(meter, topic);

    if (row->counted_message == meter->messages) {
        return;
    }
    row->counted_message = meter->messages;
    if (message->info.is_request) {
        occur(&row->activity.requests, &message->info.at);
    }
    if (message->info.api_key == KAFKA_API_PRODUCE) {
        count_produce(&row->activity, meter->topics.scope, message);
    } else if (message->info.is_request) {
        count_fetch_request(&row->activity, message);
    } else {
        row->activity.responses++;
    }
}

/*
 * Counts a message for its own topics and for those of its fetch session. The session counts only for its first sender.
 * Otherwise, each small request with a new client ID would add a row for every topic.
 */
static void count_for_topics(struct kafka_meter *meter, const struct kafka_decoded *message)
{
    const struct kafka_session_snapshot *session = kafka_exchange_state(message)->fetch.session;
    const struct kafka_session_partitions *listed = NULL;

    if (session != NULL && session->partition_count > 0 && !session->has_other_sender) {
        listed = kafka_session_list(meter->history->sessions, session, MAX_SESSION_PARTITIONS);
    }
    KAFKA_FOR_EACH_ITEM (item, message) {
        count_for_topic(meter, message, item->partition->topic);
    }
    for (uint32_t i = 0; listed != NULL && i < listed->topic_count; i++) {
        count_for_topic(meter, message, listed->topics[i].topic);
    }
    if (session != NULL && (listed != NULL ? listed->count : 0) < session->partition_count) {
        get_topic(meter, NULL)->activity.lacks_requests = true;
    }
    /* Use the unknown topic if none is listed: the session began before the capture, or the message is truncated. */
    if (listed == NULL && kafka_contents(message)->item_count == 0 &&
        (session != NULL ? !session->is_complete : kafka_contents(message)->result != KAFKA_WALK_COMPLETE)) {
        count_for_topic(meter, message, NULL);
    }
}

/* Returns whether a message with records is truncated before some of its record sets. */
static bool may_hide_sets(const struct kafka_decoded *message)
{
    const struct kafka_contents *contents = kafka_contents(message);

    if (contents->result == KAFKA_WALK_COMPLETE || message->is_malformed || message->pdu->valid_size != 0) {
        return false;
    }
    if (contents->item_count == 0) {
        return true;
    }
    const struct kafka_item *last = &contents->items[contents->item_count - 1];
    if (!last->has_records) {
        return true;
    }
    /* Check whether the message is long enough for another set after the last one that was seen. */
    return message->info.body.cursor.limit >= last->records.offset + last->records.length + MIN_SET_SIZE;
}

static void count_records_message(struct kafka_meter *meter, const struct kafka_decoded *message)
{
    bool is_produce = message->info.api_key == KAFKA_API_PRODUCE;

    if (message->connection->is_replication && !is_produce) {
        return;
    }
    count_for_topics(meter, message);
    if (message->info.is_request == is_produce && may_hide_sets(message)) {
        get_topic(meter, NULL)->activity.lacks_records = true;
    }
}

static void count_lookups(struct kafka_meter *meter, const struct kafka_decoded *request)
{
    wmem_array_t *topics = kafka_contents(request)->topics;

    for (uint32_t i = 0; i < kafka_list_count(topics); i++) {
        const struct kafka_name name = ((const struct kafka_topic_status *)wmem_array_index(topics, i))->name;
        const struct kafka_topic_ref ref = {name.bytes, MIN(name.length, KAFKA_TOPIC_NAME_MAX), false};
        if (name.length > 0) {
            occur(&get_topic(meter, kafka_topic_intern(meter->history->model->topics, &ref))->activity.lookups,
                  &request->info.at);
        }
    }
}

static void count_created(struct kafka_meter *meter, const struct kafka_decoded *response)
{
    wmem_array_t *all = kafka_exchange_state(response)->created;

    for (uint32_t i = 0; i < kafka_list_count(all); i++) {
        const struct kafka_created_topic *created = wmem_array_index(all, i);
        get_topic(meter, created->topic)->activity.has_created = true;
    }
}

/* Records each topic's partition count from a Metadata response, which lists the partitions topic by topic. */
static void count_partitions(const struct kafka_meter *meter, const struct kafka_decoded *response)
{
    const struct kafka_contents *contents = kafka_contents(response);
    uint32_t start = 0;

    for (uint32_t end = 1; contents->result == KAFKA_WALK_COMPLETE && end <= contents->item_count; end++) {
        const struct kafka_topic *topic = contents->items[start].partition->topic;
        if (end == contents->item_count || contents->items[end].partition->topic != topic) {
            struct kafka_metered_log *log = kafka_rows_get(&meter->logs, (struct kafka_row_key){.topic = topic});
            log->partition_count = (struct kafka_partition_count){end - start, response->info.at.frame};
            start = end;
        }
    }
}

/* Stores a group's committed offset with the current high watermark (-1 if unknown), which gives the lag. */
static void set_commit(const struct kafka_meter *meter, const struct kafka_group_offset *offset, uint32_t frame)
{
    const struct kafka_metered_log *log = kafka_meter_find_log(meter, offset->partition);
    struct kafka_metered_commits *commits =
        kafka_rows_get(&meter->commits, kafka_partition_key(offset->partition, offset->group));

    commits->latest = (struct kafka_commit){{offset->offset, frame}, log != NULL ? log->latest.offset : -1};
    if (commits->first.committed.frame == 0) {
        commits->first = commits->latest;
    }
}

/* Returns whether the offsets of one commit advance by one in total. */
static bool is_single_step(wmem_array_t *offsets)
{
    uint32_t steps = 0;

    for (uint32_t i = 0; i < kafka_list_count(offsets); i++) {
        const struct kafka_group_offset *offset = wmem_array_index(offsets, i);
        if (offset->offset == offset->previous) {
            continue;
        }
        if (offset->previous < 0 || offset->offset - 1 != offset->previous) {
            return false;
        }
        steps++;
    }
    return steps == 1;
}

/* Handles the offsets that an OffsetCommit, EndTxn or OffsetFetch response confirms. */
static void count_offsets(struct kafka_meter *meter, const struct kafka_decoded *response, wmem_array_t *offsets)
{
    bool is_transactional = response->info.api_key == KAFKA_API_END_TXN;
    const struct kafka_member *member = is_transactional ? meter->client->agent : response->sender->member;
    bool is_single = is_single_step(offsets);

    for (uint32_t i = 0; i < kafka_list_count(offsets); i++) {
        const struct kafka_group_offset *offset = wmem_array_index(offsets, i);
        struct kafka_row_key key = {
            .client = response->sender->client,
            .group = offset->group,
            .api_key = is_transactional ? KAFKA_API_TXN_OFFSET_COMMIT : KAFKA_API_OFFSET_COMMIT,
        };
        if (!offset->is_superseded) {
            set_commit(meter, offset, response->info.at.frame);
        }
        if (response->info.api_key == KAFKA_API_OFFSET_FETCH) {
            continue;
        }
        get_partition(meter, key, offset->partition, KAFKA_SET_FETCH)->reading.frame = response->info.at.frame;
        key.topic = offset->partition->topic;
        key.member = is_transactional && member != NULL && member->group == offset->group ? member : NULL;
        struct kafka_metered_topic *row = kafka_rows_get(&meter->topics, key);
        row->activity.has_advanced |= offset->previous >= 0 && offset->offset > offset->previous;
        if (row->counted_message != meter->messages) {
            row->counted_message = meter->messages;
            occur(&row->activity.commits, &response->info.at);
            row->activity.single_commits += is_single;
        }
    }
    if (member != NULL && response->info.api_key != KAFKA_API_OFFSET_FETCH) {
        struct kafka_metered_member *row = kafka_rows_get(&meter->members, (struct kafka_row_key){.member = member});
        row->commit_frame = response->info.at.frame;
    }
}

/*
 * Points row->end to the end of the offsets that the client's group has received. Carries the offset over if the key
 * changes, because the group or the topic's ID may become known after the first records.
 */
static void attach_end(const struct kafka_meter *meter, struct kafka_metered_partition *row)
{
    const struct kafka_client *client = row->key.client;
    const struct kafka_group *group = kafka_list_count(client->groups) > 1
                                          ? kafka_meter_find_committer(meter, client, row->partition)
                                          : kafka_client_group(client);
    struct kafka_row_key key = {.client = group == NULL ? client : NULL,
                                .group = group,
                                .topic = kafka_topic_resolve(row->key.topic),
                                .partition = row->key.partition};
    const struct kafka_delivered_end *old = row->end;

    if (old != NULL && memcmp(&old->key, &key, sizeof key) == 0) {
        return;
    }
    row->end = kafka_rows_get(&meter->ends, key);
    /* Do not carry offsets between the forms of a recreated topic, because they may belong to its predecessor. */
    bool is_recreated = kafka_topic_predecessor(key.topic) != NULL;
    if (old != NULL && (old->key.topic == key.topic || !is_recreated)) {
        row->end->offset = MAX(row->end->offset, old->offset);
    }
    /* Include the topic's other forms, because a member that stopped fetching left its offset under an older one. */
    const struct kafka_topic_forms forms = kafka_topic_forms(row->key.topic);
    for (unsigned i = 0; !is_recreated && i < forms.count; i++) {
        key.topic = forms.all[i];
        const struct kafka_delivered_end *other = kafka_rows_find(&meter->ends, key);
        row->end->offset = MAX(row->end->offset, other != NULL ? other->offset : 0);
    }
}

static void count_for_client(struct kafka_meter *meter, const struct kafka_decoded *message)
{
    const struct kafka_identity *sender = message->sender;

    if (meter->client == NULL || meter->client->row.key.client != sender->client) {
        meter->client = kafka_rows_get(&meter->clients, (struct kafka_row_key){.client = sender->client});
    }
    struct kafka_metered_client *client = meter->client;
    /* Update all of the client's rows for its first two groups. Later, a row is updated only when it is fetched. */
    if (client->group_count < 2 && client->group_count != kafka_list_count(sender->client->groups)) {
        client->group_count = kafka_list_count(sender->client->groups);
        KAFKA_FOR_EACH (struct kafka_metered_partition, row, client->fetched) {
            attach_end(meter, row);
        }
    }
    if (sender->member != NULL) {
        (void)kafka_rows_get(&meter->members, (struct kafka_row_key){.member = sender->member});
    }
    client->has_producer_id |= message->info.api_key == KAFKA_API_INIT_PRODUCER_ID;
    if (message->info.api_key == KAFKA_API_TXN_OFFSET_COMMIT) {
        client->agent = sender->member;
    }
    if (message->info.is_request) {
        client->row.requests++;
        client->row.without_acks += !message->exchange->expects_response;
        return;
    }
    const struct kafka_times times = kafka_times_get(message->exchange);
    nstime_t elapsed;
    nstime_delta(&elapsed, &message->info.at.time, &message->exchange->request_time);
    int64_t processing = kafka_times_processing(&times, &elapsed);
    client->row.responses++;
    uint32_t errors = kafka_count_errors(message);
    client->row.errors += errors;
    client->row.routine += kafka_list_count(kafka_response_errors(message)->list) - errors;
    if (processing > client->row.slowest) {
        client->row.slowest = processing;
        client->row.slowest_round_trip = times.has_round_trip ? times.round_trip : -1;
        client->row.slowest_includes_network = !times.has_round_trip || times.has_slow_ack;
        client->row.slowest_api = message->exchange->api_key;
    }
}

void kafka_meter_add_message(struct kafka_meter *meter, const struct kafka_decoded *message)
{
    int16_t api_key = message->info.api_key;

    meter->messages++;
    meter->now = message->info.at;
    meter->is_late = message->exchange != NULL && message->exchange->is_late;
    if (message->connection == NULL) {
        meter->sender = (struct kafka_row_key){.api_key = -1};
        return;
    }
    if (!message->info.is_request && kafka_contents(message)->item_count > 0) {
        const char *cluster = message->connection->broker.known.node.cluster;
        meter->cluster = kafka_clusters_join(meter->cluster, cluster);
        meter->lacks_cluster |= cluster == NULL;
    }
    if (message->exchange == NULL) {
        meter->sender = (struct kafka_row_key){.connection = message->connection, .api_key = api_key};
        meter->unmatched += message->pdu->kind == KAFKA_PDU_RESPONSE;
        return;
    }
    meter->sender = (struct kafka_row_key){.client = message->sender->client,
                                           .group = api_key == KAFKA_API_SHARE_FETCH ? message->sender->group : NULL,
                                           .api_key = api_key};
    count_for_client(meter, message);
    if (api_key == KAFKA_API_PRODUCE || api_key == KAFKA_API_FETCH || api_key == KAFKA_API_SHARE_FETCH) {
        count_records_message(meter, message);
    } else if (api_key == KAFKA_API_METADATA && message->info.is_request) {
        count_lookups(meter, message);
    } else if (api_key == KAFKA_API_METADATA) {
        count_partitions(meter, message);
        count_created(meter, message);
    } else if (!message->info.is_request && kafka_exchange_state(message)->offsets != NULL) {
        count_offsets(meter, message, kafka_exchange_state(message)->offsets);
    }
}

static void add_watermark(struct kafka_metered_log *log, const struct kafka_decoded *response, int64_t offset)
{
    log->latest = (struct kafka_sample){offset, response->info.at.frame};
    if (log->first.frame == 0) {
        log->first = log->latest;
    }
    log->source = response->connection;
}

static void add_fetched_set(const struct kafka_meter *meter, struct kafka_metered_partition *row,
                            const struct kafka_decoded *response, const struct kafka_record_set *set)
{
    struct kafka_reading *reading = &row->reading;

    if (response->exchange != NULL && !set->is_replication) {
        if (row->end == NULL) {
            kafka_list_add(&meter->client->fetched, meter->clients.scope, (const void *)&row, sizeof(void *));
        }
        attach_end(meter, row);
    }
    if (set->high_watermark >= 0 && set->error == 0) {
        reading->fetch_lag = set->fetch_lag;
        reading->lag_frame = response->info.at.frame;
    }
    /* Forget delivered offsets above the high watermark, because they must have been truncated from the log. */
    if (set->high_watermark >= 0 && set->error == 0 && !set->is_replication && !meter->is_late) {
        kafka_offset_set_truncate(&row->delivered, set->high_watermark);
        if (row->end != NULL && row->end->offset > set->high_watermark) {
            row->end->offset = CLAMP(set->fetch_offset, 0, set->high_watermark);
        }
    }
    if (set->jump != NULL && kafka_jump_is_provisional(set->jump)) {
        kafka_list_add(&row->provisional, meter->clients.scope, (const void *)&set->jump, sizeof(void *));
    } else if (set->jump != NULL) {
        kafka_reading_add_jump(reading, set->jump);
    }
}

/* Returns whether the broker waited long for fetch.min.bytes, and then returned less or only a little more. */
static bool is_held_response(const struct kafka_decoded *response)
{
    int64_t min_bytes = kafka_exchange_state(response)->fetch.min_bytes;
    int64_t bytes = 0;

    if (min_bytes <= 1 || response_time(response) < MIN_HOLD * KAFKA_MILLISECOND) {
        return false;
    }
    KAFKA_FOR_EACH_ITEM (item, response) {
        bytes += (int64_t)item->records.length;
    }
    return bytes < 2 * min_bytes;
}

static void count_filled(struct kafka_meter *meter, struct kafka_metered_topic *topic,
                         const struct kafka_decoded *response)
{
    if (meter->examined_message != meter->messages) {
        meter->examined_message = meter->messages;
        meter->is_held = is_held_response(response);
    }
    if (topic->filled_message != meter->messages) {
        topic->filled_message = meter->messages;
        topic->activity.filled++;
        if (meter->is_held) {
            occur(&topic->activity.held, &response->info.at);
        }
    }
}

bool kafka_meter_add_set(struct kafka_meter *meter, const struct kafka_decoded *message,
                         const struct kafka_record_set *set)
{
    bool has_watermark = set->high_watermark >= 0 && set->error == 0 && set->partition->topic != NULL;
    bool is_ignored = set->origin == KAFKA_SET_SNAPSHOT || (set->is_replication && !meter->options.followers);
    struct kafka_metered_partition *row =
        is_ignored ? NULL : get_partition(meter, meter->sender, set->partition, set->origin);

    meter->row = row;
    if (has_watermark) {
        struct kafka_metered_log *log = row != NULL && row->log != NULL
                                            ? row->log
                                            : kafka_rows_get(&meter->logs, kafka_partition_key(set->partition, NULL));
        add_watermark(log, message, set->high_watermark);
        if (row != NULL) {
            row->log = log;
        }
    }
    if (row == NULL) {
        return false;
    }
    struct kafka_reading *reading = &row->reading;
    if (row->topic == NULL) {
        row->topic = get_topic(meter, set->partition->topic);
    }
    row->topic->is_replication |= set->is_replication;
    kafka_totals_add_set(&row->totals, message, set);
    reading->frame = message->info.at.frame;
    if (message->connection != reading->connections[0]) {
        reading->is_concurrent |= message->connection == reading->connections[1];
        reading->connections[1] = reading->connections[0];
        reading->connections[0] = message->connection;
    }
    if (set->origin == KAFKA_SET_FETCH) {
        add_fetched_set(meter, row, message, set);
    }
    if (!message->info.is_request && message->exchange != NULL && kafka_declared_remaining(&set->records) > 0) {
        count_filled(meter, row->topic, message);
    }
    return true;
}

/* The records of one entry. */
struct entry_count {
    const struct kafka_meter *meter;
    int32_t epoch;
    int64_t records; /* produced or delivered */
};

static void on_range(void *context, const struct kafka_status_range *range, uint32_t records)
{
    struct entry_count *count = context;
    struct kafka_metered_partition *row = count->meter->row;

    if (row->origin != KAFKA_SET_PRODUCE && range->status != KAFKA_STATUS_DELIVERED) {
        return;
    }
    count->records += records;
    if (row->origin != KAFKA_SET_PRODUCE && count->meter->options.counts_refetched) {
        kafka_add_known(&row->reading.refetched,
                        kafka_offset_set_add(&row->delivered, range->first, range->last, count->epoch));
    }
    if (range->delivery_count > 1) {
        row->reading.redelivered += records;
    } else if (row->end != NULL && range->first >= 0 && range->last < INT64_MAX) {
        row->reading.redelivered +=
            count->meter->is_late ? 0 : CLAMP(row->end->offset - range->first, 0, (int64_t)records);
        row->end->offset = MAX(row->end->offset, range->last + 1);
    }
}

/* Returns the milliseconds from a timestamp to the current message. */
static int64_t age_of(const struct kafka_meter *meter, int64_t timestamp)
{
    const nstime_t *now = &meter->now.time;

    return kafka_subtract64((int64_t)((uint64_t)now->secs * 1000 + (uint64_t)(now->nsecs / 1000000)), timestamp);
}

void kafka_meter_add_entry(struct kafka_meter *meter, struct kafka_entries *entries)
{
    struct kafka_metered_partition *row = meter->row;
    const struct kafka_record_set_entry *entry = &entries->entry;
    bool is_batch = entry->kind == KAFKA_ENTRY_BATCH;
    struct entry_count count = {meter, is_batch ? entry->batch.leader_epoch : -1, 0};
    struct kafka_create_times created = {.last = -1};
    struct kafka_activity *activity = &row->topic->activity;

    kafka_totals_add_entry(&row->totals, entries, meter->options.decompress, on_range, &count);
    if (row->origin == KAFKA_SET_PRODUCE && count.records > 0) {
        observe(&activity->is_idempotent, is_batch && entry->batch.producer_id >= 0);
        observe(&activity->is_transactional,
                is_batch && (entry->batch.attributes & KAFKA_ATTRIBUTE_TRANSACTIONAL) != 0);
    }
    if (kafka_entry_has_header(entry) && entries->result != KAFKA_READ_CORRUPT && row->origin != KAFKA_SET_LOG) {
        kafka_create_times_add(&created, entry);
    }
    if (created.last < 0) {
        return;
    }
    int64_t age = age_of(meter, created.first);
    kafka_histogram_add(&activity->ages, meter->topics.scope, age, count.records);
    /* Track the maximum age. Unlike the histogram, it includes undelivered batches, such as aborted ones. */
    row->reading.max_age = row->reading.has_age ? MAX(row->reading.max_age, age) : age;
    row->reading.has_age = true;
    /* Count the batch as lingering if it was opened after the previous one was sent, and its last record is recent. */
    if (row->origin == KAFKA_SET_PRODUCE && age >= MIN_HOLD && age_of(meter, created.last) < age / 2 &&
        row->sent.secs != 0 && kafka_time_between(&row->sent, &meter->now.time) / KAFKA_MILLISECOND >= age - age / 10) {
        occur(&activity->held, &meter->now);
    }
    row->sent = meter->now.time;
}
