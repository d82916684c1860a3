/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/producers.h"

#include "history/produce/outcome.h"
#include "history/produce/request.h"
#include "history/produce/producers.h"
#include "history/exchange_state.h"
#include "host/live.h"
#include "view/capture.h"
#include "view/packet.h"
#include "view/item/expert.h"
#include "view/generated.h"
#include "host/value_items.h"
#include "view/record/fields.h"
#include "view/show.h"
#include "view/summary/summary.h"

static int hf_kafka_producer_duplicate_frame = -1;
static int hf_kafka_producer_previous_frame = -1;
static int hf_kafka_producer_broker = -1;

static expert_field ei_kafka_producer_duplicate = EI_INIT;
static expert_field ei_kafka_producer_gap = EI_INIT;
static expert_field ei_kafka_producer_out_of_order = EI_INIT;
static expert_field ei_kafka_producer_epoch = EI_INIT;
static expert_field ei_kafka_producer_epoch_start = EI_INIT;
static expert_field ei_kafka_producer_fenced = EI_INIT;
static expert_field ei_kafka_producer_wrapped = EI_INIT;

static const char *retry_label(const struct kafka_show *show, const struct kafka_partition_ref *partition)
{
    const struct kafka_produce_outcome outcome = kafka_outcome_find(
        kafka_capture, show->pdu->exchange, kafka_partition_intern(kafka_capture->model->topics, partition));
    /* In a live capture, the response may yet reject the batch. */
    bool is_premature = kafka_capture_is_growing() && !kafka_knows_outcome(show->pinfo, show->pdu->exchange);

    return outcome.status == KAFKA_STATUS_DUPLICATE && !is_premature ? "Duplicate of an acknowledged batch"
                                                                     : "Retried batch";
}

static void add_expert(struct kafka_show *show, proto_item *item, const struct kafka_batch *batch,
                       const struct kafka_partition_ref *partition, const struct kafka_sequence_result *report)
{
    packet_info *pinfo = show->pinfo;
    int32_t first = batch->base_sequence;

    switch (report->status) {
    case KAFKA_PRODUCER_IN_ORDER:
        break;
    case KAFKA_PRODUCER_WRAPPED:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_wrapped,
                                "Sequence wrapped from 2147483647 to 0 (previous batch: frame %u)", report->frame);
        break;
    case KAFKA_PRODUCER_DUPLICATE:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_duplicate,
                                "%s: sequence %d to %d was first sent in frame %u", retry_label(show, partition), first,
                                kafka_batch_last_sequence(batch), report->frame);
        break;
    case KAFKA_PRODUCER_GAP:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_gap,
                                "Sequence numbers %d to %d are missing after frame %u", report->expected,
                                first > 0 ? first - 1 : INT32_MAX, report->frame);
        break;
    case KAFKA_PRODUCER_OUT_OF_ORDER:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_out_of_order,
                                "Out-of-order sequence %d: expected %d after frame %u", first, report->expected,
                                report->frame);
        break;
    case KAFKA_PRODUCER_NEW_EPOCH:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_epoch, "Epoch %d follows epoch %d (frame %u)",
                                batch->producer_epoch, report->last_epoch, report->frame);
        break;
    case KAFKA_PRODUCER_NEW_EPOCH_NOT_AT_ZERO:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_epoch_start,
                                "Epoch %d, which follows epoch %d (frame %u), starts at sequence %d instead of 0",
                                batch->producer_epoch, report->last_epoch, report->frame, first);
        break;
    case KAFKA_PRODUCER_FENCED:
        kafka_expert_add_format(pinfo, item, &ei_kafka_producer_fenced,
                                "Epoch %d is fenced by epoch %d, which started in frame %u", batch->producer_epoch,
                                report->last_epoch, report->frame);
        break;
    }
}

void kafka_producers_show_broker(const struct kafka_show *show, proto_tree *tree, int64_t producer_id, size_t offset)
{
    int32_t broker = tree != NULL && kafka_is_wanted(show, hf_kafka_producer_broker)
                         ? kafka_producers_find_broker(kafka_capture->producers, producer_id)
                         : -1;

    if (broker >= 0) {
        proto_item_set_generated(kafka_add_int(tree, hf_kafka_producer_broker, show->tvb, offset, 8, broker));
    }
}

