/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/lag.h"

#include "history/fetch/response.h"
#include "model/partitions.h"
#include "history/group/offsets.h"
#include "history/exchange_state.h"
#include "view/generated.h"
#include "view/item/fields.h"
#include "view/show.h"
#include "containers/list.h"

static int hf_fetch_lag = -1;
static int hf_commit_lag = -1;
static int hf_watermark_frame = -1;
static int ett_lag = -1;

static void show_committed(struct kafka_show *show, proto_tree *tree, proto_item *item, const struct kafka_leaf *leaf,
                           const struct kafka_log_offset *lag)
{
    if (item != NULL && (kafka_is_wanted(show, hf_commit_lag) || kafka_is_wanted(show, hf_watermark_frame))) {
        tree = proto_item_add_subtree(item, ett_lag);
    }
    kafka_generate_int64(show, tree, hf_commit_lag, leaf->offset, leaf->length, lag->offset);
    kafka_generate_uint(show, tree, hf_watermark_frame, leaf->offset, leaf->length, lag->frame);
}

void kafka_lag_show_offset(struct kafka_lag_walk *walk, struct kafka_show *show, proto_tree *tree, proto_item *item,
                           const struct kafka_leaf *leaf)
{
    if (leaf->field->path == KAFKA_PATH_FetchResponse_Responses_Partitions_HighWatermark) {
        walk->high_watermark = leaf->integer;
        walk->has_high_watermark = leaf->integer >= 0;
        return;
    }
    if (leaf->field->path != KAFKA_PATH_OffsetCommitRequest_Topics_Partitions_CommittedOffset &&
        leaf->field->path != KAFKA_PATH_TxnOffsetCommitRequest_Topics_Partitions_CommittedOffset) {
        return;
    }
    wmem_array_t *commits = show->state != NULL && show->is_request ? show->state->commits : NULL;
    if (walk->commits >= kafka_list_count(commits)) {
        return;
    }
    const struct kafka_group_offset *commit = wmem_array_index(commits, walk->commits++);
    const struct kafka_log_offset lag = kafka_partition_lag(commit->partition, commit->offset, show->pinfo->num);
    if (lag.frame != 0) {
        show_committed(show, tree, item, leaf, &lag);
    }
}

static struct kafka_fetch_lag find_fetch_lag(const struct kafka_lag_walk *walk, const struct kafka_show *show,
                                             const struct kafka_leaf *leaf)
{
    const struct kafka_span *records = &leaf->value;
    const struct kafka_cursor cursor = {show->data, records->offset, records->offset + records->length,
                                        tvb_captured_length(show->tvb)};

    return kafka_fetch_lag_find(show->state, cursor, leaf->offset,
                                walk->has_high_watermark ? walk->high_watermark : -1);
}

void kafka_lag_show_records(const struct kafka_lag_walk *walk, struct kafka_show *show, proto_tree *tree,
                            const struct kafka_leaf *leaf)
{
    int64_t lag = kafka_is_wanted(show, hf_fetch_lag) ? find_fetch_lag(walk, show, leaf).lag : -1;

    if (lag >= 0) {
        kafka_generate_int64(show, tree, hf_fetch_lag, leaf->offset, 0, lag);
    }
}

void kafka_lag_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_fetch_lag,
         {"Lag", "kafka.fetch_lag", FT_INT64, BASE_DEC, NULL, 0,
          "Offsets remaining up to the high watermark after the returned records, or from the fetch offset if there "
          "are none",
          HFILL}},
        {&hf_commit_lag,
         {"Lag", "kafka.commit_lag", FT_INT64, BASE_DEC, NULL, 0,
          "Offsets between the committed offset and the most recently seen high watermark", HFILL}},
        {&hf_watermark_frame,
         {"High Watermark in Frame", "kafka.high_watermark_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame with the high watermark used to compute the lag", HFILL}},
    };
    static int *etts[] = {&ett_lag};

    kafka_register_rows(fields, array_length(fields));
    proto_register_subtree_array(etts, array_length(etts));
}
