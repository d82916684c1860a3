/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/decode.h"

#include <stdlib.h>
#include <string.h>

#include "wire/payload/protobuf/scalar.h"
#include "wire/payload/protobuf/scan.h"
#include "wire/payload/protobuf/well_known.h"

/* Each level of a google.protobuf.Struct takes two messages. */
#define MAX_NESTING (2 * KAFKA_VALUE_MAX_DEPTH + 2)

/* The name and the bytes of the value to report. */
struct slot {
    const char *name;
    size_t name_length;
    struct kafka_pb_bytes bytes;
    bool is_default;
};

static bool emit_message(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                         struct kafka_pb_range parts, const struct slot *slot);

static bool emit(struct kafka_pb_decoder *decoder, struct kafka_value_event *event, const struct slot *slot)
{
    if (event->kind != KAFKA_VALUE_END) {
        event->name = slot->name;
        event->name_length = slot->name_length;
    }
    event->offset = (size_t)(slot->bytes.at - decoder->data);
    event->length =
        event->kind == KAFKA_VALUE_OBJECT || event->kind == KAFKA_VALUE_ARRAY ? 0 : kafka_pb_size(slot->bytes);
    event->is_default = slot->is_default;
    if (!kafka_pb_spend(decoder, 1 + (event->name_length + event->size) / 16)) {
        return false;
    }
    if (decoder->walk->callback != NULL) {
        decoder->walk->callback(decoder->walk->context, event);
    }
    return true;
}

static bool open_container(struct kafka_pb_decoder *decoder, enum kafka_value_kind kind, const char *type,
                           const struct slot *slot)
{
    if (++decoder->depth > KAFKA_VALUE_MAX_DEPTH) {
        return kafka_pb_stop(decoder, KAFKA_VALUE_LIMIT, "nested too deeply");
    }
    return emit(decoder, &(struct kafka_value_event){.kind = kind, .type = type}, slot);
}

static bool close_container(struct kafka_pb_decoder *decoder, const struct slot *slot)
{
    decoder->depth--;
    return emit(decoder, &(struct kafka_value_event){.kind = KAFKA_VALUE_END}, slot);
}

static bool emit_scalar(struct kafka_pb_decoder *decoder, const struct kafka_pb_field *field,
                        const struct kafka_pb_item *item, const struct slot *slot)
{
    struct kafka_value_event event = {0};

    kafka_pb_scalar(field, item, &event);
    if (field->type == KAFKA_PB_STRING && field->requires_utf8 && event.kind != KAFKA_VALUE_STRING) {
        return kafka_pb_stop(decoder, KAFKA_VALUE_MISMATCH, "field %s is not valid UTF-8", field->name);
    }
    return emit(decoder, &event, slot);
}

/* Returns the last item, or a zero value if there is none. */
static struct kafka_pb_item last_item(const struct kafka_pb_decoder *decoder, struct kafka_pb_range items)
{
    return items.first < items.end
               ? decoder->items[items.end - 1]
               : (struct kafka_pb_item){.wire = KAFKA_PB_LEN, .body = {decoder->data, decoder->data}};
}

/* Reports any number of items as one value. */
static bool emit_single(struct kafka_pb_decoder *decoder, const struct kafka_pb_field *field,
                        struct kafka_pb_range items, const struct slot *slot)
{
    if (field->type == KAFKA_PB_MESSAGE) {
        return emit_message(decoder, field->target, items, slot);
    }
    struct kafka_pb_item item = last_item(decoder, items);
    return emit_scalar(decoder, field, &item, slot);
}

static bool emit_packed(struct kafka_pb_decoder *decoder, const struct kafka_pb_field *field,
                        struct kafka_pb_bytes input)
{
    struct kafka_pb_item item = {.wire = kafka_pb_wire_type(field->type)};

    while (input.at < input.end) {
        const uint8_t *at = input.at;
        if (!kafka_pb_read_number(&input, item.wire, &item.value)) {
            return kafka_pb_stop(decoder, KAFKA_VALUE_MISMATCH, "malformed element in field %s", field->name);
        }
        if (!emit_scalar(decoder, field, &item, &(struct slot){.bytes = {at, input.at}})) {
            return false;
        }
    }
    return true;
}

static bool emit_array(struct kafka_pb_decoder *decoder, const struct kafka_pb_field *field,
                       struct kafka_pb_range items, const struct slot *slot)
{
    bool ok = open_container(decoder, KAFKA_VALUE_ARRAY, NULL, slot);

