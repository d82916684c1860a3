/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/payload/custom.h"

#include <math.h>

#include "host/value_items.h"
#include "view/item/expert.h"

#define SECONDS_PER_DAY 86400

union converted {
    gint64 integer;
    guint64 natural;
    double real;
    nstime_t time;
};

/* Returns `text` without a fraction of zeros, so that "12.00" is an integer. */
static const char *without_zero_fraction(wmem_allocator_t *scope, const char *text)
{
    const char *point = strchr(text, '.');
    bool has_zero_fraction = point != NULL && point[1 + strspn(point + 1, "0")] == '\0';

    return has_zero_fraction ? wmem_strndup(scope, text, (size_t)(point - text)) : text;
}

/* Parses ISO 8601, in UTC unless it has a time zone. */
static bool parse_time(const char *text, nstime_t *time)
{
    GTimeZone *utc = g_time_zone_new_utc();
    GDateTime *parsed = g_date_time_new_from_iso8601(text, utc);

    g_time_zone_unref(utc);
    if (parsed == NULL) {
        return false;
    }
    *time = (nstime_t){(time_t)g_date_time_to_unix(parsed), g_date_time_get_microsecond(parsed) * 1000};
    g_date_time_unref(parsed);
    return true;
}

static bool convert_time(const struct kafka_value_event *event, const char *text, nstime_t *time)
{
    switch (event->kind) {
    case KAFKA_VALUE_TIMESTAMP:
    case KAFKA_VALUE_LOCAL_TIMESTAMP:
        *time = (nstime_t){(time_t)event->integer, event->nanoseconds};
        return true;
    case KAFKA_VALUE_DATE:
        *time = (nstime_t){(time_t)(int32_t)event->integer * SECONDS_PER_DAY, 0};
        return event->integer == (int32_t)event->integer;
    case KAFKA_VALUE_INTEGER:
        *time = kafka_time_of(event->integer);
        return true;
    default:
        return parse_time(text, time);
    }
}

/* Numbers are converted through their text, which covers decimals and strings, and makes a float 0.1 equal to 0.1. */
static bool convert(wmem_allocator_t *scope, enum ftenum type, const struct kafka_value_event *event, const char *text,
                    union converted *value)
{
    char *end;

    if (type == FT_STRING || event->kind == KAFKA_VALUE_BYTES) {
        return type == FT_STRING;
    }
    switch (type) {
    case FT_INT64:
        return g_ascii_string_to_signed(without_zero_fraction(scope, text), 10, INT64_MIN, INT64_MAX, &value->integer,
                                        NULL);
    case FT_UINT64:
        return g_ascii_string_to_unsigned(without_zero_fraction(scope, text), 10, 0, UINT64_MAX, &value->natural, NULL);
    case FT_DOUBLE:
        value->real = g_ascii_strtod(text, &end);
        /* In some Wireshark versions, NaN is equal to every number. */
        return end != text && *end == '\0' && !isnan(value->real);
    case FT_BOOLEAN:
        value->integer = strcmp(text, "true") == 0;
        return value->integer != 0 || strcmp(text, "false") == 0;
    default:
        return convert_time(event, text, &value->time);
    }
}

static proto_item *add_item(proto_tree *tree, int hf, tvbuff_t *tvb, const struct kafka_value_event *event,
                            const char *text, const union converted *value)
{
    int offset = (int)event->offset;
    int length = (int)event->length;

    switch (proto_registrar_get_ftype(hf)) {
    case FT_INT64:
        return proto_tree_add_int64(tree, hf, tvb, offset, length, value->integer);
    case FT_UINT64:
        return proto_tree_add_uint64(tree, hf, tvb, offset, length, value->natural);
    case FT_DOUBLE:
        return proto_tree_add_double(tree, hf, tvb, offset, length, value->real);
    case FT_BOOLEAN:
        return proto_tree_add_boolean(tree, hf, tvb, offset, length, value->integer != 0);
    case FT_ABSOLUTE_TIME:
        return kafka_add_time(tree, hf, tvb, (size_t)offset, (size_t)length, &value->time);
    default:
        return proto_tree_add_string(tree, hf, tvb, offset, length, text);
    }
}

void kafka_add_custom_field(const struct kafka_payload_view *view, proto_tree *tree, int hf,
                            const struct kafka_value_event *event, const char *text)
{
    union converted value = {0};

    if (!convert(view->input.scope, proto_registrar_get_ftype(hf), event, text, &value)) {
        kafka_expert_add_format(view->records->show->pinfo, view->item, &ei_kafka_payload_conversion,
                                "Value does not fit the type of %s", proto_registrar_get_abbrev(hf));
    } else if (kafka_is_visible_or_referenced(view->records->show, hf) &&
               kafka_payload_reserve_items(view, 1 + strlen(text) / KAFKA_BYTES_PER_ITEM)) {
        proto_item_set_generated(add_item(tree, hf, view->body, event, text, &value));
    }
}
