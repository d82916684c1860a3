/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/sessions.h"

#include "history/fetch/sessions.h"
#include "history/exchange_state.h"
#include "view/capture.h"
#include "view/item/expert.h"
#include "view/generated.h"
#include "host/value_items.h"
#include "view/item/field_group.h"
#include "view/show.h"
#include "view/analysis/topic_ids.h"

/* Maximum number of session partitions listed per message in a visible tree. */
#define MAX_LISTED_PARTITIONS 100

static int hf_session = -1;
static int hf_session_frame = -1;
static int hf_session_partitions = -1;
static int hf_session_topic = -1;
static int hf_session_partition = -1;
static int hf_session_since_frame = -1;
static struct kafka_field_group partition_fields; /* hf_session_topic and hf_session_partition */
static int ett_session = -1;
static int ett_session_topic = -1;
static int ett_session_partition = -1;
static expert_field ei_session_epoch = EI_INIT;
static expert_field ei_session_lost = EI_INIT;
static expert_field ei_not_in_session = EI_INIT;

/* Adds the session's partitions, grouped by topic. Returns the number listed, or the total if no list is wanted. */
static uint32_t show_partitions(struct kafka_show *show, proto_tree *tree, const struct kafka_session_snapshot *use)
{
    bool wants_topics = kafka_is_wanted(show, hf_session_topic);
    bool wants_partitions = kafka_is_wanted(show, hf_session_partition);

    if (!wants_topics && !wants_partitions) {
        return use->partition_count;
    }
    /* Filters and columns must see every partition. */
    uint32_t limit = kafka_any_referenced(&partition_fields) ? UINT32_MAX : MAX_LISTED_PARTITIONS;
    const struct kafka_session_partitions *list = kafka_session_list(kafka_capture->sessions, use, limit);
    uint32_t index = 0;
    for (uint32_t i = 0; i < list->topic_count; i++) {
        const struct kafka_session_topic *topic = &list->topics[i];
        proto_tree *topic_tree = tree;
        if (wants_topics && kafka_show_can_add_item(show)) {
            proto_item *item = proto_tree_add_string(tree, hf_session_topic, show->tvb, 0, 0,
                                                     kafka_topic_text(show->pinfo->pool, &topic->topic->ref));
            proto_item_set_generated(item);
            if (kafka_topic_ids_is_inferred(kafka_capture->model->topic_ids, &topic->topic->ref)) {
                proto_item_append_text(item, " (inferred)");
            }
            topic_tree = proto_item_add_subtree(item, ett_session_topic);
        }
        for (; wants_partitions && index < topic->end && kafka_show_can_add_item(show); index++) {
            proto_item_set_generated(
                kafka_add_int(topic_tree, hf_session_partition, show->tvb, 0, 0, list->partitions[index]));
        }
    }
    return list->count;
}

static void report_problems(const struct kafka_show *show, proto_item *item, const struct kafka_session_snapshot *use)
{
    if (show->is_request && use->expected_epoch != 0 && use->epoch != use->expected_epoch) {
        kafka_expert_add_format(show->pinfo, item, &ei_session_epoch,
                                "Unexpected session epoch %d after frame %u: expected %d", use->epoch,
                                use->previous_frame, use->expected_epoch);
    }
    if (!show->is_request && use->error != 0) {
        bool is_not_found =
            use->error == KAFKA_ERROR_FETCH_SESSION_ID_NOT_FOUND || use->error == KAFKA_ERROR_SHARE_SESSION_NOT_FOUND;
        kafka_expert_add_format(show->pinfo, item, &ei_session_lost,
                                is_not_found ? "Session not found on the broker; first seen in frame %u"
                                             : "The broker rejected the session epoch; session first seen in frame %u",
                                use->first_frame);
    }
}

