/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses and validates the text after a table's name: [,OPTION=VALUE]...[,FILTER]. */
#ifndef KAFKA_ANALYZER_REPORT_OPTIONS_H
#define KAFKA_ANALYZER_REPORT_OPTIONS_H

#include "compat.h"

enum kafka_option_type {
    KAFKA_OPTION_STRING,
    KAFKA_OPTION_CHOICE,   /* `number` is the index of the choice; "no|yes" makes it a Boolean */
    KAFKA_OPTION_INTEGER,  /* `number` is between `min` and `max` */
    KAFKA_OPTION_RANGE,    /* nonnegative integers from `number` to `last`, inclusive */
    KAFKA_OPTION_TIME,     /* `number` is in milliseconds since the Unix epoch */
    KAFKA_OPTION_DURATION, /* `number` is in seconds */
};

struct kafka_option {
    const char *name;
    enum kafka_option_type type;
    const char *description;
    const char *default_value; /* as a user would write it, or NULL */
    const char *choices;       /* separated by "|" */
    int64_t min;
    int64_t max;
    const char *not_below; /* name of an option whose `number` must not exceed this one's, or NULL */
};

struct kafka_option_value {
    char *text; /* NULL if the option is absent and has no default */
    int64_t number;
    int64_t last;
};

/* Returns whether a range option is absent or contains `value`. */
static inline bool kafka_option_includes(const struct kafka_option_value *range, int64_t value)
{
    return range->text == NULL || (value >= range->number && value <= range->last);
}

/* A list of options and their values. */
struct kafka_arguments {
    struct kafka_option *options;
    struct kafka_option_value *values;
    size_t count;
    const char *filter; /* points into the parsed text; NULL if there is none */
};

/* Declares another option. `arguments` starts zero-initialized and is freed with kafka_arguments_clear(). */
void kafka_arguments_declare(struct kafka_arguments *arguments, const struct kafka_option *option);
void kafka_arguments_clear(struct kafka_arguments *arguments);

/*
 * Parses `text`, which is empty or starts with a comma. A value may be in double quotes, within which a backslash
 * escapes only a quote or a backslash. Returns NULL on success, otherwise a message to be freed with g_free().
 */
char *kafka_arguments_parse(struct kafka_arguments *arguments, const char *text);

/* Takes over the filter of `other`, which must outlive `arguments`, and the values of the options that both have. */
void kafka_arguments_inherit(struct kafka_arguments *arguments, const struct kafka_arguments *other);

/* Returns the value of an option; never NULL. One that is not declared is absent. */
const struct kafka_option_value *kafka_arguments_find(const struct kafka_arguments *arguments, const char *name);

/* Returns whether an option has a certain value. `assignment` has the form "name=value", or "name=" for any value. */
bool kafka_arguments_contain(const struct kafka_arguments *arguments, const char *assignment);

/* Returns a placeholder for the option's value in usage messages, such as "N" or "no|yes". */
const char *kafka_option_syntax(const struct kafka_option *option);

#endif
