/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns a meter's raw counts into rows of producers, consumers, groups and subscriptions.
 *
 * The meter counts under the names that each message uses, so one consumer may be spread over fetches by topic ID,
 * commits by topic name, and responses without a request. Fetch requests also name no group. kafka_meter_read()
 * combines these parts with what is known by now:
 * 1. It sums the requests and the partition rows (partitions.c) by client, topic and role, omitting replication
 *    (add_requests, add_partition).
 * 2. It counts each group's members, and adds the topics that they subscribe to or are assigned (add_members).
 * 3. It adds idle rows for the topics that a client only requested in Metadata (add_lookups).
 * 4. It picks each consumer's group: the one that offsets or membership show for the topic, or else the client's only
 *    group (choose_group).
 * 5. It gives each partition one owner per group, so that its lag counts once. That is the active member to which it
 *    is assigned, or else the last consumer to fetch, commit or be assigned it (set_owner, add_lags).
 * 6. It sets a count to -1 (unknown) if the capture may show only a part of it, for example because of truncation, a
 *    missing direction, or a topic ID that was never linked to its name. It then sorts the rows (list_rows).
 * 7. It sums the consumers by group and topic (list_subscriptions).
 */
#include "analyzer/measure/measurements.h"

#include "analyzer/measure/rows.h"
#include "model/clusters.h"
#include "net/connections.h"

/* A row under construction. */
struct topic_sum {
    struct kafka_topic_row row;
    bool has_several_groups;
    bool is_shared;        /* a partition was read on alternating connections */
    bool has_reconnected;  /* a partition was read on several connections */
    int64_t known_lags[3]; /* number of partitions counted in start_lag, end_lag and fetch_lag */
};

/* What is known about a client across its topics, in one role. */
struct client_sum {
    struct kafka_row_key key;
    bool is_active;         /* it has done more than look topics up */
    bool has_named_row;     /* it has a row whose topic is not NULL */
    bool has_unnamed_fetch; /* it fetches a topic whose name is unknown */
    bool has_stray_commit;  /* it commits a topic that it was not seen to fetch */
    bool has_group_topic;   /* a topic is known to belong to one of its groups */
    bool lacks_records;
    bool lacks_requests;
    uint32_t members; /* its group members, including former ones */
};

/* The members of one client in one group. */
struct membership {
    struct kafka_row_key key;
    const struct kafka_member *latest; /* the member that was answered last, preferring active ones */
    bool lacks_assignment;
};

/* The consumer that was the last to fetch, commit or be assigned a partition of a group. */
struct owner {
    struct kafka_row_key key;
    struct topic_sum *sum;
    uint32_t frame;
    int64_t fetch_lag;
    int64_t records; /* records fetched by all consumers of the partition */
    bool is_fetched;
};

struct builder {
    const struct kafka_meter *meter;
    struct kafka_rows written;
    struct kafka_rows sums;        /* struct topic_sum, by client, topic and role */
    struct kafka_rows clients;     /* struct client_sum, by client and role */
    struct kafka_rows memberships; /* by client and group */
    struct kafka_rows owners;      /* by partition, and group or client */
    struct kafka_rows assigned;    /* set of clients and partitions */
    struct kafka_rows used;        /* set of the clients and topics in requests other than Metadata */
    struct kafka_rows groups;
};

enum role { PRODUCER, CONSUMER };

static struct client_sum *get_client(const struct builder *builder, const struct kafka_client *client, enum role role)
{
    return kafka_rows_get(&builder->clients, (struct kafka_row_key){.client = client, .role = (int16_t)role});
}

static struct topic_sum *find_sum(const struct builder *builder, struct kafka_row_key key, enum role role)
{
    return kafka_rows_find(&builder->sums,
                           (struct kafka_row_key){.client = key.client, .topic = key.topic, .role = (int16_t)role});
}

