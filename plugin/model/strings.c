/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/strings.h"

#include <string.h>

#include "containers/hash.h"
#include "containers/list.h"

struct kafka_strings *kafka_strings_new(wmem_allocator_t *scope)
{
    struct kafka_strings *strings = wmem_new0(scope, struct kafka_strings);

    strings->scope = scope;
    strings->all = wmem_map_new(scope, kafka_str_hash, g_str_equal);
    return strings;
}

struct kafka_string *kafka_strings_intern(struct kafka_strings *strings, const char *text, bool is_quoted)
{
    struct kafka_string *string = wmem_map_lookup(strings->all, text);

    if (string != NULL) {
        return string;
    }
    size_t size = strlen(text) + 1;
    string = wmem_alloc(strings->scope, sizeof *string + MAX(size, sizeof KAFKA_HIDDEN_NAME));
    string->is_unconfirmed = strings->in_unconfirmed_message && is_quoted && size > 1;
    string->key = string->is_unconfirmed ? wmem_strdup(strings->scope, text) : string->text;
    memcpy(string->text, text, size);
    wmem_map_insert(strings->all, string->key, string);
    if (string->is_unconfirmed) {
        kafka_list_add(&strings->ever_unconfirmed, strings->scope, (const void *)&string,
                       sizeof(struct kafka_string *));
        strings->unconfirmed_count++;
    }
    return string;
}

void kafka_strings_confirm(struct kafka_strings *strings, struct kafka_string *string)
{
    if (string != NULL && string->is_unconfirmed) {
        string->is_unconfirmed = false;
        strings->unconfirmed_count--;
    }
}

void kafka_strings_hide(const struct kafka_strings *strings, bool is_hidden)
{
    for (uint32_t i = 0; i < kafka_list_count(strings->ever_unconfirmed); i++) {
        struct kafka_string *string = *(struct kafka_string **)wmem_array_index(strings->ever_unconfirmed, i);
        const char *text = is_hidden && string->is_unconfirmed ? KAFKA_HIDDEN_NAME : string->key;
        memset(string->text, 0, strlen(string->key));
        memcpy(string->text, text, strlen(text) + 1);
    }
}

const char *kafka_name_key(const char *name)
{
    if (g_strcmp0(name, KAFKA_HIDDEN_NAME) != 0) {
        return name;
    }
    const void *string = name - offsetof(struct kafka_string, text);
    return ((const struct kafka_string *)string)->key;
}
