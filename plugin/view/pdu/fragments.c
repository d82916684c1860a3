/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/pdu/fragments.h"

#include "containers/hash.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "host/tcp_fields.h"
#include "host/tree.h"
#include "view/item/fields.h"
#include "view/packet.h"

static int hf_fragments = -1;
static int hf_fragment = -1;
static int hf_fragment_count = -1;
static int hf_reassembled_length = -1;
static int hf_reassembled_in = -1;
static int ett_fragments = -1;

/* Leads from a frame to a message that a later frame completed. */
struct fragment_link {
    const struct fragment_link *next; /* in the same frame, or NULL */
    const struct kafka_fragment *fragment;
    const struct kafka_reassembled *message;
};

struct kafka_fragment_links {
    wmem_map_t *by_frame; /* frame → list of struct fragment_link */
};

void kafka_fragments_track(struct kafka_connection *connection, const struct kafka_reassembled *message)
{
    if (connection->fragments == NULL) {
        connection->fragments = wmem_new(connection->scope, struct kafka_fragment_links);
        connection->fragments->by_frame = wmem_map_new(connection->scope, kafka_direct_hash, g_direct_equal);
    }
    for (uint32_t i = 0; i < message->fragment_count; i++) {
        const struct kafka_fragment *fragment = &message->fragments[i];
        if (fragment->at.frame != message->frame) {
            struct fragment_link *link = wmem_new(connection->scope, struct fragment_link);
            *link = (struct fragment_link){.fragment = fragment, .message = message};
            link->next = wmem_map_insert(connection->fragments->by_frame, GUINT_TO_POINTER(fragment->at.frame), link);
        }
    }
}

static bool has_room_for_fragment(const proto_tree *tree)
{
    /* The lists may use half of the frame's items, which leaves the rest for the message. */
    return kafka_tree_item_count(tree) < kafka_max_items() / 2;
}

static void add_tcp_fields(tvbuff_t *tvb, const packet_info *pinfo, proto_tree *tree,
                           const struct kafka_reassembled *message)
{
    uint32_t listed = kafka_wants_tcp_field(KAFKA_TCP_SEGMENT) ? message->fragment_count : 0;

    kafka_add_tcp_field(tree, pinfo, KAFKA_TCP_SEGMENTS, tvb, 0);
    for (uint32_t i = 0; i < listed && has_room_for_fragment(tree); i++) {
        const struct kafka_fragment *fragment = &message->fragments[i];
        uint32_t start = MIN(fragment->sequence - message->fragments[0].sequence, message->captured);
        tvbuff_t *bytes = tvb_new_subset_length(tvb, (int)start, (int)fragment->length);
        kafka_add_tcp_field(tree, pinfo, KAFKA_TCP_SEGMENT, bytes, fragment->at.frame);
    }
    kafka_add_tcp_field(tree, pinfo, KAFKA_TCP_SEGMENT_COUNT, tvb, message->fragment_count);
    kafka_add_tcp_field(tree, pinfo, KAFKA_TCP_REASSEMBLED_LENGTH, tvb, message->length);
    kafka_add_tcp_field(tree, pinfo, KAFKA_TCP_REASSEMBLED_DATA, tvb, 0);
}

static void show_list(tvbuff_t *segment, tvbuff_t *tvb, proto_tree *tree, const struct kafka_reassembled *message)
{
    proto_item *root =
        proto_tree_add_none_format(tree, hf_fragments, tvb, 0, (int)message->captured, "%u Kafka Fragment%s (%u bytes)",
                                   message->fragment_count, message->fragment_count == 1 ? "" : "s", message->length);
    proto_tree *list = proto_item_add_subtree(root, ett_fragments);
    uint32_t shown = 0;

    proto_item_set_generated(root);
    for (; shown < message->fragment_count && has_room_for_fragment(tree); shown++) {
        const struct kafka_fragment *fragment = &message->fragments[shown];
        uint32_t offset = fragment->sequence - message->fragments[0].sequence;
        uint32_t start = MIN(offset, message->captured);
        uint32_t captured = MIN(fragment->length, message->captured - start);
        proto_item_set_generated(proto_tree_add_uint_format(list, hf_fragment, tvb, (int)start, (int)captured,
                                                            fragment->at.frame, "Frame: %u, payload: %u-%u (%u byte%s)",
                                                            fragment->at.frame, offset, offset + fragment->length - 1,
                                                            fragment->length, fragment->length == 1 ? "" : "s"));
    }
    if (shown < message->fragment_count) {
        proto_item_append_text(root, ", %u not listed", message->fragment_count - shown);
    }
    proto_item_set_generated(proto_tree_add_uint(list, hf_fragment_count, tvb, 0, 0, message->fragment_count));
    /* An item in another data source resets the check for loops, which in 4.6 expects increasing offsets. */
    bool was_visible = proto_tree_set_visible(tree, true); /* an invisible tree may omit the item */
    int end = (int)tvb_captured_length(segment);           /* the check ignores offset 0 */
    proto_item_set_generated(proto_tree_add_uint(list, hf_reassembled_length, segment, end, 0, message->length));
    proto_tree_set_visible(tree, was_visible);
}

