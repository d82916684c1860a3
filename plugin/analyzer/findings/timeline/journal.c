/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores the model's events for the timeline, and describes them with the names known at report time. It also infers
 * events from the traffic. A coordinator has moved if another broker starts to serve the same client and group. Leader
 * changes that Metadata does not show are inferred in the same way. A lost broker is back when it fetches as a follower
 * for the first time, or after MIN_FOLLOWER_PAUSE. Events that may mix up several clusters are omitted.
 */
#include "analyzer/findings/detector.h"

#include "analyzer/findings/timeline/partition_changes.h"
#include "analyzer/findings/timeline/timeline.h"
#include "history/close.h"
#include "history/group/rebalances.h"
#include "history/produce/transaction.h"
#include "model/clusters.h"
#include "model/partitions.h"

/* A pause this long is an interruption, because an idle follower fetches every 500 ms (replica.fetch.wait.max.ms). */
#define MIN_FOLLOWER_PAUSE (5000 * KAFKA_MILLISECOND)

/* A stored event. Members that do not apply to it are zero. */
struct entry {
    struct kafka_event event;
    struct kafka_leadership before;
    struct kafka_leadership after;
    const struct kafka_member *evicted;         /* before this rebalance */
    const struct kafka_broker_peer *old_broker; /* if set, event.connection leads to the new one */
};

struct group {
    const struct kafka_member *evicted;     /* since the latest rebalance */
    const struct kafka_member_event *leave; /* the first one since the latest rebalance */
};

/* A follower's first Fetch request after a pause. */
struct resumption {
    struct kafka_broker_id node;
    struct kafka_frame_time at;
};

struct journal {
    wmem_allocator_t *scope;
    wmem_array_t *entries;
    wmem_array_t *resumptions;
    struct kafka_lru *followers; /* broker → struct kafka_frame_time of its latest Fetch request */
    struct kafka_lru *groups;
    /* A group or partition, with or without a client → the struct kafka_broker_peer * that last served it. */
    struct kafka_lru *servers;
    struct kafka_lru *transactions; /* struct kafka_transaction → the struct kafka_client * that started it */
};

static void *create(struct kafka_history *history)
{
    struct journal *journal = wmem_new0(history->scope, struct journal);

    journal->scope = history->scope;
    journal->followers = kafka_lru_new_window(history, sizeof(struct kafka_frame_time), KAFKA_LRU_LIMIT);
    journal->groups = kafka_lru_new(history, sizeof(struct group), KAFKA_LRU_LIMIT);
    journal->servers = kafka_lru_new_window(history, sizeof(struct kafka_broker_peer *), KAFKA_LRU_LIMIT);
    journal->transactions = kafka_lru_new_totals(history->scope, sizeof(struct kafka_client *));
    return journal;
}

static void add_entry(struct journal *journal, const struct entry *entry)
{
    kafka_list_add(&journal->entries, journal->scope, entry, sizeof *entry);
}

static struct group *get_group(const struct journal *journal, const struct kafka_group *group)
{
    return kafka_lru_get(journal->groups, &(struct kafka_key){.group = group});
}

/* Stores the broker that now serves the key. Returns the previous one, or NULL if there was none or it is the same. */
static const struct kafka_broker_peer *replace_server(const struct journal *journal, const struct kafka_key *key,
                                                      const struct kafka_broker_peer *now)
{
    const struct kafka_broker_peer **last = (const struct kafka_broker_peer **)kafka_lru_get(journal->servers, key);
    const struct kafka_broker_peer *before = *last;

    *last = now;
    return before != NULL && !kafka_peers_equal(before, now) ? before : NULL;
}

/* Records a move when the first client switches brokers. Tracks each client, as listeners or clusters may differ. */
static void track_server(struct journal *journal, const struct kafka_key *key, const struct kafka_event *served)
{
    /* Ignore a connection that the client closed, because a broker that was frozen still answers old requests. */
    if (kafka_tcp_close_info(served->connection).by_client) {
        return;
    }
    const struct kafka_broker_peer *now = &served->connection->broker;
    const struct kafka_broker_peer *before = replace_server(journal, key, now);
    const struct kafka_key subject = {.group = key->group, .partition = key->partition};

    if (before == NULL) {
        return;
    }
    bool is_first = kafka_lru_find(journal->servers, &subject) == NULL;
    if (replace_server(journal, &subject, now) != NULL || is_first) {
        const struct kafka_event move = {
            .at = served->at, .partition = key->partition, .group = key->group, .connection = served->connection};
        add_entry(journal, &(struct entry){move, .old_broker = before});
    }
}