void kafka_producers_show(struct kafka_show *show, proto_tree *tree, proto_item *item, const struct kafka_batch *batch,
                          const struct kafka_partition_ref *partition)
{
    kafka_producers_show_broker(show, tree, batch->producer_id, batch->offset + KAFKA_BATCH_PRODUCER_ID);

    if (show->state == NULL || !show->is_request) {
        return;
    }
    const struct kafka_batch_anomaly *found = kafka_producers_find_anomaly(show->state->anomalies, batch->offset);
    uint32_t fenced_frame = show->state->transactions.fenced_frame;

    /* Sequence analysis detects fencing only after the newer producer has written to the partition. */
    if (fenced_frame != 0 && (found == NULL || found->report.status != KAFKA_PRODUCER_FENCED)) {
        kafka_expert_add_format(show->pinfo, item, &ei_kafka_producer_fenced,
                                "Epoch %d is fenced by a newer epoch of the producer initialized in frame %u",
                                batch->producer_epoch, fenced_frame);
    }
    if (found == NULL) {
        return;
    }
    int hf = found->report.status == KAFKA_PRODUCER_DUPLICATE ? hf_kafka_producer_duplicate_frame
                                                              : hf_kafka_producer_previous_frame;
    if (tree != NULL) {
        kafka_generate_uint(show, tree, hf, batch->offset + KAFKA_BATCH_BASE_SEQUENCE, 4, found->report.frame);
    }
    add_expert(show, item, batch, partition, &found->report);
}

void kafka_producers_summarize_last_offset(const struct kafka_show *show, const struct kafka_partition_ref *partition,
                                           const struct kafka_leaf *leaf)
{
    const struct kafka_exchange *exchange = show->pdu != NULL ? show->pdu->exchange : NULL;

    if (show->summary == NULL || exchange == NULL || exchange->sent == NULL || leaf->integer < 0 ||
        leaf->field->path != KAFKA_PATH_ProduceResponse_Responses_PartitionResponses_BaseOffset) {
        return;
    }
    int64_t offsets =
        kafka_sent_offsets(exchange->sent, kafka_partition_intern(kafka_capture->model->topics, partition));
    if (offsets > 0) {
        kafka_summary_extend_details(show->summary, wmem_strdup_printf(show->pinfo->pool, "up to %" PRId64,
                                                                       kafka_add64(leaf->integer, offsets - 1)));
    }
}

void kafka_producers_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_kafka_producer_duplicate_frame,
         {"First Sent in Frame", "kafka.producer.duplicate_frame", FT_FRAMENUM, BASE_NONE,
          FRAMENUM_TYPE(FT_FRAMENUM_RETRANS_PREV), 0, "Frame in which the producer first sent this batch", HFILL}},
        {&hf_kafka_producer_previous_frame,
         {"Previous Batch in Frame", "kafka.producer.previous_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Earlier batch of this producer and partition that the sequence analysis refers to", HFILL}},
        {&hf_kafka_producer_broker,
         {"Producer ID from Broker", "kafka.producer.broker", FT_INT32, BASE_DEC, NULL, 0,
          "Broker that allocated the producer ID, according to the cluster metadata log", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_kafka_producer_duplicate,
         {"kafka.producer.duplicate", PI_SEQUENCE, PI_NOTE, "Producer retried a batch", EXPFILL}},
        {&ei_kafka_producer_gap,
         {"kafka.producer.gap", PI_SEQUENCE, PI_NOTE, "Gap in producer sequence numbers", EXPFILL}},
        {&ei_kafka_producer_out_of_order,
         {"kafka.producer.out_of_order", PI_SEQUENCE, PI_WARN, "Out-of-order producer sequence number", EXPFILL}},
        {&ei_kafka_producer_epoch, {"kafka.producer.new_epoch", PI_SEQUENCE, PI_CHAT, "New producer epoch", EXPFILL}},
        {&ei_kafka_producer_epoch_start,
         {"kafka.producer.epoch_start", PI_SEQUENCE, PI_NOTE, "New producer epoch does not start at sequence 0",
          EXPFILL}},
        {&ei_kafka_producer_fenced,
         {"kafka.producer.fenced", PI_SEQUENCE, PI_WARN, "Fenced producer (stale epoch)", EXPFILL}},
        {&ei_kafka_producer_wrapped,
         {"kafka.producer.wrapped", PI_SEQUENCE, PI_CHAT, "Producer sequence number wrapped around", EXPFILL}},
    };

    kafka_register_group_rows(&kafka_entry_header_fields, fields, array_length(fields));
    kafka_register_group_experts(&kafka_entry_header_fields, proto, infos, array_length(infos));
}
