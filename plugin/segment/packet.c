/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "segment/packet.h"

#include <epan/column-info.h>
#include <epan/exceptions.h>

#include "analyzer/analyzer.h"
#include "segment/index_items.h"
#include "segment/summary.h"
#include "payload/store/registry.h"
#include "history/coverage.h"
#include "view/capture.h"
#include "view/generated.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/subdissectors.h"
#include "host/value_names.h"
#include "view/message.h"
#include "host/preferences.h"
#include "host/escape.h"
#include "host/printed_fields.h"
#include "view/record/records.h"
#include "view/record/summary.h"
#include "view/secrets.h"
#include "wire/record/record_set.h"
#include "host/tree.h"
#include "view/short_names.h"
#include "history/records/log_transactions.h"
#include "view/record/status.h"

/* Fields shared with protocol messages and looked up by name. */
static int hf_topic = -1;
static int hf_partition = -1;

static int hf_position = -1;
static int hf_size = -1;

static expert_field ei_corrupt = EI_INIT;
static expert_field ei_hole = EI_INIT;
static expert_field ei_unknown = EI_INIT;

/* Placeholder, since records in a file do not belong to a message. */
static const struct kafka_pdu no_pdu = {.kind = KAFKA_PDU_SKIP};

/* State for dissecting one chunk. */
struct chunk_view {
    struct kafka_pseudo_header header;
    struct kafka_partition_ref topic_partition;
    tvbuff_t *packet;           /* pseudo-header and chunk data */
    tvbuff_t *tvb;              /* chunk data only */
    struct kafka_cursor cursor; /* over `tvb` */
    bool is_corrupt;            /* the chunk does not start with an entry of known size */
    bool is_verified;           /* the chunk is a batch whose checksum was verified as correct */
    wmem_array_t *sets;         /* the chunk as one struct kafka_record_set */
    char summary[KAFKA_CHUNK_SUMMARY_SIZE];
};

/* Sets up the chunk's tvbuff and cursor. If the file ends inside an entry, the missing bytes count as not captured. */
static void open_chunk(struct chunk_view *chunk, size_t header_size)
{
    size_t captured = tvb_captured_length(chunk->packet) - header_size;
    size_t size = tvb_reported_length(chunk->packet) - header_size;
    struct kafka_cursor cursor = {.data = tvb_get_ptr(chunk->packet, (int)header_size, (int)captured), .limit = size};
    struct kafka_record_set_entry entry;

    cursor.captured = captured;
    chunk->cursor = cursor;
    entry.size = 0;
    if (chunk->header.kind == KAFKA_CHUNK_ENTRY && kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_PARTIAL &&
        entry.size > size && entry.size <= KAFKA_CHUNK_MAX_SIZE) {
        size = entry.size;
    }
    chunk->is_corrupt = entry.size == 0;
    chunk->cursor.limit = size;
    chunk->tvb = tvb_new_subset_length_caplen(chunk->packet, (int)header_size, (int)captured, (int)size);
}

/* Bytes of the summary reserved for the offsets and the record count. */
#define SUMMARY_PREFIX_SIZE 80

/* Returns the chunk's topic if it is an internal topic, otherwise NULL. */
static const struct kafka_record_topic *internal_topic(const struct chunk_view *chunk)
{
    return kafka_internal_topic_find(kafka_capture->model->topic_ids, &chunk->topic_partition.topic);
}

