/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/transactions.h"

#include <string.h>

#include "containers/list.h"
#include "history/history.h"
#include "history/exchange_state.h"
#include "history/produce/transaction_log.h"
#include "view/capture.h"
#include "view/generated.h"
#include "view/record/fields.h"
#include "host/live.h"
#include "host/value_names.h"
#include "view/packet.h"
#include "view/show.h"

static int hf_kafka_transaction = -1;
static int hf_kafka_transaction_id = -1;
static int hf_kafka_transaction_init_frame = -1;
static int hf_kafka_transaction_first_frame = -1;
static int hf_kafka_transaction_end_frame = -1;
static int hf_kafka_transaction_outcome = -1;
static int hf_kafka_transaction_duration = -1;

static int ett_transaction = -1;

static const char *text_of(const char *id)
{
    return g_utf8_validate(id, -1, NULL) ? id : "(not UTF-8)";
}

static void add_frame(struct kafka_show *show, proto_tree *tree, int hf, uint32_t frame)
{
    if (frame != 0 && frame != show->pinfo->num) {
        kafka_generate_uint(show, tree, hf, 0, 0, frame);
    }
}

static void show_transaction(struct kafka_show *show, proto_tree *tree, const struct kafka_transaction *transaction)
{
    tvbuff_t *tvb = show->tvb;
    const char *id = text_of(transaction->history->id);
    /* EndTxn determines the outcome unless the broker rejects it, which is known only once the capture is complete. */
    bool is_end_known =
        kafka_transaction_is_complete(transaction) ||
        (kafka_is_final_pass(show->pinfo) && kafka_transaction_has_ended(transaction) && !transaction->is_rejected);

    if (kafka_is_wanted(show, hf_kafka_transaction)) {
        proto_item *item = proto_tree_add_string(tree, hf_kafka_transaction, tvb, 0, 0, id);
        proto_item_set_generated(item);
        tree = proto_item_add_subtree(item, ett_transaction);
    }
    kafka_generate_string(show, tree, hf_kafka_transaction_id, 0, 0, id);
    add_frame(show, tree, hf_kafka_transaction_init_frame, transaction->init_frame);
    if (transaction->first_frame != 0) {
        kafka_generate_uint(show, tree, hf_kafka_transaction_first_frame, 0, 0, transaction->first_frame);
    }
    add_frame(show, tree, hf_kafka_transaction_end_frame, transaction->end_frame);
    if (is_end_known && !transaction->is_outcome_unknown) {
        kafka_generate_uint(show, tree, hf_kafka_transaction_outcome, 0, 0, kafka_transaction_commits(transaction));
    }
    if (!nstime_is_unset(&transaction->duration) && kafka_is_wanted(show, hf_kafka_transaction_duration)) {
        proto_item *item = proto_tree_add_time(tree, hf_kafka_transaction_duration, tvb, 0, 0, &transaction->duration);
        proto_item_set_generated(item);
        if (transaction->is_partial) {
            proto_item_append_text(item, " or more");
        }
    }
}

void kafka_transactions_show(struct kafka_show *show, wmem_array_t *transactions)
{
    for (uint32_t i = 0; i < wmem_array_get_count(transactions); i++) {
        show_transaction(show, show->tree, *(struct kafka_transaction **)wmem_array_index(transactions, i));
    }
}

void kafka_transactions_show_id(struct kafka_show *show, proto_tree *tree, int64_t producer_id, size_t offset)
{
    bool is_known = show->state != NULL && show->state->transactions.all != NULL;

    if (tree != NULL && !is_known && kafka_is_wanted(show, hf_kafka_transaction_id)) {
        const char *cluster =
            show->identity != NULL ? kafka_connection_get(show->pinfo)->broker.known.node.cluster : NULL;
        const struct kafka_transaction_history *history =
            kafka_transactions_find(kafka_capture->transactions, producer_id, cluster);
        if (history != NULL) {
            kafka_generate_string(show, tree, hf_kafka_transaction_id, offset, 8, text_of(history->id));
        }
    }
}