static void track_coordinator(struct journal *journal, const struct kafka_event *accepted)
{
    track_server(journal, &(struct kafka_key){.group = accepted->group, .client = accepted->sender->client}, accepted);
}

/* Infers leader changes from the traffic. The model misses them if no captured Metadata named the old leader. */
static void track_leader(struct journal *journal, const struct kafka_event *served)
{
    const struct kafka_key key = {
        .partition = served->partition, .client = served->sender->client, .api_key = served->exchange->api_key};
    const struct kafka_leadership *known = kafka_partition_leadership(served->partition);

    if (known->leader == KAFKA_LEADER_UNKNOWN) {
        track_server(journal, &key, served);
    } else if (kafka_lru_find(journal->servers, &key) != NULL) {
        if (known->leader_frame == 0) {
            track_server(journal, &key, served);
        }
        kafka_lru_remove(journal->servers, kafka_lru_find(journal->servers, &key));
    }
}

/* Remembers a leave, and adds its entry at the next join. No rebalance is seen when the only captured member leaves. */
static void track_request(struct journal *journal, const struct kafka_event *event)
{
    struct group *group = get_group(journal, event->group);

    if (event->request->is_leave) {
        if (group->leave == NULL) {
            group->leave = event->request;
        }
    } else if (group->leave != NULL && kafka_rebalances_pending(event->group) == event->request &&
               group->leave->at.frame < event->request->at.frame) {
        add_entry(journal,
                  &(struct entry){.event = {KAFKA_EVENT_MEMBER_LEFT, .group = event->group, .request = group->leave}});
        group->leave = NULL;
    }
}

static void add_rebalance(struct journal *journal, const struct kafka_event *event)
{
    struct group *group = get_group(journal, event->group);
    struct entry entry = {*event, .evicted = group->evicted};

    entry.event.at = event->group->changed.frame != 0 ? event->group->changed : event->at;
    add_entry(journal, &entry);
    *group = (struct group){0};
}

static void on_event(void *state, const struct kafka_event *event)
{
    struct entry entry = {.event = *event};

    switch (event->kind) {
    case KAFKA_EVENT_LEADER_CHANGED:
    case KAFKA_EVENT_ISR_CHANGED:
        entry.before = *event->previous;
        entry.after = *kafka_partition_leadership(event->partition);
        add_entry(state, &entry);
        break;
    case KAFKA_EVENT_BROKER_LISTED:
    case KAFKA_EVENT_BROKER_UNLISTED:
        add_entry(state, &entry);
        break;
    case KAFKA_EVENT_MEMBER_EVICTED:
        get_group(state, event->group)->evicted = event->member;
        break;
    case KAFKA_EVENT_REBALANCE_COMPLETED:
        add_rebalance(state, event);
        break;
    case KAFKA_EVENT_MEMBER_JOINED:
    case KAFKA_EVENT_MEMBER_LEFT:
        track_request(state, event);
        break;
    case KAFKA_EVENT_WRITE_ACKNOWLEDGED:
        track_leader(state, event);
        break;
    case KAFKA_EVENT_OFFSET_COMMITTED:
        if (event->exchange->api_key == KAFKA_API_OFFSET_COMMIT) {
            track_coordinator(state, event);
        }
        break;
    default:
        break;
    }
}

/* Records when a follower starts or resumes fetching. This shows a restart long before clients refresh metadata. */
static void track_follower(struct journal *journal, struct kafka_broker_id node, const struct kafka_frame_time *now)
{
    struct kafka_frame_time *last =
        kafka_lru_get(journal->followers, &(struct kafka_key){.name = node.cluster, .number = node.id});

    if (last->frame == 0 || kafka_time_between(&last->time, &now->time) >= MIN_FOLLOWER_PAUSE) {
        kafka_list_add(&journal->resumptions, journal->scope, &(struct resumption){node, *now},
                       sizeof(struct resumption));
    }
    *last = *now;
}

