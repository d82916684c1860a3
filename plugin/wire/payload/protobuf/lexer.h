/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Splits the text of a .proto file into tokens (https://protobuf.dev/reference/protobuf/proto3-spec/). */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_LEXER_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_LEXER_H

#include <stddef.h>

enum kafka_pb_token {
    KAFKA_PB_END,
    KAFKA_PB_WORD,         /* an identifier or digits */
    KAFKA_PB_QUOTED,       /* including the quotes */
    KAFKA_PB_SYMBOL,       /* any other byte */
    KAFKA_PB_UNTERMINATED, /* a string or comment that extends to the end of the input */
};

/* Initially, `text` is the start of the input and `length` is 0. */
struct kafka_pb_lexer {
    enum kafka_pb_token token;
    const char *text; /* of the current token */
    size_t length;
    const char *end; /* of the input */
};

/* Advances to the next token, skipping white space and comments. */
void kafka_pb_next_token(struct kafka_pb_lexer *lexer);

#endif
