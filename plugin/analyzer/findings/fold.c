/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Folds findings in two steps. First, each finding gets at most one cause, from the first of `rules` that matches: the
 * two must have the rule's kinds, share what it requires, and be close in time (LEAD, SLACK). explains() has the
 * exceptions. An effect is listed under the root of its chain of causes. Second, unless the report keeps similar
 * findings, those with the same fault are merged if they are at most SLACK apart or are effects of the same cause.
 */
#include "analyzer/findings/fold.h"

#include <stdlib.h>
#include <string.h>

#include "containers/list.h"

/* An effect may begin this long after the last evidence of its cause. Also the maximum gap for merging findings. */
#define SLACK (10000 * KAFKA_MILLISECOND)

/* Replaces SLACK after an outage or a slow poll: a group needs up to a session timeout (45 s by default) to settle. */
#define RECOVERY (60000 * KAFKA_MILLISECOND)

/* An effect may begin this long before its cause, because a fault shows only in the next packet that it affects. */
#define LEAD         (2000 * KAFKA_MILLISECOND)
#define DELAYED_LEAD (30000 * KAFKA_MILLISECOND)

/* Only this many findings of a kind are tried as causes, to limit the run time. */
#define MAX_CAUSES 256

/* What an effect must share with its cause, besides the time. */
enum {
    TOPIC = 1, /* and the partition, if both have one */
    GROUP = 2,
    CLIENT = 4,
    BROKER = 8,
    OUTAGE = 16,     /* the effect is an error that a missing broker provokes */
    BLOCK = 32,      /* the effect's group waits where the cause blocks consumers */
    TIMEOUT = 64,    /* the effect is REQUEST_TIMED_OUT */
    HOST = 128,      /* the client's host */
    MISSING = 256,   /* one of them is UNKNOWN_TOPIC_OR_PARTITION */
    EARLIER = 512,   /* the cause began well before the effect */
    STALE = 1024,    /* the cause is the use of an old address, and the effect began with it */
    HARM = 2048,     /* the cause is an error by itself, or the effect is only a note */
    REJECTED = 4096, /* the effect is the broker's rejection of records, and the cause names their mistake */
    REPLACED = 8192, /* the cause is a new group that took over from another */
    /* These change how a rule applies: */
    REVERSED = 16384,  /* the cause follows the effect in kinds.h */
    DELAYED = 32768,   /* the cause shows only after a timeout, so the effect may be its first sign */
    NO_COMMIT = 65536, /* instead of the time: both show that the group does not commit */
};

_Static_assert(KAFKA_FINDING_KINDS <= 64, "sets of kinds have 64 bits");
#define KIND(name) (UINT64_C(1) << KAFKA_FINDING_##name)

#define COUNTED_HARM  (KIND(ACKED_RECORDS_LOST) | KIND(OFFSET_RESET) | KIND(RETRY_DUPLICATES))
#define BROKER_FAULTS (KIND(BROKER_DOWN) | KIND(BROKER_FROZEN))
#define PATH_FAULTS                                                                                                    \
    (KIND(MTU_BLACK_HOLE) | KIND(PACKET_LOSS) | KIND(NETWORK_DELAY) | KIND(ZERO_WINDOW) | KIND(SLOW_TRANSFER))
#define CONNECTION_FAULTS                                                                                              \
    (KIND(ADVERTISED_UNREACHABLE) | KIND(ADVERTISED_SHARED) | KIND(UNSUPPORTED_VERSION) | KIND(CONNECTION_FAILING) |   \
     KIND(AUTHENTICATION_FAILING) | KIND(CONNECTION_DROPPED) | KIND(CLUSTER_MISMATCH))
#define REQUEST_FAULTS                                                                                                 \
    (KIND(PARTITION_OFFLINE) | KIND(NOT_ENOUGH_REPLICAS) | KIND(THROTTLED) | KIND(REQUEST_STALLED) |                   \
     KIND(PERSISTENT_ERROR))
#define GROUP_FAULTS (KIND(RESTART_LOOP) | KIND(COORDINATOR_MOVING) | KIND(POLL_INTERVAL))