/* Returns the sum for a resolved key, creating it if needed. `form` is the topic as a message named it. */
static struct topic_sum *get_sum(const struct builder *builder, struct kafka_row_key key, enum role role,
                                 const struct kafka_topic *form)
{
    struct topic_sum *sum = kafka_rows_get(
        &builder->sums, (struct kafka_row_key){.client = key.client, .topic = key.topic, .role = (int16_t)role});

    if (sum->row.totals.scope == NULL) {
        sum->row = (struct kafka_topic_row){sum->row.key, .shown = key.topic, .members = -1, .assigned = -1};
        kafka_totals_init(&sum->row.totals, builder->sums.scope);
    }
    sum->row.shown = kafka_shown_topic(sum->row.shown, form);
    get_client(builder, key.client, role)->has_named_row |= key.topic != NULL;
    return sum;
}

/* Records that a consumer's topic belongs to a group, unless that is NULL. */
static void add_group(const struct builder *builder, struct topic_sum *sum, const struct kafka_group *group)
{
    if (group != NULL) {
        sum->has_several_groups |= sum->row.group != NULL && sum->row.group != group;
        sum->row.group = group;
        get_client(builder, sum->row.key.client, CONSUMER)->has_group_topic |= sum->row.key.topic != NULL;
    }
}

static void merge_activity(struct kafka_activity *sum, wmem_allocator_t *scope, const struct kafka_activity *part)
{
    kafka_setting_merge(&sum->acks, part->acks);
    kafka_setting_merge(&sum->is_idempotent, part->is_idempotent);
    kafka_setting_merge(&sum->is_transactional, part->is_transactional);
    kafka_setting_merge(&sum->reads_committed, part->reads_committed);
    kafka_setting_merge(&sum->min_bytes, part->min_bytes);
    kafka_setting_merge(&sum->max_wait, part->max_wait);
    kafka_occurrences_merge(&sum->lookups, &part->lookups);
    kafka_occurrences_merge(&sum->requests, &part->requests);
    kafka_occurrences_merge(&sum->commits, &part->commits);
    kafka_occurrences_merge(&sum->held, &part->held);
    kafka_histogram_merge(&sum->ages, scope, &part->ages);
    kafka_histogram_merge(&sum->response_times, scope, &part->response_times);
    sum->single_commits += part->single_commits;
    sum->responses += part->responses;
    sum->filled += part->filled;
    sum->has_advanced |= part->has_advanced;
    sum->lacks_records |= part->lacks_records;
}

/* Adds a client's requests for a topic to its producer or consumer row. Skips Metadata requests and replication. */
static void add_requests(const struct builder *builder, const struct kafka_metered_topic *part)
{
    struct kafka_row_key key = kafka_meter_resolve(builder->meter, part->key);
    enum role role = key.api_key == KAFKA_API_PRODUCE ? PRODUCER : CONSUMER;

    if (key.client == NULL || key.api_key == KAFKA_API_METADATA || part->is_replication ||
        kafka_is_replica_key(part->key)) {
        return;
    }
    (void)kafka_rows_get(&builder->used, (struct kafka_row_key){.client = key.client, .topic = key.topic});
    /* Attribute a transactional commit to the member's client instead of the producer that sent it. */
    if (key.member != NULL && key.member->client != NULL) {
        key.client = key.member->client;
    }
    struct topic_sum *sum = get_sum(builder, key, role, part->key.topic);
    struct client_sum *client = get_client(builder, key.client, role);
    merge_activity(&sum->row.activity, builder->sums.scope, &part->activity);
    add_group(builder, sum, key.group);
    client->is_active = true;
    client->lacks_records |= key.topic == NULL && part->activity.lacks_records;
    client->lacks_requests |= part->activity.lacks_requests;
    client->has_unnamed_fetch |= part->activity.requests.count > 0 && (key.topic == NULL || key.topic->ref.is_id);
}

/* Adds a partition's record counts to the producer or consumer row of its client and topic, if there is one. */
static void add_partition(const struct builder *builder, const struct kafka_partition_row *part)
{
    if (part->is_commit || part->is_replication) {
        return;
    }
    struct topic_sum *sum = find_sum(builder, part->key, part->origin == KAFKA_SET_PRODUCE ? PRODUCER : CONSUMER);
    if (sum == NULL) {
        return;
    }
    kafka_totals_merge(&sum->row.totals, builder->meter->history, &part->totals);
    sum->row.top_records = MAX(sum->row.top_records, kafka_totals_records(&part->totals));
    sum->row.used++;
    sum->row.redelivered += part->reading.redelivered;
    kafka_add_known(&sum->row.skipped, part->reading.skipped);
    sum->row.may_have_skipped |= part->reading.may_have_skipped;
    sum->is_shared |= part->reading.is_concurrent && part->origin == KAFKA_SET_FETCH;
    sum->has_reconnected |= part->reading.connections[1] != NULL;
    KAFKA_FOR_EACH (const struct kafka_group, group, part->has_offsets ? part->groups : NULL) {
        add_group(builder, sum, group);
    }
}

