/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/partitions.h"

#include "containers/list.h"
#include "model/clusters.h"
#include "model/events.h"
#include "model/usage.h"

/* A name with more topic IDs than this identifies none of them. */
#define MAX_IDS 16

/* How far the metadata of a broker is assumed to trail that of another, or the metadata log. */
#define MAX_METADATA_LAG (60000 * KAFKA_MILLISECOND)

/* The metadata of one broker never goes back, but its responses on different connections can overtake each other. */
#define MAX_REORDERING (1000 * KAFKA_MILLISECOND)

struct kafka_partition_log {
    wmem_array_t *watermarks;        /* struct kafka_log_offset in frame order, or NULL */
    struct kafka_log_offset written; /* end of the latest acknowledged write */
    int64_t start;                   /* the latest log start offset, or 0 */
};

static const struct kafka_leadership unknown = {.leader = KAFKA_LEADER_UNKNOWN, .epoch = -1};

static const struct kafka_leadership *latest_leadership(const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    const struct kafka_leadership *latest = partition->leadership != NULL ? partition->leadership : &unknown;

    for (unsigned i = 1; i < forms.count; i++) {
        const struct kafka_leadership *other = forms.all[i]->leadership;
        if (other != NULL && other->frame > latest->frame &&
            other->frame >= kafka_topic_first_frame(partition->topic)) {
            latest = other;
        }
    }
    return latest;
}

const struct kafka_leadership *kafka_partition_leadership(const struct kafka_partition *partition)
{
    return kafka_topic_is_shared(partition->topic, KAFKA_USE_LEADERS) ? &unknown : latest_leadership(partition);
}

static int compare_ids(const void *a, const void *b)
{
    int32_t one = *(const int32_t *)a;
    int32_t other = *(const int32_t *)b;

    return (one > other) - (one < other);
}

/* Keeps the previous array if the replicas are the same. */
static void set_isr(wmem_allocator_t *scope, struct kafka_leadership *leadership,
                    const struct kafka_leadership_update *update)
{
    size_t size = update->isr_count * sizeof(int32_t);
    int32_t *isr = wmem_alloc(scope, MAX(size, 1));

    for (uint32_t i = 0; i < update->isr_count; i++) {
        isr[i] = (int32_t)kafka_load32(update->isr + i * sizeof *isr);
    }
    qsort(isr, update->isr_count, sizeof *isr, compare_ids);
    if (leadership->isr != NULL && leadership->isr_count == update->isr_count &&
        memcmp(leadership->isr, isr, size) == 0) {
        wmem_free(scope, isr);
        return;
    }
    leadership->isr = isr;
    leadership->isr_count = update->isr_count;
}

static bool has_stale_epoch(const struct kafka_leadership *known, const struct kafka_topic *topic,
                            const struct kafka_leadership_update *update, const nstime_t *now)
{
    if (update->epoch < 0 || update->epoch >= known->epoch) {
        return false;
    }
    if (known->epoch_topic == topic && topic->ref.is_id) {
        return true;
    }
    /* If either epoch came with a name, the lower one may also be that of a recreated topic. */
    bool is_same_broker =
        known->source != NULL && update->source != NULL && kafka_peers_equal(known->source, update->source);
    return kafka_time_between(&known->confirmed, now) < (is_same_broker ? MAX_REORDERING : MAX_METADATA_LAG);
}

/* Sets aside the leadership of another cluster, and restores that of this one. Two clusters are kept. */
static void select_cluster(struct kafka_partition *partition, const char *cluster)
{
    struct kafka_leadership *kept = partition->elsewhere;

    if (partition->leadership != NULL && kafka_clusters_differ(partition->leadership->cluster, cluster)) {
        partition->elsewhere = partition->leadership;
        partition->leadership = kept;
        if (kept != NULL && kept->cluster != cluster) {
            *kept = unknown;
        }
    }
}