/* These persist after their last evidence: a bad record stays in the log, and a wrong setting stays in force. */
#define LASTING_FAULTS                                                                                                 \
    (KIND(CORRUPT_BATCH) | KIND(POISON_PILL) | KIND(ADVERTISED_SHARED) | KIND(CLUSTER_MISMATCH) |                      \
     KIND(UNASSIGNED_PARTITIONS))

/* What the general checks report about a group, or about any client, whatever the cause. */
#define SLOW_READS (KIND(CONSUMER_STALLED) | KIND(LAG_GROWING))
#define GROUP_EFFECTS                                                                                                  \
    (KIND(REBALANCE_STORM) | KIND(REBALANCE_STALLED) | KIND(RECORDS_REREAD) | KIND(IDLE_MEMBERS) | SLOW_READS)
#define CLIENT_EFFECTS                                                                                                 \
    (SLOW_READS | KIND(TRANSACTIONS_ABORTING) | KIND(LATE_WRITES) | KIND(METADATA_STORM) | KIND(BUSY_POLLING))

#define OUTAGE_EFFECTS                                                                                                 \
    (KIND(FOLLOWER_STALLED) | KIND(PARTITION_OFFLINE) | KIND(NOT_ENOUGH_REPLICAS) | KIND(OPEN_TRANSACTION) |           \
     KIND(REQUEST_STALLED) | KIND(COORDINATOR_MOVING) | KIND(MEMBER_EVICTED) | KIND(RECONNECT_STORM) | GROUP_EFFECTS | \
     CLIENT_EFFECTS)

/*
 * The first matching rule wins. Unless it is REVERSED, a cause must precede its effect in kinds.h. A kind explains
 * itself only if the rule has no other cause. Harm to data is never an effect.
 */