static wmem_array_t *assignment_of(const struct kafka_member *member)
{
    return member->is_active ? member->assignment : member->last_assignment;
}

static struct membership *get_membership(const struct builder *builder, const struct kafka_client *client,
                                         const struct kafka_group *group)
{
    return kafka_rows_get(&builder->memberships, (struct kafka_row_key){.client = client, .group = group});
}

static void count_member(const struct builder *builder, const struct kafka_metered_member *row)
{
    const struct kafka_member *member = row->key.member;
    struct membership *membership = get_membership(builder, member->client, member->group);
    struct client_sum *client = get_client(builder, member->client, CONSUMER);
    struct kafka_group_row *group = kafka_rows_get(&builder->groups, (struct kafka_row_key){.group = member->group});
    const struct kafka_member *latest = membership->latest;
    const struct kafka_tcp_connections *tcp = builder->meter->history->tcp;

    client->is_active = true;
    client->members++;
    if (latest == NULL || member->is_active > latest->is_active ||
        (member->is_active == latest->is_active && member->answered.frame > latest->answered.frame)) {
        membership->latest = member;
    }
    if (member->answered.frame >= group->answered_frame) {
        group->answered_frame = member->answered.frame;
        group->has_left = member->is_gone && member->group->active.length == 0;
    }
    if (!member->is_active || kafka_group_is_shared(member->group)) {
        return;
    }
    bool is_idle = member->assignment != NULL && kafka_list_count(member->assignment) == 0;
    group->members++;
    group->idle += is_idle;
    group->committing += row->commit_frame > member->group->changed.frame && !is_idle;
    group->stable = kafka_time_between(
        member->group->changed.frame != 0 ? &member->group->changed.time : &tcp->first_time, &tcp->last_time);
    if (group->fullest == NULL || kafka_list_count(member->assignment) > kafka_list_count(group->fullest->assignment)) {
        group->fullest = member;
    }
}

static struct topic_sum *get_member_sum(const struct builder *builder, const struct kafka_member *member,
                                        const struct kafka_topic *topic)
{
    const struct kafka_row_key key = {.client = member->client, .topic = topic};
    struct topic_sum *sum = get_sum(builder, kafka_meter_resolve(builder->meter, key), CONSUMER, topic);

    add_group(builder, sum, member->group);
    return sum;
}

/* Assigns a partition to `sum` as of `frame`, unless another consumer had it then or later. Returns its owner. */
static struct owner *set_owner(const struct builder *builder, struct topic_sum *sum, const struct kafka_group *group,
                               int32_t partition, uint32_t frame)
{
    struct owner *owner =
        kafka_rows_get(&builder->owners, (struct kafka_row_key){.client = group == NULL ? sum->row.key.client : NULL,
                                                                .group = group,
                                                                .topic = sum->row.key.topic,
                                                                .partition = partition});

    if (owner->sum == NULL || frame > owner->frame) {
        if (owner->sum != sum) {
            owner->fetch_lag = -1;
        }
        owner->sum = sum;
        owner->frame = frame;
    }
    return owner;
}

