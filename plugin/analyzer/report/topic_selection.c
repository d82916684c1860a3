/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/topic_selection.h"

#include <wsutil/str_util.h>

#include "containers/hash.h"
#include "analyzer/report/names.h"
#include "wire/record/record_set.h"

void kafka_topic_selection_init(struct kafka_topic_selection *selection, const char *text)
{
    *selection = (struct kafka_topic_selection){text, .skipped = g_hash_table_new(kafka_direct_hash, g_direct_equal)};
}

void kafka_topic_selection_clear(struct kafka_topic_selection *selection)
{
    g_hash_table_destroy(selection->skipped);
}

static bool matches(const struct kafka_topic_selection *selection, const struct kafka_topic *topic)
{
    return topic != NULL && (kafka_use_topic_name(topic) == selection->name || topic == selection->id ||
                             topic == kafka_use_topic_name(selection->id));
}

static bool includes(struct kafka_topic_selection *selection, const struct kafka_topic *topic)
{
    const char *text = selection->text;
    uint8_t id[KAFKA_UUID_SIZE];

    if (selection->name == NULL) {
        selection->name = kafka_table_topic_of(&(struct kafka_topic_ref){(const uint8_t *)text, strlen(text), false});
        selection->id =
            kafka_uuid_parse(text, id) ? kafka_table_topic_of(&(struct kafka_topic_ref){id, sizeof id, true}) : NULL;
    }
    bool is_match = matches(selection, topic);
    selection->has_seen_id = selection->has_seen_id || (is_match && kafka_use_topic_name(topic) != selection->name);
    return is_match;
}

bool kafka_topic_selection_may_include(struct kafka_topic_selection *selection, const struct kafka_topic *topic)
{
    return selection->text == NULL || includes(selection, topic) ||
           (kafka_topic_named(topic)->ref.is_id && selection->id == NULL);
}

static void skip(const struct kafka_topic_selection *selection, const struct kafka_topic *topic, size_t count)
{
    count += GPOINTER_TO_SIZE(g_hash_table_lookup(selection->skipped, topic));
    g_hash_table_insert(selection->skipped, (void *)topic, GSIZE_TO_POINTER(count));
}

bool kafka_topic_selection_includes_row(struct kafka_topic_selection *selection, const struct kafka_topic *topic)
{
    if (selection->text == NULL || includes(selection, topic)) {
        return true;
    }
    skip(selection, topic, 1);
    return false;
}

bool kafka_topic_selection_includes(struct kafka_topic_selection *selection, const struct kafka_record_set *set)
{
    if (selection->text == NULL) {
        return true;
    }
    const struct kafka_topic *topic = kafka_table_topic(set->partition->topic);
    if (includes(selection, topic)) {
        return true;
    }
    size_t batches = 0;
    struct kafka_cursor cursor = set->records;
    struct kafka_record_set_entry entry;
    while (kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        batches += entry.status != KAFKA_ITEM_PARTIAL && !kafka_entry_is_control(&entry);
    }
    selection->counts_batches = true;
    skip(selection, topic, batches);
    return false;
}

/* Adds a warning whose problem continues the sentence "topic= skipped 3 rows". */
static void warn(const struct kafka_topic_selection *selection, struct kafka_warnings *warnings,
                 struct kafka_warning warning)
{
    char *problem = g_strconcat("topic= skipped {count} ", selection->counts_batches ? "batch{|es} " : "row{|s} ",
                                warning.problem, NULL);

    warning.problem = problem;
    warning.unit = selection->counts_batches ? "batches" : "rows";
    kafka_warnings_add(warnings, &warning);
    g_free(problem);
}

void kafka_topic_selection_warn(const struct kafka_topic_selection *selection, struct kafka_warnings *warnings)
{
    uint64_t late = 0;
    uint64_t unnamed = 0;
    GHashTableIter iterator;
    void *topic;
    void *count;

    for (g_hash_table_iter_init(&iterator, selection->skipped); g_hash_table_iter_next(&iterator, &topic, &count);) {
        if (matches(selection, topic)) {
            late += GPOINTER_TO_SIZE(count);
        } else if (topic == NULL && count != NULL) {
            warn(selection, warnings,
                 (struct kafka_warning){.kind = "no-topic",
                                        "without a topic",
                                        "omit it, or keep a log file in its TOPIC-PARTITION directory",
                                        .count = GPOINTER_TO_SIZE(count)});
        } else if (topic != NULL && kafka_use_topic_name(topic)->ref.is_id && !selection->has_seen_id) {
            unnamed += GPOINTER_TO_SIZE(count);
        }
    }
    warn(selection, warnings,
         (struct kafka_warning){.kind = "topic-named-late",
                                "of this topic before its ID was matched with its name",
                                "use {option}",
                                .option = "-2",
                                .count = late});
    warn(selection, warnings,
         (struct kafka_warning){.kind = "topic-only-by-id",
                                "of topics known only by ID",
                                "use topic=ID (see {option}) or name them in the preference kafka.topic_ids",
                                .option = "-z kafka,topics",
                                .count = unnamed});
}