static const struct rule {
    uint64_t causes;
    uint64_t effects;
    unsigned shared;
} rules[] = {
    {KIND(NAME_RESOLUTION), KIND(BROKER_DOWN) | KIND(CONNECTION_FAILING), BROKER | STALE},
    {KIND(NAME_RESOLUTION), KIND(PERSISTENT_ERROR), HOST | OUTAGE | DELAYED},
    {KIND(NAME_RESOLUTION), KIND(ADVERTISED_UNREACHABLE) | KIND(HOT_PARTITION) | KIND(RECONNECT_STORM) | CLIENT_EFFECTS,
     HOST | DELAYED},

    {KIND(BROKER_DOWN), KIND(BROKER_DOWN), BROKER | DELAYED}, /* at another listener */
    {KIND(BROKER_DOWN),
     KIND(ADVERTISED_UNREACHABLE) | KIND(CONNECTION_FAILING) | KIND(CONNECTION_DROPPED) | KIND(BROKER_FROZEN) |
         KIND(REQUEST_STALLED) | PATH_FAULTS,
     BROKER | DELAYED},
    {BROKER_FAULTS, KIND(PARTITION_OFFLINE), BROKER},
    {BROKER_FAULTS, KIND(PERSISTENT_ERROR), OUTAGE},
    {BROKER_FAULTS, OUTAGE_EFFECTS, 0},

    {KIND(ADVERTISED_UNREACHABLE), KIND(CONNECTION_FAILING), BROKER},
    {KIND(ADVERTISED_UNREACHABLE), KIND(HOT_PARTITION), CLIENT},
    {KIND(ADVERTISED_SHARED), KIND(PERSISTENT_ERROR), CLIENT | OUTAGE},
    {KIND(CLUSTER_MISMATCH), KIND(PERSISTENT_ERROR), CLIENT},
    {KIND(UNSUPPORTED_VERSION), KIND(CONNECTION_FAILING), CLIENT},
    {KIND(CONNECTION_FAILING), KIND(AUTHENTICATION_FAILING) | KIND(CONNECTION_DROPPED) | KIND(CONNECTION_LEAK), BROKER},
    {KIND(CONNECTION_DROPPED), KIND(CONNECTION_FAILING), BROKER | HOST | EARLIER | REVERSED},
    {KIND(CONNECTION_FAILING), KIND(METADATA_STORM), HOST},
    {CONNECTION_FAULTS | KIND(PRODUCER_PER_MESSAGE), KIND(RECONNECT_STORM), HOST},
    {REQUEST_FAULTS | KIND(RESTART_LOOP) | KIND(REBALANCE_STORM), KIND(RECONNECT_STORM), CLIENT},

    {KIND(PACKET_LOSS), KIND(SLOW_TRANSFER) | KIND(CONNECTION_DROPPED), BROKER},
    {PATH_FAULTS, KIND(REQUEST_STALLED) | KIND(MEMBER_EVICTED) | CLIENT_EFFECTS, HOST | DELAYED},
    {KIND(PACKET_LOSS) | KIND(NETWORK_DELAY), KIND(REQUEST_STALLED), BROKER | DELAYED},
    {KIND(PACKET_LOSS) | KIND(NETWORK_DELAY), KIND(FOLLOWER_STALLED), DELAYED},

    {KIND(FOLLOWER_STALLED), KIND(REQUEST_STALLED), 0},
    {KIND(FOLLOWER_STALLED) | KIND(REQUEST_STALLED), KIND(PERSISTENT_ERROR), TIMEOUT},
    {CONNECTION_FAULTS | REQUEST_FAULTS, CLIENT_EFFECTS, CLIENT},

    {KIND(PROTOCOL_VIOLATION) | KIND(CORRUPT_BATCH), KIND(PERSISTENT_ERROR), CLIENT | TOPIC | REJECTED},
    {KIND(PROTOCOL_VIOLATION), KIND(ADVERTISED_UNREACHABLE) | KIND(RECONNECT_STORM) | KIND(CONNECTION_LEAK),
     CLIENT | HARM},
    {KIND(PROTOCOL_VIOLATION), CLIENT_EFFECTS, CLIENT | HARM},
    {KIND(PROTOCOL_VIOLATION), GROUP_EFFECTS, CLIENT | HARM},

    {KIND(CORRUPT_BATCH) | KIND(POISON_PILL), KIND(CONSUMER_STALLED), TOPIC},
    {KIND(CORRUPT_BATCH) | KIND(POISON_PILL), KIND(RESTART_LOOP), TOPIC | BLOCK},
    {KIND(CORRUPT_BATCH), KIND(RESTART_LOOP), TOPIC},
    {KIND(ACKED_RECORDS_LOST), KIND(COMMIT_REWOUND), TOPIC},
    {KIND(OFFSET_RESET), KIND(COMMIT_REWOUND), TOPIC | GROUP | CLIENT},
    {KIND(OPEN_TRANSACTION), SLOW_READS, TOPIC | GROUP},
    {KIND(OPEN_TRANSACTION), KIND(LAG_GROWING), TOPIC | BLOCK},
    {KIND(COORDINATOR_MOVING), KIND(PERSISTENT_ERROR), GROUP | OUTAGE},
    {KIND(UNASSIGNED_PARTITIONS), KIND(PERSISTENT_ERROR), CLIENT | MISSING | REVERSED},
    {KIND(PERSISTENT_ERROR), KIND(UNASSIGNED_PARTITIONS), CLIENT | MISSING},
    {KIND(OFFSET_RESET) | KIND(RECORDS_REREAD), KIND(CONSUMER_STALLED), GROUP | NO_COMMIT | REVERSED},
    {KIND(OFFSET_RESET), KIND(CONSUMER_STALLED), TOPIC | REPLACED | REVERSED | DELAYED},
    {GROUP_FAULTS, KIND(MEMBER_EVICTED), GROUP},
    {KIND(REBALANCE_STORM), KIND(RESTART_LOOP), GROUP | EARLIER | REVERSED},
    {KIND(RESTART_LOOP) | KIND(POLL_INTERVAL), GROUP_EFFECTS, GROUP | DELAYED},
    {GROUP_FAULTS | KIND(MEMBER_EVICTED) | KIND(UNASSIGNED_PARTITIONS) | KIND(PERSISTENT_ERROR) | GROUP_EFFECTS,
     GROUP_EFFECTS, GROUP},
    {KIND(CONSUMER_STALLED), KIND(CONSUMER_STALLED), GROUP},
    {KIND(CONSUMER_STALLED), KIND(BUSY_POLLING), CLIENT},

    {KIND(PRODUCER_PER_MESSAGE), KIND(UNBATCHED), TOPIC},
    {KIND(PRODUCER_PER_MESSAGE), KIND(METADATA_STORM), CLIENT},
};

