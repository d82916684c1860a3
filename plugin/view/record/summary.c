/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/record/summary.h"

#include <string.h>

#include "wire/record/batch_parser.h"
#include "wire/record/internal.h"
#include "wire/record/record_set.h"
#include "wire/walk.h"
#include "view/capture.h"
#include "wire/text/builder.h"
#include "host/value_names.h"
#include "model/topic_ids.h"

/*
 * Summary templates by record type. tombstone_text is used when the record value is null.
 *
 * {Field} expands to the value of a field outside any array of structures, or to the element count of such an array. {}
 * expands to the record type in words. A [section] appears only if all its fields are present; sections are separated
 * by commas.
 */
static const struct summary_template {
    const char *type; /* NULL for the default among the types with the same has_key */
    bool has_key;
    const char *text;
    const char *tombstone_text;
} templates[] = {
    {"LegacyOffsetCommit", true, "group {Group} commits {Topic} {Partition} at {Offset}",
     "group {Group} deletes offset of {Topic} {Partition}"},
    {"OffsetCommit", true, "group {Group} commits {Topic} {Partition} at {Offset}",
     "group {Group} deletes offset of {Topic} {Partition}"},
    {"GroupMetadata", true, "group {Group}: generation {Generation}, {Members}", "group {Group} is removed"},
    {"TransactionLog", true, "{TransactionalId}: {TransactionStatus}", "{TransactionalId} is removed"},
    {"ShareSnapshot", true, "group {GroupId}: {TopicId} {Partition} from {StartOffset}",
     "group {GroupId} deletes state of {TopicId} {Partition}"},
    {"ShareUpdate", true, "group {GroupId}: {TopicId} {Partition} from {StartOffset}",
     "group {GroupId} deletes state of {TopicId} {Partition}"},
    {NULL, true,
     "group {GroupId}: [member {MemberId}][{}][epoch {Epoch}][epoch {AssignmentEpoch}][epoch {MemberEpoch}]",
     "group {GroupId}: [member {MemberId}][{}] is removed"},
    {"NoOp", false, "", ""},
    {"Partition", false, "partition {TopicId} {PartitionId}: leader {Leader}", ""},
    {"PartitionChange", false,
     "partition {TopicId} {PartitionId}: [leader {Leader}][in sync {Isr}][replicas {Replicas}][adding {AddingReplicas}]"
     "[removing {RemovingReplicas}]",
     ""},
    {"RemoveTopic", false, "topic {TopicId} is removed", ""},
    {"RegisterBroker", false, "broker {BrokerId} registers", ""},
    {"UnregisterBroker", false, "broker {BrokerId} is unregistered", ""},
    {"BrokerRegistrationChange", false,
     "broker {BrokerId}: [{Fenced}][{InControlledShutdown}][{LogDirs} log directories]", ""},
    {"RegisterController", false, "controller {ControllerId} registers", ""},
    {"FeatureLevel", false, "feature {Name} {FeatureLevel}", ""},
    {"ProducerIds", false, "broker {BrokerId} gets producer IDs below {NextProducerId}", ""},
    {"RemoteLogSegmentMetadata", false, "{Name} {Partition} from {StartOffset} to {EndOffset}: {RemoteLogSegmentState}",
     ""},
    {"RemoteLogSegmentMetadataUpdate", false, "{Name} {Partition}: {RemoteLogSegmentState}", ""},
    {"RemotePartitionDeleteMetadata", false, "{Name} {Partition}: {RemotePartitionDeleteState}", ""},
    {NULL, false, "{} [{Id}][{TokenId}][{ResourceName}][{Name}][{TopicName}][{ControllerId}][{Principal}][{Key}]", ""},
};

#define MAX_SLOTS 8

/* Maximum size of one summary in a list. */
#define RECORD_SUMMARY_SIZE 120

/* Bytes that may be decompressed to summarize a record set. */
#define MAX_DECOMPRESSED_SIZE (16U << 10)

/* A template placeholder and the value found for it. */
struct slot {
    const char *name;
    size_t length;
    const struct kafka_field *field; /* NULL until the field is found */
    struct kafka_leaf leaf;
    int32_t count; /* array length, or -1 for a scalar */
    char list[40]; /* buffer of `numbers`, the formatted array elements */
    struct kafka_text numbers;
};