/*
 * Collects what the timeline infers from messages: which broker coordinates a member, when a follower (a replica ID of
 * 0 or more) fetches, and which client first used each transaction.
 */
static void on_message(void *state, const struct kafka_decoded *message)
{
    struct journal *journal = state;
    const struct kafka_member *member = message->sender->member;
    wmem_array_t *transactions = message->exchange->state != NULL ? message->exchange->state->transactions.all : NULL;

    /* A response that renews a member's session comes from its coordinator. */
    if (!message->info.is_request && member != NULL && member->answered.frame == message->info.at.frame) {
        track_coordinator(journal, &(struct kafka_event){.at = message->info.at,
                                                         .group = member->group,
                                                         .sender = message->sender,
                                                         .connection = message->connection});
    }
    if (message->info.is_request && message->info.api_key == KAFKA_API_FETCH &&
        kafka_contents(message)->fetch.replica >= 0) {
        const struct kafka_broker_id node = {
            kafka_cluster_to_show(message->history->model, message->connection->broker.known.node.cluster),
            kafka_contents(message)->fetch.replica};
        track_follower(journal, node, &message->info.at);
    }
    for (uint32_t i = 0; i < kafka_list_count(transactions); i++) {
        const struct kafka_key key = {.object = *(struct kafka_transaction **)wmem_array_index(transactions, i)};
        const struct kafka_client **client = (const struct kafka_client **)kafka_lru_get(journal->transactions, &key);
        if (*client == NULL) {
            *client = message->sender->client;
        }
    }
}

/* Tracks the serving broker as the leader, unless the consumer has a rack and so may use a follower (KIP-392). */
static void on_set(void *state, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    if (set->origin == KAFKA_SET_FETCH && set->error == 0 && !set->is_replication &&
        message->sender->client->rack == NULL) {
        track_leader(state, &(struct kafka_event){.at = message->info.at,
                                                  .partition = set->partition,
                                                  .sender = message->sender,
                                                  .connection = message->connection,
                                                  .exchange = message->exchange});
    }
}

static void list_listing(struct kafka_finding_report *report, const struct kafka_event *change)
{
    bool is_back = change->kind == KAFKA_EVENT_BROKER_LISTED;
    struct kafka_timeline_event *event =
        kafka_timeline_add(report, is_back ? KAFKA_TIMELINE_BROKER_BACK : KAFKA_TIMELINE_BROKER_LOST, &change->at,
                           "broker %d at %s %s Metadata", change->listing->id, change->listing->address,
                           is_back ? "appeared in" : "disappeared from");

    event->broker = change->listing->id;
    event->address = change->listing->address;
    event->cluster = change->listing->cluster_id;
}

/*
 * Adds a timeline event for a partition leader or, if the entry has a group, a coordinator that the traffic shows to
 * have moved. Skips it if the two brokers turned out to be the same, or to be in different clusters.
 */
static void list_move(struct kafka_finding_report *report, struct kafka_partition_changes *changes,
                      const struct entry *entry)
{
    const struct kafka_broker_peer *peer = &entry->event.connection->broker;
    const struct kafka_broker before = kafka_broker_of(report->history->model, entry->old_broker);
    const struct kafka_broker after = kafka_broker_of(report->history->model, peer);
    int32_t id = after.node.id;

    if (kafka_brokers_equal(&before, &after) || kafka_clusters_differ(before.node.cluster, after.node.cluster)) {
        return;
    }
    const char *from = kafka_describe_broker(report, entry->old_broker);
    const char *to = kafka_describe_broker(report, peer);
    const struct kafka_group *group = entry->event.group;
    struct kafka_timeline_event *event;
    if (group == NULL) {
        event = kafka_partition_changes_add_inferred(changes, &entry->event, from, to, id);
        event->identity = "leader";
    } else {
        event = kafka_timeline_add(report, KAFKA_TIMELINE_COORDINATOR_MOVED, &entry->event.at,
                                   "coordinator of group %s moved from %s to %s", group->id, from, to);
        event->identity = wmem_strdup_printf(report->scope, "coordinator %s", group->id);
    }
    event->group = group;
    event->broker = id;
    event->address = after.address;
    event->cluster = after.node.cluster;
    event->state = kafka_timeline_broker(report->scope, event);
}