static bool is_outage_error(int16_t code)
{
    switch (code) {
    case KAFKA_ERROR_LEADER_NOT_AVAILABLE:
    case KAFKA_ERROR_NOT_LEADER_OR_FOLLOWER:
    case KAFKA_ERROR_REQUEST_TIMED_OUT:
    case KAFKA_ERROR_BROKER_NOT_AVAILABLE:
    case KAFKA_ERROR_REPLICA_NOT_AVAILABLE:
    case KAFKA_ERROR_NETWORK_EXCEPTION:
    case KAFKA_ERROR_COORDINATOR_LOAD_IN_PROGRESS:
    case KAFKA_ERROR_COORDINATOR_NOT_AVAILABLE:
    case KAFKA_ERROR_NOT_COORDINATOR:
    case KAFKA_ERROR_NOT_CONTROLLER:
    case KAFKA_ERROR_FENCED_LEADER_EPOCH:
        return true;
    default:
        return false;
    }
}

static uint64_t kind_bit(const struct kafka_finding *finding)
{
    return UINT64_C(1) << finding->kind;
}

static bool is_same(const char *one, const char *other)
{
    return one != NULL && other != NULL && kafka_names_compare(one, other) == 0;
}

static bool is_blocked(const struct kafka_finding *cause, const struct kafka_finding *effect)
{
    if (effect->offset < 0) {
        return cause->group == NULL && is_same(cause->client_id, effect->client_id);
    }
    /* Allow a gap of one offset, because many clients do not commit past the marker of the previous transaction. */
    return cause->offset >= effect->offset && cause->offset - effect->offset <= 1;
}

/* Returns whether an effect continued for so long after its cause had ended that it is a failure of its own. */
static bool outlasts(const struct kafka_finding *effect, const struct kafka_finding *cause)
{
    /* Exempt broker-down, because add_effect() extends an outage to cover those of the broker's other listeners. */
    return !cause->is_ongoing && (kind_bit(cause) & LASTING_FAULTS) == 0 && effect->kind != KAFKA_FINDING_BROKER_DOWN &&
           kafka_time_between(&cause->evidence.last.time, &effect->evidence.last.time) > RECOVERY;
}

/* Returns the flags of the rule conditions that hold. `lead` is how long before the cause the effect began. */
static unsigned find_shared(const struct kafka_finding *cause, const struct kafka_finding *effect, int64_t lead)
{
    bool is_same_topic = is_same(kafka_finding_topic(cause), kafka_finding_topic(effect));
    bool is_same_partition = cause->partition < 0 || effect->partition < 0 || cause->partition == effect->partition;
    bool is_same_broker = cause->broker >= 0 && effect->broker >= 0 ? cause->broker == effect->broker
                                                                    : is_same(cause->address, effect->address);
    bool is_same_client = is_same(cause->client_id, effect->client_id) &&
                          (cause->host == NULL || effect->host == NULL || is_same(cause->host, effect->host));
    bool is_cause_earlier = lead < -LEAD;
    bool is_harmful = cause->severity == KAFKA_FINDING_ERROR || effect->severity == KAFKA_FINDING_NOTE;
    bool is_rejection = effect->advice == KAFKA_ADVICE_PERSISTENT_ERROR_DEFECT && cause->cause != NULL;
    bool is_replaced = cause->advice == KAFKA_ADVICE_OFFSET_RESET_HANDOVER && !is_same(cause->group, effect->group);
    unsigned shared = REVERSED | DELAYED; /* not conditions, so they always match */

    shared |= is_same_topic && is_same_partition ? TOPIC : 0U;
    shared |= is_same(cause->group, effect->group) ? GROUP : 0U;
    shared |= is_same_client ? CLIENT : 0U;
    shared |= is_same_broker ? BROKER : 0U;
    shared |= is_same(cause->host, effect->host) ? HOST : 0U;
    shared |= is_blocked(cause, effect) ? BLOCK : 0U;
    shared |= is_outage_error(effect->error) ? OUTAGE : 0U;
    shared |= MAX(cause->error, effect->error) == KAFKA_ERROR_UNKNOWN_TOPIC_OR_PARTITION ? MISSING : 0U;
    shared |= effect->error == KAFKA_ERROR_REQUEST_TIMED_OUT ? TIMEOUT : 0U;
    shared |= is_harmful ? HARM : 0U;
    shared |= is_rejection ? REJECTED : 0U;
    shared |= is_replaced ? REPLACED : 0U;
    shared |= is_cause_earlier ? EARLIER : 0U;
    shared |= cause->advice == KAFKA_ADVICE_NAME_RESOLUTION_STALE && !is_cause_earlier ? STALE : 0U;
    return shared;
}

