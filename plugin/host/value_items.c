/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "host/value_items.h"

#include <string.h>

#include <epan/unit_strings.h>

#include "host/label.h"
#include "wire/payload/text.h"
#include "wire/text/builder.h"
#include "host/tree.h"

/* Direct-mapped cache of the labels of enumerated values, Booleans, bit fields and small numbers. */
#define NUMBER_CACHE_SLOTS 1024
#define NUMBER_LABEL_SIZE  78 /* sized for the labels of batch attribute bits */

/* Plain decimals up to this magnitude are cached too, since values such as -1 and 0 dominate. */
#define MAX_CACHED_DECIMAL 15

struct cached_number {
    const header_field_info *field;
    int64_t value;
    uint8_t value_offset;
    uint8_t length;
    char text[NUMBER_LABEL_SIZE];
};

/*
 * Cache of formatted timestamps. It is shared between fields because a record's timestamp often equals its batch's base
 * and maximum timestamps.
 */
#define TIME_CACHE_SLOTS 64
#define TIME_TEXT_SIZE   54

struct cached_time {
    int64_t milliseconds;
    bool is_valid;
    uint8_t length;
    char text[TIME_TEXT_SIZE];
};

static struct cached_number numbers[NUMBER_CACHE_SLOTS];
static struct cached_time times[TIME_CACHE_SLOTS];

static void clear_caches(void)
{
    memset(numbers, 0, sizeof numbers);
    memset(times, 0, sizeof times);
}

void kafka_value_items_handoff(void)
{
    register_init_routine(clear_caches);
}

/* Starts the label of an unlabeled item with "Name: ". Returns the offset of the value in the label. */
static size_t begin_label(struct kafka_text *text, proto_item *item)
{
    (void)kafka_label_begin(text, item);
    kafka_text_string(text, kafka_item_name(item));
    kafka_text_put(text, ": ", 2);
    return text->used;
}

static void end_label(const struct kafka_text *text, proto_item *item, size_t value_offset)
{
    field_info *info = PITEM_FINFO(item);

    if (text->is_truncated) {
        info->rep = NULL;
    } else {
        kafka_label_set_value(info->rep, value_offset, text->used - value_offset);
    }
}

/* Labels a plain decimal. `suffix` is its unit, or "". */
static void label_plain(proto_item *item, int64_t value, const char *suffix)
{
    struct kafka_text text;
    size_t value_offset = begin_label(&text, item);

    kafka_text_number(&text, value);
    kafka_text_string(&text, suffix);
    end_label(&text, item, value_offset);
}

static struct cached_number *number_slot(const header_field_info *field, int64_t value)
{
    uint64_t hash = ((uint64_t)(uintptr_t)field ^ (uint64_t)value) * UINT64_C(0x9e3779b97f4a7c15);

    return &numbers[hash >> 54];
}

/* Labels an item from the cache, letting Wireshark format it on a miss. */
static void label_cached(proto_item *item, int64_t value)
{
    field_info *info = PITEM_FINFO(item);
    struct cached_number *slot = number_slot(info->hfinfo, value);

    info->rep = wmem_new(PNODE_POOL(item), item_label_t);
    if (slot->field == info->hfinfo && slot->value == value) {
        memcpy(info->rep->representation, slot->text, slot->length + 1U);
        kafka_label_set_value(info->rep, slot->value_offset, slot->length - slot->value_offset);
        return;
    }
    size_t value_offset = kafka_fill_label(info, info->rep->representation);
    size_t length = strlen(info->rep->representation);
    kafka_label_set_value(info->rep, value_offset, length - value_offset);
    if (length < sizeof slot->text) {
        *slot = (struct cached_number){info->hfinfo, value, (uint8_t)value_offset, (uint8_t)length, {0}};
        memcpy(slot->text, info->rep->representation, length);
    }
}

static proto_item *label_number(proto_tree *tree, proto_item *item, int64_t value)
{
    const field_info *info = item != NULL && kafka_tree_is_visible(tree) ? PITEM_FINFO(item) : NULL;

    if (info == NULL) {
        return item;
    }
    const header_field_info *field = info->hfinfo;
    bool is_decimal = field->bitmask == 0 && field->display == BASE_DEC && field->strings == NULL;
    bool is_small = value >= -MAX_CACHED_DECIMAL && value <= MAX_CACHED_DECIMAL;
    if ((is_decimal && !is_small) || field->type == FT_FRAMENUM) {
        label_plain(item, value, "");
    } else if (field->bitmask == 0 && field->display == (BASE_DEC | BASE_UNIT_STRING)) {
        label_plain(item, value, unit_name_string_get_value64((uint64_t)value, field->strings));
    } else {
        label_cached(item, value);
    }
    return item;
}

proto_item *kafka_add_int(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, int32_t value)
{
    return label_number(tree, proto_tree_add_int(tree, hf, tvb, (int)offset, (int)length, value), value);
}