static const char *describe_action(const struct kafka_member_event *request)
{
    if (request->is_removal) {
        return "removed a member";
    }
    return request->is_leave ? "left" : "joined or rejoined";
}

static bool has_informative_reason(const struct kafka_member_event *request)
{
    if (request->reason == NULL || *request->reason == '\0') {
        return false;
    }
    /* With this reason, the client merely repeats its first join with the assigned member ID (KIP-394). */
    return !g_str_has_prefix(request->reason, "need to re-join with");
}

/*
 * Describes a join or leave, such as "billing at 10.0.0.5 left". Adds the client's reason if it is informative, unless
 * the report omits contents, because a reason may quote records.
 */
static const char *describe_cause(const struct kafka_finding_report *report, const struct kafka_member_event *cause)
{
    const char *client = kafka_describe_client(report, cause->identity->client);
    const char *action = describe_action(cause);

    if (!report->omits_contents && has_informative_reason(cause)) {
        return wmem_strdup_printf(report->scope, "%s %s (\"%s\")", client, action, cause->reason);
    }
    return wmem_strdup_printf(report->scope, "%s %s", client, action);
}

static void list_rebalance(struct kafka_finding_report *report, const struct entry *entry)
{
    const struct kafka_member_event *cause = entry->event.rebalance.cause;
    const struct kafka_client *client = cause != NULL ? cause->identity->client : NULL;
    const char *text = cause != NULL ? describe_cause(report, cause) : "the cause was not seen";

    if (entry->evicted != NULL && (cause == NULL || (!cause->is_leave && client == entry->evicted->client))) {
        client = entry->evicted->client;
        text = wmem_strdup_printf(report->scope, "%s had been evicted", kafka_describe_client(report, client));
    }
    struct kafka_timeline_event *event = kafka_timeline_add(
        report, KAFKA_TIMELINE_REBALANCE, &entry->event.at, "group %s reached %s %" PRId64 ": %s",
        entry->event.group->id, entry->event.group->type == KAFKA_GROUP_CLASSIC ? "generation" : "epoch",
        entry->event.rebalance.epoch, text);
    event->group = entry->event.group;
    event->client = client;
    event->duration = entry->event.rebalance.duration;
    event->identity =
        wmem_strdup_printf(report->scope, "rebalance %s %" PRId64, event->group->id, entry->event.rebalance.epoch);
    event->state = "completed";
}

static struct kafka_timeline_event *list_request(struct kafka_finding_report *report, const struct kafka_group *group,
                                                 const struct kafka_member_event *request, bool has_others)
{
    struct kafka_timeline_event *event =
        kafka_timeline_add(report, has_others ? KAFKA_TIMELINE_REBALANCE : KAFKA_TIMELINE_MEMBER_LEFT, &request->at,
                           "group %s: %s; %s", group->id, describe_cause(report, request),
                           has_others ? "the end of the rebalance was not seen" : "no remaining member was seen");

    event->group = group;
    event->client = request->identity->client;
    event->identity = wmem_strdup_printf(report->scope, "member %s %s %s", group->id,
                                         event->client->id != NULL ? event->client->id : "-",
                                         event->client->address != NULL ? event->client->address : "-");
    event->state = has_others ? "rebalancing" : "left";
    return event;
}

/*
 * Adds a timeline event for a transaction that was aborted, or whose abort request failed or went unanswered. Ignores
 * transactions that are open, commit, or have an unknown outcome.
 */