    for (size_t i = items.first; ok && i < items.end; i++) {
        const struct kafka_pb_item *item = &decoder->items[i];
        if (item->wire == KAFKA_PB_LEN && kafka_pb_wire_type(field->type) != KAFKA_PB_LEN) {
            ok = emit_packed(decoder, field, item->body);
        } else {
            ok = emit_single(decoder, field, (struct kafka_pb_range){i, i + 1}, &(struct slot){.bytes = item->whole});
        }
    }
    return ok && close_container(decoder, slot);
}

static int compare_keys(const struct kafka_pb_item *a, const struct kafka_pb_item *b)
{
    size_t a_size = kafka_pb_size(a->body);
    size_t b_size = kafka_pb_size(b->body);

    if (a->value != b->value) {
        return (int64_t)a->value < (int64_t)b->value ? -1 : 1;
    }
    int order = memcmp(a->body.at, b->body.at, MIN(a_size, b_size));
    return order != 0 ? order : (a_size > b_size) - (a_size < b_size);
}

static int compare_entries(const void *left, const void *right)
{
    const struct kafka_pb_item *a = left;
    const struct kafka_pb_item *b = right;
    int order = compare_keys(a, b);

    return order != 0 ? order : (a->whole.at > b->whole.at) - (a->whole.at < b->whole.at);
}

/* Replaces the `value` and `body` of each entry with those of its key, and sorts the entries. */
static bool sort_entries(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *type,
                         struct kafka_pb_range entries)
{
    size_t top = decoder->count;

    for (size_t i = entries.first; i < entries.end; i++) {
        struct kafka_pb_range items;
        if (!kafka_pb_scan(decoder, type, (struct kafka_pb_range){i, i + 1}, &items)) {
            return false;
        }
        struct kafka_pb_item key = last_item(decoder, kafka_pb_take(decoder, &items, 1));
        decoder->items[i].value = (uint64_t)kafka_pb_integer(type->fields[0].type, key.value);
        decoder->items[i].body = key.body;
        decoder->count = top;
    }
    qsort(decoder->items + entries.first, entries.end - entries.first, sizeof decoder->items[0], compare_entries);
    return true;
}

/* Returns false if the key is not valid UTF-8. */
static bool name_entry(const struct kafka_pb_field *field, struct kafka_pb_item item, struct slot *slot,
                       char text[KAFKA_PB_TEXT_SIZE])
{
    struct kafka_value_event key = {0};

    kafka_pb_scalar(field, &item, &key);
    slot->name = text;
    if (key.kind == KAFKA_VALUE_STRING) {
        slot->name = (const char *)key.bytes;
    } else if (key.kind == KAFKA_VALUE_BOOLEAN) {
        slot->name = key.integer != 0 ? "true" : "false";
    } else if (key.kind == KAFKA_VALUE_UNSIGNED) {
        g_snprintf(text, KAFKA_PB_TEXT_SIZE, "%" G_GUINT64_FORMAT, (guint64)key.integer);
    } else {
        g_snprintf(text, KAFKA_PB_TEXT_SIZE, "%" G_GINT64_FORMAT, (gint64)key.integer);
    }
    slot->name_length = key.kind == KAFKA_VALUE_STRING ? key.size : strlen(slot->name);
    return key.kind != KAFKA_VALUE_BYTES;
}

static bool emit_entry(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *type, size_t index)
{
    struct kafka_pb_bytes input = decoder->items[index].whole;
    struct slot slot = {.bytes = input};
    struct kafka_pb_range items;
    char text[KAFKA_PB_TEXT_SIZE];
    size_t top = decoder->count;

    kafka_pb_read_item(&input, &decoder->items[index]); /* restores the body that sort_entries() replaced */
    if (!kafka_pb_scan(decoder, type, (struct kafka_pb_range){index, index + 1}, &items)) {
        return false;
    }
    if (!name_entry(&type->fields[0], last_item(decoder, kafka_pb_take(decoder, &items, 1)), &slot, text)) {
        return kafka_pb_stop(decoder, KAFKA_VALUE_MISMATCH, "a map key is not valid UTF-8");
    }
    bool ok = emit_single(decoder, &type->fields[1], items, &slot);
    decoder->count = top;
    return ok;
}

static bool emit_map(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *type,
                     struct kafka_pb_range entries, const struct slot *slot)
{
    bool ok = open_container(decoder, KAFKA_VALUE_OBJECT, NULL, slot) &&
              (entries.end - entries.first < 2 || sort_entries(decoder, type, entries));

    for (size_t i = entries.first; ok && i < entries.end; i++) {
        if (i + 1 == entries.end || compare_keys(&decoder->items[i], &decoder->items[i + 1]) != 0) {
            ok = emit_entry(decoder, type, i);
        }
    }
    return ok && close_container(decoder, slot);
}

