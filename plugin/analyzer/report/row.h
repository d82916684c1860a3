/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Typed columns and cells. A row is an array of cells indexed like the table's columns. A zero-initialized cell is
 * null, so a row is usually written as a designated initializer. Cells borrow the data that they point to.
 */
#ifndef KAFKA_ANALYZER_REPORT_ROW_H
#define KAFKA_ANALYZER_REPORT_ROW_H

#include "compat.h"

#include "model/brokers.h"
#include "model/topics.h"

/* In CSV and JSON, the types marked with a suffix get a second column, whose name ends with that suffix. */
enum kafka_cell_type {
    KAFKA_CELL_NULL,
    KAFKA_CELL_INTEGER,
    KAFKA_CELL_SECONDS,
    KAFKA_CELL_TIME,  /* seconds since the Unix epoch; a date and time in UTC in text */
    KAFKA_CELL_RATE,  /* per second */
    KAFKA_CELL_SHARE, /* a whole percentage in CSV and JSON */
    KAFKA_CELL_BOOLEAN,
    KAFKA_CELL_STRING,
    KAFKA_CELL_STRINGS,
    KAFKA_CELL_INTEGERS,
    KAFKA_CELL_BYTES, /* "_base64" holds binary data; such a column also accepts JSON cells */
    KAFKA_CELL_JSON,
    KAFKA_CELL_TOPIC,  /* "_id" holds the ID if the name is unknown */
    KAFKA_CELL_BROKER, /* the broker ID; "_address" holds the address */
};

/* Whether text output, which should fit about 140 characters, includes a column. */
enum kafka_visibility {
    KAFKA_SHOW_ALWAYS,
    KAFKA_SHOW_IF_NOTABLE, /* if any row has a value other than null, zero, false or an empty list */
    KAFKA_SHOW_IF_ROOM,    /* if notable, but such columns are dropped from the right while the table is too wide */
    KAFKA_SHOW_NEVER,
    KAFKA_SHOW_EXCLUSIVELY, /* a digest of other columns that only text output has */
};

/* What an integer column holds, which determines its text. */
enum kafka_unit {
    KAFKA_UNIT_NONE,
    KAFKA_UNIT_BYTES,
    KAFKA_UNIT_OFFSETS,
    KAFKA_UNIT_REQUEST_RATE,
    KAFKA_UNIT_TIMESTAMP, /* milliseconds since the Unix epoch */
    KAFKA_UNIT_ACKS,
    KAFKA_UNIT_CONNECTIONS,
    KAFKA_UNIT_PARTITIONS,
    KAFKA_UNIT_RECORDS,
    KAFKA_UNITS,
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): ordered for positional initializers */
struct kafka_column {
    const char *name; /* snake_case */
    enum kafka_cell_type type;
    const char *description; /* for the "help" option and docs/columns.md */
    enum kafka_visibility text;
    unsigned text_width;   /* approximate limit in text output, in characters; 0 for the type's default */
    bool shows_address;    /* text output shows a broker's address even if its ID is known */
    enum kafka_unit unit;  /* only for KAFKA_CELL_INTEGER */
    const char *only_with; /* "option=value" without which the column does not exist, or NULL */
};

/* A list element, which reads as the topic's name (if any) followed by `text`. */
struct kafka_element {
    const struct kafka_topic *topic;
    char *text;
};

struct kafka_cell {
    enum kafka_cell_type type;
    uint32_t length; /* bytes in `data`, or number of `elements` */
    union {
        int64_t integer; /* also Booleans, times in microseconds, and rates and shares in thousandths */
        const char *data;
        const struct kafka_element *elements;
        const struct kafka_topic *topic;
        const struct kafka_broker_peer *broker;
    };
};

/* Returns `cell` if `is_known`, otherwise null. */
static inline struct kafka_cell kafka_cell_if(bool is_known, struct kafka_cell cell)
{
    return is_known ? cell : (struct kafka_cell){0};
}

static inline struct kafka_cell kafka_cell_integer(int64_t value)
{
    return (struct kafka_cell){KAFKA_CELL_INTEGER, .integer = value};
}

/* Returns null for a negative value, which is how Kafka marks a missing offset, partition or ID. */
static inline struct kafka_cell kafka_cell_nonnegative(int64_t value)
{
    return kafka_cell_if(value >= 0, kafka_cell_integer(value));
}

static inline struct kafka_cell kafka_cell_boolean(bool value)
{
    return (struct kafka_cell){KAFKA_CELL_BOOLEAN, .integer = value};
}

static inline struct kafka_cell kafka_cell_bytes(const uint8_t *bytes, size_t length)
{
    return (struct kafka_cell){KAFKA_CELL_BYTES, (uint32_t)length, .data = (const char *)bytes};
}

/* The following constructors return null for NULL. Strings may be untrusted; JSON must be valid and on one line. */
struct kafka_cell kafka_cell_string(const char *text);
struct kafka_cell kafka_cell_json(const char *json);
struct kafka_cell kafka_cell_topic(const struct kafka_topic *topic);
struct kafka_cell kafka_cell_broker(const struct kafka_broker_peer *broker);

/* Constructors for KAFKA_CELL_SECONDS. They round to microseconds and return null if unset or out of range. */
struct kafka_cell kafka_cell_seconds(const nstime_t *duration);
struct kafka_cell kafka_cell_milliseconds(int64_t duration);
struct kafka_cell kafka_cell_nanoseconds(int64_t duration);

/* Like kafka_cell_seconds(), for KAFKA_CELL_TIME. */
struct kafka_cell kafka_cell_time(const nstime_t *time);

/* Divides an integer cell by a duration in nanoseconds. Returns null if the cell is null or the duration is 0. */
struct kafka_cell kafka_cell_rate(struct kafka_cell count, int64_t duration);

/* Returns null unless `total` is positive. Rounds down, so that only the whole reads as 100 % in text. */
struct kafka_cell kafka_cell_share(int64_t part, int64_t total);

/* Builds the value of a list cell. Must be zero-initialized, and freed with kafka_elements_clear(). */
struct kafka_elements {
    GArray *array; /* struct kafka_element; NULL while empty */
};

/*
 * Appends an element that consists of the name of `topic` (may be NULL) and the formatted text. Elements with a topic
 * are output only once if they are equal after resolution.
 */
void kafka_elements_add(struct kafka_elements *list, const struct kafka_topic *topic, const char *format, ...)
    G_GNUC_PRINTF(3, 4);
void kafka_elements_clear(struct kafka_elements *list);

/* An empty list is not null. The elements of an integer list must be decimal numbers or "null". */
struct kafka_cell kafka_cell_strings(const struct kafka_elements *list);
struct kafka_cell kafka_cell_integers(const struct kafka_elements *list);

/*
 * Returns a deep copy of `count` cells, allocated in `scope`. Its texts are shared with other copies, because one long
 * name can be in any number of rows, and must not be modified. `*texts` is their set, also in `scope`; initially NULL.
 */
struct kafka_cell *kafka_row_copy(wmem_allocator_t *scope, wmem_map_t **texts, const struct kafka_cell *row,
                                  size_t count);

#endif
