/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The framing selects the method: Glue has an index into the sorted types, and Apicurio may embed the type's name.
 * Without framing, the rule's type or else the schema's first is used. For Confluent framing, the message indexes are
 * tried first, then an embedded name, and then the encodings of known serializer bugs, until one decodes. A bug is
 * assumed only if the payload then decodes without unknown fields.
 */
#include "payload/message_type.h"

#include "payload/body.h"

struct search {
    const struct kafka_payload_input *input;
    const struct kafka_protobuf_schema *schema;
    struct kafka_payload start; /* before any attempt */
    struct kafka_payload *best;
};

/* Tries a type (may be NULL) on the body after `skip` bytes. `fault` is the serializer bug that this assumes, or NULL.
 */
static void try_type(struct search *search, const struct kafka_protobuf_message *type, size_t skip, const char *fault)
{
    struct kafka_payload *best = search->best;

    if (type == NULL) {
        return;
    }
    struct kafka_payload attempt = search->start;
    attempt.type = type;
    attempt.type_name = kafka_protobuf_message_name(type);
    attempt.guess = fault;
    kafka_payload_skip(&attempt, skip);
    bool fits = kafka_payload_decode(search->input, &attempt, NULL, NULL);
    /* Almost anything parses as unknown fields, so only an exact fit is evidence of a bug. */
    if (fault != NULL && (!fits || attempt.unknown_fields > 0)) {
        return;
    }
    if (best->type == NULL || (fits && (!best->is_decodable || attempt.unknown_fields < best->unknown_fields))) {
        *best = attempt;
    }
}

static bool is_settled(const struct search *search)
{
    return search->best->is_decodable || search->best->problem == KAFKA_PAYLOAD_LIMIT;
}

static void try_indexes(struct search *search, bool is_zigzag, bool is_reversed, const char *fault)
{
    const struct kafka_payload *start = &search->start;
    bool is_in_header = start->framing.kind == KAFKA_FRAMING_CONFLUENT_HEADER;
    struct kafka_message_indexes indexes;

    if (is_settled(search) || !kafka_message_indexes_read(is_in_header ? start->framing.indexes : start->body,
                                                          is_in_header ? start->framing.indexes_size : start->body_size,
                                                          is_zigzag, &indexes)) {
        return;
    }
    for (size_t low = 0, high = indexes.count - 1; is_reversed && low < high; low++, high--) {
        int32_t index = indexes.path[low];
        indexes.path[low] = indexes.path[high];
        indexes.path[high] = index;
    }
    size_t skip = is_in_header ? 0 : indexes.size;
    const struct kafka_protobuf_message *plain =
        kafka_protobuf_find_indexes(search->schema, indexes.path, indexes.count, false);
    const struct kafka_protobuf_message *with_maps =
        kafka_protobuf_find_indexes(search->schema, indexes.path, indexes.count, true);
    try_type(search, plain, skip, fault);
    if (with_maps != plain && with_maps != NULL) {
        try_type(search, with_maps, skip, fault);
        if (plain != NULL && fault == NULL) {
            kafka_payload_add_guess(search->input, search->best,
                                    "the message indexes name two types, depending on the client");
        }
    }
}

static void try_embedded_name(struct search *search)
{
    const struct kafka_payload *start = &search->start;
    struct kafka_span span;

    if (!is_settled(search) && kafka_message_name_read(start->body, start->body_size, &span)) {
        char *name = g_strndup((const char *)start->body + span.offset, span.length);
        try_type(search, kafka_protobuf_find_name(search->schema, name), span.offset + span.length, NULL);
        g_free(name);
    }
}

/* Glue writes one varint: the type's position among all types of the file, sorted by full name. */
static void try_sorted_index(struct search *search)
{
    struct kafka_cursor cursor = {search->start.body, 0, search->start.body_size, search->start.body_size};
    uint32_t index;

    if (kafka_read_uvarint(&cursor, &index) == KAFKA_OK) {
        try_type(search, kafka_protobuf_find_sorted(search->schema, index), cursor.offset, NULL);
    }
}

static const struct kafka_protobuf_message *default_type(const struct search *search, const char *name)
{
    return *name != '\0' ? kafka_protobuf_find_name(search->schema, name)
                         : kafka_protobuf_find_indexes(search->schema, NULL, 0, false);
}

/* For framings that have no message indexes. */
static void try_default(struct search *search, const char *name)
{
    static const int32_t second = 1;

    kafka_payload_fail(search->best, KAFKA_PAYLOAD_BAD_SCHEMA, "the schema has no such message type");
    try_type(search, default_type(search, name), 0, NULL);
    if (*name == '\0' && kafka_protobuf_find_indexes(search->schema, &second, 1, false) != NULL) {
        kafka_payload_add_guess(search->input, search->best, "no message type is named, so the first is used");
    }
}

static void note_missing_type(const struct search *search)
{
    const char *name = kafka_protobuf_schema_missing_type(search->schema);

    if (name != NULL) {
        kafka_payload_add_guess(search->input, search->best,
                                wmem_strdup_printf(search->input->scope,
                                                   "type %.200s is undefined, so fields of that type stay raw", name));
    }
}

void kafka_payload_choose_message(const struct kafka_payload_input *input, struct kafka_payload *payload,
                                  const struct kafka_protobuf_schema *schema, const char *name)
{
    struct search search = {input, schema, *payload, payload};

    kafka_payload_fail(payload, KAFKA_PAYLOAD_MISMATCH, "the message indexes name no type of the schema");
    switch (payload->framing.kind) {
    case KAFKA_FRAMING_NONE:
        try_default(&search, name);
        break;
    case KAFKA_FRAMING_GLUE:
        try_sorted_index(&search);
        break;
    case KAFKA_FRAMING_APICURIO:
    case KAFKA_FRAMING_APICURIO_HEADER:
        try_embedded_name(&search);
        if (payload->type == NULL) {
            try_default(&search, name);
        }
        break;
    default:
        try_indexes(&search, true, false, NULL);
        try_embedded_name(&search);                                                   /* Apicurio with 4-byte IDs */
        try_indexes(&search, false, false, "message indexes are not zigzag-encoded"); /* Python up to 1.7 */
        try_indexes(&search, true, true, "message indexes are reversed");             /* .NET 2.10.1 */
        if (!is_settled(&search) && payload->framing.indexes_size == 0) {
            try_type(&search, default_type(&search, name), 0, "message indexes are missing"); /* KafkaJS */
        }
    }
    note_missing_type(&search);
}
