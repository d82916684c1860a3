/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/title.h"

#include "host/value_names.h"

void kafka_title_append(struct kafka_text *text, wmem_allocator_t *scope, int16_t api_key, int16_t version,
                        bool is_request)
{
    kafka_text_string(text, kafka_api_name(scope, api_key));
    kafka_text_string(text, " v");
    kafka_text_number(text, version);
    kafka_text_string(text, is_request ? " Request" : " Response");
}

const char *kafka_format_candidate(wmem_allocator_t *scope, const struct kafka_guess *guess)
{
    int16_t first = kafka_guess_min_version(guess);
    int16_t last = kafka_guess_max_version(guess);

    if (first == last) {
        return wmem_strdup_printf(scope, "%s v%d", guess->api->name, first);
    }
    return wmem_strdup_printf(scope, "%s v%d\xe2\x80\x93%d", guess->api->name, first, last);
}

const char *kafka_format_candidates(wmem_allocator_t *scope, const struct kafka_assumption *assumption, size_t limit)
{
    wmem_strbuf_t *text = wmem_strbuf_new(scope, "");
    size_t listed = MIN(assumption->count, limit);

    for (size_t i = 0; i < listed; i++) {
        if (i > 0) {
            bool is_last = i + 1 == assumption->count;
            wmem_strbuf_append(text, is_last ? " or " : ", ");
        }
        wmem_strbuf_append(text, kafka_format_candidate(scope, &assumption->guesses[i]));
    }
    if (listed < assumption->count) {
        wmem_strbuf_append_printf(text, " or one of %zu more", assumption->count - listed);
    }
    return wmem_strbuf_get_str(text);
}