proto_item *kafka_add_uint(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, uint32_t value)
{
    return label_number(tree, proto_tree_add_uint(tree, hf, tvb, (int)offset, (int)length, value), value);
}

proto_item *kafka_add_int64(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, int64_t value)
{
    return label_number(tree, proto_tree_add_int64(tree, hf, tvb, (int)offset, (int)length, value), value);
}

proto_item *kafka_add_uint64(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, uint64_t value)
{
    proto_item *item = proto_tree_add_uint64(tree, hf, tvb, (int)offset, (int)length, value);

    return value <= INT64_MAX ? label_number(tree, item, (int64_t)value) : item;
}

proto_item *kafka_add_boolean(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, bool value)
{
    return label_number(tree, proto_tree_add_boolean(tree, hf, tvb, (int)offset, (int)length, value), value);
}

/* Labels a timestamp with Wireshark's formatting and caches the part after the field name. */
static void format_and_cache_time(struct cached_time *slot, proto_item *item, int64_t milliseconds)
{
    field_info *info = PITEM_FINFO(item);
    struct kafka_text name;
    char label[ITEM_LABEL_LENGTH];

    (void)kafka_fill_label(info, label);
    size_t length = strlen(label);
    size_t value_offset = begin_label(&name, item);
    bool has_name_prefix = length >= value_offset && memcmp(label, name.bytes, value_offset) == 0;
    kafka_text_put(&name, label + value_offset, has_name_prefix ? length - value_offset : 0);
    end_label(&name, item, value_offset);
    if (!has_name_prefix) {
        info->rep = NULL;
    } else if (length - value_offset <= sizeof slot->text) {
        *slot = (struct cached_time){milliseconds, true, (uint8_t)(length - value_offset), {0}};
        memcpy(slot->text, label + value_offset, slot->length);
    }
}

static void label_time(proto_item *item, int64_t milliseconds)
{
    const field_info *info = PITEM_FINFO(item);
    struct cached_time *slot = &times[(uint64_t)milliseconds % TIME_CACHE_SLOTS];
    struct kafka_text text;

    if (info == NULL || info->hfinfo->display != ABSOLUTE_TIME_UTC) {
        return;
    }
    if (!slot->is_valid || slot->milliseconds != milliseconds) {
        format_and_cache_time(slot, item, milliseconds);
        return;
    }
    size_t value_offset = begin_label(&text, item);
    kafka_text_put(&text, slot->text, slot->length);
    end_label(&text, item, value_offset);
}

/* On Windows, Wireshark labels dates much outside this range "Not representable". */
static bool is_ordinary_date(const nstime_t *time)
{
    const int64_t year_3000 = INT64_C(32503680000);

    return time->secs >= 0 && time->secs < year_3000;
}

proto_item *kafka_add_time(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length, const nstime_t *time)
{
    if (is_ordinary_date(time) || proto_registrar_get_ftype(hf) != FT_ABSOLUTE_TIME) {
        return proto_tree_add_time(tree, hf, tvb, (int)offset, (int)length, time);
    }
    const struct kafka_value_event event = {
        .kind = KAFKA_VALUE_TIMESTAMP, .integer = time->secs, .nanoseconds = time->nsecs};
    GString *text = g_string_new(NULL);
    char label[TIME_TEXT_SIZE]; /* a copy, because adding the item may throw */

    kafka_value_append_text(text, &event);
    g_strlcpy(label, text->str, sizeof label);
    g_string_free(text, TRUE);
    return proto_tree_add_time_format_value(tree, hf, tvb, (int)offset, (int)length, (nstime_t *)time, "%s", label);
}

proto_item *kafka_add_milliseconds(proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length,
                                   int64_t milliseconds)
{
    nstime_t time = kafka_time_of(milliseconds);

    if (milliseconds == -1) {
        return proto_tree_add_time_format_value(tree, hf, tvb, (int)offset, (int)length, &time, "-1 (none)");
    }
    proto_item *item = kafka_add_time(tree, hf, tvb, offset, length, &time);
    if (item != NULL && kafka_tree_is_visible(tree) && is_ordinary_date(&time)) {
        label_time(item, milliseconds);
    }
    return item;
}

void kafka_label_string(proto_item *item, const char *string, size_t length)
{
    struct kafka_text text;

    /* Leave backslash escaping and the truncation of long strings to Wireshark. */
    if (item == NULL || !kafka_tree_is_visible(item) || PITEM_FINFO(item) == NULL || length > ITEM_LABEL_LENGTH / 2 ||
        memchr(string, '\\', length) != NULL) {
        return;
    }
    size_t value_offset = begin_label(&text, item);
    kafka_text_put(&text, string, length);
    end_label(&text, item, value_offset);
}

nstime_t kafka_time_of(int64_t milliseconds)
{
    int64_t seconds = milliseconds / 1000;
    int64_t fraction = milliseconds % 1000;

    if (fraction < 0) {
        fraction += 1000;
        seconds--;
    }
    return (nstime_t){.secs = (time_t)seconds, .nsecs = (int)fraction * 1000000};
}