tvbuff_t *kafka_fragments_show(tvbuff_t *segment, packet_info *pinfo, proto_tree *tree,
                               const struct kafka_reassembled *message)
{
    tvbuff_t *tvb = tvb_new_child_real_data(segment, message->bytes, message->captured, (int)message->length);

    kafka_frame_add_source(pinfo, tvb, "Reassembled Kafka");
    for (uint32_t i = 0; i < message->fragment_count && !kafka_is_single_pass(); i++) {
        kafka_depend_on_frame(pinfo, message->fragments[i].at.frame);
    }
    if (tree != NULL) {
        add_tcp_fields(tvb, pinfo, tree, message);
        show_list(segment, tvb, kafka_tree_for_note(tree), message);
    }
    return tvb;
}

size_t kafka_fragments_show_links(tvbuff_t *segment, const packet_info *pinfo, proto_tree *tree,
                                  const struct kafka_segment_range *range)
{
    const struct kafka_fragment_links *all = range->connection->fragments;
    const struct fragment_link *link =
        all != NULL ? wmem_map_lookup(all->by_frame, GUINT_TO_POINTER(pinfo->num)) : NULL;
    uint32_t linked_frame = 0;
    size_t total = 0;

    for (; link != NULL; link = link->next) {
        int64_t start = (int32_t)(link->fragment->sequence - range->sequence);
        int64_t overlap = MIN(start + link->fragment->length, (int64_t)range->length) - MAX(start, 0);
        if (overlap <= 0 || link->message->to_broker != range->to_broker) {
            continue;
        }
        total += (size_t)overlap;
        if (link->message->frame != linked_frame) {
            linked_frame = link->message->frame;
            kafka_add_tcp_field(tree, pinfo, KAFKA_TCP_REASSEMBLED_IN, segment, linked_frame);
            proto_item_set_generated(
                proto_tree_add_uint(kafka_tree_for_note(tree), hf_reassembled_in, segment, 0, 0, linked_frame));
        }
    }
    return total;
}

void kafka_fragments_register(void)
{
    const struct kafka_field_row fields[] = {
        {&hf_fragments,
         {"Kafka Fragments", "kafka.fragments", FT_NONE, BASE_NONE, NULL, 0,
          "The TCP segments from which the message was reassembled", HFILL}},
        {&hf_fragment,
         {"Kafka Fragment", "kafka.fragment", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame that carried a part of the message", HFILL}},
        {&hf_fragment_count,
         {"Fragment Count", "kafka.fragment.count", FT_UINT32, BASE_DEC, NULL, 0,
          "Number of parts from which the message was reassembled", HFILL}},
        {&hf_reassembled_length,
         {"Reassembled Length", "kafka.reassembled.length", FT_UINT32, BASE_DEC, NULL, 0,
          "Size of the reassembled message in bytes, including its length prefix", HFILL}},
        {&hf_reassembled_in,
         {"Kafka Message Reassembled in Frame", "kafka.reassembled_in", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame that shows the message to which this segment belongs (tshark needs -2)", HFILL}},
    };
    int *subtrees[] = {&ett_fragments};

    kafka_register_rows(fields, array_length(fields));
    proto_register_subtree_array(subtrees, array_length(subtrees));
}
