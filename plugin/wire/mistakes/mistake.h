/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names the mistake of a faulty encoder. The modules in this directory try a table of common mistakes on invalid bytes,
 * and name one only if it makes them exactly right. If several do, each is only a possibility. They do a bounded number
 * of trials, and are not meant for valid input.
 */
#ifndef KAFKA_WIRE_MISTAKES_MISTAKE_H
#define KAFKA_WIRE_MISTAKES_MISTAKE_H

#include <stdbool.h>

#include <glib.h>

/* A clause in lower case without a period, such as "sent as version 2". It is empty if there is nothing to say. */
struct kafka_clause {
    char text[224];
};

static inline bool kafka_clause_is_empty(const struct kafka_clause *clause)
{
    return clause->text[0] == '\0';
}

/* Returns a copy that starts with a capital letter, for use as a sentence. */
static inline struct kafka_clause kafka_clause_capitalize(struct kafka_clause clause)
{
    clause.text[0] = g_ascii_toupper(clause.text[0]);
    return clause;
}

/* Appends formatted text, and truncates it if it does not fit. */
void kafka_clause_append(struct kafka_clause *clause, const char *format, ...) G_GNUC_PRINTF(2, 3);

/*
 * Adds one of the mistakes that fit the same bytes. From the second on, the clause reads "possibly A, or B". Returns
 * false if the clause is then truncated.
 */
bool kafka_clause_add_possibility(struct kafka_clause *clause, const char *mistake);

/* Returns the mistakes in the text of such a clause, or NULL unless it has several. Free them with g_strfreev(). */
char **kafka_split_possibilities(const char *text);

#endif