struct formatter {
    struct kafka_text *line;
    const uint8_t *data;
    const struct kafka_record_type *type;
    struct slot slots[MAX_SLOTS];
    size_t slot_count;
    const struct kafka_field *changed; /* field whose previous value is known, or NULL */
    int32_t previous_value;
    unsigned depth;         /* number of structures enclosing the current field */
    unsigned element_depth; /* depth of the outermost enclosing array element, or 0 */
};

static const struct summary_template *find_template(const char *type, bool has_key)
{
    const struct summary_template *summary = templates;

    while (summary->has_key != has_key || (summary->type != NULL && strcmp(summary->type, type) != 0)) {
        summary++;
    }
    return summary;
}

/* Creates a slot for each named placeholder in the template. */
static void make_slots(struct formatter *formatter, const char *text)
{
    for (const char *at = strchr(text, '{'); at != NULL; at = strchr(at, '{')) {
        at++;
        size_t length = strcspn(at, "}");
        if (length > 0 && formatter->slot_count < MAX_SLOTS) {
            struct slot *slot = &formatter->slots[formatter->slot_count++];
            *slot = (struct slot){.name = at, .length = length, .count = -1};
            kafka_text_init(&slot->numbers, slot->list, sizeof slot->list);
        }
    }
}

static struct slot *find_slot(struct formatter *formatter, const char *name, size_t length)
{
    for (size_t i = 0; i < formatter->slot_count; i++) {
        struct slot *slot = &formatter->slots[i];
        if (slot->length == length && memcmp(slot->name, name, length) == 0) {
            return slot;
        }
    }
    return NULL;
}

/* Returns the slot for `field`, or NULL if it has none or is inside an array of structures. */
static struct slot *slot_of(struct formatter *formatter, const struct kafka_field *field)
{
    return formatter->element_depth == 0 ? find_slot(formatter, field->name, strlen(field->name)) : NULL;
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct slot *slot = slot_of(context, leaf->field);

    if (slot != NULL && leaf->index >= 0) {
        kafka_text_begin(&slot->numbers);
        kafka_text_string(&slot->numbers, leaf->index > 0 ? "," : "");
        kafka_text_number(&slot->numbers, leaf->integer);
    } else if (slot != NULL && slot->field == NULL &&
               !(leaf->field->type == KAFKA_TYPE_STRING && leaf->value.length == 0)) {
        slot->field = leaf->field;
        slot->leaf = *leaf;
    }
}

static void on_array_begin(void *context, const struct kafka_field *field, size_t offset _U_, size_t prefix _U_,
                           int32_t count)
{
    struct slot *slot = slot_of(context, field);

    if (slot != NULL && slot->field == NULL && count >= 0) {
        slot->field = field;
        slot->count = count;
    }
}

static void on_struct_begin(void *context, const struct kafka_field *field _U_, int32_t index, size_t offset _U_,
                            bool is_null _U_)
{
    struct formatter *formatter = context;

    formatter->depth++;
    if (index >= 0 && formatter->element_depth == 0) {
        formatter->element_depth = formatter->depth;
    }
}

static void on_struct_end(void *context, size_t end _U_)
{
    struct formatter *formatter = context;

    if (formatter->element_depth == formatter->depth) {
        formatter->element_depth = 0;
    }
    formatter->depth--;
}

/* Fills the slots from the record. Returns false if it cannot be parsed. */
static bool find_fields(struct formatter *formatter, const struct kafka_logged_record *record)
{
    struct kafka_visitor visitor = kafka_noop_visitor;

    visitor.leaf = on_leaf;
    visitor.array_begin = on_array_begin;
    visitor.struct_begin = on_struct_begin;
    visitor.struct_end = on_struct_end;
    return kafka_internal_walk(record->topic, record->data, record->key, record->value, &visitor, formatter);
}

/*
 * Appends an identifier as lowercase words: "PREPARE_COMMIT" as "prepare commit", "MemberMetadata" as "member
 * metadata".
 */