struct kafka_leadership *kafka_partition_update(const struct kafka_model *model, struct kafka_partition *partition,
                                                const struct kafka_leadership_update *update,
                                                const struct kafka_frame_time *now)
{
    const char *cluster = kafka_peer_cluster(model, update->source);

    select_cluster(partition, cluster);
    const struct kafka_leadership previous = *latest_leadership(partition);
    struct kafka_event event = {.at = *now, .partition = partition, .previous = &previous};
    bool has_leader = update->leader != KAFKA_LEADER_UNKNOWN;
    bool is_new_leader = has_leader && previous.leader != KAFKA_LEADER_UNKNOWN && update->leader != previous.leader;
    /* A new leader with a newer epoch shows that the capture lacks a record of the log. */
    bool is_ahead = is_new_leader && previous.epoch >= 0 && update->epoch > previous.epoch;
    bool trails_log = update->source != NULL && previous.logged.frame != 0 && !is_ahead &&
                      kafka_time_between(&previous.logged.time, &now->time) < MAX_METADATA_LAG;
    bool is_stale = (trails_log && is_new_leader) || has_stale_epoch(&previous, partition->topic, update, &now->time);

    if (partition->leadership == NULL) {
        partition->leadership = wmem_new0(model->scope, struct kafka_leadership);
    }
    struct kafka_leadership *current = partition->leadership;
    if (cluster == NULL) {
        cluster = current->cluster;
    }
    *current = previous;
    current->cluster = cluster;
    current->frame = now->frame;
    /* An election raises the epoch. Diskless clusters have no elections, and name a leader near each client. */
    bool is_rival = is_new_leader && MIN(previous.leader, update->leader) >= 0 && update->epoch >= 0;
    current->is_disputed = update->epoch == previous.epoch && (previous.is_disputed || is_rival);
    if (is_stale) {
        return current;
    }
    current->source = update->source;
    current->confirmed = now->time;
    if (!trails_log) {
        current->logged = update->source == NULL ? *now : (struct kafka_frame_time){0};
    }
    if (has_leader) {
        current->named = update->leader != previous.leader ? *now : previous.named;
        current->leader = update->leader;
        if (update->epoch >= 0 || is_new_leader) {
            current->epoch = update->epoch;
            current->epoch_topic = partition->topic;
        }
    }
    if (update->isr != NULL && (!trails_log || previous.isr == NULL)) {
        set_isr(model->scope, current, update);
        current->isr_frame = now->frame;
    }
    if (is_new_leader) {
        current->leader_frame = now->frame;
        event.kind = KAFKA_EVENT_LEADER_CHANGED;
        kafka_events_publish(model, &event);
    }
    if (previous.isr != NULL && current->isr != previous.isr) {
        event.kind = KAFKA_EVENT_ISR_CHANGED;
        kafka_events_publish(model, &event);
    }
    return current;
}

static struct kafka_partition_log *ensure_log(const struct kafka_model *model, struct kafka_partition *partition)
{
    if (partition->log == NULL) {
        partition->log = wmem_new0(model->scope, struct kafka_partition_log);
    }
    return partition->log;
}

void kafka_partition_set_watermark(const struct kafka_model *model, struct kafka_partition *partition, int64_t offset,
                                   uint32_t frame)
{
    const struct kafka_log_offset watermark = {offset, frame, false};

    kafka_list_add(&ensure_log(model, partition)->watermarks, model->scope, &watermark, sizeof watermark);
}

void kafka_partition_set_written(const struct kafka_model *model, struct kafka_partition *partition, int64_t end,
                                 uint32_t frame)
{
    ensure_log(model, partition)->written = (struct kafka_log_offset){end, frame, false};
}

static struct kafka_log_offset later(struct kafka_log_offset one, struct kafka_log_offset other)
{
    return other.frame > one.frame ? other : one;
}

