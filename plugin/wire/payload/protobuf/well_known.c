/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/well_known.h"

#include <string.h>

#include "wire/payload/connect.h"
#include "wire/payload/text.h"

/* The ranges are from https://protobuf.dev/reference/protobuf/google.protobuf/. */
#define MIN_TIMESTAMP INT64_C(-62135596800)
#define MAX_TIMESTAMP INT64_C(253402300799)
#define MAX_DURATION  INT64_C(315576000000)
#define MAX_NANOS     999999999
/* g_date_get_julian() of 1970-01-01. */
#define EPOCH_DAY 719163

static const struct {
    const char *name;
    enum kafka_pb_form form;
} forms[] = {
    {"confluent.type.Decimal", KAFKA_PB_DECIMAL},      {KAFKA_PB_ANY_NAME, KAFKA_PB_ANY},
    {"google.protobuf.BoolValue", KAFKA_PB_WRAPPER},   {"google.protobuf.BytesValue", KAFKA_PB_WRAPPER},
    {"google.protobuf.DoubleValue", KAFKA_PB_WRAPPER}, {"google.protobuf.Duration", KAFKA_PB_DURATION},
    {"google.protobuf.FloatValue", KAFKA_PB_WRAPPER},  {"google.protobuf.Int32Value", KAFKA_PB_WRAPPER},
    {"google.protobuf.Int64Value", KAFKA_PB_WRAPPER},  {"google.protobuf.ListValue", KAFKA_PB_WRAPPER},
    {"google.protobuf.NullValue", KAFKA_PB_NULL},      {"google.protobuf.StringValue", KAFKA_PB_WRAPPER},
    {"google.protobuf.Struct", KAFKA_PB_WRAPPER},      {"google.protobuf.Timestamp", KAFKA_PB_TIMESTAMP},
    {"google.protobuf.UInt32Value", KAFKA_PB_WRAPPER}, {"google.protobuf.UInt64Value", KAFKA_PB_WRAPPER},
    {"google.protobuf.Value", KAFKA_PB_UNION},         {"google.type.Date", KAFKA_PB_DATE},
    {"google.type.Decimal", KAFKA_PB_WRAPPER},         {"google.type.TimeOfDay", KAFKA_PB_TIME},
};

static bool has_fields(const struct kafka_protobuf_message *type, enum kafka_pb_type first, enum kafka_pb_type second)
{
    const struct kafka_pb_field *fields = type->fields;

    return type->field_count == 2 && fields[1].number == 2 && fields[0].type == first && fields[1].type == second &&
           !fields[0].is_repeated && !fields[1].is_repeated;
}

/* Returns whether a type has the fields that `form` relies on. A schema can define anything under a well-known name. */
static bool supports_form(const struct kafka_protobuf_message *type, enum kafka_pb_form form)
{
    switch (form) {
    case KAFKA_PB_WRAPPER:
        return type->field_count == 1;
    case KAFKA_PB_ANY:
        return has_fields(type, KAFKA_PB_STRING, KAFKA_PB_BYTES);
    default:
        return true;
    }
}

void kafka_pb_mark_well_known(struct kafka_protobuf_schema *schema)
{
    for (size_t i = 0; i < G_N_ELEMENTS(forms); i++) {
        struct kafka_protobuf_message *type = kafka_pb_find_type(schema, &schema->root, forms[i].name);
        if (type != NULL && supports_form(type, forms[i].form)) {
            type->form = forms[i].form;
        }
    }
    /* Confluent's ProtobufConverter declares a struct where it is used, and keeps only the last part of its name. */
    for (unsigned i = 0; i < schema->scopes->len; i++) {
        struct kafka_protobuf_message *type = schema->scopes->pdata[i];
        if (has_fields(type, KAFKA_PB_INT32, KAFKA_PB_BYTES) &&
            strcmp(type->name, strrchr(KAFKA_CONNECT_VARIABLE_DECIMAL, '.') + 1) == 0) {
            type->form = KAFKA_PB_VARIABLE_DECIMAL;
        }
    }
}

static bool within(int64_t value, int64_t low, int64_t high)
{
    return value >= low && value <= high;
}

static bool to_seconds(enum kafka_value_kind kind, int64_t seconds, int64_t nanos, struct kafka_value_event *event)
{
    if (!within(seconds, MIN_TIMESTAMP, MAX_TIMESTAMP) || !within(nanos, 0, MAX_NANOS)) {
        return false;
    }
    event->kind = kind;
    event->integer = seconds;
    event->nanoseconds = (int32_t)nanos;
    return true;
}

/* Returns how many characters to drop from a nine-digit fraction, to leave 3, 6 or 9 digits, or none and no point. */
static int count_redundant(int64_t nanos)
{
    if (nanos == 0) {
        return 10;
    }
    if (nanos % 1000000 == 0) {
        return 6;
    }
    return nanos % 1000 == 0 ? 3 : 0;
}