static void append_words(struct kafka_text *line, const char *name)
{
    for (const char *at = name; *at != '\0'; at++) {
        char letter = (char)g_ascii_tolower(*at);
        bool begins_word = at > name && g_ascii_isupper(*at) && g_ascii_islower(at[-1]);
        kafka_text_string(line, begins_word ? " " : "");
        kafka_text_put(line, letter == '_' ? " " : &letter, 1);
    }
}

/* Appends a record type without its "...Group" prefix, since the template already names the group. */
static void append_type(struct kafka_text *line, const char *type)
{
    const char *group = strstr(type, "Group");

    append_words(line, group != NULL && group[5] != '\0' ? group + 5 : type);
}

static void append_text(struct kafka_text *line, const char *text, size_t length)
{
    const char *end;

    (void)g_utf8_validate(text, (gssize)length, &end);
    kafka_text_name(line, text, (size_t)(end - text), end < text + length);
}

static void append_number(struct kafka_text *line, const struct kafka_field *field, int64_t number)
{
    const char *name = kafka_value_name(field->meaning, number);

    if (name != NULL) {
        append_words(line, name);
    } else if (field->meaning == KAFKA_MEANING_BROKER_ID && number < 0) {
        kafka_text_string(line, "none");
    } else {
        kafka_text_number(line, number);
    }
}

/* Appends a UUID, or the topic's name if it is a known topic ID. */
static void append_uuid(struct kafka_text *line, const struct kafka_field *field, const uint8_t *uuid)
{
    const struct kafka_topic_name *topic = NULL;
    char text[KAFKA_UUID_TEXT_SIZE];

    if (field->meaning == KAFKA_MEANING_TOPIC_ID) {
        topic = kafka_topic_ids_find(kafka_capture->model->topic_ids, uuid);
    }
    if (topic != NULL) {
        kafka_text_string(line, topic->name);
        kafka_text_string(line, kafka_topic_name_suffix(topic));
    } else {
        kafka_uuid_to_text(uuid, text);
        kafka_text_string(line, text);
    }
}

/*
 * Appends the value of a template placeholder. An array (`count` >= 0) of UUIDs or structures appears as its length,
 * and any other as a list. A number whose previous value is known appears as "old → new".
 */
static void append_value(const struct formatter *formatter, const struct slot *slot)
{
    struct kafka_text *line = formatter->line;
    const struct kafka_field *field = slot->field;

    if (slot->count >= 0 && field->type == KAFKA_TYPE_UUID) {
        kafka_text_number(line, slot->count);
    } else if (slot->count >= 0 && field->members == NULL) {
        kafka_text_string(line, slot->numbers.used > 0 ? slot->list : "none");
        kafka_text_string(line, slot->numbers.is_truncated ? KAFKA_ELLIPSIS : "");
    } else if (slot->count >= 0) {
        kafka_text_number(line, slot->count);
        kafka_text_string(line, " ");
        append_words(line, slot->count == 1 ? field->element_label : field->label);
    } else if (field->type == KAFKA_TYPE_STRING) {
        append_text(line, (const char *)formatter->data + slot->leaf.value.offset, slot->leaf.value.length);
    } else if (field->type == KAFKA_TYPE_UUID) {
        append_uuid(line, field, formatter->data + slot->leaf.value.offset);
    } else {
        if (field == formatter->changed) {
            append_number(line, field, formatter->previous_value);
            kafka_text_string(line, " \xe2\x86\x92 ");
        }
        append_number(line, field, slot->leaf.integer);
    }
}

/* Expands the template up to its end or a character in `stop`, and returns that position. */
static const char *expand_until(struct formatter *formatter, const char *text, const char *stop)
{
    while (*text != '\0' && strchr(stop, *text) == NULL) {
        size_t length = strcspn(text, "{[]");
        kafka_text_put(formatter->line, text, length);
        text += length;
        if (*text == '{') {
            size_t name_length = strcspn(text + 1, "}");
            const struct slot *slot = find_slot(formatter, text + 1, name_length);
            if (name_length == 0) {
                append_type(formatter->line, formatter->type->name);
            } else if (slot != NULL && slot->field != NULL) {
                append_value(formatter, slot);
            }
            text += name_length + 2;
        }
    }
    return text;
}