/* Adds a member's topics and partitions to its client. A former member counts only if it is the client's latest. */
static void add_assignment(const struct builder *builder, const struct kafka_member *member)
{
    struct membership *membership = get_membership(builder, member->client, member->group);
    wmem_array_t *assignment = assignment_of(member);

    if (!member->is_active && member != membership->latest) {
        return;
    }
    membership->lacks_assignment |= assignment == NULL;
    KAFKA_FOR_EACH (const struct kafka_topic, topic, member->subscription) {
        (void)get_member_sum(builder, member, topic);
    }
    for (uint32_t i = 0; i < kafka_list_count(assignment); i++) {
        const struct kafka_assigned *assigned = wmem_array_index(assignment, i);
        membership->lacks_assignment |= assigned->is_task;
        if (assigned->is_task) {
            continue;
        }
        struct topic_sum *sum = get_member_sum(
            builder, member, kafka_topic_intern(builder->meter->history->model->topics, &assigned->ref.topic));
        struct kafka_row_key key = sum->row.key;
        key.partition = assigned->ref.partition;
        sum->row.assigned = MAX(sum->row.assigned, 0) + (kafka_rows_find(&builder->assigned, key) == NULL);
        (void)kafka_rows_get(&builder->assigned, key);
        (void)set_owner(builder, sum, member->group, key.partition,
                        member->is_active ? UINT32_MAX : member->answered.frame);
    }
}

static void add_members(const struct builder *builder)
{
    /* Skip members that are known only from commits, because their client is unknown. */
    KAFKA_FOR_EACH (const struct kafka_metered_member, row, builder->meter->members.list) {
        if (row->key.member->client != NULL) {
            count_member(builder, row);
        }
    }
    KAFKA_FOR_EACH (const struct kafka_metered_member, row, builder->meter->members.list) {
        if (row->key.member->client != NULL) {
            add_assignment(builder, row->key.member);
        }
    }
    KAFKA_FOR_EACH (const struct membership, membership, builder->memberships.list) {
        if (!get_client(builder, membership->key.client, CONSUMER)->has_named_row) {
            (void)get_member_sum(builder, membership->latest, NULL);
        }
    }
}

/*
 * Adds the Metadata requests for a topic. If the client did not otherwise use the topic, creates an idle row for each
 * of its roles, or for both if it has shown none.
 */
static void add_lookups(const struct builder *builder, const struct kafka_metered_topic *part)
{
    static const enum role roles[] = {PRODUCER, CONSUMER};
    const struct kafka_row_key key = kafka_meter_resolve(builder->meter, part->key);
    const struct kafka_metered_client *client =
        kafka_rows_find(&builder->meter->clients, (struct kafka_row_key){.client = key.client});
    bool is_used =
        kafka_rows_find(&builder->used, (struct kafka_row_key){.client = key.client, .topic = key.topic}) != NULL ||
        find_sum(builder, key, CONSUMER) != NULL;
    bool is_producer = get_client(builder, key.client, PRODUCER)->is_active || client->has_producer_id;
    bool has_roles[] = {is_producer, get_client(builder, key.client, CONSUMER)->is_active ||
                                         (!is_producer && key.client->groups != NULL)};

    for (size_t i = 0; i < G_N_ELEMENTS(roles); i++) {
        struct topic_sum *sum = find_sum(builder, key, roles[i]);
        if (!is_used && (has_roles[i] || !has_roles[1 - i])) {
            sum = get_sum(builder, key, roles[i], key.topic);
            sum->row.is_idle = true;
        }
        if (sum != NULL) {
            kafka_occurrences_merge(&sum->row.activity.lookups, &part->activity.lookups);
            sum->row.activity.has_created |= part->activity.has_created;
        }
    }
}

/* Sets a consumer's group. Without evidence, uses the client's only group, unless it is known to read other topics. */
static void choose_group(const struct builder *builder, struct topic_sum *sum)
{
    struct kafka_topic_row *row = &sum->row;
    struct client_sum *client = get_client(builder, row->key.client, CONSUMER);
    bool is_unnamed = row->key.topic == NULL || row->key.topic->ref.is_id;

    if (sum->has_several_groups) {
        row->group = NULL;
        row->is_group_unknown = true;
    } else if (row->group == NULL && (is_unnamed || !client->has_group_topic)) {
        row->group = kafka_client_group(row->key.client);
        row->is_group_unknown = row->group == NULL && row->key.client->groups != NULL;
    }
    client->has_stray_commit |= row->activity.commits.count > 0 && row->activity.requests.count == 0;
}

/*
 * Makes the consumer that fetched or committed a partition its owner, unless another one had it later. Each partition
 * has one owner per group, so that its lag counts once.
 */
