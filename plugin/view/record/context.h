/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and per-packet limits shared by the modules that display a record set. */
#ifndef KAFKA_VIEW_RECORD_CONTEXT_H
#define KAFKA_VIEW_RECORD_CONTEXT_H

#include "compat.h"

#include "wire/partitions.h"
#include "wire/record/batch.h"
#include "wire/record/control.h"
#include "wire/record/legacy.h"
#include "wire/record/record.h"
#include "wire/record/record_rules.h"
#include "view/packet.h"
#include "view/payload/fields.h"
#include "view/show.h"
#include "view/record/fields.h"
#include "history/records/sets.h"

/* A buffer of entries or records and the state needed to display it. Each nesting level works on its own copy. */
struct kafka_records_view {
    struct kafka_show *show;
    struct kafka_record_wants wants;
    struct kafka_payload_wants payloads;
    const struct kafka_record_rules *rules;            /* formats this API version allows; NULL if unrestricted */
    tvbuff_t *tvb;                                     /* the PDU or decompressed data */
    const uint8_t *data;                               /* contents of tvb */
    proto_tree *tree;                                  /* parent of new items, or NULL */
    proto_item *item;                                  /* fallback item for expert infos, or NULL */
    struct kafka_frame_budget *budget;                 /* usage of the per-packet limits */
    const struct kafka_partition_ref *topic_partition; /* topic and partition of the records */
    const struct kafka_record_topic *internal;         /* NULL unless the topic is internal and there is a tree */
    const struct kafka_record_set *set;                /* determines record statuses; NULL if unknown */
    int64_t log_offset;                                /* offset of the current entry */
    int64_t assigned_offset;                           /* Produce: broker-assigned offset of the next record, or -1 */
    const struct kafka_rejection *rejection;           /* from kafka_rejection_of_entry() for the current entry */
};

/* Returns the request to check produced records against. It is zeroed for any other message. */
struct kafka_produce_request kafka_produce_request_of(const struct kafka_show *show);

/* Adds the expert info for a broken rule to `item`, unless `rejection` is NULL. */
void kafka_mark_rejection(const struct kafka_show *show, proto_item *item, const struct kafka_rejection *rejection);

/* Returns a name for the current entry, such as "orders [0] at 41", allocated in packet scope. */
const char *kafka_entry_text(const struct kafka_records_view *view);

/* Returns the ett for a batch or record subtree, selected by the number of records shown so far in the packet. */
static inline int kafka_record_subtree(const struct kafka_records_view *view, const struct kafka_subtrees *subtrees)
{
    return kafka_subtree_type(subtrees, view->budget->records_shown);
}

/* Returns whether offsets are log offsets. A producer numbers from 0, so a request has them only via its response. */
static inline bool kafka_view_has_offsets(const struct kafka_records_view *view)
{
    return !view->show->is_request || view->assigned_offset >= 0;
}

/* Returns whether the offsets on the wire are log offsets, which is not the case in requests and snapshots. */
static inline bool kafka_carries_log_offsets(const struct kafka_show *show)
{
    return !show->is_request && !show->is_snapshot && show->api_key != KAFKA_API_FETCH_SNAPSHOT;
}

/* Returns whether to add `field`: it is wanted, there is a tree, and the item limit has not been reached. */
static inline bool kafka_view_wants(const struct kafka_records_view *view, enum kafka_record_field field)
{
    return (view->wants.fields >> field & 1) != 0 && view->tree != NULL && kafka_show_can_add_item(view->show);
}

/* Returns whether to add `field` as a hidden item. */
static inline bool kafka_view_wants_hidden(const struct kafka_records_view *view, enum kafka_record_field field)
{
    return (view->wants.hidden >> field & 1) != 0 && view->tree != NULL && kafka_show_can_add_item(view->show);
}

/*
 * Clears the view's tree and item once the packet reaches its item limit. Problems are still detected and reported to
 * expert taps.
 */
void kafka_view_apply_item_limit(struct kafka_records_view *view);

/*
 * Returns whether another record may be parsed in this packet, whether or not it is shown. A few bytes can decompress
 * to millions of records; those over the limit are only counted.
 */
bool kafka_may_read_record(const struct kafka_records_view *view);

/* Counts a parsed record against the limit of kafka_may_read_record(). */
void kafka_count_read_record(const struct kafka_records_view *view);

/*
 * Counts a record against the packet's display limits. If they are exhausted, counts it as omitted and returns false.
 */
bool kafka_reserve_record(const struct kafka_records_view *view);

/*
 * Adds undecoded record bytes as field `hf` and returns the item. The bytes are treated as secret if records of the
 * topic can contain secrets.
 */
proto_item *kafka_add_raw_records(const struct kafka_records_view *view, int hf, size_t offset, size_t length);

#endif