/* Considers only this form of the partition, which may be NULL. */
static struct kafka_log_offset own_watermark(const struct kafka_partition *partition, uint32_t frame)
{
    wmem_array_t *list = partition != NULL && partition->log != NULL ? partition->log->watermarks : NULL;
    const struct kafka_log_offset *all = list != NULL ? wmem_array_get_raw(list) : NULL;
    uint32_t next = kafka_list_count(list);

    if (all != NULL && all[next - 1].frame > frame) {
        KAFKA_LOWER_BOUND(next, kafka_list_count(list), all[next].frame <= frame);
    }
    return all != NULL && next > 0 ? all[next - 1] : (struct kafka_log_offset){0};
}

struct kafka_log_offset kafka_partition_watermark(const struct kafka_partition *partition, uint32_t frame)
{
    const struct kafka_topic *topic = partition->topic;
    wmem_array_t *ids = kafka_topic_ids_of(topic);
    const struct kafka_topic *source = NULL; /* the ID that links the forms */
    struct kafka_log_offset linked = {0};

    if (topic != NULL && topic->ref.is_id) {
        const struct kafka_topic *name = kafka_topic_named(topic);
        if (name != topic && (kafka_topic_resolve(name) == topic || kafka_topic_inferred_frame(topic) != 0)) {
            const struct kafka_log_offset found = own_watermark(kafka_partition_in(partition, name), frame);
            source = topic;
            if (found.frame >= kafka_topic_first_frame(topic)) {
                linked = found;
            }
        }
    } else if (kafka_list_count(ids) > MAX_IDS) {
        return linked;
    } else {
        for (uint32_t i = 0; i < kafka_list_count(ids); i++) {
            const struct kafka_topic *id = *(const struct kafka_topic **)wmem_array_index(ids, i);
            const struct kafka_log_offset found = own_watermark(kafka_partition_in(partition, id), frame);
            if (found.frame == 0 || id == source || kafka_topic_named(id) != topic) {
                continue;
            }
            if (source != NULL) {
                return (struct kafka_log_offset){0};
            }
            source = id;
            linked = found;
        }
    }
    linked.is_inferred = kafka_topic_inferred_frame(source) != 0;
    return later(own_watermark(partition, frame), linked);
}

void kafka_partition_set_log_start(const struct kafka_model *model, struct kafka_partition *partition, int64_t offset)
{
    ensure_log(model, partition)->start = offset;
}

int64_t kafka_partition_log_start(const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    int64_t start = 0;

    for (unsigned i = 0; i < forms.count; i++) {
        start = MAX(start, forms.all[i]->log != NULL ? forms.all[i]->log->start : 0);
    }
    return start;
}

struct kafka_log_offset kafka_partition_log_end(const struct kafka_partition *partition)
{
    const struct kafka_partition_forms forms = kafka_partition_forms(partition);
    const struct kafka_log_offset watermark = kafka_partition_watermark(partition, UINT32_MAX);
    struct kafka_log_offset written = {0};

    for (unsigned i = 0; i < forms.count; i++) {
        if (forms.all[i]->log != NULL) {
            written = later(written, forms.all[i]->log->written);
        }
    }
    /* A new leader may have truncated the log. */
    uint32_t valid_after =
        MAX(kafka_partition_leadership(partition)->leader_frame, kafka_topic_first_frame(partition->topic));
    /* With acks=1, the high watermark trails the acknowledged offsets. */
    bool exceeds_watermark = watermark.frame == 0 || written.offset > watermark.offset;
    return written.frame > valid_after && exceeds_watermark ? written : watermark;
}

struct kafka_log_offset kafka_partition_lag(const struct kafka_partition *partition, int64_t committed, uint32_t frame)
{
    struct kafka_log_offset lag = kafka_partition_watermark(partition, frame);

    if (lag.frame == 0 || committed < 0 || committed > lag.offset ||
        kafka_topic_is_shared(partition->topic, KAFKA_USE_READ)) {
        return (struct kafka_log_offset){0};
    }
    lag.offset -= committed;
    return lag;
}
