/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interned text of all names in the model. A name that only unconfirmed messages have (history/unconfirmed.h) may
 * be a part of a record. Detectors and tables keep pointers to this text, so hiding it here hides it in all of their
 * output.
 */
#ifndef KAFKA_MODEL_STRINGS_H
#define KAFKA_MODEL_STRINGS_H

#include <stdbool.h>
#include <stdint.h>

#include <wsutil/wmem/wmem.h>

#define KAFKA_HIDDEN_NAME "(unknown)"

struct kafka_string {
    const char *key; /* the text, even while that is hidden */
    bool is_unconfirmed;
    char text[];
};

struct kafka_strings {
    wmem_allocator_t *scope;
    wmem_map_t *all;                /* key → struct kafka_string */
    wmem_array_t *ever_unconfirmed; /* struct kafka_string * that have ever been unconfirmed, or NULL */
    uint32_t unconfirmed_count;     /* names that are still unconfirmed */
    bool in_unconfirmed_message;    /* set while an unconfirmed message is tracked */
};

/* Allocates an empty set that lives as long as `scope`. */
struct kafka_strings *kafka_strings_new(wmem_allocator_t *scope);

/*
 * Returns the entry for a text, adding it if needed. `is_quoted` means that the text comes from the current message. A
 * new, nonempty entry is then unconfirmed if that message is.
 */
struct kafka_string *kafka_strings_intern(struct kafka_strings *strings, const char *text, bool is_quoted);

/* Confirms an entry, which may be NULL. */
void kafka_strings_confirm(struct kafka_strings *strings, struct kafka_string *string);

/*
 * Replaces the text of unconfirmed names with KAFKA_HIDDEN_NAME, or restores it. That changes its length. Restore it
 * before the next packet.
 */
void kafka_strings_hide(const struct kafka_strings *strings, bool is_hidden);

/*
 * Returns the real text of an interned name, even while it is hidden, or NULL for NULL. Hidden names all read the same,
 * so compare and sort them by this. Never show it. Other text may be passed only if it cannot be KAFKA_HIDDEN_NAME,
 * such as an address or a number.
 */
const char *kafka_name_key(const char *name);

/* Compares two interned names like g_strcmp0(), by their real text. */
static inline int kafka_names_compare(const char *one, const char *other)
{
    return g_strcmp0(kafka_name_key(one), kafka_name_key(other));
}

#endif