/* Returns whether both findings show that the same group does not commit. `shared` is from find_shared(). */
static bool both_lack_commits(const struct kafka_finding *cause, const struct kafka_finding *effect, unsigned shared)
{
    bool is_cause_uncommitted =
        cause->advice == KAFKA_ADVICE_OFFSET_RESET_UNCOMMITTED || cause->advice == KAFKA_ADVICE_RECORDS_REREAD;
    bool is_effect_uncommitted = effect->advice == KAFKA_ADVICE_CONSUMER_STALLED_UNCOMMITTED && effect->offset < 0;

    return (shared & GROUP) != 0 && is_cause_uncommitted && is_effect_uncommitted;
}

/* Returns how many nanoseconds after the last evidence of its cause an effect may begin. */
static int64_t find_slack(const struct kafka_finding *cause, const struct kafka_finding *effect, unsigned required)
{
    if (cause->kind == effect->kind) {
        return 0;
    }
    bool recovers_slowly = (kind_bit(cause) & (BROKER_FAULTS | KIND(POLL_INTERVAL))) != 0 && (required & BROKER) == 0;
    return recovers_slowly ? RECOVERY : SLACK;
}

/*
 * Returns whether `cause` explains `effect`, so that the report lists the effect under it. `required` has the rule's
 * flags for what the two must share, such as TOPIC.
 */
static bool explains(const struct kafka_finding *cause, const struct kafka_finding *effect, unsigned required)
{
    int64_t lead = kafka_time_between(&effect->evidence.first.time, &cause->evidence.first.time);
    unsigned shared = find_shared(cause, effect, lead);

    if ((required & NO_COMMIT) != 0) {
        return both_lack_commits(cause, effect, shared);
    }
    /* Do not let timing alone override a cause that the packets show. Never fold a possible loss of acks=0 writes. */
    if ((required == 0 && effect->cause != NULL) || effect->advice == KAFKA_ADVICE_CONNECTION_DROPPED_ACKS_ZERO) {
        return false;
    }
    /* Reject an effect that outlasts the cause. Only a fault of a client or its host may span clusters. */
    if (outlasts(effect, cause) ||
        ((required & (CLIENT | HOST)) == 0 && kafka_clusters_differ(cause->cluster, effect->cluster))) {
        return false;
    }
    /* Let a note explain only notes, as it may be intended. A quota or an open transaction may still explain lag. */
    bool is_slowed = (kind_bit(cause) & (KIND(THROTTLED) | KIND(OPEN_TRANSACTION))) != 0 &&
                     effect->kind == KAFKA_FINDING_LAG_GROWING;
    if (cause->severity == KAFKA_FINDING_NOTE && !is_slowed && effect->severity != KAFKA_FINDING_NOTE) {
        return false;
    }
    int64_t max_lead = (required & DELAYED) != 0 ? DELAYED_LEAD : LEAD;
    int64_t gap = kafka_time_between(&cause->evidence.last.time, &effect->evidence.first.time);
    return (shared & required) == required && lead <= max_lead && gap <= find_slack(cause, effect, required);
}