/*
 * Returns whether the record has a value for each {Field} of a template's optional [section]. `text` follows the '['.
 */
static bool has_all_fields(struct formatter *formatter, const char *text)
{
    for (; *text != ']'; text++) {
        size_t length = *text == '{' ? strcspn(text + 1, "}") : 0;
        if (length == 0) {
            continue;
        }
        const struct slot *slot = find_slot(formatter, text + 1, length);
        if (slot == NULL || slot->field == NULL) {
            return false;
        }
    }
    return true;
}

static void expand_template(struct formatter *formatter, const char *text)
{
    bool is_first = true;

    for (text = expand_until(formatter, text, "["); *text == '['; text = expand_until(formatter, text, "[")) {
        text++;
        if (has_all_fields(formatter, text)) {
            kafka_text_begin(formatter->line);
            kafka_text_string(formatter->line, is_first ? "" : ", ");
            text = expand_until(formatter, text, "]");
            is_first = false;
        }
        text += strcspn(text, "]") + 1;
    }
    /* Trim the separator that remains if no optional section was present. */
    struct kafka_text *line = formatter->line;
    while (line->used > 0 && strchr(" :", line->bytes[line->used - 1]) != NULL) {
        line->bytes[--line->used] = '\0';
    }
}

bool kafka_record_summary_format(struct kafka_text *line, const struct kafka_logged_record *record)
{
    struct formatter formatter = {.line = line, .data = record->data};
    struct kafka_internal_record parsed;

    if (kafka_internal_read(record->topic, record->data, record->key, record->value, &parsed) != KAFKA_OK ||
        parsed.definition == NULL) {
        return false;
    }
    formatter.type = parsed.definition;
    const struct summary_template *summary = find_template(parsed.definition->name, parsed.definition->key != NULL);
    const char *text = record->value->is_null ? summary->tombstone_text : summary->text;
    make_slots(&formatter, text);
    if (text[0] == '\0' || !find_fields(&formatter, record)) {
        return false;
    }
    formatter.changed = kafka_internal_find_previous(kafka_capture->internal, record, &formatter.previous_value);
    expand_template(&formatter, text);
    return true;
}

/* State for summarizing a record set. */
struct set_formatter {
    struct kafka_text *line;
    struct kafka_logged_record record; /* members shared by all records */
};

static void add_record_summary(void *context, const struct kafka_data_record *found)
{
    struct set_formatter *formatter = context;
    struct kafka_logged_record record = formatter->record;
    char buffer[RECORD_SUMMARY_SIZE + KAFKA_TEXT_MIN_RESERVE];
    struct kafka_text summary;

    kafka_text_init_list(&summary, buffer, sizeof buffer, KAFKA_TEXT_MIN_RESERVE);
    record.offset = record.offset < 0 ? -1 : found->offset;
    record.data = found->data;
    record.key = &found->key;
    record.value = &found->value;
    if (!formatter->line->is_truncated && kafka_record_summary_format(&summary, &record)) {
        kafka_text_begin(formatter->line);
        kafka_text_string(formatter->line, formatter->line->used > 0 ? ", " : "");
        kafka_text_put(formatter->line, summary.bytes, summary.used);
    }
}

void kafka_record_summary_format_set(struct kafka_text *line, const struct kafka_logged_record *first,
                                     const struct kafka_cursor *record_set)
{
    struct kafka_batch_parser parser = {
        .options = {.max_decompressed_batch = MAX_DECOMPRESSED_SIZE, .max_decompressed_packet = MAX_DECOMPRESSED_SIZE},
        .max_records = UINT32_MAX,
    };
    struct set_formatter formatter = {line, *first};
    struct kafka_cursor cursor = *record_set;
    struct kafka_record_set_entry entry;
    enum kafka_read_result result = KAFKA_READ_OK;

    while (result == KAFKA_READ_OK && !line->is_truncated &&
           kafka_record_set_next(&cursor, &entry) == KAFKA_ITEM_COMPLETE) {
        result = kafka_parser_read(&parser, &entry, cursor.data, NULL, add_record_summary, &formatter);
    }
    kafka_buffer_free(&parser.buffer);
}
