/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/output/cell.h"

#include "containers/hash.h"
#include "analyzer/report/names.h"
#include "wire/text/escape.h"
#include "wire/text/builder.h"
#include "model/clusters.h"
#include "wire/text/kind.h"

const struct kafka_companion *kafka_companion_of(enum kafka_cell_type type)
{
    static const struct kafka_companion bytes = {"_base64", "Replaces the previous column for binary data"};
    static const struct kafka_companion topic = {"_id", "Topic ID, only if the name is unknown or inferred"};
    static const struct kafka_companion broker = {"_address",
                                                  "TLS server name or IP address of the broker, with the port"};

    switch (type) {
    case KAFKA_CELL_BYTES:
        return &bytes;
    case KAFKA_CELL_TOPIC:
        return &topic;
    case KAFKA_CELL_BROKER:
        return &broker;
    default:
        return NULL;
    }
}

struct kafka_cell kafka_cell_split(const struct kafka_cell *cell, struct kafka_cell *companion)
{
    if (cell->type == KAFKA_CELL_TOPIC) {
        const struct kafka_topic *topic = kafka_use_topic_name(cell->topic);
        *companion = kafka_cell_string(
            topic->ref.is_id || kafka_topic_inferred_frame(cell->topic) != 0 ? cell->topic->text : NULL);
        return kafka_cell_string(topic->ref.is_id ? NULL : topic->text);
    }
    if (cell->type == KAFKA_CELL_BROKER) {
        const struct kafka_broker broker = kafka_table_broker(cell->broker);
        *companion = kafka_cell_string(broker.target);
        return kafka_cell_nonnegative(broker.node.id);
    }
    *companion = (struct kafka_cell){0};
    return *cell;
}

/* Returns the elements of a list cell as strings. The caller frees the array. */
static GPtrArray *resolve_elements(const struct kafka_cell *cell, bool is_text)
{
    GPtrArray *strings = g_ptr_array_new_with_free_func(g_free);
    GHashTable *seen = g_hash_table_new(kafka_str_hash, g_str_equal);

    for (uint32_t i = 0; i < cell->length; i++) {
        const struct kafka_topic *topic = kafka_use_topic_name(cell->elements[i].topic);
        char *string = g_strconcat(is_text ? kafka_mark_topic_id(topic) : "", topic != NULL ? topic->text : "",
                                   cell->elements[i].text, NULL);
        if (topic != NULL && g_hash_table_contains(seen, string)) {
            g_free(string);
        } else {
            g_hash_table_add(seen, string);
            g_ptr_array_add(strings, string);
        }
    }
    g_hash_table_destroy(seen);
    return strings;
}

/* Appends value / 10^decimals. Unlike printf(), this is fast and independent of the locale. */
static void append_decimal(GString *out, int64_t value, int decimals)
{
    char buffer[24];
    char *start = buffer + sizeof buffer;
    uint64_t rest = value < 0 ? -(uint64_t)value : (uint64_t)value;

    for (int digits = 0; rest > 0 || digits <= decimals; rest /= 10) {
        *--start = (char)('0' + rest % 10);
        if (++digits == decimals) {
            *--start = '.';
        }
    }
    if (value < 0) {
        *--start = '-';
    }
    g_string_append_len(out, start, buffer + sizeof buffer - start);
}

static void append_json_list(GString *out, const struct kafka_cell *cell)
{
    GPtrArray *strings = resolve_elements(cell, false);

    g_string_append_c(out, '[');
    for (unsigned i = 0; i < strings->len; i++) {
        const char *string = strings->pdata[i];
        g_string_append(out, i > 0 ? "," : "");
        kafka_append_escaped(out, string, strlen(string),
                             cell->type == KAFKA_CELL_STRINGS ? KAFKA_QUOTE_JSON : KAFKA_QUOTE_NONE);
    }
    g_string_append_c(out, ']');
    g_ptr_array_unref(strings);
}