struct node {
    struct kafka_finding *finding;
    const struct node *cause; /* or NULL */
};

/* The nodes of one kind that are tried as causes. */
struct causes {
    const struct node *begin;
    const struct node *end;
};

/* Returns the root of a node's chain of causes, under which all effects in the chain are listed. */
static const struct node *find_root(const struct node *node)
{
    while (node->cause != NULL) {
        node = node->cause;
    }
    return node;
}

/* Returns the kinds that may explain `effect` under a rule. Its own kind counts only as the rule's sole cause. */
static uint64_t cause_kinds(const struct rule *rule, const struct kafka_finding *effect)
{
    uint64_t own = kind_bit(effect);

    if ((rule->effects & own) == 0) {
        return 0;
    }
    return rule->causes == own ? own : rule->causes & ~own;
}

static const struct node *find_cause(const struct causes *by_kind, const struct node *effect)
{
    for (const struct rule *rule = rules; rule < rules + G_N_ELEMENTS(rules); rule++) {
        uint64_t kinds = cause_kinds(rule, effect->finding);
        for (const struct causes *causes = by_kind; kinds != 0; causes++, kinds >>= 1) {
            for (const struct node *cause = causes->begin; (kinds & 1) != 0 && cause != causes->end; cause++) {
                if ((cause < effect || (rule->shared & REVERSED) != 0) &&
                    explains(cause->finding, effect->finding, rule->shared) && find_root(cause) != effect) {
                    return cause;
                }
            }
        }
    }
    return NULL;
}

static int compare_frames(const void *one, const void *other)
{
    uint32_t a = *(const uint32_t *)one;
    uint32_t b = *(const uint32_t *)other;

    return (a > b) - (a < b);
}

/* Returns whether an outage lacks a broker ID. These sort last, so that an outage with an ID becomes the cause. */
static bool is_unidentified(const struct kafka_finding *finding)
{
    return finding->kind == KAFKA_FINDING_BROKER_DOWN && finding->broker < 0;
}

/*
 * Orders findings by group, client ID and topic. It compares the real names, because a report without contents shows
 * all unconfirmed names as KAFKA_HIDDEN_NAME.
 */
static int compare_names(const struct kafka_finding *a, const struct kafka_finding *b)
{
    int order = kafka_names_compare(a->group, b->group);

    if (order == 0) {
        order = kafka_names_compare(a->client_id, b->client_id);
    }
    if (order == 0) {
        order = kafka_names_compare(kafka_finding_topic(a), kafka_finding_topic(b));
    }
    return order;
}

/* Orders pointers to findings by kind, first frame, names and title. A cause normally sorts before its effects. */
static int compare_findings(const void *one, const void *other)
{
    const struct kafka_finding *a = *(const struct kafka_finding *const *)one;
    const struct kafka_finding *b = *(const struct kafka_finding *const *)other;

    if (a->kind != b->kind) {
        return (int)a->kind - (int)b->kind;
    }
    if (is_unidentified(a) != is_unidentified(b)) {
        return is_unidentified(a) - is_unidentified(b);
    }
    int order = compare_frames(&a->evidence.first.frame, &b->evidence.first.frame);
    if (order == 0) {
        order = compare_names(a, b);
    }
    return order != 0 ? order : strcmp(a->title, b->title);
}

static int compare_severities(const void *one, const void *other)
{
    int order = (int)(*(const struct kafka_finding *const *)one)->severity -
                (int)(*(const struct kafka_finding *const *)other)->severity;

    return order != 0 ? order : compare_findings(one, other);
}

static void add(wmem_allocator_t *scope, wmem_array_t **list, const struct kafka_finding *finding)
{
    kafka_list_add(list, scope, (const void *)&finding, sizeof(struct kafka_finding *));
}

