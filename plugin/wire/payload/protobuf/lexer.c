/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/lexer.h"

#include <glib.h>
#include <stdbool.h>

static bool has_pair(const char *at, const char *end, const char *pair)
{
    return end - at >= 2 && at[0] == pair[0] && at[1] == pair[1];
}

/* Stops at an unterminated comment. */
static const char *skip_space(const char *at, const char *end)
{
    while (at < end) {
        if (has_pair(at, end, "//")) {
            while (at < end && *at != '\n') {
                at++;
            }
        } else if (has_pair(at, end, "/*")) {
            const char *close = at + 2;
            while (close < end && !has_pair(close, end, "*/")) {
                close++;
            }
            if (close == end) {
                break;
            }
            at = close + 2;
        } else if (g_ascii_isspace(*at) || *at == '\v') {
            at++;
        } else {
            break;
        }
    }
    return at;
}

void kafka_pb_next_token(struct kafka_pb_lexer *lexer)
{
    const char *end = lexer->end;
    const char *start = skip_space(lexer->text + lexer->length, end);
    const char *at = start;

    while (at < end && (g_ascii_isalnum(*at) || *at == '_')) {
        at++;
    }
    if (at > start) {
        lexer->token = KAFKA_PB_WORD;
    } else if (at == end || has_pair(at, end, "/*")) {
        lexer->token = at == end ? KAFKA_PB_END : KAFKA_PB_UNTERMINATED;
        at = end;
    } else if (*at == '"' || *at == '\'') {
        for (at++; at < end && *at != *start;) {
            at += *at == '\\' && end - at > 1 ? 2 : 1;
        }
        lexer->token = at < end ? KAFKA_PB_QUOTED : KAFKA_PB_UNTERMINATED;
        at += at < end;
    } else {
        lexer->token = KAFKA_PB_SYMBOL;
        at++;
    }
    lexer->text = start;
    lexer->length = (size_t)(at - start);
}