void kafka_cell_append_json(GString *out, const struct kafka_cell *cell)
{
    switch (cell->type) {
    case KAFKA_CELL_INTEGER:
        append_decimal(out, cell->integer, 0);
        break;
    case KAFKA_CELL_SECONDS:
    case KAFKA_CELL_TIME:
        append_decimal(out, cell->integer, 6);
        break;
    case KAFKA_CELL_RATE:
    case KAFKA_CELL_SHARE:
        append_decimal(out, (cell->integer + 5) / 10, cell->type == KAFKA_CELL_RATE ? 2 : 0);
        break;
    case KAFKA_CELL_BOOLEAN:
        g_string_append(out, cell->integer != 0 ? "true" : "false");
        break;
    case KAFKA_CELL_STRING:
    case KAFKA_CELL_BYTES:
        kafka_append_escaped(out, cell->data, cell->length, KAFKA_QUOTE_JSON);
        break;
    case KAFKA_CELL_JSON:
        kafka_append_escaped(out, cell->data, cell->length, KAFKA_QUOTE_NONE);
        break;
    case KAFKA_CELL_STRINGS:
    case KAFKA_CELL_INTEGERS:
        append_json_list(out, cell);
        break;
    default:
        g_string_append(out, "null");
        break;
    }
}

/* Omits the middle of long text, because generated names tend to differ only at the end. */
static void append_shortened(GString *out, const struct kafka_cell *cell, size_t width)
{
    size_t tail = 0;

    if (cell->length > width) {
        size_t head = kafka_utf8_prefix(cell->data, cell->length, width - width / 3 - 1);
        kafka_append_escaped(out, cell->data, head, KAFKA_QUOTE_NONE);
        g_string_append(out, KAFKA_ELLIPSIS);
        tail = kafka_utf8_prefix(cell->data, cell->length, cell->length - width / 3);
    }
    kafka_append_escaped(out, cell->data + tail, cell->length - tail, KAFKA_QUOTE_NONE);
}

static void append_text_list(GString *out, const struct kafka_cell *cell, size_t width)
{
    GPtrArray *strings = resolve_elements(cell, true);
    size_t start = out->len;

    for (unsigned i = 0; i < strings->len; i++) {
        const struct kafka_cell element = kafka_cell_string(strings->pdata[i]);
        if (i > 0 && out->len - start + element.length > width) {
            g_string_append_printf(out, " and %u more", strings->len - i);
            break;
        }
        g_string_append(out, i > 0 ? ", " : "");
        /* A single element may also use the space of the "and N more" suffix. */
        append_shortened(out, &element, strings->len == 1 ? width + sizeof " and 99999 more" : width);
    }
    g_string_append(out, strings->len == 0 ? "-" : "");
    g_ptr_array_unref(strings);
}

static void append_text_data(GString *out, const struct kafka_cell *cell, size_t width)
{
    if (cell->length == 0 || (cell->length == 1 && cell->data[0] == '-')) {
        kafka_cell_append_json(out, cell); /* quoted, to differ from null */
    } else if (cell->type == KAFKA_CELL_BYTES && !kafka_is_text((const uint8_t *)cell->data, cell->length)) {
        size_t length = MIN(cell->length, width / 5 * 3);
        g_string_append(out, "base64:");
        kafka_append_base64(out, cell->data, length);
        g_string_append(out, length < cell->length ? KAFKA_ELLIPSIS : "");
    } else {
        append_shortened(out, cell, width);
    }
}

static void append_quantity(GString *out, int64_t value, int decimals, const char *unit)
{
    append_decimal(out, value, decimals);
    g_string_append(out, unit);
}

static void append_text_time(GString *out, int64_t milliseconds)
{
    GDateTime *time = milliseconds >= 0 ? g_date_time_new_from_unix_utc(milliseconds / 1000) : NULL;

    if (time == NULL) {
        append_quantity(out, milliseconds, 0, " ms");
        return;
    }
    char *text = g_date_time_format(time, "%F %T");
    g_string_append_printf(out, "%s.%03d UTC", text, (int)(milliseconds % 1000));
    g_free(text);
    g_date_time_unref(time);
}