/* Compares two lists of strings that end with NULL. Either may be NULL itself. */
static int compare_lists(const char *const *a, const char *const *b)
{
    if (a == NULL || b == NULL) {
        return (a != NULL) - (b != NULL);
    }
    while (*a != NULL && g_strcmp0(*a, *b) == 0) {
        a++;
        b++;
    }
    return g_strcmp0(*a, *b);
}

/*
 * Orders findings so that those with the same fault compare equal and can be merged. `are_effects` is true for findings
 * listed under a cause. Those show only their titles, so only their kind and error must match. Others also show their
 * advice and cause, which must match too.
 */
static int compare_faults(const struct kafka_finding *a, const struct kafka_finding *b, bool are_effects)
{
    int order = are_effects ? (int)a->kind - (int)b->kind : (int)a->advice - (int)b->advice;

    if (order == 0) {
        order = a->error - b->error;
    }
    if (order != 0 || are_effects) {
        return order;
    }
    bool is_note = a->severity == KAFKA_FINDING_NOTE;
    if (is_note != (b->severity == KAFKA_FINDING_NOTE)) {
        return is_note ? 1 : -1;
    }
    order = g_strcmp0(a->cause, b->cause);
    if (order == 0) {
        order = compare_lists(a->possible_causes, b->possible_causes);
    }
    if (order != 0) {
        return order;
    }
    /* Equal texts may stand for different causes if they hide a name. */
    bool hides_name = a->cause != NULL && strstr(a->cause, KAFKA_HIDDEN_NAME) != NULL;
    return hides_name ? compare_names(a, b) : 0;
}

static int compare_roots(const void *one, const void *other)
{
    int order =
        compare_faults(*(const struct kafka_finding *const *)one, *(const struct kafka_finding *const *)other, false);

    return order != 0 ? order : compare_findings(one, other);
}

static int compare_effects(const void *one, const void *other)
{
    return compare_faults(*(const struct kafka_finding *const *)one, *(const struct kafka_finding *const *)other, true);
}

/* Returns the rank for merging: the count. Encrypted stalls count only connections, so they rank last, by delay. */
static int64_t weight_of(const struct kafka_finding *finding)
{
    return finding->advice == KAFKA_ADVICE_REQUEST_STALLED_ENCRYPTED ? INT64_MIN + finding->delay : finding->count;
}

/* Orders findings by severity, then by descending weight. */
static int compare_weights(const void *one, const void *other)
{
    const struct kafka_finding *a = *(const struct kafka_finding *const *)one;
    const struct kafka_finding *b = *(const struct kafka_finding *const *)other;
    int order = (weight_of(a) < weight_of(b)) - (weight_of(a) > weight_of(b));

    return a->severity == b->severity && order != 0 ? order : compare_severities(one, other);
}

/* Merges `count` findings into the first one by compare_weights(), and returns that one. */
static struct kafka_finding *merge(wmem_allocator_t *scope, struct kafka_finding **findings, uint32_t count)
{
    qsort((void *)findings, count, sizeof(struct kafka_finding *), compare_weights);
    struct kafka_finding *first = findings[0];
    int64_t total = first->count;
    for (uint32_t i = 1; i < count; i++) {
        KAFKA_FOR_EACH (const struct kafka_finding, effect, findings[i]->effects) {
            add(scope, &first->effects, effect);
        }
        findings[i]->effects = NULL;
        total = kafka_add64(total, findings[i]->count);
        first->is_ongoing |= findings[i]->is_ongoing;
        add(scope, &first->similar, findings[i]);
        kafka_evidence_merge(&first->evidence, &findings[i]->evidence);
    }
    if (count > 1) {
        first->title = wmem_strdup_printf(
            scope, "%s (and %u similar%s)", first->title, count - 1,
            (kind_bit(first) & COUNTED_HARM) != 0 ? wmem_strdup_printf(scope, ", %" PRId64 " in total", total) : "");
    }
    return first;
}

