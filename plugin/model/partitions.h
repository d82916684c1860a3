/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The leader, in-sync replicas and log end of each partition. Facts are stored with the form of the topic that reported
 * them and read from both forms, so a name that is learned late, or withdrawn, needs no repair.
 */
#ifndef KAFKA_MODEL_PARTITIONS_H
#define KAFKA_MODEL_PARTITIONS_H

#include "model/brokers.h"
#include "net/time.h"

struct kafka_leadership {
    int32_t leader;     /* broker ID */
    int32_t epoch;      /* leader epoch; -1 if unknown */
    const int32_t *isr; /* broker IDs in ascending order, including the leader; NULL if unknown */
    uint32_t isr_count;
    const struct kafka_topic *epoch_topic; /* the form of the topic that `epoch` came with */
    uint32_t leader_frame;                 /* of the latest change of leader; 0 if none was seen */
    struct kafka_frame_time named;         /* when this leader was first named */
    uint32_t isr_frame;                    /* latest frame that listed the ISR; 0 if it is unknown */
    uint32_t frame;                        /* of the latest update; 0 if nothing is known */
    /* For recognizing stale updates: */
    const struct kafka_broker_peer *source; /* of the latest update that was applied */
    nstime_t confirmed;                     /* time of that update */
    struct kafka_frame_time logged;         /* latest record in the metadata log; frame 0 if there was none */
    const char *cluster;                    /* ID of the cluster that reported it, or NULL */
    bool is_disputed;                       /* different leaders were named for the same epoch */
};

/* What a message reports about a partition's replicas. */
struct kafka_leadership_update {
    int32_t leader;     /* may be KAFKA_LEADER_UNKNOWN */
    int32_t epoch;      /* -1 if absent */
    const uint8_t *isr; /* big-endian 32-bit broker IDs; NULL if absent */
    uint32_t isr_count;
    const struct kafka_broker_peer *source; /* the broker that responded, which is kept; NULL for the metadata log */
};

/*
 * Applies an update and publishes the changes, unless it is stale: it has an older leader epoch, or contradicts a
 * recent record in the metadata log. Without a topic ID, an older epoch may also be that of a recreated topic, and is
 * applied once the newer one is no longer confirmed. Returns the partition's own state. First pass only.
 */
struct kafka_leadership *kafka_partition_update(const struct kafka_model *model, struct kafka_partition *partition,
                                                const struct kafka_leadership_update *update,
                                                const struct kafka_frame_time *now);

/* Returns the latest state; never NULL. It is unknown if several clusters have named leaders (usage.h). */
const struct kafka_leadership *kafka_partition_leadership(const struct kafka_partition *partition);

/* Records the high watermark in a Fetch response. First pass only. */
void kafka_partition_set_watermark(const struct kafka_model *model, struct kafka_partition *partition, int64_t offset,
                                   uint32_t frame);

/* Records that a leader has acknowledged the offsets below `end`. First pass only. */
void kafka_partition_set_written(const struct kafka_model *model, struct kafka_partition *partition, int64_t end,
                                 uint32_t frame);

/* Records the log start offset in a Produce or Fetch response. First pass only. */
void kafka_partition_set_log_start(const struct kafka_model *model, struct kafka_partition *partition, int64_t offset);

/* Returns the latest log start offset, or 0 if it is unknown. */
int64_t kafka_partition_log_start(const struct kafka_partition *partition);

/* An offset of a partition, and where it was seen. */
struct kafka_log_offset {
    int64_t offset;
    uint32_t frame;   /* 0 if the offset is unknown */
    bool is_inferred; /* it was reported for the topic's other form, and the link is inferred */
};

/*
 * Returns the latest high watermark up to and including `frame`, given the names known so far. It is unknown for a name
 * under which several topic IDs had one by then. Any pass.
 */
struct kafka_log_offset kafka_partition_watermark(const struct kafka_partition *partition, uint32_t frame);

/* Returns the lower bound for the log end that the latest high watermark and acknowledged write give. */
struct kafka_log_offset kafka_partition_log_end(const struct kafka_partition *partition);

/*
 * Returns the distance from an offset committed in `frame` to the high watermark at that time, with the frame of the
 * latter. It is unknown if the high watermark is below the offset, and therefore stale, or if the topic is read in
 * several clusters.
 */
struct kafka_log_offset kafka_partition_lag(const struct kafka_partition *partition, int64_t committed, uint32_t frame);

#endif