static void own_partition(const struct builder *builder, const struct kafka_partition_row *part)
{
    bool is_share = part->origin == KAFKA_SET_SHARE_FETCH;
    bool is_consumer = (part->origin == KAFKA_SET_FETCH || is_share) && !part->is_replication;

    if (!is_consumer || part->is_covered) {
        return;
    }
    struct topic_sum *sum = find_sum(builder, part->key, CONSUMER);
    if (sum == NULL) {
        return;
    }
    struct owner *owner = set_owner(builder, sum, sum->row.group, part->key.partition, part->reading.frame);
    if (is_share) {
        return;
    }
    owner->records += kafka_totals_records(&part->totals);
    owner->is_fetched |= !part->is_commit;
    if (owner->sum == sum) {
        owner->fetch_lag = part->reading.fetch_lag;
    }
}

/* Returns whether the partition was revoked from its last known owner, so that later commits are not captured. */
static bool is_revoked(const struct builder *builder, const struct owner *owner)
{
    const struct kafka_topic_row *row = &owner->sum->row;
    const struct membership *membership =
        kafka_rows_find(&builder->memberships, (struct kafka_row_key){.client = row->key.client, .group = row->group});
    const struct client_sum *client = get_client(builder, row->key.client, CONSUMER);
    struct kafka_row_key key = row->key;

    if (membership == NULL || membership->lacks_assignment) {
        return false;
    }
    /* Of several former members, only the last has its partitions listed. */
    bool has_several_former_members = !membership->latest->is_active && client->members != 1;
    /* A topic ID that was never linked to its name has a separate row. */
    bool may_be_assigned_by_id = row->assigned <= 0 && client->has_unnamed_fetch;
    if (has_several_former_members || may_be_assigned_by_id) {
        return false;
    }
    key.partition = owner->key.partition;
    return kafka_rows_find(&builder->assigned, key) == NULL;
}

static void add_lags(const struct builder *builder, const struct owner *owner)
{
    struct kafka_topic_row *row = &owner->sum->row;
    const struct kafka_lags lags = row->group != NULL && row->group == owner->key.group && !is_revoked(builder, owner)
                                       ? kafka_meter_find_lags(builder->meter, &builder->written, owner->key)
                                       : (struct kafka_lags){-1, -1, -1};
    const int64_t terms[] = {lags.first, lags.end, owner->fetch_lag};
    int64_t *sums[] = {&row->start_lag, &row->end_lag, &row->fetch_lag};

    for (size_t i = 0; i < G_N_ELEMENTS(terms); i++) {
        owner->sum->known_lags[i] += terms[i] >= 0;
        kafka_add_known(sums[i], MAX(terms[i], 0));
    }
    row->owned++;
    row->lag_unknown += lags.end < 0;
}

/*
 * Returns the latest partition count under a topic's name or ID. Returns -1 if it is unknown, or if several clusters
 * have the topic.
 */
static int64_t find_partition_count(const struct kafka_meter *meter, const struct kafka_topic *topic)
{
    const struct kafka_topic_forms forms = kafka_topic_forms(topic);
    struct kafka_partition_count latest = {-1, 0};

    for (unsigned i = 0; i < forms.count; i++) {
        const struct kafka_metered_log *log =
            kafka_rows_find(&meter->logs, (struct kafka_row_key){.topic = forms.all[i]});
        if (log != NULL && log->partition_count.frame > latest.frame) {
            latest = log->partition_count;
        }
    }
    bool is_mixed = kafka_clusters_are_several(meter->cluster) && kafka_topic_is_shared(topic, KAFKA_USE_LEADERS);
    return is_mixed ? -1 : latest.count;
}

/*
 * Sets a producer's failed, unanswered and retried records, or -1 if they are unknown. Outcomes need responses, which
 * acks=0 lacks. Retries need the sequence numbers of an idempotent producer.
 */
