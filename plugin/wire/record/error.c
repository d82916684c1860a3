/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/error.h"

#include <stddef.h>

const char *kafka_record_error_text(enum kafka_record_error error)
{
    static const char *const texts[] = {
#define KAFKA_RECORD_ERROR_TEXT(name, text) text,
        KAFKA_RECORD_ERRORS(KAFKA_RECORD_ERROR_TEXT)
#undef KAFKA_RECORD_ERROR_TEXT
    };

    return (size_t)error < sizeof texts / sizeof texts[0] ? texts[error] : "unknown error";
}