void kafka_sessions_show(struct kafka_show *show, const struct kafka_session_snapshot *use)
{
    proto_tree *tree = show->tree;
    proto_item *item = show->item;

    /* The broker decides whether to create a session, so none exists until the response confirms it. */
    if (use->is_opening && (show->is_request || !use->is_open)) {
        return;
    }
    if (kafka_is_wanted(show, hf_session)) {
        const char *name =
            use->is_share ? "Share session" : wmem_strdup_printf(show->pinfo->pool, "Fetch session %d", use->id);
        item = proto_tree_add_string(tree, hf_session, show->tvb, 0, 0, name);
        tree = proto_item_add_subtree(item, ett_session);
        proto_item_set_text(item, "%s, %s%u partition%s", name, use->is_complete ? "" : "at least ",
                            use->partition_count, use->partition_count == 1 ? "" : "s");
        proto_item_set_generated(item);
    }
    report_problems(show, item, use);
    kafka_generate_uint(show, tree, hf_session_frame, 0, 0, use->first_frame);
    if (use->is_complete) {
        kafka_generate_uint(show, tree, hf_session_partitions, 0, 0, use->partition_count);
    }
    uint32_t listed = show_partitions(show, tree, use);
    if (listed < use->partition_count && item != show->item) {
        proto_item_append_text(item, ", of which %u are listed", listed);
    }
}

static bool wants_partition_status(const struct kafka_show *show)
{
    return kafka_is_wanted(show, hf_session_since_frame) || kafka_is_wanted(show, ei_not_in_session.hf) ||
           show->wants_expert;
}

void kafka_sessions_show_partition(struct kafka_show *show, proto_tree *tree, proto_item *item,
                                   const struct kafka_topic_ref *topic, const struct kafka_leaf *leaf)
{
    const struct kafka_session_snapshot *use = show->state != NULL ? show->state->fetch.session : NULL;

    if (use == NULL || show->is_request) {
        return;
    }
    bool is_unconfirmed = use->is_opening && !use->is_open;
    if (is_unconfirmed || !wants_partition_status(show)) {
        return;
    }
    uint32_t since = kafka_session_find_added_frame(
        kafka_capture->sessions, use,
        kafka_partition_intern(kafka_capture->model->topics,
                               &(struct kafka_partition_ref){*topic, (int32_t)leaf->integer}));
    if (since != 0) {
        if (item != NULL) {
            tree = proto_item_add_subtree(item, ett_session_partition);
        }
        kafka_generate_uint(show, tree, hf_session_since_frame, leaf->offset, leaf->length, since);
    } else if (use->is_complete) {
        kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_not_in_session,
                                "Partition is not in the session first seen in frame %u", use->first_frame);
    }
}

void kafka_sessions_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_session,
         {"Session", "kafka.session", FT_STRING, BASE_NONE, NULL, 0,
          "Fetch or share session of this message, derived from earlier messages", HFILL}},
        {&hf_session_frame,
         {"First Seen in Frame", "kafka.session.first_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Request that opened the session, or the first captured request of the session", HFILL}},
        {&hf_session_partitions,
         {"Partitions", "kafka.session.partition_count", FT_UINT32, BASE_DEC, NULL, 0,
          "Number of partitions in the session after this request; present only if all are known", HFILL}},
        {&hf_session_topic,
         {"Topic", "kafka.session.topic_name", FT_STRING, BASE_NONE, NULL, 0, "Topic with partitions in the session",
          HFILL}},
        {&hf_session_partition,
         {"Partition", "kafka.session.partition", FT_INT32, BASE_DEC, NULL, 0, "Partition in the session", HFILL}},
        {&hf_session_since_frame,
         {"In Session Since Frame", "kafka.session.since_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Request that added this partition to the session", HFILL}},
    };
    static int *etts[] = {&ett_session, &ett_session_topic, &ett_session_partition};
    static ei_register_info infos[] = {
        {&ei_session_epoch, {"kafka.session.epoch_gap", PI_SEQUENCE, PI_NOTE, "Unexpected session epoch", EXPFILL}},
        {&ei_session_lost,
         {"kafka.session.lost", PI_SEQUENCE, PI_WARN, "Session not found or session epoch rejected", EXPFILL}},
        {&ei_not_in_session,
         {"kafka.session.not_held", PI_SEQUENCE, PI_NOTE, "Response contains a partition that is not in the session",
          EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    kafka_field_group_add(&partition_fields, hf_session_topic);
    kafka_field_group_add(&partition_fields, hf_session_partition);
    proto_register_subtree_array(etts, array_length(etts));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
