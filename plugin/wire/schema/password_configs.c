/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/schema/password_configs.h"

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
