/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/schema/password_configs.h"

#include <stdlib.h>
#include <string.h>

static bool ends_with(const char *name, size_t length, const char *suffix)
{
    size_t suffix_length = strlen(suffix);

    return suffix_length <= length && memcmp(name + length - suffix_length, suffix, suffix_length) == 0;
}

bool kafka_is_password_config(const char *name, size_t length)
{
    static const char *const suffixes[] = {"password", "passphrase", "secret"};

    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
        if (ends_with(name, length, suffixes[i])) {
            return true;
        }
    }
    for (size_t i = 0; i < kafka_password_config_count; i++) {
        size_t known_length = strlen(kafka_password_configs[i]);
        if (ends_with(name, length, kafka_password_configs[i]) &&
            (known_length == length || name[length - known_length - 1] == '.')) {
            return true;
        }
    }
    return false;
}

struct name {
    const char *text;
    size_t length;
};

static int compare_names(const void *key, const void *element)
{
    const struct name *name = key;
    const char *known = *(const char *const *)element;
    size_t known_length = strlen(known);
    int order = memcmp(name->text, known, name->length < known_length ? name->length : known_length);

    return order != 0 ? order : (name->length > known_length) - (name->length < known_length);
}

bool kafka_is_plain_config(const char *name, size_t length)
{
    static const char prefix[] = "listener.name.";
    struct name key = {name, length};
    /* After the prefix come the listener's name and, optionally, a SASL mechanism. */
    int skippable = length > strlen(prefix) && memcmp(name, prefix, strlen(prefix)) == 0 ? 4 : 0;

    while (bsearch(&key, kafka_plain_configs, kafka_plain_config_count, sizeof(char *), compare_names) == NULL) {
        const char *dot = skippable-- > 0 ? memchr(key.text, '.', key.length) : NULL;
        if (dot == NULL) {
            return false;
        }
        key = (struct name){dot + 1, (size_t)(name + length - dot - 1)};
    }
    return true;
}