static void complete_producer(const struct builder *builder, struct kafka_topic_row *row)
{
    const struct kafka_activity *activity = &row->activity;
    const struct kafka_metered_client *client =
        kafka_rows_find(&builder->meter->clients, (struct kafka_row_key){.client = row->key.client});
    bool lacks_acks = activity->acks.is_known && activity->acks.lowest == 0 && activity->acks.highest == 0;
    bool has_outcomes = row->records >= 0 && !lacks_acks;
    bool has_sequences = row->records >= 0 && activity->is_idempotent.lowest != 0;

    row->failed = has_outcomes ? row->totals.records[KAFKA_STATUS_FAILED] : -1;
    row->unanswered = has_outcomes ? row->totals.records[KAFKA_STATUS_UNACKNOWLEDGED] : -1;
    row->retried = has_sequences ? row->totals.retried : -1;
    /* Report the outcomes as unknown if the client got no response at all: the capture may have only one direction. */
    if (row->unanswered > 0 && client != NULL && client->row.responses == 0) {
        row->records = row->failed = -1;
    }
}

/* Returns whether a row's topic is unknown, or known only by its ID. */
static bool is_unnamed(const struct kafka_topic_row *row)
{
    return row->key.topic == NULL || row->key.topic->ref.is_id;
}

/* Returns whether a consumer's fetches may be in the row of the topic's other form, or outside the capture. */
static bool may_fetch_elsewhere(const struct kafka_topic_row *row, const struct client_sum *client)
{
    return row->activity.requests.count == 0 && (client->has_unnamed_fetch || row->activity.has_advanced);
}

/* Returns whether a row may cover several consumers with one host and client ID. Each may receive every record. */
static bool may_be_several_consumers(const struct topic_sum *sum, const struct client_sum *client)
{
    if (sum->has_several_groups) {
        return true;
    }
    if (sum->is_shared && client->members <= 1) {
        return true;
    }
    return sum->row.group == NULL && sum->has_reconnected;
}

/* Returns whether a consumer's commits would appear in its row, so that a count of 0 means that there were none. */
static bool would_show_commits(const struct kafka_topic_row *row, const struct client_sum *client)
{
    if (row->group == NULL || row->group->type == KAFKA_GROUP_UNKNOWN || row->group->type == KAFKA_GROUP_SHARE) {
        return false;
    }
    bool may_commit_by_name = is_unnamed(row) && client->has_stray_commit;
    return !may_commit_by_name;
}

/* Sets a consumer's counts of records to -1 (unknown) if the capture may show only a part of them. */
static void complete_records(const struct builder *builder, struct topic_sum *sum, const struct client_sum *client)
{
    struct kafka_topic_row *row = &sum->row;
    bool may_have_fetched = row->activity.requests.count > 0 || may_fetch_elsewhere(row, client);

    if (may_have_fetched && row->used == 0 && row->activity.responses == 0) {
        row->records = -1;
    }
    bool are_repeats_ambiguous = row->redelivered > 0 && may_be_several_consumers(sum, client);
    if (row->records < 0 || are_repeats_ambiguous || kafka_meter_mixes(builder->meter, row->key.topic)) {
        row->redelivered = -1;
    }
    if (row->skipped == 0 && (row->records < 0 || row->may_have_skipped)) {
        row->skipped = -1;
    }
}

/* Sets a consumer's counts of fetches and commits, or -1 for those that are unknown. */
static void complete_requests(struct kafka_topic_row *row, const struct client_sum *client)
{
    const struct kafka_activity *activity = &row->activity;
    bool lacks_fetches = may_fetch_elsewhere(row, client) || client->lacks_requests;
    bool knows_commits = activity->commits.count > 0 || would_show_commits(row, client);

    row->fetches = lacks_fetches ? -1 : activity->requests.count;
    row->empty_fetches = row->fetches < 0 || row->records < 0 ? -1 : activity->responses - activity->filled;
    row->commits = knows_commits ? activity->commits.count : -1;
}

/* Sets the size of a consumer's group, and the number of partitions assigned to it or -1 if that is unknown. */
static void complete_membership(const struct builder *builder, struct kafka_topic_row *row,
                                const struct client_sum *client)
{
    const struct membership *membership =
        kafka_rows_find(&builder->memberships, (struct kafka_row_key){.client = row->key.client, .group = row->group});

    if (membership == NULL || membership->latest->answered.frame == 0 || kafka_group_is_shared(row->group)) {
        row->assigned = -1;
        return;
    }
    bool owns_other_topics = row->assigned < 0 && kafka_list_count(assignment_of(membership->latest)) > 0;
    /* One of those may be this topic, if the assignment and the row differ in using its name or its ID. */
    bool may_own_elsewhere = owns_other_topics && (is_unnamed(row) || client->has_unnamed_fetch);
    row->is_member = membership->latest->is_active;
    row->members = row->is_member ? membership->key.group->active.length : membership->latest->group_size;
    row->assigned = membership->lacks_assignment || may_own_elsewhere ? -1 : MAX(row->assigned, 0);
}