/* Appends thousandths with three significant digits, but with at most two decimals and all of the integer part. */
static void append_rounded(GString *out, int64_t thousandths, const char *unit)
{
    /* The limits 9995 and 99950 are the first values that round up to 10.0 and 100. */
    if (thousandths == 0) {
        append_quantity(out, 0, 0, unit);
    } else if (thousandths > 0 && thousandths < 5) {
        g_string_append_c(out, '<');
        append_quantity(out, 1, 2, unit);
    } else if (thousandths < 9995) {
        append_quantity(out, (thousandths + 5) / 10, 2, unit);
    } else if (thousandths < 99950) {
        append_quantity(out, (thousandths + 50) / 100, 1, unit);
    } else {
        append_quantity(out, (thousandths + 500) / 1000, 0, unit);
    }
}

bool kafka_cell_append_with_unit(GString *out, const struct kafka_cell *cell, enum kafka_unit unit, bool is_sortable)
{
    static const char *const nouns[KAFKA_UNITS] = {[KAFKA_UNIT_OFFSETS] = " offset",
                                                   [KAFKA_UNIT_CONNECTIONS] = " connection",
                                                   [KAFKA_UNIT_PARTITIONS] = " partition",
                                                   [KAFKA_UNIT_RECORDS] = " record"};
    static const char *const sizes[] = {" kB", " MB", " GB", " TB"};
    char duration[KAFKA_DURATION_SIZE];
    int64_t value = cell->integer;

    if (cell->type != KAFKA_CELL_INTEGER) {
        unit = KAFKA_UNIT_NONE;
    }
    if (cell->type == KAFKA_CELL_SECONDS && is_sortable) {
        append_quantity(out, value, 6, " s");
    } else if (cell->type == KAFKA_CELL_SECONDS) {
        g_string_append(out, kafka_format_duration(duration, value));
    } else if (cell->type == KAFKA_CELL_RATE) {
        append_rounded(out, value, "/s");
    } else if (cell->type == KAFKA_CELL_SHARE) {
        append_quantity(out, value, 1, " %");
    } else if (unit == KAFKA_UNIT_BYTES && value >= 1000 && !is_sortable) {
        size_t prefix = 0;
        for (; value >= 999500 && prefix + 1 < array_length(sizes); prefix++) {
            value /= 1000;
        }
        append_rounded(out, value, sizes[prefix]);
    } else if (unit == KAFKA_UNIT_BYTES || unit == KAFKA_UNIT_REQUEST_RATE) {
        append_quantity(out, value, 0, unit == KAFKA_UNIT_BYTES ? " B" : "/s");
    } else if (nouns[unit] != NULL && (value != 0 || unit != KAFKA_UNIT_OFFSETS)) {
        append_quantity(out, value, 0, nouns[unit]);
        g_string_append(out, value == 1 ? "" : "s");
    } else if (unit == KAFKA_UNIT_TIMESTAMP) {
        append_text_time(out, value);
    } else if (unit == KAFKA_UNIT_ACKS && value == -1) {
        g_string_append(out, "all");
    } else {
        return false;
    }
    return true;
}

void kafka_cell_append_text(GString *out, const struct kafka_cell *cell, size_t width, bool shows_address)
{
    struct kafka_cell companion;
    const struct kafka_cell value = kafka_cell_split(cell, &companion);

    switch (value.type) {
    case KAFKA_CELL_NULL:
        g_string_append(out, kafka_mark_topic_id(cell->type == KAFKA_CELL_TOPIC ? cell->topic : NULL));
        g_string_append(out, companion.type != KAFKA_CELL_NULL ? companion.data : "-");
        break;
    case KAFKA_CELL_STRING:
    case KAFKA_CELL_BYTES:
    case KAFKA_CELL_JSON:
        append_text_data(out, &value, width);
        break;
    case KAFKA_CELL_STRINGS:
    case KAFKA_CELL_INTEGERS:
        append_text_list(out, &value, width);
        break;
    case KAFKA_CELL_TIME:
        append_text_time(out, value.integer / 1000);
        break;
    default:
        kafka_cell_append_json(out, &value);
        /* With several clusters, the ID alone is ambiguous. */
        if (companion.type != KAFKA_CELL_NULL &&
            (shows_address || kafka_has_several_clusters(kafka_table_history()->model))) {
            g_string_append_printf(out, " (%s)", companion.data);
        }
        break;
    }
}