/* Appends a summary of the decoded records if the topic is internal. */
static void append_record_summary(struct kafka_text *text, const struct chunk_view *chunk)
{
    const struct kafka_logged_record first = {
        .topic = internal_topic(chunk),
        .partition = chunk->topic_partition.partition,
        .offset = chunk->header.base_offset == KAFKA_BASE_OFFSET_SNAPSHOT ? -1 : 0,
    };
    char record_summary_buffer[KAFKA_CHUNK_SUMMARY_SIZE - SUMMARY_PREFIX_SIZE + KAFKA_TEXT_MIN_RESERVE];
    struct kafka_text record_summary;

    if (first.topic == NULL || chunk->header.kind != KAFKA_CHUNK_ENTRY) {
        return;
    }
    kafka_text_init_list(&record_summary, record_summary_buffer, sizeof record_summary_buffer, KAFKA_TEXT_MIN_RESERVE);
    kafka_record_summary_format_set(&record_summary, &first, &chunk->cursor);
    kafka_text_begin(text);
    if (record_summary.used > 0) {
        kafka_text_string(text, ": ");
        kafka_text_put(text, record_summary.bytes, record_summary.used);
    }
}

/* Fills the columns, with "topic-partition" as the source address. */
static void set_columns(struct chunk_view *chunk, packet_info *pinfo, bool wants_summary)
{
    const struct kafka_pseudo_header *header = &chunk->header;
    struct kafka_text text;

    if (header->partition >= 0) {
        const char *name =
            kafka_printable(pinfo->pool, wmem_strdup_printf(pinfo->pool, "%.*s-%d", (int)header->topic_length,
                                                            header->topic, header->partition));
        set_address(&pinfo->src, AT_STRINGZ, (int)strlen(name) + 1, name);
    }
    col_set_str(pinfo->cinfo, COL_PROTOCOL, "Kafka");
    if (wants_summary) {
        kafka_text_init(&text, chunk->summary, sizeof chunk->summary);
        chunk->is_verified = kafka_chunk_summarize(&text, header, &chunk->cursor);
        const struct kafka_chunk_problems problems = kafka_pseudo_header_problems(header);
        kafka_text_string(&text, problems.has_bad_offset ? " [bad offset]" : "");
        kafka_text_string(&text, problems.has_bad_index ? " [bad index]" : "");
        kafka_status_summarize(&text, pinfo, wmem_array_index(chunk->sets, 0));
        append_record_summary(&text, chunk);
        col_add_str(pinfo->cinfo, COL_INFO, kafka_printable(pinfo->pool, chunk->summary));
    }
}

/* Shows a corrupt chunk. If it resembles the start of an entry, reports the declared size. */
static void show_corrupt(const struct chunk_view *chunk, struct kafka_show *show)
{
    proto_item *item = show->item;
    struct kafka_cursor cursor = chunk->cursor;
    struct kafka_record_set_entry entry;

    if (kafka_is_wanted(show, hf_kafka_undecoded)) {
        item = kafka_add_raw_record_data(show->pinfo, show->tree, hf_kafka_undecoded, show->tvb, 0, cursor.captured,
                                         internal_topic(chunk));
    }
    if (kafka_is_plausible_entry(cursor.data, cursor.captured) &&
        kafka_record_set_next(&cursor, &entry) != KAFKA_ITEM_END) {
        kafka_expert_add_format(show->pinfo, item, &ei_corrupt, "Batch header declares an incorrect size of %zu bytes",
                                entry.size);
    } else {
        kafka_expert_add_format(show->pinfo, item, &ei_corrupt, "No batch found in these %" PRId64 " bytes",
                                chunk->header.size);
    }
}

/* Shows the pseudo-header fields, and an expert info for a corrupt chunk or a hole. */
static void show_pseudo_header(const struct chunk_view *chunk, struct kafka_show *show)
{
    const struct kafka_pseudo_header *header = &chunk->header;

    if (header->partition >= 0) {
        const char *topic = wmem_strdup_printf(show->pinfo->pool, "%.*s", (int)header->topic_length, header->topic);
        kafka_generate_string(show, show->tree, hf_topic, 0, 0, topic);
        kafka_add_short_name(show, show->tree, hf_topic, 0, 0, topic);
        int short_hf = kafka_short_name(show, hf_partition, 0);
        if (short_hf >= 0) {
            proto_item_set_hidden(proto_tree_add_int(show->tree, short_hf, show->tvb, 0, 0, header->partition));
        }
        if (kafka_is_wanted(show, hf_partition)) {
            proto_item_set_generated(proto_tree_add_int(show->tree, hf_partition, show->tvb, 0, 0, header->partition));
        }
    }
    kafka_generate_int64(show, show->tree, hf_position, 0, 0, header->position);
    kafka_generate_int64(show, show->tree, hf_size, 0, 0, header->size);
    if (header->kind == KAFKA_CHUNK_CORRUPT) {
        show_corrupt(chunk, show);
    } else if (header->kind == KAFKA_CHUNK_HOLE) {
        kafka_expert_add_format(show->pinfo, show->item, &ei_hole, "Hole of %" PRId64 " zero bytes", header->size);
    }
}

