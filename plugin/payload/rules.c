/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/rules.h"

#include <string.h>

#include "model/topic_ids.h"
#include "model/topics.h"

struct entry {
    struct kafka_payload_rule rule;
    /* The last topic and its result, since records arrive grouped by topic. */
    const struct kafka_topic *topic;
    bool is_match;
};

struct kafka_payload_rules {
    wmem_array_t *entries; /* struct entry, in the order in which they were added */
};

void kafka_payload_rules_add(struct kafka_history *history, const struct kafka_payload_rule *rule)
{
    struct entry entry = {.rule = *rule, .is_match = g_pattern_match_simple(rule->topic, "")};

    entry.rule.topic = wmem_strdup(history->scope, rule->topic);
    entry.rule.header = wmem_strdup(history->scope, rule->header);
    entry.rule.file = wmem_strdup(history->scope, rule->file);
    entry.rule.type = wmem_strdup(history->scope, rule->type);
    if (history->payload_rules == NULL) {
        history->payload_rules = wmem_new(history->scope, struct kafka_payload_rules);
        history->payload_rules->entries = wmem_array_new(history->scope, sizeof entry);
    }
    wmem_array_append_one(history->payload_rules->entries, entry);
}

static bool matches_part(const struct kafka_payload_rule *rule, const struct kafka_payload_input *input)
{
    return rule->part == input->part && (rule->part != KAFKA_PART_HEADER ||
                                         (strlen(rule->header) == input->header_name_size &&
                                          memcmp(rule->header, input->header_name, input->header_name_size) == 0));
}

static bool matches_topic(struct entry *entry, const struct kafka_payload_input *input, const struct kafka_topic *topic)
{
    if (topic != entry->topic) {
        const char *name =
            topic != NULL ? kafka_topic_ids_text(input->history->model->topic_ids, input->scope, &topic->ref) : "";
        entry->topic = topic;
        entry->is_match = g_utf8_validate(name, -1, NULL) && g_pattern_match_simple(entry->rule.topic, name);
    }
    return entry->is_match;
}

const struct kafka_payload_rule *kafka_payload_rules_find(const struct kafka_payload_input *input)
{
    if (input->history->payload_rules == NULL) {
        return NULL;
    }
    wmem_array_t *entries = input->history->payload_rules->entries;
    const struct kafka_topic *topic =
        kafka_topic_named(kafka_topic_intern(input->history->model->topics, &input->topic));
    for (unsigned i = 0; i < wmem_array_get_count(entries); i++) {
        struct entry *entry = wmem_array_index(entries, i);
        if (matches_part(&entry->rule, input) && matches_topic(entry, input, topic)) {
            return &entry->rule;
        }
    }
    return NULL;
}
