/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/isolation.h"

#include "history/fetch/blocked.h"
#include "containers/list.h"
#include "history/records/sets.h"
#include "view/generated.h"
#include "view/item/expert.h"
#include "view/record/status.h"
#include "view/summary/summary.h"

static int hf_blocked_time = -1;
static int hf_blocked_frame = -1;

static expert_field ei_blocked = EI_INIT;
static expert_field ei_unlisted_abort = EI_INIT;

static bool answers_read_committed(const struct kafka_show *show)
{
    return show->state != NULL && show->state->fetch.reads_committed && !show->is_inner &&
           show->decoded.message == kafka_apis[KAFKA_API_FETCH].response;
}

/* Shows the block at byte `offset`, if there is one, and returns it. */
static const struct kafka_blocked_fetch *show_block(struct kafka_show *show, proto_tree *tree, proto_item *item,
                                                    size_t offset)
{
    const struct kafka_blocked_fetch *fetch = kafka_list_find(show->state->blocked, offset, sizeof *fetch);

    if (fetch != NULL) {
        kafka_generate_time(show, tree, hf_blocked_time, offset, 0, &fetch->duration);
        kafka_generate_uint(show, tree, hf_blocked_frame, offset, 0, fetch->block->first.frame);
        kafka_expert_add_format(show->pinfo, item, &ei_blocked,
                                "An open transaction at offset %" PRId64 " blocks this read_committed consumer; "
                                "%" PRId64 " %s waiting",
                                fetch->block->progress.last_stable_offset, fetch->waiting,
                                fetch->waiting == 1 ? "offset is" : "offsets are");
    }
    return fetch;
}

static void show_unlisted_abort(struct kafka_show *show, proto_item *item, size_t position)
{
    if (show->summary == NULL && !show->wants_expert && !kafka_is_visible_or_referenced(show, ei_unlisted_abort.hf)) {
        return;
    }
    const struct kafka_record_set *set = kafka_status_find_set(show, position);
    if (set == NULL || set->unlisted_aborts == NULL) {
        return;
    }
    for (uint32_t i = 0; i < kafka_list_count(set->unlisted_aborts); i++) {
        const struct kafka_aborted_transaction *aborted = wmem_array_index(set->unlisted_aborts, i);
        kafka_expert_add_format(show->pinfo, item, &ei_unlisted_abort,
                                "The transaction of producer ID %" PRId64 " at offset %" PRId64
                                " was aborted but is not listed as such; clients treat its records as committed",
                                aborted->producer_id, aborted->first_offset);
    }
    if (show->summary != NULL) {
        kafka_summary_add_to_partition(show->summary, "abort not listed");
    }
}

/*
 * In a Fetch response to a read_committed consumer, reports an open transaction that blocks the partition, and aborted
 * transactions that the response fails to list.
 */
void kafka_isolation_show_records(struct kafka_show *show, proto_tree *tree, proto_item *item,
                                  const struct kafka_leaf *leaf)
{
    if (!answers_read_committed(show)) {
        return;
    }
    if (item == NULL) {
        item = show->item;
    }
    if (leaf->value.length > 0) {
        show_unlisted_abort(show, item, leaf->value.offset);
    }
    const struct kafka_blocked_fetch *fetch = show_block(show, tree, item, leaf->offset);
    if (fetch != NULL && show->summary != NULL) {
        const char *text =
            wmem_strdup_printf(show->pinfo->pool, "blocked by open transaction at %" PRId64 ", %" PRId64 " waiting",
                               fetch->block->progress.last_stable_offset, fetch->waiting);
        kafka_summary_add_to_partition(show->summary, text);
    }
}

void kafka_isolation_show_unchanged(struct kafka_show *show)
{
    const struct kafka_blocked_fetch *fetch =
        answers_read_committed(show) ? show_block(show, show->tree, show->item, KAFKA_BLOCK_UNCHANGED) : NULL;

    if (fetch != NULL && show->summary != NULL) {
        kafka_summary_add(show->summary, "still blocked by open transaction");
        kafka_summary_set_cause_frame(show->summary, fetch->block->first.frame);
    }
}

void kafka_isolation_register(int proto)
{
    static ei_register_info infos[] = {
        {&ei_blocked,
         {"kafka.blocked", PI_SEQUENCE, PI_NOTE, "An open transaction blocks a read_committed consumer", EXPFILL}},
        {&ei_unlisted_abort,
         {"kafka.abort_not_listed", PI_PROTOCOL, PI_WARN,
          "An aborted transaction is not listed, so clients treat its records as committed", EXPFILL}},
    };
    const struct kafka_field_row fields[] = {
        {&hf_blocked_time,
         {"Time Blocked", "kafka.blocked.time", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time since the first response in which this open transaction blocked the consumer", HFILL}},
        {&hf_blocked_frame,
         {"Blocked Since Frame", "kafka.blocked.first_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "First response in which this open transaction blocked the consumer", HFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