/* Returns the list with one finding for each fault. `list` may be NULL, and is reordered. */
static wmem_array_t *merge_similar(wmem_allocator_t *scope, wmem_array_t *list, bool are_effects)
{
    uint32_t count = kafka_list_count(list);
    wmem_array_t *merged = NULL;

    if (count < 2) {
        return list;
    }
    wmem_array_sort(list, are_effects ? compare_effects : compare_roots);
    struct kafka_finding **all = (struct kafka_finding **)wmem_array_get_raw(list);
    for (uint32_t begin = 0, end = 0; begin < count; begin = end) {
        struct kafka_evidence period = all[end++]->evidence;
        while (end < count && compare_faults(all[begin], all[end], are_effects) == 0 &&
               (are_effects || kafka_time_between(&period.last.time, &all[end]->evidence.first.time) <= SLACK)) {
            kafka_evidence_merge(&period, &all[end++]->evidence);
        }
        add(scope, &merged, merge(scope, all + begin, end - begin));
    }
    return merged;
}

static void add_effect(wmem_allocator_t *scope, struct kafka_finding *cause, const struct kafka_finding *effect)
{
    /* Raise the cause to the effect's severity, except for a transaction, during which healthy consumers also lag. */
    if (cause->kind != KAFKA_FINDING_OPEN_TRANSACTION) {
        cause->severity = MIN(cause->severity, effect->severity);
    }
    /*
     * Extend the cause back to the effect's start. Allow LEAD for a consumer stall, whose period starts at the last
     * progress, just before the fault.
     */
    if (kafka_time_between(&effect->evidence.first.time, &cause->evidence.first.time) >
        (effect->kind == KAFKA_FINDING_CONSUMER_STALLED ? LEAD : 0)) {
        kafka_evidence_add(&cause->evidence, &effect->evidence.first);
    }
    if (effect->kind == KAFKA_FINDING_BROKER_DOWN) {
        kafka_evidence_merge(&cause->evidence, &effect->evidence);
    } else {
        add(scope, &cause->effects, effect);
    }
}

/*
 * Lists each finding that another explains under the root of its chain of causes, and returns the roots. After the
 * sort, each kind is a contiguous range of `nodes`, and `by_kind` has its first MAX_CAUSES as candidate causes.
 */
static wmem_array_t *assign_effects(const struct kafka_finding_report *report)
{
    uint32_t count = wmem_array_get_count(report->findings);
    struct node *nodes = wmem_alloc0_array(report->scope, struct node, count + 1);
    struct causes by_kind[KAFKA_FINDING_KINDS] = {{0}};
    wmem_array_t *roots = wmem_array_new(report->scope, sizeof(struct kafka_finding *));

    wmem_array_sort(report->findings, compare_findings);
    for (uint32_t i = 0; i < count; i++) {
        nodes[i].finding = kafka_finding_at(report->findings, i);
        struct causes *causes = &by_kind[nodes[i].finding->kind];
        if (causes->begin == NULL) {
            causes->begin = &nodes[i];
        }
        if (&nodes[i] - causes->begin < MAX_CAUSES) {
            causes->end = &nodes[i + 1];
        }
    }
    for (struct node *node = nodes; node < nodes + count; node++) {
        node->cause = find_cause(by_kind, node);
    }
    for (const struct node *node = nodes; node < nodes + count; node++) {
        struct kafka_finding *root = find_root(node)->finding;
        if (node->cause != NULL) {
            add_effect(report->scope, root, node->finding);
        } else {
            add(report->scope, &roots, root);
        }
    }
    return roots;
}

wmem_array_t *kafka_findings_fold(const struct kafka_finding_report *report)
{
    wmem_array_t *roots = assign_effects(report);

    /* Merge similar findings first among the roots (false), and then among the effects of each root (true). */
    if (!report->keeps_similar) {
        roots = merge_similar(report->scope, roots, false);
    }
    KAFKA_FOR_EACH (struct kafka_finding, root, roots) {
        if (!report->keeps_similar) {
            root->effects = merge_similar(report->scope, root->effects, true);
        }
        if (root->effects != NULL) {
            wmem_array_sort(root->effects, compare_severities);
        }
        qsort(root->evidence.frames, root->evidence.count, sizeof(uint32_t), compare_frames);
    }
    wmem_array_sort(roots, compare_severities);
    return roots;
}