static void list_abort(struct kafka_finding_report *report, const struct kafka_transaction *transaction,
                       const struct kafka_client *client)
{
    if (!kafka_transaction_has_ended(transaction) || kafka_transaction_commits(transaction) ||
        transaction->is_outcome_unknown) {
        return;
    }
    bool is_complete = kafka_transaction_is_complete(transaction);
    const char *state;
    const char *outcome;
    if (is_complete) {
        state = "aborted";
        outcome = "was aborted";
    } else if (transaction->is_rejected) {
        state = "rejected";
        outcome = "was not aborted, because the request failed";
    } else {
        state = "unanswered";
        outcome = "has an abort request whose response was not seen";
    }
    const struct kafka_frame_time end = {transaction->end_frame, transaction->end_time};
    struct kafka_timeline_event *event = kafka_timeline_add(report, KAFKA_TIMELINE_TRANSACTION_ABORTED, &end,
                                                            "transaction of %s %s", transaction->history->id, outcome);
    event->identity = wmem_strdup_printf(report->scope, "transaction %s", transaction->history->id);
    event->state = state;
    event->client = client;
    event->is_unfinished = !is_complete;
    if (!transaction->is_partial && !nstime_is_unset(&transaction->duration)) {
        event->duration = kafka_time_between(&(nstime_t){0}, &transaction->duration);
    }
}

/*
 * Returns whether an event may be false because several clusters use the name of its group or topic. The new state of a
 * reported change (`after`) has frame 0 if several clusters had named leaders by then.
 */
static bool mixes_clusters(const struct entry *entry)
{
    const struct kafka_partition *partition = entry->event.partition;

    if (partition == NULL) {
        return kafka_group_is_shared(entry->event.group);
    }
    if (kafka_topic_is_shared(partition->topic, KAFKA_USE_LEADERS)) {
        return true;
    }
    bool is_inferred = entry->old_broker != NULL;
    return is_inferred ? kafka_topic_is_shared(partition->topic, KAFKA_USE_OFFSETS) : entry->after.frame == 0;
}

static void list_events(const void *state, struct kafka_finding_report *report)
{
    const struct journal *journal = state;
    struct kafka_partition_changes *changes = kafka_partition_changes_new(report);

    for (uint32_t i = 0; i < kafka_list_count(journal->entries); i++) {
        const struct entry *entry = wmem_array_index(journal->entries, i);
        if (mixes_clusters(entry)) {
            report->omitted++;
        } else if (entry->after.is_disputed && entry->before.leader != entry->after.leader) {
            continue;
        } else if (entry->old_broker != NULL) {
            list_move(report, changes, entry);
        } else if (entry->event.kind == KAFKA_EVENT_LEADER_CHANGED) {
            kafka_partition_changes_add_leader(changes, &entry->event, &entry->before, &entry->after);
        } else if (entry->event.kind == KAFKA_EVENT_ISR_CHANGED) {
            kafka_partition_changes_add_isr(changes, &entry->event, &entry->before, &entry->after);
        } else if (entry->event.kind == KAFKA_EVENT_REBALANCE_COMPLETED) {
            list_rebalance(report, entry);
        } else if (entry->event.kind == KAFKA_EVENT_MEMBER_LEFT) {
            (void)list_request(report, entry->event.group, entry->event.request, false);
        } else {
            list_listing(report, &entry->event);
        }
    }
    kafka_partition_changes_finish(changes);
    for (uint32_t i = 0; i < kafka_list_count(journal->resumptions); i++) {
        const struct resumption *each = wmem_array_index(journal->resumptions, i);
        struct kafka_timeline_event *event = kafka_timeline_add(report, KAFKA_TIMELINE_BROKER_BACK, &each->at,
                                                                "broker %d resumed replication", each->node.id);
        event->broker = each->node.id;
        event->cluster = each->node.cluster;
        event->needs_loss = true;
    }
    for (const void *each = NULL; (each = kafka_lru_next(journal->groups, each)) != NULL;) {
        const struct kafka_group *group = kafka_lru_key(each)->group;
        const struct kafka_member_event *request = kafka_rebalances_pending(group);
        if (request != NULL && kafka_group_is_shared(group)) {
            report->omitted++;
        } else if (request != NULL) {
            list_request(report, group, request, !request->is_leave || group->active.length > 0)->is_unfinished = true;
        }
    }
    for (const void *each = NULL; (each = kafka_lru_next(journal->transactions, each)) != NULL;) {
        list_abort(report, kafka_lru_key(each)->object, *(const struct kafka_client *const *)each);
    }
}

const struct kafka_detector kafka_journal_detector = {
    .create = create,
    .on_event = on_event,
    .on_message = on_message,
    .on_set = on_set,
    .list_events = list_events,
};