static bool emit_field(struct kafka_pb_decoder *decoder, const struct kafka_pb_field *field,
                       struct kafka_pb_range items, const struct slot *slot)
{
    if (!field->is_repeated) {
        return emit_single(decoder, field, items, slot);
    }
    if (field->type == KAFKA_PB_MESSAGE && field->target->is_map_entry) {
        return emit_map(decoder, field->target, items, slot);
    }
    return emit_array(decoder, field, items, slot);
}

/*
 * Returns whether an absent field is still reported with its default value. That applies to repeated fields other than
 * extensions, and to scalars with implicit presence, whose default is never serialized.
 */
static bool has_default(const struct kafka_pb_field *field)
{
    if (field->is_repeated) {
        return field->extendee == NULL;
    }
    return field->presence == KAFKA_PB_IMPLICIT && field->type != KAFKA_PB_MESSAGE &&
           field->type != KAFKA_PB_UNRESOLVED;
}

/* Reports a field, which may be absent, of the message that begins at `start`. */
static bool emit_member(struct kafka_pb_decoder *decoder, const struct kafka_pb_field *field,
                        struct kafka_pb_range items, const uint8_t *start)
{
    struct slot slot = {field->name, field->name_length, {start, start}, items.first == items.end};

    if (!slot.is_default) {
        slot.bytes = decoder->items[items.end - 1].whole;
        if (field->is_repeated || field->type == KAFKA_PB_MESSAGE) {
            slot.bytes.at = decoder->items[items.first].whole.at;
        }
    } else if (field->presence == KAFKA_PB_REQUIRED) {
        return kafka_pb_stop(decoder, KAFKA_VALUE_MISMATCH, "required field %s is missing", field->name);
    } else if (!has_default(field)) {
        return true;
    }
    return emit_field(decoder, field, items, &slot);
}

/* Reports the first field in `items` by its number, and removes it. */
static bool emit_unknown(struct kafka_pb_decoder *decoder, struct kafka_pb_range *items, const uint8_t *start)
{
    int32_t number = decoder->items[items->first].number;
    struct kafka_pb_range own = kafka_pb_take(decoder, items, number);
    char name[KAFKA_PB_TEXT_SIZE];
    struct kafka_pb_field field = {
        .name = name,
        .name_length = (size_t)g_snprintf(name, sizeof name, "%d", number),
        .is_repeated = own.end - own.first > 1,
    };

    decoder->walk->unknown_fields++;
    return emit_member(decoder, &field, own, start);
}

static bool emit_object(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                        struct kafka_pb_range items, const struct slot *slot)
{
    const uint8_t *start = slot->bytes.at;
    /* Absent fields take time even if they have no event. */
    bool ok = kafka_pb_spend(decoder, message->field_count / 16) &&
              open_container(decoder, KAFKA_VALUE_OBJECT, message->full_name, slot);

    for (size_t i = 0; ok && (i < message->field_count || items.first < items.end);) {
        if (i == message->field_count ||
            (items.first < items.end && decoder->items[items.first].number < message->fields[i].number)) {
            ok = emit_unknown(decoder, &items, start);
        } else {
            const struct kafka_pb_field *field = &message->fields[i++];
            ok = emit_member(decoder, field, kafka_pb_take(decoder, &items, field->number), start);
        }
    }
    return ok && close_container(decoder, slot);
}

/* Finds the message type after the last slash of a type URL. Returns NULL if there is none. */
static const struct kafka_protobuf_message *find_any_type(const struct kafka_protobuf_schema *schema,
                                                          struct kafka_pb_bytes url)
{
    const uint8_t *start = url.end;
    char name[KAFKA_PB_MAX_NAME + 1];

    while (start > url.at && start[-1] != '/' && start[-1] != '\0' && url.end - start < KAFKA_PB_MAX_NAME) {
        start--;
    }
    if (start == url.at || start[-1] != '/') {
        return NULL;
    }
    memcpy(name, start, (size_t)(url.end - start));
    name[url.end - start] = '\0';
    const struct kafka_protobuf_message *type = kafka_pb_find_type(schema, &schema->root, name);
    return type != NULL && type->type == KAFKA_PB_MESSAGE && !type->is_map_entry ? type : NULL;
}

/*
 * Decodes a message without reporting it. This does not look into a nested Any, which cannot cause a mismatch, so the
 * work does not double with each level.
 */
static enum kafka_value_status try_message(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *type,
                                           struct kafka_pb_range parts, const struct slot *slot)
{
    struct kafka_value_walk *walk = decoder->walk;
    struct kafka_value_walk trial = {.budget = walk->budget};
    unsigned depth = decoder->depth;

