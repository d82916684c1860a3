/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * transactions-aborting: none of a producer's transactions commits anymore.
 *
 * Counts the aborts of each transactional ID since its last commit, and ignores unknown outcomes. A note needs
 * MIN_ABORTS aborts that span MIN_DURATION. It becomes a warning at MIN_HARMFUL_ABORTS, or if the coordinator itself
 * aborted MIN_ABORTS of the transactions.
 */
#include "analyzer/findings/detector.h"

/* Fewer aborts, or a briefer series, can be a producer that retries after a single failure. */
#define MIN_ABORTS   3
#define MIN_DURATION (10000 * KAFKA_MILLISECOND)

/* From this many on, the aborts are unlikely to be intentional. */
#define MIN_HARMFUL_ABORTS 10

/* The transactions of one transactional ID since its last commit. */
struct aborts {
    struct kafka_evidence evidence;
    const struct kafka_transaction *latest;
    const struct kafka_client *client;
    int64_t count;
    int64_t abandoned; /* aborted by the coordinator */
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct aborts), KAFKA_LRU_LIMIT);
}

static void on_message(void *state, const struct kafka_decoded *message)
{
    wmem_array_t *all = kafka_exchange_state(message)->transactions.all;
    const struct kafka_transaction *ended = all != NULL ? kafka_transactions_first(all)->history->ended : NULL;

    if (ended == NULL || ended->complete_frame != message->info.at.frame || ended->is_outcome_unknown) {
        return;
    }
    struct aborts *aborts = kafka_lru_get(state, &(struct kafka_key){.object = ended->history});
    if (kafka_transaction_commits(ended)) {
        *aborts = (struct aborts){0};
    } else if (aborts->latest != ended) {
        aborts->latest = ended;
        aborts->client = message->sender->client;
        aborts->count++;
        if (ended->end_frame == ended->complete_frame) {
            aborts->abandoned++;
        }
        kafka_evidence_add(&aborts->evidence, &message->info.at);
    }
}

/*
 * Reports each transactional ID whose latest transactions were all aborted. It is only a note, because aborts may be
 * intended, unless there are many or the coordinator had to end several (`abandoned`).
 */
static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct aborts *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        if (each->count < MIN_ABORTS || kafka_evidence_duration(&each->evidence) < MIN_DURATION) {
            continue;
        }
        struct kafka_finding *finding = kafka_finding_add(
            report, KAFKA_FINDING_TRANSACTIONS_ABORTING, &(struct kafka_key){.client = each->client}, &each->evidence,
            "The last %" PRId64 " transactions of %s were all aborted", each->count, kafka_name_client(each->client));
        kafka_finding_observe(report, finding, "%s uses the transactional ID %s",
                              kafka_describe_client(report, each->client), each->latest->history->id);
        if (each->abandoned > 0) {
            kafka_finding_observe(report, finding, "The producer did not end %" PRId64 " of them itself",
                                  each->abandoned);
        }
        finding->count = each->count;
        bool is_unintentional = each->count >= MIN_HARMFUL_ABORTS || each->abandoned >= MIN_ABORTS;
        finding->severity = is_unintentional ? KAFKA_FINDING_WARNING : KAFKA_FINDING_NOTE;
    }
}

const struct kafka_detector kafka_aborting_detector = {
    .create = create, .on_message = on_message, .report = report_findings};
