/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tries other versions, encodings and headers, and then, if none of them fits, a change to each single field. Kafka
 * messages have many zeros, so a wrong reading can fit by chance: readings with plausible values (plausible.h) displace
 * those without, and all that remain are listed.
 */
#include "wire/mistakes/body.h"

#include "wire/header.h"
#include "wire/plausible.h"

/* A longer list of readings would not help, so none is named then. */
#define MAX_LISTED 3

#define ALL_TAGS (KAFKA_DEVIATION_INNER_TAGS | KAFKA_DEVIATION_FINAL_TAGS)

enum versions { FLEXIBLE, NOT_FLEXIBLE, ANY };

enum client_id { ID_INT16, ID_COMPACT, ID_MISSING };

/* Mistakes in encoding. Of the rows that fit and share a flag, only the first is named, so narrower ones come first. */
static const struct encoding {
    enum versions versions; /* in which the mistake can be made */
    unsigned flags;
    enum kafka_deviation_scope scope;
    const char *text;
} encodings[] = {
    {FLEXIBLE, KAFKA_DEVIATION_FINAL_TAGS, KAFKA_SCOPE_ALL, "without the final tag section"},
    {FLEXIBLE, KAFKA_DEVIATION_INNER_TAGS, KAFKA_SCOPE_ALL, "without the tag sections of nested structures"},
    {FLEXIBLE, ALL_TAGS, KAFKA_SCOPE_ALL, "without tag sections"},
    {FLEXIBLE, KAFKA_DEVIATION_COMPACT, KAFKA_SCOPE_STRINGS, "with int16 instead of compact string lengths"},
    {FLEXIBLE, KAFKA_DEVIATION_COMPACT, KAFKA_SCOPE_ARRAYS, "with int32 instead of compact array lengths"},
    {FLEXIBLE, KAFKA_DEVIATION_COMPACT, KAFKA_SCOPE_ALL, "with fixed-size instead of compact lengths"},
    {FLEXIBLE, KAFKA_DEVIATION_COMPACT | ALL_TAGS, KAFKA_SCOPE_ALL, "without compact lengths and tag sections"},
    {FLEXIBLE, KAFKA_DEVIATION_PLUS_ONE, KAFKA_SCOPE_STRINGS, "with compact string lengths of N instead of N + 1"},
    {FLEXIBLE, KAFKA_DEVIATION_PLUS_ONE, KAFKA_SCOPE_ARRAYS, "with compact array lengths of N instead of N + 1"},
    {FLEXIBLE, KAFKA_DEVIATION_PLUS_ONE, KAFKA_SCOPE_ALL, "with compact lengths of N instead of N + 1"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_FINAL_TAGS, KAFKA_SCOPE_ALL, "with a final tag section"},
    {NOT_FLEXIBLE, ALL_TAGS, KAFKA_SCOPE_ALL, "with tag sections"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_COMPACT, KAFKA_SCOPE_STRINGS, "with compact instead of int16 string lengths"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_COMPACT, KAFKA_SCOPE_ARRAYS, "with compact instead of int32 array lengths"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_COMPACT, KAFKA_SCOPE_ALL, "with compact instead of fixed-size lengths"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_COMPACT | ALL_TAGS, KAFKA_SCOPE_ALL, "with compact lengths and tag sections"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_WIDTH, KAFKA_SCOPE_STRINGS, "with int32 instead of int16 string lengths"},
    {NOT_FLEXIBLE, KAFKA_DEVIATION_WIDTH, KAFKA_SCOPE_ARRAYS, "with int16 instead of int32 array lengths"},
    {ANY, KAFKA_DEVIATION_CHARACTERS, KAFKA_SCOPE_STRINGS, "with string lengths in characters instead of bytes"},
};

enum fit { FIT_NONE, FIT_EXACT, FIT_PLAUSIBLE };

struct search {
    struct kafka_cursor bytes;
    const struct kafka_message_type *type; /* NULL if there is no header */
    struct kafka_reading declared;
    bool has_declared_header;          /* the header is valid as declared */
    struct kafka_trial_budget *budget; /* NULL if there is no limit */
    enum fit best;                     /* of the readings in `result` */
    unsigned listed;                   /* in result.mistake */
    struct kafka_readings result;
};

