/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adds likely causes to findings about lag and stalls. It points out a partition with a skewed share of the records,
 * commits that are mostly for a single record (at least MIN_SINGLE_COMMITS), one member that has all the partitions,
 * and members that do not commit.
 */
#include "analyzer/findings/consumers/explanations.h"

#include "analyzer/findings/lru.h"

/* Fewer commits of a single record can be chance, as when records arrive one at a time. */
#define MIN_SINGLE_COMMITS 20

static struct kafka_key key_of(const struct kafka_group *group, const struct kafka_client *client,
                               const struct kafka_topic *topic)
{
    return (struct kafka_key){.topic = topic, .client = group == NULL ? client : NULL, .group = group};
}

/*
 * Adds likely causes to a finding about lag or a stall: one partition has a skewed share of the records, or most
 * commits are for a single record. The `top_` members describe the busiest partition.
 */
static void explain_records(const struct kafka_finding_report *report, struct kafka_finding *finding,
                            const struct kafka_subscription_row *consumer)
{
    /* Include the records not yet fetched, because a consumer with a backlog may drain one partition at a time. */
    bool is_log_skewed = kafka_is_skewed(kafka_add64(consumer->top_records, consumer->top_fetch_lag),
                                         kafka_add64(consumer->records, consumer->fetch_lag), consumer->partitions);

    if (is_log_skewed && kafka_is_skewed(consumer->top_records, consumer->records, consumer->partitions) &&
        (finding->partition < 0 || finding->partition == consumer->top_partition)) {
        kafka_finding_observe(report, finding, "%" PRId64 " of the %" PRId64 " records fetched are in partition %d",
                              consumer->top_records, consumer->records, consumer->top_partition);
        if (finding->advice == KAFKA_ADVICE_LAG_GROWING) {
            finding->advice = KAFKA_ADVICE_LAG_GROWING_KEY;
        }
    }
    if (consumer->single_commits >= MIN_SINGLE_COMMITS && consumer->single_commits > consumer->commits / 2) {
        kafka_finding_observe(report, finding, "%" PRId64 " of its %" PRId64 " commits were for a single record",
                              consumer->single_commits, consumer->commits);
    }
}

/*
 * Adds a likely cause to a finding about lag or a stall: one member (`fullest`) has all the partitions, or some members
 * do not commit.
 */
static void explain_members(const struct kafka_finding_report *report, struct kafka_finding *finding,
                            const struct kafka_group_row *group)
{
    uint32_t owned = kafka_list_count(group->fullest->assignment);

    if (group->idle > 0 && group->idle == group->members - 1 && owned > 1) {
        kafka_finding_observe(report, finding, "%s has %u partitions, and no other member in the capture has any",
                              kafka_describe_client(report, group->fullest->client), owned);
        if (finding->advice == KAFKA_ADVICE_LAG_GROWING) {
            finding->advice = KAFKA_ADVICE_LAG_GROWING_ASSIGNOR;
        }
    } else if (kafka_has_silent_members(group)) {
        kafka_finding_observe(report, finding, "Only %" PRId64 " of its %" PRId64 " members committed in the last %s",
                              group->committing, group->members, kafka_describe_duration(report, group->stable));
    }
}

void kafka_explain_slow_reads(const struct kafka_finding_report *report)
{
    struct kafka_lru *consumers = kafka_lru_new_totals(report->scope, sizeof(struct kafka_subscription_row));
    struct kafka_lru *groups = kafka_lru_new_totals(report->scope, sizeof(struct kafka_group_row));

    KAFKA_FOR_EACH (const struct kafka_subscription_row, row, report->measurements->subscriptions) {
        const struct kafka_key key = key_of(row->key.group, row->key.client, row->key.topic);
        *(struct kafka_subscription_row *)kafka_lru_get(consumers, &key) = *row;
    }
    KAFKA_FOR_EACH (const struct kafka_group_row, row, report->measurements->groups) {
        *(struct kafka_group_row *)kafka_lru_get(groups, &(struct kafka_key){.group = row->key.group}) = *row;
    }
    KAFKA_FOR_EACH (struct kafka_finding, finding, report->findings) {
        const struct kafka_key *subject = &finding->subject;
        const struct kafka_key key = key_of(subject->group, subject->client, kafka_key_topic(subject));
        const struct kafka_subscription_row *consumer = kafka_lru_find(consumers, &key);
        const struct kafka_group_row *group = kafka_lru_find(groups, &(struct kafka_key){.group = subject->group});
        bool is_slow = finding->kind == KAFKA_FINDING_LAG_GROWING || finding->kind == KAFKA_FINDING_CONSUMER_STALLED;
        if (is_slow && consumer != NULL) {
            explain_records(report, finding, consumer);
        }
        if (is_slow && group != NULL && group->members > 0) {
            explain_members(report, finding, group);
        }
    }
}