/* Callback for kafka_show.show_inner. The schema of a message nested in a record is always known. */
static const char *show_inner(struct kafka_show *inner, struct kafka_cursor *bytes)
{
    (void)kafka_show_body(inner, bytes);
    return inner->decoded.message->name;
}

static void show_chunk(struct chunk_view *chunk, packet_info *pinfo, proto_tree *tree)
{
    bool wants_fields = kafka_wants_fields(pinfo, tree);
    proto_item *root = proto_tree_add_item(tree, proto_kafka, chunk->packet, 0, -1, ENC_NA);
    struct kafka_show show = {
        .pinfo = pinfo,
        .tvb = chunk->tvb,
        .data = chunk->cursor.data,
        .tree = wants_fields && tree != NULL ? proto_item_add_subtree(root, ett_kafka) : NULL,
        .item = root,
        .max_items = kafka_max_items(),
        .wants_expert = wants_fields && kafka_wants_expert(pinfo, tree),
        .api_key = -1,
        .is_snapshot = chunk->header.base_offset == KAFKA_BASE_OFFSET_SNAPSHOT,
        .checksum_verified = chunk->is_verified,
        .pdu = &no_pdu,
        .sets = chunk->sets,
        .show_inner = show_inner,
    };
    const struct kafka_span all = {.length = chunk->cursor.limit};

    if (kafka_tree_is_visible(tree)) {
        proto_item_append_text(root, " (%s)", chunk->summary);
    }
    if (wants_fields) {
        show_pseudo_header(chunk, &show);
        kafka_indexes_show(&show, &chunk->header);
        if (chunk->header.kind == KAFKA_CHUNK_ENTRY) {
            kafka_show_record_set(&show, show.tree, NULL, &chunk->topic_partition, &all);
        }
    }
}

/* A reference to an aborted transaction precedes the chunk's other index entries. */
static bool is_indexed_as_aborted(const struct kafka_pseudo_header *header)
{
    const uint8_t *next = header->index;
    struct kafka_index_entry entry;

    return kafka_index_entry_next(&next, next + header->index_size, header->base_offset, &entry) && entry.is_reference;
}