static enum fit try_reading(struct search *search, const struct kafka_reading *reading)
{
    struct kafka_cursor body = search->bytes;
    bool is_complete = body.captured >= body.limit;

    if (!is_complete || (search->budget != NULL && !kafka_trials_allow(search->budget))) {
        return FIT_NONE;
    }
    body.offset = reading->header.end;
    if (kafka_check_fit(&body, &reading->layout, reading->version) != KAFKA_WALK_COMPLETE) {
        return FIT_NONE;
    }
    bool is_request = search->type != NULL && search->type->is_request;
    const struct kafka_trial_parse trial =
        kafka_check_plausibility(&body, &reading->layout, reading->version, is_request);
    return trial.result == KAFKA_WALK_COMPLETE ? FIT_PLAUSIBLE : FIT_EXACT;
}

/* Adds a reading to the result, unless a better one is there. Returns whether the caller must append its text. */
static bool add_reading(struct search *search, const struct kafka_reading *reading, enum fit fit)
{
    struct kafka_readings *result = &search->result;

    if (fit == FIT_NONE || fit < search->best) {
        return false;
    }
    if (fit > search->best) {
        *result = (struct kafka_readings){.first = *reading};
        search->best = fit;
        search->listed = 0;
    }
    kafka_clause_append(&result->mistake, search->listed == 0 ? KAFKA_WOULD_PARSE : ", or ");
    result->kinds |= 1U << reading->kind;
    result->count++;
    search->listed++;
    return true;
}

static bool read_client_id(struct kafka_cursor *cursor, bool is_compact, struct kafka_span *client_id)
{
    int32_t length;
    enum kafka_status status =
        is_compact ? kafka_read_length_compact(cursor, true, &length) : kafka_read_length16(cursor, true, &length);

    if (status != KAFKA_OK) {
        return false;
    }
    *client_id = (struct kafka_span){cursor->offset, (size_t)MAX(length, 0), length < 0};
    if (kafka_need(cursor, client_id->length) != KAFKA_OK) {
        return false;
    }
    cursor->offset += client_id->length;
    return true;
}

/* Reads the header in the given version. Returns false if it is invalid. */
static bool read_header(const struct search *search, int8_t version, enum client_id id,
                        struct kafka_header_reading *header)
{
    bool is_request = search->type->is_request;
    struct kafka_cursor cursor = search->bytes;
    size_t fixed_size = is_request ? KAFKA_REQUEST_FIXED_SIZE : KAFKA_RESPONSE_FIXED_SIZE;

    *header = (struct kafka_header_reading){version, {.is_null = true}, cursor.offset, cursor.offset};
    if (version == KAFKA_NO_HEADER) {
        return true;
    }
    if (kafka_need(&cursor, fixed_size) != KAFKA_OK) {
        return false;
    }
    cursor.offset += fixed_size;
    bool has_client_id = is_request && version > 0 && id != ID_MISSING;
    if (has_client_id && !read_client_id(&cursor, id == ID_COMPACT, &header->client_id)) {
        return false;
    }
    header->fields_end = cursor.offset;
    bool has_tags = version == (is_request ? 2 : 1);
    if (has_tags && kafka_walk_header_tags(&cursor, &kafka_noop_visitor, NULL) != KAFKA_WALK_COMPLETE) {
        return false;
    }
    header->end = cursor.offset;
    return true;
}

static int8_t header_version_of(const struct kafka_message_type *type, int16_t version)
{
    return (int8_t)(type->is_request ? kafka_request_header_version(type->api, version)
                                     : kafka_response_header_version(type->api, version));
}

/* Tries the body of reading->version after the declared header, and then after that version's own header. */
static enum fit try_version(struct search *search, struct kafka_reading *reading)
{
    enum fit fit = search->has_declared_header ? try_reading(search, reading) : FIT_NONE;

    if (fit != FIT_NONE || search->type == NULL) {
        return fit;
    }
    int8_t own_version = header_version_of(search->type, reading->version);
    if (own_version == search->declared.header.version ||
        !read_header(search, own_version, ID_INT16, &reading->header)) {
        return FIT_NONE;
    }
    return try_reading(search, reading);
}