/*
 * Finishes a consumer's row, and sets the values that the capture does not show to -1. A lag is unknown if no partition
 * contributed to it, which `known_lags` counts.
 */
static void complete_consumer(const struct builder *builder, struct topic_sum *sum, const struct client_sum *client)
{
    struct kafka_topic_row *row = &sum->row;
    bool is_unfetched = row->used == 0 && row->activity.requests.count == 0;

    complete_records(builder, sum, client);
    complete_requests(row, client);
    /* Report the count as unknown, because the row for the topic's ID may include the same partitions. */
    if (row->owned > 0 && is_unfetched && !is_unnamed(row) && client->has_unnamed_fetch) {
        row->owned = -1;
    }
    if (sum->known_lags[0] == 0) {
        row->start_lag = -1;
    }
    if (sum->known_lags[1] == 0) {
        row->end_lag = -1;
    }
    if (sum->known_lags[2] == 0) {
        row->fetch_lag = -1;
    }
    complete_membership(builder, row, client);
}

/* Sorts by descending number of records, with idle rows last, and then by client and topic. */
static int compare_rows(const void *one, const void *other)
{
    const struct kafka_topic_row *a = *(const struct kafka_topic_row *const *)one;
    const struct kafka_topic_row *b = *(const struct kafka_topic_row *const *)other;
    int64_t a_records = kafka_totals_all_records(&a->totals);
    int64_t b_records = kafka_totals_all_records(&b->totals);
    int order = (a_records < b_records) - (a_records > b_records);

    if (order == 0) {
        order = (int)a->is_idle - (int)b->is_idle;
    }
    if (order == 0) {
        order = kafka_names_compare(a->key.client->id, b->key.client->id);
    }
    if (order == 0) {
        order = kafka_names_compare(a->key.client->address, b->key.client->address);
    }
    if (order == 0) {
        order = kafka_names_compare(a->key.topic != NULL ? a->key.topic->text : NULL,
                                    b->key.topic != NULL ? b->key.topic->text : NULL);
    }
    return order;
}

static wmem_array_t *list_rows(const struct builder *builder, enum role role)
{
    wmem_array_t *rows = wmem_array_new(builder->sums.scope, sizeof(void *));

    KAFKA_FOR_EACH (struct topic_sum, sum, builder->sums.list) {
        struct kafka_topic_row *row = &sum->row;
        const struct client_sum *client = get_client(builder, row->key.client, role);
        if (row->key.role != (int16_t)role || (row->key.topic == NULL && client->has_named_row && row->used == 0)) {
            continue;
        }
        row->activity.lacks_records |=
            client->lacks_records || row->totals.is_incomplete || row->totals.records[KAFKA_STATUS_UNKNOWN] > 0;
        row->records = row->activity.lacks_records ? -1 : kafka_totals_records(&row->totals);
        row->partitions = find_partition_count(builder->meter, row->key.topic);
        if (role == CONSUMER) {
            complete_consumer(builder, sum, client);
        } else {
            complete_producer(builder, row);
        }
        wmem_array_append(rows, (const void *)&row, 1);
    }
    wmem_array_sort(rows, compare_rows);
    return rows;
}