/*
 * Sets `event` to a google.protobuf.Duration, written to `text` in the notation of ProtoJSON, such as "-1.500s".
 * Returns false if the duration is invalid.
 */
static bool to_duration(int64_t seconds, int64_t nanos, struct kafka_value_event *event, char *text)
{
    /* The two parts must not have opposite signs. */
    int64_t min_nanos = seconds > 0 ? 0 : -MAX_NANOS;
    int64_t max_nanos = seconds < 0 ? 0 : MAX_NANOS;

    if (!within(seconds, -MAX_DURATION, MAX_DURATION) || !within(nanos, min_nanos, max_nanos)) {
        return false;
    }
    const char *sign = seconds < 0 || nanos < 0 ? "-" : "";
    int length = g_snprintf(text, KAFKA_PB_TEXT_SIZE, "%s%" G_GINT64_FORMAT ".%09d", sign, (gint64)ABS(seconds),
                            (int)ABS(nanos));
    length -= count_redundant(nanos);
    text[length] = 's';
    event->kind = KAFKA_VALUE_STRING;
    event->bytes = (const uint8_t *)text;
    event->size = (size_t)length + 1;
    return true;
}

static bool to_date(int64_t year, int64_t month, int64_t day, struct kafka_value_event *event)
{
    GDate date;

    if (!within(year, 1, 9999) || !within(month, 1, 12) ||
        !within(day, 1, g_date_get_days_in_month((GDateMonth)month, (GDateYear)year))) {
        return false;
    }
    g_date_clear(&date, 1);
    g_date_set_dmy(&date, (GDateDay)day, (GDateMonth)month, (GDateYear)year);
    event->kind = KAFKA_VALUE_DATE;
    event->integer = (int64_t)g_date_get_julian(&date) - EPOCH_DAY;
    return true;
}

static bool to_decimal(const struct kafka_pb_item *value, int64_t scale, struct kafka_value_event *event)
{
    if (value == NULL || !within((int64_t)kafka_pb_size(value->body), 1, KAFKA_DECIMAL_MAX_BYTES) ||
        !within(scale, INT32_MIN, INT32_MAX)) {
        return false;
    }
    event->kind = KAFKA_VALUE_DECIMAL;
    event->bytes = value->body.at;
    event->size = kafka_pb_size(value->body);
    event->scale = (int32_t)scale;
    return true;
}

bool kafka_pb_convert(enum kafka_pb_form form, const struct kafka_pb_item *items, size_t count,
                      struct kafka_value_event *event, char text[KAFKA_PB_TEXT_SIZE])
{
    static const int32_t field_counts[] = {
        [KAFKA_PB_TIMESTAMP] = 2, [KAFKA_PB_DURATION] = 2, [KAFKA_PB_DATE] = 3,
        [KAFKA_PB_TIME] = 4,      [KAFKA_PB_DECIMAL] = 3,  [KAFKA_PB_VARIABLE_DECIMAL] = 2};
    const struct kafka_pb_item *bytes = NULL;
    int64_t field[5] = {0}; /* by number */

    for (size_t i = 0; i < count; i++) {
        bool is_bytes = (form == KAFKA_PB_DECIMAL && items[i].number == 1) ||
                        (form == KAFKA_PB_VARIABLE_DECIMAL && items[i].number == 2);
        if (items[i].number > field_counts[form] || items[i].wire != (is_bytes ? KAFKA_PB_LEN : KAFKA_PB_VARINT)) {
            return false;
        }
        if (is_bytes) {
            bytes = &items[i];
        }
        field[items[i].number] = (int64_t)items[i].value;
    }
    /*
     * The fields, numbered from 1, are: seconds, nanos (timestamp, duration); year, month, day (date); hours, minutes,
     * seconds, nanos (time); value, precision, scale (decimal); scale, value (variable decimal).
     */
    switch (form) {
    case KAFKA_PB_TIMESTAMP:
        return to_seconds(KAFKA_VALUE_TIMESTAMP, field[1], field[2], event);
    case KAFKA_PB_DURATION:
        return to_duration(field[1], field[2], event, text);
    case KAFKA_PB_DATE:
        return to_date(field[1], field[2], field[3], event);
    case KAFKA_PB_TIME:
        return within(field[1], 0, 23) && within(field[2], 0, 59) && within(field[3], 0, 59) &&
               to_seconds(KAFKA_VALUE_TIME, field[1] * 3600 + field[2] * 60 + field[3], field[4], event);
    case KAFKA_PB_DECIMAL:
        return to_decimal(bytes, field[3], event);
    case KAFKA_PB_VARIABLE_DECIMAL:
        return to_decimal(bytes, field[1], event);
    default:
        return false;
    }
}