/* Returns whether a version has the same layout as the one before it. */
static bool is_unchanged(const struct kafka_message *message, int version)
{
    return version < 32 && (message->changes >> version & 1) == 0;
}

/* Lists the versions as one alternative. Call first. */
static void try_versions(struct search *search)
{
    const struct kafka_message *message = &search->declared.layout;
    struct kafka_clause list = {""};
    struct kafka_reading first = {0};
    enum fit best = FIT_NONE;
    unsigned layouts = 0;
    int previous = INT16_MIN;

    for (int version = message->versions.first; version <= message->versions.last; version++) {
        struct kafka_reading reading = search->declared;
        reading.kind = KAFKA_READING_VERSION;
        reading.version = (int16_t)version;
        enum fit fit = version != search->declared.version ? try_version(search, &reading) : FIT_NONE;
        if (fit == FIT_NONE) {
            continue;
        }
        if (layouts == 0) {
            first = reading;
        }
        kafka_clause_append(&list, layouts == 0 ? "%d" : ", %d", version);
        if (previous != version - 1 || !is_unchanged(message, version)) {
            layouts++;
        }
        previous = version;
        best = MAX(best, fit);
    }
    if (layouts > 0 && add_reading(search, &first, best)) {
        kafka_clause_append(&search->result.mistake, "as version %s", list.text);
        search->result.count = layouts;
    }
}

static bool is_flexible(const struct search *search)
{
    return kafka_versions_has(search->declared.layout.flexible, search->declared.version);
}

static struct kafka_reading deviate(const struct search *search, enum kafka_reading_kind kind,
                                    struct kafka_deviation deviation)
{
    struct kafka_reading reading = search->declared;

    reading.kind = kind;
    reading.layout.deviation = deviation;
    return reading;
}

static void try_encodings(struct search *search)
{
    enum versions versions = is_flexible(search) ? FLEXIBLE : NOT_FLEXIBLE;
    unsigned named = 0; /* the flags of the rows that were added */

    for (const struct encoding *row = encodings; row < encodings + G_N_ELEMENTS(encodings); row++) {
        const struct kafka_reading reading =
            deviate(search, KAFKA_READING_ENCODING, (struct kafka_deviation){row->flags, row->scope, NULL});
        enum fit fit = row->versions == ANY || row->versions == versions ? try_reading(search, &reading) : FIT_NONE;
        bool is_new = fit > search->best || (row->flags & named) == 0;
        if (is_new && add_reading(search, &reading, fit)) {
            kafka_clause_append(&search->result.mistake, "%s", row->text);
            named |= row->flags;
        }
    }
}

static bool try_header(struct search *search, int8_t version, enum client_id id)
{
    struct kafka_reading reading = search->declared;

    reading.kind = KAFKA_READING_HEADER;
    return read_header(search, version, id, &reading.header) &&
           add_reading(search, &reading, try_reading(search, &reading));
}

static void try_headers(struct search *search)
{
    struct kafka_clause *text = &search->result.mistake;
    int8_t declared = search->declared.header.version;
    int8_t last = search->type->is_request ? 2 : 1;

    for (int8_t version = last; version >= 0; version--) {
        if (version != declared && try_header(search, version, ID_INT16)) {
            kafka_clause_append(text, "with header version %d instead of %d", version, declared);
        }
    }
    if (search->type->is_request && declared > 0 && try_header(search, declared, ID_COMPACT)) {
        kafka_clause_append(text, "with a compact instead of an int16 length of the client ID");
    }
    /* Without tags, that would be header version 0. */
    if (search->type->is_request && declared == 2 && try_header(search, declared, ID_MISSING)) {
        kafka_clause_append(text, "without a client ID");
    }
}

static void try_missing_header(struct search *search)
{
    if (try_header(search, KAFKA_NO_HEADER, ID_INT16)) {
        kafka_clause_append(&search->result.mistake, "without a header");
    }
}

static bool try_field(struct search *search, const struct kafka_field *field, enum kafka_deviation_flag flag)
{
    const struct kafka_reading reading =
        deviate(search, KAFKA_READING_FIELD, (struct kafka_deviation){flag, KAFKA_SCOPE_FIELD, field});

    return add_reading(search, &reading, try_reading(search, &reading));
}