void kafka_transactions_show_batch(struct kafka_show *show, proto_tree *tree, const struct kafka_batch *batch)
{
    const struct kafka_transaction_marker *found =
        show->state != NULL && !show->is_request ? kafka_list_find(show->state->markers, batch->offset, sizeof *found)
                                                 : NULL;

    if (tree != NULL && found != NULL) {
        show_transaction(show, tree, found->transaction);
    } else {
        kafka_transactions_show_id(show, tree, batch->producer_id, batch->offset + KAFKA_BATCH_PRODUCER_ID);
    }
}

/* Returns this producer's transaction if the broker aborted it before the current frame, otherwise NULL. */
static const struct kafka_transaction *find_aborted(const struct kafka_show *show)
{
    wmem_array_t *transactions = show->state->transactions.all;

    if (transactions == NULL) {
        return NULL;
    }
    const struct kafka_transaction *current = kafka_transactions_first(transactions);
    const struct kafka_transaction *aborted = current->history->aborted;
    bool is_same_producer =
        aborted != NULL && aborted->producer_id == current->producer_id && aborted->epoch == current->epoch;
    return is_same_producer && aborted->complete_frame < show->pinfo->num ? aborted : NULL;
}

const char *kafka_transactions_explain(const struct kafka_show *show, int64_t code, uint32_t *frame)
{
    bool may_follow_abort = code == KAFKA_ERROR_PRODUCER_FENCED || code == KAFKA_ERROR_INVALID_PRODUCER_EPOCH ||
                            code == KAFKA_ERROR_INVALID_TXN_STATE;

    if (!may_follow_abort || show->is_request || show->state == NULL) {
        return NULL;
    }
    if (show->state->transactions.fenced_frame != 0) {
        *frame = show->state->transactions.fenced_frame;
        return wmem_strdup_printf(show->pinfo->pool, "The newer producer was initialized in frame %u.", *frame);
    }
    const struct kafka_transaction *aborted = find_aborted(show);
    if (aborted == NULL) {
        return NULL;
    }
    *frame = aborted->complete_frame;
    return wmem_strdup_printf(show->pinfo->pool,
                              "No newer producer was seen: the broker aborted the transaction in frame %u, as it does "
                              "after transaction.timeout.ms.",
                              *frame);
}

void kafka_transactions_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_kafka_transaction,
         {"Transaction", "kafka.transaction", FT_STRING, BASE_NONE, NULL, 0,
          "Transaction that the message belongs to, derived from other messages", HFILL}},
        {&hf_kafka_transaction_id,
         {"Transactional ID", "kafka.transaction.id", FT_STRING, BASE_NONE, NULL, 0,
          "Transactional ID, even if the message itself does not contain it", HFILL}},
        {&hf_kafka_transaction_init_frame,
         {"Producer Initialized in Frame", "kafka.transaction.init_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "InitProducerId request of the transaction's producer", HFILL}},
        {&hf_kafka_transaction_first_frame,
         {"Started in Frame", "kafka.transaction.first_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "First request of the transaction", HFILL}},
        {&hf_kafka_transaction_end_frame,
         {"Ended in Frame", "kafka.transaction.end_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "EndTxn request, or the message that shows that the broker ended the transaction", HFILL}},
        {&hf_kafka_transaction_outcome,
         {"Outcome", "kafka.transaction.outcome", FT_UINT8, BASE_DEC,
          kafka_value_style(KAFKA_MEANING_TRANSACTION_RESULT).strings, 0,
          "Commit or abort, as requested by an EndTxn that was not rejected or as decided by the broker", HFILL}},
        {&hf_kafka_transaction_duration,
         {"Duration", "kafka.transaction.duration", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the first request of the transaction to the EndTxn response", HFILL}},
    };
    static int *etts[] = {&ett_transaction};

    kafka_register_group_rows(&kafka_entry_header_fields, fields, array_length(fields));
    proto_register_subtree_array(etts, array_length(etts));
}
