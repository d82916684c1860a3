/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/row.h"

#include "model/identity.h"

#define MAX_SECONDS (INT64_MAX / G_USEC_PER_SEC / 2)

static struct kafka_cell with_type(struct kafka_cell cell, enum kafka_cell_type type)
{
    cell.type = cell.type != KAFKA_CELL_NULL ? type : KAFKA_CELL_NULL;
    return cell;
}

struct kafka_cell kafka_cell_string(const char *text)
{
    if (text == NULL) {
        return (struct kafka_cell){0};
    }
    return (struct kafka_cell){KAFKA_CELL_STRING, (uint32_t)strlen(text), .data = text};
}

struct kafka_cell kafka_cell_json(const char *json)
{
    return with_type(kafka_cell_string(json), KAFKA_CELL_JSON);
}

struct kafka_cell kafka_cell_topic(const struct kafka_topic *topic)
{
    return kafka_cell_if(topic != NULL, (struct kafka_cell){KAFKA_CELL_TOPIC, .topic = topic});
}

struct kafka_cell kafka_cell_broker(const struct kafka_broker_peer *broker)
{
    return kafka_cell_if(broker != NULL, (struct kafka_cell){KAFKA_CELL_BROKER, .broker = broker});
}

static struct kafka_cell seconds_cell(int64_t seconds, int64_t nanoseconds)
{
    if (seconds < -MAX_SECONDS || seconds > MAX_SECONDS) {
        return (struct kafka_cell){0};
    }
    int64_t microseconds = nanoseconds / 1000 + nanoseconds % 1000 / 500;
    return (struct kafka_cell){KAFKA_CELL_SECONDS, .integer = seconds * G_USEC_PER_SEC + microseconds};
}

struct kafka_cell kafka_cell_seconds(const nstime_t *duration)
{
    return kafka_cell_if(!nstime_is_unset(duration), seconds_cell(duration->secs, duration->nsecs));
}

struct kafka_cell kafka_cell_milliseconds(int64_t duration)
{
    return seconds_cell(duration / 1000, duration % 1000 * 1000000);
}

struct kafka_cell kafka_cell_nanoseconds(int64_t duration)
{
    return seconds_cell(0, duration);
}

struct kafka_cell kafka_cell_time(const nstime_t *time)
{
    return with_type(kafka_cell_seconds(time), KAFKA_CELL_TIME);
}

struct kafka_cell kafka_cell_rate(struct kafka_cell count, int64_t duration)
{
    double thousandths = (double)count.integer * 1e12 / (double)MAX(duration, 1);

    if (count.type == KAFKA_CELL_NULL || duration <= 0 || thousandths < 0 || thousandths > 9e18) {
        return (struct kafka_cell){0};
    }
    return (struct kafka_cell){KAFKA_CELL_RATE, .integer = MAX((int64_t)thousandths, count.integer > 0)};
}

struct kafka_cell kafka_cell_share(int64_t part, int64_t total)
{
    int64_t thousandths = total > 0 ? (int64_t)(1000.0 * (double)part / (double)total) : 0;

    return kafka_cell_if(total > 0, (struct kafka_cell){KAFKA_CELL_SHARE, .integer = MAX(thousandths, part > 0)});
}

static void clear_element(void *element)
{
    g_free(((struct kafka_element *)element)->text);
}

void kafka_elements_add(struct kafka_elements *list, const struct kafka_topic *topic, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const struct kafka_element element = {topic, g_strdup_vprintf(format, arguments)};
    va_end(arguments);
    if (list->array == NULL) {
        list->array = g_array_new(FALSE, FALSE, sizeof element);
        g_array_set_clear_func(list->array, clear_element);
    }
    g_array_append_val(list->array, element);
}

void kafka_elements_clear(struct kafka_elements *list)
{
    if (list->array != NULL) {
        g_array_unref(list->array);
        list->array = NULL;
    }
}

struct kafka_cell kafka_cell_strings(const struct kafka_elements *list)
{
    if (list->array == NULL) {
        return (struct kafka_cell){.type = KAFKA_CELL_STRINGS};
    }
    return (struct kafka_cell){KAFKA_CELL_STRINGS, list->array->len, .elements = (const void *)list->array->data};
}

struct kafka_cell kafka_cell_integers(const struct kafka_elements *list)
{
    return with_type(kafka_cell_strings(list), KAFKA_CELL_INTEGERS);
}

static char *share_text(wmem_allocator_t *scope, wmem_map_t **texts, const char *text, size_t size)
{
    const struct kafka_name *shared =
        kafka_named_ensure(scope, texts, (struct kafka_name){(const uint8_t *)text, size}, sizeof *shared);

    return (char *)shared->bytes;
}

struct kafka_cell *kafka_row_copy(wmem_allocator_t *scope, wmem_map_t **texts, const struct kafka_cell *row,
                                  size_t count)
{
    struct kafka_cell *copy = wmem_memdup(scope, row, count * sizeof *row);

    for (struct kafka_cell *cell = copy; cell < copy + count; cell++) {
        if (cell->type == KAFKA_CELL_STRING || cell->type == KAFKA_CELL_BYTES || cell->type == KAFKA_CELL_JSON) {
            cell->data = cell->length > 0 ? share_text(scope, texts, cell->data, cell->length) : "";
        } else if (cell->length > 0) {
            struct kafka_element *elements = wmem_memdup(scope, cell->elements, cell->length * sizeof *elements);
            for (uint32_t i = 0; i < cell->length; i++) {
                elements[i].text = share_text(scope, texts, elements[i].text, strlen(elements[i].text) + 1);
            }
            cell->elements = elements;
        }
    }
    return copy;
}