static int dissect_chunk(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data _U_)
{
    struct chunk_view chunk = {.packet = tvb};
    size_t captured = tvb_captured_length(tvb);
    size_t header_size = kafka_pseudo_header_read(tvb_get_ptr(tvb, 0, (int)captured), captured, &chunk.header);

    if (kafka_is_inside_record()) {
        return call_data_dissector(tvb, pinfo, tree);
    }
    if (header_size == 0) {
        proto_item *root = proto_tree_add_item(tree, proto_kafka, tvb, 0, -1, ENC_NA);
        kafka_expert_add(pinfo, root, &ei_unknown);
        col_set_str(pinfo->cinfo, COL_PROTOCOL, "Kafka");
        col_set_str(pinfo->cinfo, COL_INFO, "Log segment chunk in an unknown format");
        return (int)captured;
    }
    open_chunk(&chunk, header_size);
    kafka_capture->coverage->messages += !pinfo->fd->visited;
    chunk.topic_partition.partition = chunk.header.partition;
    if (chunk.header.partition >= 0) {
        chunk.topic_partition.topic =
            (struct kafka_topic_ref){(const uint8_t *)chunk.header.topic, chunk.header.topic_length, false};
    }
    if (!pinfo->fd->visited) {
        kafka_analyzer_share_reads(pinfo);
    }
    if (!pinfo->fd->visited && chunk.header.kind == KAFKA_CHUNK_ENTRY) {
        size_t budget = KAFKA_FIND_MAX_BYTES;
        kafka_registry_track_records(kafka_capture, &chunk.topic_partition.topic, &chunk.cursor, pinfo->num);
        kafka_internal_track(kafka_capture->internal, &chunk.topic_partition, &chunk.cursor, &budget,
                             &(struct kafka_frame_time){pinfo->num, pinfo->abs_ts},
                             chunk.header.base_offset == KAFKA_BASE_OFFSET_SNAPSHOT);
    }
    if (!pinfo->fd->visited && chunk.header.kind != KAFKA_CHUNK_UNUSED) {
        kafka_log_transactions_track(kafka_capture, &chunk.topic_partition, chunk.is_corrupt ? NULL : &chunk.cursor,
                                     pinfo->num, is_indexed_as_aborted(&chunk.header));
    }
    chunk.sets = kafka_record_sets_of_log(pinfo->pool, kafka_capture, &chunk.topic_partition, &chunk.cursor, pinfo->num,
                                          is_indexed_as_aborted(&chunk.header));
    const struct kafka_analyzed_chunk analyzed = {
        .header = &chunk.header,
        .partition = &chunk.topic_partition,
        .bytes = &chunk.cursor,
        .sets = chunk.sets,
        .is_corrupt = chunk.is_corrupt,
    };
    if (!pinfo->fd->visited && kafka_analyzer_start_detectors(pinfo)) {
        kafka_analyzer_examine_chunk(pinfo, &analyzed);
    }
    set_columns(&chunk, pinfo, col_get_writable(pinfo->cinfo, COL_INFO) || (kafka_tree_is_visible(tree)));
    const proto_item *previous = kafka_tree_last_item(tree);
    bool is_changed = kafka_hide_unprinted(pinfo, tree);
    kafka_field_groups_update(pinfo, tree);
    TRY
    {
        show_chunk(&chunk, pinfo, tree);
    }
    FINALLY
    {
        kafka_escape_labels(tree, previous);
        kafka_restore_unprinted(tree, is_changed);
    }
    ENDTRY;
    kafka_analyzer_show_findings(tvb, pinfo, tree);
    if (chunk.header.kind != KAFKA_CHUNK_UNUSED && kafka_analyzer_is_listening()) {
        kafka_analyzer_tap_chunk(pinfo, &analyzed);
    }
    return (int)captured;
}

void kafka_segment_register(int proto)
{
    const struct kafka_value_style size = kafka_value_style(KAFKA_MEANING_SIZE_BYTES);
    const struct kafka_field_row fields[] = {
        {&hf_position,
         {"Position", "kafka.segment.position", FT_INT64, BASE_DEC, NULL, 0,
          "Byte position of this chunk in the log segment file", HFILL}},
        {&hf_size,
         {"Size", "kafka.segment.size", FT_INT64, BASE_DEC | BASE_UNIT_STRING, size.strings, 0,
          "Number of bytes that this chunk occupies in the log segment file", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_corrupt, {"kafka.segment.corrupt", PI_MALFORMED, PI_ERROR, "Corrupt data in the log segment", EXPFILL}},
        {&ei_hole, {"kafka.segment.hole", PI_MALFORMED, PI_ERROR, "Zero-filled hole in the log segment", EXPFILL}},
        {&ei_unknown,
         {"kafka.segment.unknown", PI_UNDECODED, PI_WARN,
          "Packet is truncated or was written by a newer plugin version", EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    kafka_indexes_register(proto);
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
    hf_topic = proto_registrar_get_id_byname("kafka.topic_name");
    hf_partition = proto_registrar_get_id_byname("kafka.partition_id");
    register_dissector(KAFKA_PSEUDO_HEADER_DISSECTOR, dissect_chunk, proto);
}
