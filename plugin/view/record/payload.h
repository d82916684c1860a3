/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Payloads: record keys, record values and header values. Each is a length-prefixed byte string that may be text. */
#ifndef KAFKA_VIEW_RECORD_PAYLOAD_H
#define KAFKA_VIEW_RECORD_PAYLOAD_H

#include "compat.h"

#include "wire/text/kind.h"
#include "wire/text/builder.h"
#include "view/record/context.h"

/* The pair of fields that display one kind of payload, as bytes and as text. */
struct kafka_payload_field {
    const int *hf;
    const int *hf_text;
    const char *label;
    enum kafka_record_field field;
    enum kafka_record_field text_field;
};
extern const struct kafka_payload_field kafka_key_field;
extern const struct kafka_payload_field kafka_value_field;
extern const struct kafka_payload_field kafka_header_value_field;

/* Maximum bytes of a text payload in its own label. */
#define KAFKA_MAX_LABEL_TEXT 160

/* Maximum bytes of a text or decoded payload in the record label. */
#define KAFKA_MAX_PREVIEW_TEXT 80

struct kafka_raw_payload {
    size_t offset; /* offset of the length prefix */
    const struct kafka_span *value;
    const uint8_t *bytes;      /* contents, with secrets replaced by asterisks */
    size_t item_length;        /* packet bytes that the item spans; 0 if masked */
    enum kafka_text_kind kind; /* KAFKA_NOT_TEXT if binary or if the text field is not wanted */
    const char *framed_text;   /* text after a schema ID, or NULL */
    const char *preview;       /* start of the decoded form, or NULL */
};

/* Returns the payload whose length prefix is at `offset`. The result borrows `value` and the view's data. */
struct kafka_raw_payload kafka_payload_at(const struct kafka_records_view *view,
                                          const struct kafka_payload_field *field, size_t offset,
                                          const struct kafka_span *value);

/*
 * Returns the payload for a record value whose length prefix is at `offset`. Secrets in records of internal topics are
 * masked in a packet-scoped copy, unless the show_passwords preference is set.
 */
struct kafka_raw_payload kafka_value_payload_at(const struct kafka_records_view *view, size_t offset,
                                                const struct kafka_span *key, const struct kafka_span *value);

/*
 * Adds the wanted fields of a payload to the view's tree: length, bytes and text. If the payload is text, the bytes
 * item is hidden. Returns the visible item, or NULL.
 */
proto_item *kafka_add_payload(const struct kafka_records_view *view, const struct kafka_payload_field *field,
                              const struct kafka_raw_payload *payload);

/* Adds the length prefix at `offset` of a payload or header key, if wanted. `label` names the value. */
void kafka_add_payload_length(const struct kafka_records_view *view, const char *label, size_t offset,
                              const struct kafka_span *value);

/*
 * Appends a preview of key and value, at most KAFKA_PAYLOADS_SIZE bytes, to a record label. Either may be NULL if it
 * was not parsed.
 */
void kafka_append_payload_previews(struct kafka_text *text, const struct kafka_raw_payload *key,
                                   const struct kafka_raw_payload *value);
#define KAFKA_PAYLOADS_SIZE 190

/*
 * Appends the summary (see summary.h) of the complete record at log offset `offset` to a record label, using at most
 * KAFKA_PAYLOADS_SIZE bytes. Returns false and appends nothing if the topic is not internal or there is no summary.
 */
bool kafka_append_record_summary(struct kafka_text *text, const struct kafka_records_view *view, int64_t offset,
                                 const struct kafka_span *key, const struct kafka_span *value);

/* Appends at most `limit` bytes of UTF-8 text without splitting a character, plus an ellipsis if there is more. */
void kafka_append_text_preview(struct kafka_text *text, const uint8_t *bytes, size_t length, size_t limit);

#endif