    decoder->walk = &trial;
    decoder->is_trial = true;
    emit_message(decoder, type, parts, slot);
    enum kafka_value_status status = decoder->status;
    decoder->walk = walk;
    decoder->is_trial = false;
    decoder->depth = depth;
    decoder->status = KAFKA_VALUE_OK;
    walk->budget = trial.budget;
    if (status == KAFKA_VALUE_LIMIT) {
        kafka_pb_stop(decoder, status, "%s", trial.error);
    }
    return status;
}

/* Deserializers leave the value of an Any to the application, so one that does not fit is no error. */
static bool emit_any(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                     struct kafka_pb_range items, const struct slot *slot)
{
    struct kafka_pb_range rest = items;
    struct kafka_pb_range url = kafka_pb_take(decoder, &rest, 1);
    struct kafka_pb_range value = kafka_pb_take(decoder, &rest, 2);
    struct slot inner = {
        message->fields[1].name, message->fields[1].name_length, {slot->bytes.at, slot->bytes.at}, false};

    if (decoder->is_trial || items.first == items.end) {
        return emit_object(decoder, message, items, slot);
    }
    if (value.first < value.end) {
        value.first = value.end - 1;
        inner.bytes = decoder->items[value.first].whole;
    }
    const struct kafka_protobuf_message *type = find_any_type(message->schema, last_item(decoder, url).body);
    enum kafka_value_status status = type != NULL ? try_message(decoder, type, value, &inner) : KAFKA_VALUE_MISMATCH;
    if (status == KAFKA_VALUE_MISMATCH) {
        decoder->walk->note = type != NULL ? "the value of an Any does not fit its type, so it stays raw"
                                           : "the type of an Any is not in the schema, so its value stays raw";
        return emit_object(decoder, message, items, slot);
    }
    bool ok = status == KAFKA_VALUE_OK && open_container(decoder, KAFKA_VALUE_OBJECT, message->full_name, slot) &&
              emit_member(decoder, &message->fields[0], url, slot->bytes.at) &&
              emit_message(decoder, type, value, &inner);
    while (ok && rest.first < rest.end) {
        ok = emit_unknown(decoder, &rest, slot->bytes.at);
    }
    return ok && close_container(decoder, slot);
}

/* Falls back to an object if the short form would lose information. */
static bool emit_well_known(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                            struct kafka_pb_range items, const struct slot *slot)
{
    struct kafka_value_event event = {0};
    char text[KAFKA_PB_TEXT_SIZE];

    if (message->form == KAFKA_PB_ANY) {
        return emit_any(decoder, message, items, slot);
    }
    if (message->form == KAFKA_PB_WRAPPER || message->form == KAFKA_PB_UNION) {
        int32_t number = message->form == KAFKA_PB_WRAPPER ? 1 : last_item(decoder, items).number;
        const struct kafka_pb_field *field = kafka_pb_find_field(message, number);
        struct kafka_pb_range rest = items;
        if (field != NULL && kafka_pb_take(decoder, &rest, field->number).end == items.end) {
            return emit_field(decoder, field, items, slot);
        }
    } else if (kafka_pb_convert(message->form, decoder->items + items.first, items.end - items.first, &event, text)) {
        return emit(decoder, &event, slot);
    }
    return emit_object(decoder, message, items, slot);
}

static bool emit_message(struct kafka_pb_decoder *decoder, const struct kafka_protobuf_message *message,
                         struct kafka_pb_range parts, const struct slot *slot)
{
    size_t top = decoder->count;
    struct kafka_pb_range items;

    if (++decoder->nesting > MAX_NESTING) {
        return kafka_pb_stop(decoder, KAFKA_VALUE_LIMIT, "nested too deeply");
    }
    bool ok = kafka_pb_scan(decoder, message, parts, &items) &&
              (message->form == KAFKA_PB_PLAIN ? emit_object(decoder, message, items, slot)
                                               : emit_well_known(decoder, message, items, slot));
    decoder->nesting--;
    decoder->count = top;
    return ok;
}

enum kafka_value_status kafka_protobuf_decode(const struct kafka_protobuf_message *message, const uint8_t *data,
                                              size_t size, struct kafka_value_walk *walk)
{
    /* Static, so that the next call frees the items after a longjmp. */
    static struct kafka_pb_decoder decoder;
    const uint8_t *start = size > 0 ? data : (const uint8_t *)"";
    struct kafka_pb_item root = {.body = {start, start + size}};

    g_free(decoder.items);
    decoder = (struct kafka_pb_decoder){.walk = walk, .data = start};
    walk->unknown_fields = 0;
    kafka_pb_push(&decoder, &root);
    emit_message(&decoder, message, (struct kafka_pb_range){0, 1}, &(struct slot){.bytes = root.body});
    g_free(decoder.items);
    decoder.items = NULL;
    return decoder.status;
}
