/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/inferences.h"

#include "containers/hash.h"
#include "host/preferences.h"

#define MAX_LISTED_NAMES 20

static GHashTable *first_names; /* topic ID → the first inferred name that was used for it; NULL while empty */
static GQueue ids;              /* its keys */
static bool has_marked_id;

const struct kafka_topic *kafka_use_topic_name(const struct kafka_topic *topic)
{
    const struct kafka_topic *name = kafka_topic_named(topic);

    if (kafka_topic_inferred_frame(topic) == 0) {
        return name;
    }
    if (first_names == NULL) {
        first_names = g_hash_table_new(kafka_direct_hash, g_direct_equal);
    }
    if (!g_hash_table_contains(first_names, topic)) {
        g_hash_table_insert(first_names, (void *)topic, (void *)name);
        g_queue_push_tail(&ids, (void *)topic);
    }
    return name;
}

const char *kafka_mark_topic_id(const struct kafka_topic *topic)
{
    bool is_id = topic != NULL && kafka_topic_named(topic)->ref.is_id;

    has_marked_id |= is_id;
    return is_id ? "ID " : "";
}

static int compare_topics(const void *one, const void *other, void *context _U_)
{
    return strcmp(kafka_topic_named(one)->text, kafka_topic_named(other)->text);
}

void kafka_warn_about_inferences(struct kafka_warnings *warnings, bool is_streaming)
{
    GString *names = g_string_new(NULL);
    const struct kafka_topic *first_withdrawn = NULL;
    unsigned inferred = 0;
    unsigned withdrawn = 0;

    /* Some tables use their names in the order of a hash table. */
    g_queue_sort(&ids, compare_topics, NULL);
    for (const GList *item = ids.head; item != NULL; item = item->next) {
        const struct kafka_topic *name = kafka_topic_named(item->data);
        uint32_t frame = kafka_topic_inferred_frame(item->data);
        if (frame != 0 && inferred++ < MAX_LISTED_NAMES) {
            g_string_append_printf(names, "%s%s", names->len > 0 ? ", " : "", name->text);
            if (kafka_cites_frames()) {
                g_string_append_printf(names, " (frame %u)", frame);
            }
        }
        if (is_streaming && name != g_hash_table_lookup(first_names, item->data) && withdrawn++ == 0) {
            first_withdrawn = item->data;
        }
    }
    if (first_withdrawn != NULL) {
        const struct kafka_topic *name = g_hash_table_lookup(first_names, first_withdrawn);
        char *example = g_strdup_printf("topic %s was assumed for ID %s%s", name->text, first_withdrawn->text,
                                        withdrawn > 1 ? ", and others" : "");
        KAFKA_WARN(warnings, "withdrawn-names",
                   "{count} topic name{ was|s were} inferred and later withdrawn, so earlier rows may be wrong",
                   "use {option}", .count = withdrawn, .unit = "topics", .option = "-2", .detail = example);
        g_free(example);
    }
    if (inferred > MAX_LISTED_NAMES) {
        g_string_append_printf(names, " and %u more", inferred - MAX_LISTED_NAMES);
    }
    KAFKA_NOTE(warnings, "inferred-names", "topic names inferred from the traffic",
               inferred > MAX_LISTED_NAMES ? "see {option}" : NULL, .count = inferred, .unit = "topics",
               .detail = names->str, .option = "-z kafka,topic_ids");
    if (has_marked_id) {
        KAFKA_NOTE(warnings, "unnamed-topics",
                   "to name the topics shown by ID, copy their names from kafka-topics.sh --describe to the preference "
                   "kafka.topic_ids");
        has_marked_id = false;
    }
    g_string_free(names, TRUE);
}

void kafka_forget_inferences(void)
{
    g_clear_pointer(&first_names, g_hash_table_destroy);
    g_queue_clear(&ids);
}
