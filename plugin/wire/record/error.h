/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Status and error codes of the batch, legacy record and record parsers. */
#ifndef KAFKA_WIRE_RECORD_ERROR_H
#define KAFKA_WIRE_RECORD_ERROR_H

enum kafka_item_status {
    KAFKA_ITEM_COMPLETE,
    KAFKA_ITEM_TRUNCATED, /* the capture ends within the item */
    KAFKA_ITEM_PARTIAL,   /* the record set ends within the item, which is normal at a fetch limit */
    KAFKA_ITEM_MALFORMED, /* see the item's error code */
    KAFKA_ITEM_END,       /* no more items */
};

/* X(name, description) */
#define KAFKA_RECORD_ERRORS(X)                                                                                         \
    X(NONE, "no error")                                                                                                \
    X(LENGTH_TOO_SMALL, "the length is too small for the header")                                                      \
    X(UNKNOWN_MAGIC, "unknown magic")                                                                                  \
    X(VARINT, "a varint is too long for its type")                                                                     \
    X(RECORD_LENGTH, "the record length is negative")                                                                  \
    X(RECORD_TOO_LONG, "the record extends past the end of the batch")                                                 \
    X(RECORD_TOO_SHORT, "the record is too short for its fields")                                                      \
    X(KEY_LENGTH, "the key length is negative or too large for the record")                                            \
    X(VALUE_LENGTH, "the value length is negative or too large for the record")                                        \
    X(HEADER_COUNT, "the header count is negative or too large for the record")                                        \
    X(HEADER_KEY_LENGTH, "a header key is null or extends past the end of the record")                                 \
    X(HEADER_VALUE_LENGTH, "a header value extends past the end of the record")                                        \
    X(TRAILING_BYTES, "trailing bytes after the last field")

enum kafka_record_error {
#define KAFKA_RECORD_ERROR_ENUM(name, text) KAFKA_RECORD_ERROR_##name,
    KAFKA_RECORD_ERRORS(KAFKA_RECORD_ERROR_ENUM)
#undef KAFKA_RECORD_ERROR_ENUM
};

/* Returns a static description of the error, without a trailing period. */
const char *kafka_record_error_text(enum kafka_record_error error);

#endif
