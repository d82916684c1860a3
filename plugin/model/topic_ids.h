/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resolves topic IDs (KIP-516) to names. IDs are globally unique, so one table serves all connections. Names found in
 * the capture take precedence over configured ones, and both over inferred ones.
 */
#ifndef KAFKA_MODEL_TOPIC_IDS_H
#define KAFKA_MODEL_TOPIC_IDS_H

#include <wsutil/wmem/wmem.h>

#include "wire/partitions.h"
#include "wire/topic_names.h"

struct kafka_topic_name {
    const char *name;
    bool is_inferred;        /* derived from the traffic; `frame` completed the evidence */
    uint32_t frame;          /* frame that supplied the name, or 0 if it is not from this capture */
    uint32_t conflict_frame; /* first frame that gave the ID a different name, or 0 */
};

/* Returns the text that follows a name in labels: " (inferred)" or "". */
static inline const char *kafka_topic_name_suffix(const struct kafka_topic_name *topic)
{
    return topic->is_inferred ? " (inferred)" : "";
}

struct kafka_topic_ids;

/* Allocates empty state that lives as long as `scope`. */
struct kafka_topic_ids *kafka_topic_ids_new(wmem_allocator_t *scope);

/* Sets the name to use until a message supplies one. Copies `name`. The first fallback for an ID wins. */
void kafka_topic_ids_add_fallback(struct kafka_topic_ids *ids, const uint8_t id[KAFKA_UUID_SIZE], const char *name);

/*
 * Sets the inferred name of an ID, copying both, or withdraws it if `name` is NULL. The name is ignored while it is
 * known to belong to another ID. Trackers call kafka_topics_infer_name() instead.
 */
void kafka_topic_ids_set_inferred(struct kafka_topic_ids *ids, const uint8_t id[KAFKA_UUID_SIZE],
                                  const struct kafka_topic_ref *name, uint32_t frame);

/* Adds the names found in a capture to `cache`, up to a limit. Inferred names are not saved. */
void kafka_topic_ids_save(struct kafka_topic_ids *cache, const struct kafka_topic_ids *ids);

/* Adds the names saved in `cache` to a new capture's table as fallbacks. */
void kafka_topic_ids_restore(struct kafka_topic_ids *ids, const struct kafka_topic_ids *cache);

/* Returns the name currently known for an ID, or NULL. */
const struct kafka_topic_name *kafka_topic_ids_find(const struct kafka_topic_ids *ids,
                                                    const uint8_t id[KAFKA_UUID_SIZE]);

/* Returns a number that changes whenever a result of kafka_topic_ids_find() may have changed. */
uint64_t kafka_topic_ids_generation(const struct kafka_topic_ids *ids);

/* Returns the IDs that currently have a name, in byte order. Free the list, but not the IDs, with g_slist_free(). */
GSList *kafka_topic_ids_list(const struct kafka_topic_ids *ids);

/* Returns whether `topic` is an ID whose current name is inferred. */
bool kafka_topic_ids_is_inferred(const struct kafka_topic_ids *ids, const struct kafka_topic_ref *topic);

/*
 * Returns a topic's name or, if that is unknown, its ID in Kafka's text form. The string is valid as long as
 * both `scope` and `ids` are.
 */
const char *kafka_topic_ids_text(const struct kafka_topic_ids *ids, wmem_allocator_t *scope,
                                 const struct kafka_topic_ref *topic);

/* Returns the first name seen for an ID if messages conflict and that name differs from `name`; otherwise NULL. */
const struct kafka_topic_name *kafka_topic_ids_find_conflict(const struct kafka_topic_ids *ids,
                                                             const uint8_t id[KAFKA_UUID_SIZE], const char *name,
                                                             size_t length);

/* Returns whether a message type pairs topic IDs with names. `api_key` must be a known API. */
bool kafka_topic_ids_api_has_names(const struct kafka_topic_ids *ids, int16_t api_key, bool is_request,
                                   int16_t version);

/* Records one pair of topic ID and name, copying both. Trackers call kafka_topics_add_name() instead. */
void kafka_topic_ids_add(struct kafka_topic_ids *ids, const struct kafka_topic_mapping *naming, uint32_t frame);

#endif