static wmem_array_t *list_subscriptions(const struct builder *builder, wmem_array_t *consumers)
{
    const struct kafka_rows rows = kafka_rows_new(builder->sums.scope, sizeof(struct kafka_subscription_row));
    const struct kafka_rows topics = kafka_rows_new(builder->sums.scope, sizeof(struct kafka_subscription_row));

    KAFKA_FOR_EACH (const struct kafka_written_end, end, builder->written.list) {
        struct kafka_subscription_row *topic = kafka_rows_get(&topics, (struct kafka_row_key){.topic = end->key.topic});
        topic->written++;
    }
    KAFKA_FOR_EACH (const struct owner, owner, builder->owners.list) {
        struct kafka_row_key key = owner->key;
        key.partition = 0;
        struct kafka_subscription_row *row = kafka_rows_get(&rows, key);
        const struct kafka_subscription_row *topic =
            kafka_rows_get(&topics, (struct kafka_row_key){.topic = key.topic});
        row->written = kafka_topic_is_shared(key.topic, KAFKA_USE_LEADERS) ? -1 : topic->written;
        row->read +=
            kafka_rows_find(&builder->written,
                            (struct kafka_row_key){.topic = key.topic, .partition = owner->key.partition}) != NULL;
        row->partitions += owner->is_fetched;
        row->fetch_lag = kafka_add64(row->fetch_lag, MAX(owner->fetch_lag, 0));
        if (owner->records > row->top_records) {
            row->top_partition = owner->key.partition;
            row->top_records = owner->records;
            row->top_fetch_lag = MAX(owner->fetch_lag, 0);
        }
    }
    KAFKA_FOR_EACH (const struct kafka_topic_row, consumer, consumers) {
        struct kafka_subscription_row *row = kafka_rows_get(
            &rows, (struct kafka_row_key){.client = consumer->group == NULL ? consumer->key.client : NULL,
                                          .group = consumer->group,
                                          .topic = consumer->key.topic});
        row->commits += consumer->activity.commits.count;
        row->single_commits += consumer->activity.single_commits;
        kafka_add_known(&row->records, consumer->records);
    }
    return rows.list;
}

const struct kafka_measurements *kafka_meter_read(const struct kafka_meter *meter, wmem_allocator_t *scope)
{
    struct kafka_measurements *result = wmem_new(scope, struct kafka_measurements);
    const struct builder builder = {
        meter,
        .written = kafka_rows_new(scope, sizeof(struct kafka_written_end)),
        .sums = kafka_rows_new(scope, sizeof(struct topic_sum)),
        .clients = kafka_rows_new(scope, sizeof(struct client_sum)),
        .memberships = kafka_rows_new(scope, sizeof(struct membership)),
        .owners = kafka_rows_new(scope, sizeof(struct owner)),
        .assigned = kafka_rows_new(scope, sizeof(struct kafka_row_key)),
        .used = kafka_rows_new(scope, sizeof(struct kafka_row_key)),
        .groups = kafka_rows_new(scope, sizeof(struct kafka_group_row)),
    };
    wmem_array_t *partitions = kafka_meter_read_partitions(meter, &builder.written);

    KAFKA_FOR_EACH (const struct kafka_metered_topic, part, meter->topics.list) {
        add_requests(&builder, part);
    }
    KAFKA_FOR_EACH (const struct kafka_partition_row, part, partitions) {
        add_partition(&builder, part);
    }
    add_members(&builder);
    KAFKA_FOR_EACH (const struct kafka_metered_topic, part, meter->topics.list) {
        if (part->key.api_key == KAFKA_API_METADATA) {
            add_lookups(&builder, part);
        }
    }
    KAFKA_FOR_EACH (struct topic_sum, sum, builder.sums.list) {
        if (sum->row.key.role == CONSUMER) {
            choose_group(&builder, sum);
        }
    }
    KAFKA_FOR_EACH (const struct kafka_partition_row, part, partitions) {
        own_partition(&builder, part);
    }
    KAFKA_FOR_EACH (const struct owner, owner, builder.owners.list) {
        add_lags(&builder, owner);
    }
    *result = (struct kafka_measurements){
        .partitions = partitions,
        .producers = list_rows(&builder, PRODUCER),
        .consumers = list_rows(&builder, CONSUMER),
        .clients = meter->clients.list,
        .groups = builder.groups.list,
        .unmatched = meter->unmatched,
        .last_time = meter->now.time,
    };
    result->subscriptions = list_subscriptions(&builder, result->consumers);
    return result;
}

int64_t kafka_top_share(const struct kafka_topic_row *row)
{
    int64_t share = row->records > 0 ? (int64_t)(100.0 * (double)row->top_records / (double)row->records + 0.5) : -1;

    return row->top_records < row->records ? MIN(share, 99) : share;
}
