/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "segment/index_items.h"

#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/value_items.h"

static int hf_offset_index = -1;
static int hf_time_index = -1;
static int hf_transaction_index = -1;

static expert_field ei_bad_index = EI_INIT;
static expert_field ei_bad_offset = EI_INIT;
static expert_field ei_topic_inferred = EI_INIT;

/* Returns why an invalid entry of the offset index does not match the chunk that it is shown with. */
static const char *explain_bad_offset(const struct kafka_pseudo_header *header, const struct kafka_index_entry *entry)
{
    if (entry->position >= header->position + header->size) {
        return "past the end of the segment";
    }
    if (entry->position != header->position) {
        return "which is not the start of a batch";
    }
    return "but this batch does not contain that offset";
}

/* Shows an entry of the segment's .index file, with an expert info if it contradicts the segment. */
static void show_offset_index(struct kafka_show *show, const struct kafka_pseudo_header *header,
                              const struct kafka_index_entry *entry)
{
    proto_item *item = show->item;

    if (kafka_is_wanted(show, hf_offset_index)) {
        item = proto_tree_add_int64_format_value(show->tree, hf_offset_index, show->tvb, 0, 0, entry->offset,
                                                 "%" PRId64 " at byte %" PRId64, entry->offset, entry->position);
        proto_item_set_generated(item);
    }
    if (entry->is_invalid) {
        kafka_expert_add_format(show->pinfo, item, &ei_bad_index,
                                "The offset index has offset %" PRId64 " at byte %" PRId64 ", %s", entry->offset,
                                entry->position, explain_bad_offset(header, entry));
    }
}

static void show_time_index(struct kafka_show *show, const struct kafka_index_entry *entry)
{
    const nstime_t time = kafka_time_of(entry->timestamp);
    proto_item *item = show->item;

    if (kafka_is_wanted(show, hf_time_index)) {
        item = kafka_add_time(show->tree, hf_time_index, show->tvb, 0, 0, &time);
        proto_item_append_text(item, " up to offset %" PRId64, entry->offset);
        proto_item_set_generated(item);
    }
    if (entry->is_invalid) {
        kafka_expert_add_format(show->pinfo, item, &ei_bad_index,
                                "The time index has %" PRId64 " as the maximum timestamp up to offset %" PRId64
                                ", which does not match the batch at that offset",
                                entry->timestamp, entry->offset);
    }
}

static void show_transaction_index(struct kafka_show *show, const struct kafka_index_entry *entry)
{
    proto_item *item = show->item;

    if (entry->is_missing) {
        kafka_expert_add_format(show->pinfo, item, &ei_bad_index,
                                "The transaction index is missing the aborted transaction of producer ID %" PRId64
                                " (first offset %" PRId64 ")",
                                entry->producer_id, entry->first_offset);
        return;
    }
    if (kafka_is_wanted(show, hf_transaction_index)) {
        item = proto_tree_add_int64_format_value(
            show->tree, hf_transaction_index, show->tvb, 0, 0, entry->producer_id,
            "producer ID %" PRId64 ", offsets %" PRId64 " to %" PRId64 ", last stable offset %" PRId64,
            entry->producer_id, entry->first_offset, entry->offset, entry->stable_offset);
        proto_item_set_generated(item);
    }
    if (entry->is_invalid) {
        kafka_expert_add_format(show->pinfo, item, &ei_bad_index,
                                "The transaction index reports that producer ID %" PRId64
                                " aborted a transaction at offset %" PRId64 ", but there is no matching abort marker",
                                entry->producer_id, entry->offset);
    }
}

static void show_note(struct kafka_show *show, const struct kafka_log_note *note)
{
    const char *suffix = kafka_index_suffix(note->index);

    switch (note->kind) {
    case KAFKA_NOTE_OFFSET_BACKWARDS:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_offset,
                                "Offsets go backwards: %" PRId64 " follows %" PRId64, note->value, note->bound);
        break;
    case KAFKA_NOTE_OFFSET_BELOW_BASE:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_offset,
                                "Offset %" PRId64 " is below the file's base offset %" PRId64, note->value,
                                note->bound);
        break;
    case KAFKA_NOTE_OFFSET_OVERFLOW:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_offset,
                                "Offset %" PRId64 " is too far above the file's base offset %" PRId64, note->value,
                                note->bound);
        break;
    case KAFKA_NOTE_INDEX_UNORDERED:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_index,
                                "The .%s file is out of order at entry %" PRId64, suffix, note->value);
        break;
    case KAFKA_NOTE_INDEX_TRUNCATED:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_index,
                                "The .%s file is truncated after byte %" PRId64 " of its last entry", suffix,
                                note->value);
        break;
    case KAFKA_NOTE_INDEX_BEYOND_END:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_index,
                                "The offset index has offset %" PRId64 ", but the log ends at offset %" PRId64,
                                note->value, note->bound);
        break;
    case KAFKA_NOTE_INDEX_UNREADABLE:
        kafka_expert_add_format(show->pinfo, show->item, &ei_bad_index,
                                "The .%s file was not checked: it is unreadable, too large or not a regular file",
                                suffix);
        break;
    default:
        kafka_expert_add(show->pinfo, show->item, &ei_topic_inferred);
        break;
    }
}

void kafka_indexes_show(struct kafka_show *show, const struct kafka_pseudo_header *header)
{
    const uint8_t *next = header->index;
    const uint8_t *end = next + header->index_size;
    struct kafka_index_entry entry;
    struct kafka_log_note note;

    while (kafka_index_entry_next(&next, end, header->base_offset, &entry)) {
        switch (entry.kind) {
        case KAFKA_INDEX_OFFSETS:
            show_offset_index(show, header, &entry);
            break;
        case KAFKA_INDEX_TIMES:
            show_time_index(show, &entry);
            break;
        default:
            if (!entry.is_reference) {
                show_transaction_index(show, &entry);
            }
            break;
        }
    }
    while (kafka_log_note_next(&next, end, &note)) {
        show_note(show, &note);
    }
}

void kafka_indexes_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_offset_index,
         {"Offset Index", "kafka.segment.offset_index", FT_INT64, BASE_DEC, NULL, 0,
          "Offset that the segment's .index file maps to this file position", HFILL}},
        {&hf_time_index,
         {"Time Index", "kafka.segment.time_index", FT_ABSOLUTE_TIME, ABSOLUTE_TIME_UTC, NULL, 0,
          "Maximum timestamp up to this batch, from the segment's .timeindex file", HFILL}},
        {&hf_transaction_index,
         {"Transaction Index", "kafka.segment.transaction_index", FT_INT64, BASE_DEC, NULL, 0,
          "Producer ID of an aborted transaction, from the segment's .txnindex file", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_bad_index,
         {"kafka.segment.bad_index", PI_PROTOCOL, PI_WARN, "Index does not match the log segment", EXPFILL}},
        {&ei_bad_offset,
         {"kafka.segment.bad_offset", PI_SEQUENCE, PI_WARN, "Offset is out of order or outside the segment's range",
          EXPFILL}},
        {&ei_topic_inferred,
         {"kafka.segment.topic_inferred", PI_ASSUMPTION, PI_NOTE, "Topic inferred: the file contains cluster metadata",
          EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