static void try_length_of(struct search *search, const struct kafka_field *field)
{
    struct kafka_clause *text = &search->result.mistake;
    bool is_string = !field->is_array && field->type == KAFKA_TYPE_STRING;
    const char *fixed = is_string ? "an int16" : "an int32";
    const char *other_width = is_string ? "an int32" : "an int16";

    if (try_field(search, field, KAFKA_DEVIATION_COMPACT)) {
        kafka_clause_append(text, "with %s length of %s", is_flexible(search) ? fixed : "a compact", field->name);
    }
    if (is_flexible(search) && try_field(search, field, KAFKA_DEVIATION_PLUS_ONE)) {
        kafka_clause_append(text, "with a compact length of N instead of N + 1 for %s", field->name);
    }
    if (!is_flexible(search) && try_field(search, field, KAFKA_DEVIATION_WIDTH)) {
        kafka_clause_append(text, "with %s length of %s", other_width, field->name);
    }
}

static bool has_length(const struct kafka_field *field)
{
    return field->is_array || field->type == KAFKA_TYPE_STRING || field->type == KAFKA_TYPE_BYTES ||
           field->type == KAFKA_TYPE_RECORDS;
}

/* The recursion is as deep as the schema. */
static void try_fields(struct search *search, const struct kafka_struct *structure)
{
    for (size_t i = 0; i < structure->count; i++) {
        const struct kafka_field *field = &structure->fields[i];
        bool is_expected = kafka_is_untagged(field, search->declared.version);
        if (field->tag < 0 && try_field(search, field, KAFKA_DEVIATION_PRESENCE)) {
            kafka_clause_append(&search->result.mistake, is_expected ? "without %s" : "with %s from another version",
                                field->name);
        }
        if (!kafka_versions_has(field->versions, search->declared.version)) {
            continue;
        }
        if (has_length(field)) {
            try_length_of(search, field);
        }
        if (field->members == NULL) {
            continue;
        }
        if (is_flexible(search) && try_field(search, field, KAFKA_DEVIATION_INNER_TAGS)) {
            kafka_clause_append(&search->result.mistake, "without the tag section of %s", field->name);
        }
        try_fields(search, field->members);
    }
}

static struct search begin_search(const struct kafka_cursor *bytes, const struct kafka_message *message,
                                  int16_t version)
{
    return (struct search){
        .bytes = *bytes,
        .declared = {.header.end = bytes->offset, .layout = *message, .version = version},
        .has_declared_header = true,
    };
}

struct kafka_readings kafka_find_readings(const struct kafka_cursor *bytes, struct kafka_message_type type,
                                          struct kafka_trial_budget *budget)
{
    const struct kafka_message *message = type.is_request ? type.api->request : type.api->response;
    struct search search = begin_search(bytes, message, type.version);

    if (!kafka_versions_has(message->versions, type.version)) {
        return search.result;
    }
    search.type = &type;
    search.budget = budget;
    search.has_declared_header =
        read_header(&search, header_version_of(&type, type.version), ID_INT16, &search.declared.header);
    if (search.has_declared_header && try_reading(&search, &search.declared) != FIT_NONE) {
        return search.result;
    }
    if (type.may_lack_header) {
        try_missing_header(&search);
        return search.result;
    }
    try_versions(&search);
    if (search.has_declared_header) {
        try_encodings(&search);
    }
    try_headers(&search);
    if (search.has_declared_header && search.best == FIT_NONE) {
        try_fields(&search, message->body);
    }
    /* If a trial was refused, a reading that fits may have been missed. */
    bool is_exhaustive = budget == NULL || !budget->has_refused;
    return search.listed <= MAX_LISTED && is_exhaustive ? search.result : (struct kafka_readings){0};
}

struct kafka_readings kafka_find_request_readings(const struct kafka_cursor *bytes, struct kafka_trial_budget *budget)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;

    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK || header.api == NULL) {
        return (struct kafka_readings){0};
    }
    return kafka_find_readings(bytes, (struct kafka_message_type){header.api, header.api_version, .is_request = true},
                               budget);
}

struct kafka_readings kafka_find_versions(const struct kafka_body *body)
{
    struct search search = begin_search(&body->cursor, body->message, body->version);

    try_versions(&search);
    return search.result;
}
