/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tries every family of mistakes, the most common first: other versions, encodings and headers, and then a change to
 * each single field. A reading that fits is only a hypothesis. Credible readings (assess.h) displace unusual ones, and
 * readings with the same layout count as one. All that remain are listed. If they are too many, those of single fields
 * are replaced by what they share.
 */
#include "wire/mistakes/body.h"

#include "wire/header.h"
#include "wire/mistakes/assess.h"
#include "wire/mistakes/problem.h"
#include "wire/plausible.h"

/* A longer list of readings would not help. */
#define MAX_LISTED 5

/* This many readings may still precede what all of them share. */
#define MAX_BEFORE_SHARE 3

/* The highest version that a bitmask can hold. */
#define MAX_VERSION 63

#define ALL_TAGS (KAFKA_DEVIATION_INNER_TAGS | KAFKA_DEVIATION_FINAL_TAGS)

enum versions { FLEXIBLE, NOT_FLEXIBLE, ANY };

enum client_id { ID_INT16, ID_COMPACT, ID_MISSING };

/* Mistakes in encoding. Of the rows that give the same layout, only the first is named, so narrower ones come first. */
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

/* A structure in the schema, with the way to it. */
struct owner {
    const struct kafka_field *field; /* NULL for the body itself */
    const struct owner *parent;
};

/* A reading to try. */
struct trial {
    struct kafka_reading reading;
    /* Of KAFKA_READING_FIELD only. */
    const struct owner *owner;
    int excess; /* bytes that the mistake adds to each instance of the owner, negative if it removes some; or 0 */
    bool is_insertion; /* the mistake adds a whole field */
};

/* A reading that fits. */
struct candidate {
    struct kafka_reading reading;
    uint64_t layout;
    uint64_t versions;        /* bit n is set if the body has this layout in version n, which is not the declared one */
    struct kafka_clause text; /* follows the versions, if there are any */
};

/* What the readings of single fields share. */
struct share {
    unsigned count;
    unsigned widths;                 /* of those, the ones that change the width of an integer */
    const struct kafka_field *owner; /* the innermost structure that has all their fields; NULL for the body */
    int excess;                      /* as in struct trial; 0 unless they agree */
    bool is_repeated;                /* one of the fields occurs several times */
    bool has_several_owners;
    bool has_insertion; /* any other field in the place of the added bytes would fit too */
};

/* The readings with the highest credibility so far. */
struct found {
    enum kafka_credibility credibility;
    unsigned kinds;
    unsigned count; /* may exceed the size of `candidates` */
    struct candidate candidates[MAX_LISTED];
    struct share share;
};

struct search {
    struct kafka_cursor bytes;
    const struct kafka_message_type *type; /* NULL if there is no header */
    bool is_request;
    struct kafka_reading declared;
    bool has_declared_header;          /* the header is valid as declared */
    struct kafka_trial_budget *budget; /* NULL if there is no limit */
    bool is_reached[KAFKA_PATH_COUNT]; /* the body as declared has an instance of this structure */
    struct found found;
};

static struct kafka_body body_of(const struct search *search, const struct kafka_reading *reading)
{
    struct kafka_body body = {&reading->layout, reading->version, search->bytes};

    body.cursor.offset = reading->header.end;
    return body;
}

static bool may_try(const struct search *search)
{
    bool is_complete = search->bytes.captured >= search->bytes.limit;

    return is_complete && (search->budget == NULL || kafka_trials_allow(search->budget));
}

static bool fits(const struct search *search, const struct kafka_reading *reading)
{
    const struct kafka_body body = body_of(search, reading);

    return may_try(search) && kafka_check_fit(&body.cursor, body.message, body.version) == KAFKA_WALK_COMPLETE;
}

/* Returns whether `field` is `outer`, or a member of it at any depth. */
static bool contains(const struct kafka_field *outer, const struct kafka_field *field)
{
    for (size_t i = 0; outer->members != NULL && i < outer->members->count; i++) {
        if (contains(&outer->members->fields[i], field)) {
            return true;
        }
    }
    return outer == field;
}

static bool changes_width(const struct kafka_reading *reading)
{
    return (reading->layout.deviation.flags & KAFKA_DEVIATION_TYPE) != 0;
}

static void add_to_share(struct share *share, const struct trial *trial, unsigned owner_count)
{
    const struct owner *owner = trial->owner;

    if (share->count == 0) {
        share->owner = owner->field;
        share->excess = trial->excess;
    }
    share->count++;
    share->widths += changes_width(&trial->reading);
    share->has_insertion |= trial->is_insertion || trial->excess > 0;
    share->is_repeated |= owner_count > 1;
    share->has_several_owners |= owner->field != share->owner;
    if (trial->excess != share->excess || (share->is_repeated && share->has_several_owners)) {
        share->excess = 0;
    }
    while (owner->field != NULL && !contains(owner->field, share->owner)) {
        owner = owner->parent;
    }
    share->owner = owner->field;
}

/* Adds a reading that fits, unless a better one is there. Returns its candidate, or NULL if it is not stored. */
static struct candidate *add_reading(struct search *search, const struct trial *trial)
{
    const struct kafka_reading *reading = &trial->reading;
    const struct kafka_body body = body_of(search, reading);
    const struct kafka_assessment assessment =
        kafka_assess(&body, search->is_request, trial->owner != NULL ? trial->owner->field : NULL);
    struct found *found = &search->found;
    /* Single fields offer so many changes that one often fits by chance. */
    enum kafka_credibility required = reading->kind == KAFKA_READING_FIELD ? KAFKA_CREDIBLE : KAFKA_UNUSUAL;

    if (assessment.credibility < MAX(required, found->credibility)) {
        return NULL;
    }
    if (assessment.credibility > found->credibility) {
        *found = (struct found){.credibility = assessment.credibility};
    }
    found->kinds |= 1U << reading->kind;
    /* The declared reading differs from all others, if only in its defect. */
    uint64_t layout =
        reading->kind != KAFKA_READING_DECLARED ? kafka_mix_layout(assessment.layout, reading->header.fields_end) : 0;
    for (unsigned i = 0; i < MIN(found->count, MAX_LISTED); i++) {
        if (found->candidates[i].layout == layout) {
            return &found->candidates[i];
        }
    }
    if (trial->owner != NULL) {
        add_to_share(&found->share, trial, assessment.owner_count);
    }
    unsigned index = found->count++;
    if (index >= MAX_LISTED && trial->owner != NULL) {
        return NULL;
    }
    /* The list is too long, so it will not show single fields, and the last of them can make room. */
    index = MIN(index, MAX_LISTED - 1);
    found->candidates[index] = (struct candidate){.reading = *reading, .layout = layout};
    return &found->candidates[index];
}

/* Returns the text of a candidate if the caller must write it, and otherwise NULL. `candidate` may be NULL. */
static struct kafka_clause *missing_text(struct candidate *candidate)
{
    return candidate != NULL && kafka_clause_is_empty(&candidate->text) ? &candidate->text : NULL;
}

/* Adds a reading if it fits. Returns the text that the caller must write, or NULL. */
static struct kafka_clause *try_reading(struct search *search, const struct trial *trial)
{
    return fits(search, &trial->reading) ? missing_text(add_reading(search, trial)) : NULL;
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
static bool fits_version(const struct search *search, struct kafka_reading *reading)
{
    if (search->has_declared_header && fits(search, reading)) {
        return true;
    }
    if (search->type == NULL) {
        return false;
    }
    int8_t own_version = header_version_of(search->type, reading->version);
    return own_version != search->declared.header.version &&
           read_header(search, own_version, ID_INT16, &reading->header) && fits(search, reading);
}

static void try_versions(struct search *search)
{
    const struct kafka_versions versions = search->declared.layout.versions;

    for (int version = versions.first; version <= MIN(versions.last, MAX_VERSION); version++) {
        struct trial trial = {.reading = search->declared};
        trial.reading.kind = KAFKA_READING_VERSION;
        trial.reading.version = (int16_t)version;
        if (version == search->declared.version || !fits_version(search, &trial.reading)) {
            continue;
        }
        struct candidate *candidate = add_reading(search, &trial);
        if (candidate != NULL) {
            candidate->versions |= UINT64_C(1) << version;
        }
    }
}

static bool is_flexible(const struct search *search)
{
    return kafka_versions_has(search->declared.layout.flexible, search->declared.version);
}

static void try_encodings(struct search *search)
{
    enum versions versions = is_flexible(search) ? FLEXIBLE : NOT_FLEXIBLE;
    struct trial trial = {.reading = search->declared};

    trial.reading.kind = KAFKA_READING_ENCODING;
    for (const struct encoding *row = encodings; row < encodings + G_N_ELEMENTS(encodings); row++) {
        trial.reading.layout.deviation = (struct kafka_deviation){.flags = row->flags, .scope = row->scope};
        struct kafka_clause *text =
            row->versions == ANY || row->versions == versions ? try_reading(search, &trial) : NULL;
        if (text != NULL) {
            kafka_clause_append(text, "%s", row->text);
        }
    }
}

static struct kafka_clause *try_header(struct search *search, int8_t version, enum client_id id)
{
    struct trial trial = {.reading = search->declared};

    trial.reading.kind = KAFKA_READING_HEADER;
    return read_header(search, version, id, &trial.reading.header) ? try_reading(search, &trial) : NULL;
}

static void try_header_version(struct search *search, int8_t version)
{
    int8_t declared = search->declared.header.version;
    struct kafka_clause *text = version != declared ? try_header(search, version, ID_INT16) : NULL;

    if (text != NULL) {
        kafka_clause_append(text, "with header version %d instead of %d", version, declared);
    }
}

/* Tries the request headers that have no client ID, or another one. */
static void try_client_ids(struct search *search)
{
    int8_t declared = search->declared.header.version;

    try_header_version(search, 0);
    struct kafka_clause *text = declared > 0 ? try_header(search, declared, ID_COMPACT) : NULL;
    if (text != NULL) {
        kafka_clause_append(text, "with a compact instead of an int16 length of the client ID");
    }
    /* Without tags, that would be header version 0. */
    text = declared == 2 ? try_header(search, declared, ID_MISSING) : NULL;
    if (text != NULL) {
        kafka_clause_append(text, "without a client ID");
    }
}

static void try_headers(struct search *search)
{
    if (search->is_request) {
        try_header_version(search, 2);
        try_header_version(search, 1);
        try_client_ids(search);
    } else {
        try_header_version(search, 1);
        try_header_version(search, 0);
    }
}

static void try_missing_header(struct search *search)
{
    struct kafka_clause *text = try_header(search, KAFKA_NO_HEADER, ID_INT16);

    if (text != NULL) {
        kafka_clause_append(text, "without a header");
    }
}

static struct trial change_field(const struct search *search, const struct owner *owner,
                                 const struct kafka_field *field, unsigned flags)
{
    struct trial trial = {.reading = search->declared, .owner = owner};

    trial.reading.kind = KAFKA_READING_FIELD;
    trial.reading.layout.deviation =
        (struct kafka_deviation){.flags = flags, .scope = KAFKA_SCOPE_FIELD, .field = field};
    return trial;
}

static bool is_in_version(const struct search *search, const struct kafka_field *field)
{
    return kafka_versions_has(field->versions, search->declared.version);
}

/* Tries one family of mistakes on a member of `owner`. */
typedef void (*try_field_cb)(struct search *search, const struct owner *owner, const struct kafka_field *field);

static void try_presence(struct search *search, const struct owner *owner, const struct kafka_field *field)
{
    struct trial trial = change_field(search, owner, field, KAFKA_DEVIATION_PRESENCE);
    int size = field->is_array ? 0 : (int)kafka_fixed_size(field->type);
    bool is_expected = is_in_version(search, field);

    trial.excess = is_expected ? -size : size;
    trial.is_insertion = !is_expected;
    struct kafka_clause *text = field->tag < 0 ? try_reading(search, &trial) : NULL;
    if (text != NULL) {
        kafka_clause_append(text, is_expected ? "without %s" : "with %s from another version", field->name);
    }
}

static bool has_length(const struct kafka_field *field)
{
    return field->is_array || field->type == KAFKA_TYPE_STRING || field->type == KAFKA_TYPE_BYTES ||
           field->type == KAFKA_TYPE_RECORDS;
}

static void try_lengths(struct search *search, const struct owner *owner, const struct kafka_field *field)
{
    bool is_string = !field->is_array && field->type == KAFKA_TYPE_STRING;
    const char *fixed = is_string ? "an int16 length of" : "an int32 length of";
    const char *other_width = is_string ? "an int32 length of" : "an int16 length of";
    const struct {
        bool is_flexible;
        unsigned flags;
        const char *text;
    } mistakes[] = {
        {true, KAFKA_DEVIATION_COMPACT, fixed},
        {true, KAFKA_DEVIATION_PLUS_ONE, "a compact length of N instead of N + 1 for"},
        {true, KAFKA_DEVIATION_COMPACT | KAFKA_DEVIATION_WIDTH, other_width},
        {false, KAFKA_DEVIATION_COMPACT, "a compact length of"},
        {false, KAFKA_DEVIATION_WIDTH, other_width},
    };

    if (!has_length(field) || !is_in_version(search, field)) {
        return;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(mistakes); i++) {
        struct trial trial = change_field(search, owner, field, mistakes[i].flags);
        if (mistakes[i].flags == KAFKA_DEVIATION_WIDTH) {
            trial.excess = is_string ? 2 : -2;
        }
        struct kafka_clause *text = mistakes[i].is_flexible == is_flexible(search) ? try_reading(search, &trial) : NULL;
        if (text != NULL) {
            kafka_clause_append(text, "with %s %s", mistakes[i].text, field->name);
        }
    }
}

static void try_tag_section(struct search *search, const struct owner *owner, const struct kafka_field *field)
{
    const struct owner inner = {field, owner};
    struct trial trial = change_field(search, &inner, field, KAFKA_DEVIATION_INNER_TAGS);

    trial.excess = -1;
    struct kafka_clause *text =
        is_flexible(search) && search->is_reached[field->path] ? try_reading(search, &trial) : NULL;
    if (text != NULL) {
        kafka_clause_append(text, "without the tag section of %s", field->name);
    }
}

static void try_widths(struct search *search, const struct owner *owner, const struct kafka_field *field)
{
    static const enum kafka_type types[] = {KAFKA_TYPE_INT32, KAFKA_TYPE_INT64, KAFKA_TYPE_INT16, KAFKA_TYPE_INT8};
    struct trial trial = change_field(search, owner, field, KAFKA_DEVIATION_TYPE);
    int proper_size = (int)kafka_fixed_size(field->type);

    if (!kafka_is_integer(field->type) || !is_in_version(search, field)) {
        return;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(types); i++) {
        int size = (int)kafka_fixed_size(types[i]);
        trial.reading.layout.deviation.type = types[i];
        trial.excess = field->is_array ? 0 : size - proper_size;
        struct kafka_clause *text = size != proper_size ? try_reading(search, &trial) : NULL;
        if (text != NULL) {
            kafka_clause_append(text, "with %s as int%d", field->name, 8 * size);
        }
    }
}

/* The recursion is as deep as the schema. A change to a structure that the parse does not reach repairs nothing. */
static void try_members(struct search *search, const struct owner *owner, try_field_cb try_field)
{
    const struct kafka_struct *structure = owner->field != NULL ? owner->field->members : search->declared.layout.body;

    for (size_t i = 0; i < structure->count; i++) {
        const struct kafka_field *field = &structure->fields[i];
        try_field(search, owner, field);
        if (field->members != NULL && search->is_reached[field->path]) {
            try_members(search, &(struct owner){field, owner}, try_field);
        }
    }
}

static void on_struct_begin(void *context, const struct kafka_field *field, int32_t index, size_t offset, bool is_null)
{
    struct search *search = context;

    (void)index;
    (void)offset;
    search->is_reached[field->path] |= !is_null;
}

static void try_fields(struct search *search)
{
    static const try_field_cb families[] = {try_presence, try_lengths, try_tag_section, try_widths};
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_body body = body_of(search, &search->declared);

    visitor.struct_begin = on_struct_begin;
    (void)kafka_walk(&body.cursor, body.message, body.version, &visitor, search);
    for (size_t i = 0; i < G_N_ELEMENTS(families); i++) {
        try_members(search, &(struct owner){NULL, NULL}, families[i]);
    }
}

/* If all fields can be read as declared, an invalid value may be the mistake itself rather than a symptom. */
static void try_declared(struct search *search)
{
    struct trial trial = {.reading = search->declared};
    const struct kafka_body body = body_of(search, &search->declared);
    const struct kafka_defect defect = kafka_find_defect(&body);

    if (defect.kind != KAFKA_DEFECT_VALUE && defect.kind != KAFKA_DEFECT_NONE) {
        return;
    }
    trial.reading.kind = KAFKA_READING_DECLARED;
    struct kafka_clause *text = missing_text(add_reading(search, &trial));
    if (text == NULL) {
        return;
    }
    if (defect.problem.kind == KAFKA_PROBLEM_NULL) {
        kafka_clause_append(text, "with a null %s", defect.problem.field->name);
    } else {
        kafka_clause_append(text, "with an invalid value");
    }
}

static struct kafka_clause describe_candidate(const struct candidate *candidate)
{
    struct kafka_clause clause = {KAFKA_SENT};
    const char *before = "as version ";

    for (int version = 0; version <= MAX_VERSION; version++) {
        uint64_t rest = candidate->versions >> version;
        if ((rest & 1) != 0) {
            kafka_clause_append(&clause, "%s%d", before, version);
            uint64_t later = rest >> 1;
            bool is_next_last = (later & (later - 1)) == 0;
            before = is_next_last ? " or " : ", ";
        }
    }
    if (!kafka_clause_is_empty(&candidate->text)) {
        kafka_clause_append(&clause, candidate->versions != 0 ? " (%s)" : "%s", candidate->text.text);
    }
    return clause;
}

static struct kafka_clause describe_share(const struct share *share)
{
    struct kafka_clause clause = {KAFKA_SENT};
    const char *owner = share->owner != NULL ? share->owner->name : "the body";
    int size = ABS(share->excess);

    if (size == 0) {
        kafka_clause_append(&clause, "with a mistake in one field of %s", owner);
    } else {
        kafka_clause_append(&clause, "with %d byte%s too %s in %s%s", size, size == 1 ? "" : "s",
                            share->excess < 0 ? "few" : "many", share->is_repeated ? "each element of " : "", owner);
    }
    return clause;
}

/* The readings to list. */
enum selection { ALL, WITHOUT_WIDTHS, WITHOUT_FIELDS };

static bool is_selected(const struct kafka_reading *reading, enum selection selection)
{
    if (selection == WITHOUT_FIELDS) {
        return reading->kind != KAFKA_READING_FIELD;
    }
    return selection == ALL || !changes_width(reading);
}

/* Lists the selected candidates, and then `last` unless it is NULL. Returns false if they do not fit. */
static bool list_candidates(const struct found *found, enum selection selection, const char *last,
                            struct kafka_clause *list)
{
    *list = (struct kafka_clause){""};
    for (unsigned i = 0; i < MIN(found->count, MAX_LISTED); i++) {
        const struct candidate *candidate = &found->candidates[i];
        const struct kafka_clause clause = describe_candidate(candidate);
        if (is_selected(&candidate->reading, selection) && !kafka_clause_add_possibility(list, clause.text)) {
            return false;
        }
    }
    return last == NULL || kafka_clause_add_possibility(list, last);
}

/* Writes the clause on the readings. Returns false if there is nothing to say. */
static bool describe_readings(const struct found *found, struct kafka_clause *mistake)
{
    const struct share *share = &found->share;

    /* The defect already says what the declared reading would. */
    if (found->count == 0 || found->kinds == 1U << KAFKA_READING_DECLARED) {
        return false;
    }
    const char *insertion = share->has_insertion ? KAFKA_SENT "with an unknown extra field" : NULL;
    if (found->count <= MAX_LISTED && list_candidates(found, ALL, insertion, mistake)) {
        return true;
    }
    if (share->count == 0) {
        return false;
    }
    const struct kafka_clause shared = describe_share(share);
    /* Many widths fit where integers are adjacent, and must not hide the more common mistakes. */
    unsigned common = found->count - share->widths;
    if (common > 0 && common <= MAX_BEFORE_SHARE && list_candidates(found, WITHOUT_WIDTHS, shared.text, mistake)) {
        return true;
    }
    unsigned others = found->count - share->count;
    bool is_vague = others == 0 && share->excess == 0 && share->owner == NULL;
    return others < MAX_LISTED && !is_vague && list_candidates(found, WITHOUT_FIELDS, shared.text, mistake);
}

static struct kafka_readings end_search(const struct search *search)
{
    const struct found *found = &search->found;
    unsigned narrow = found->share.count + ((found->kinds & 1U << KAFKA_READING_DECLARED) != 0);
    struct kafka_readings readings = {.count = found->count,
                                      .kinds = found->kinds,
                                      .is_first_preferred = found->count == narrow + 1,
                                      .first = found->candidates[0].reading};
    /* If a trial was refused, a reading that fits may have been missed. */
    bool is_exhaustive = search->budget == NULL || !search->budget->has_refused;

    return is_exhaustive && describe_readings(found, &readings.mistake) ? readings : (struct kafka_readings){0};
}

static void try_all(struct search *search)
{
    try_versions(search);
    if (search->has_declared_header) {
        try_encodings(search);
    }
    if (search->type != NULL) {
        try_headers(search);
    }
    if (search->has_declared_header && may_try(search)) {
        try_fields(search);
        try_declared(search);
    }
}

/* Returns false if the version is unknown. */
static bool begin_search(struct search *search, const struct kafka_cursor *bytes, const struct kafka_message_type *type)
{
    const struct kafka_message *message = type->is_request ? type->api->request : type->api->response;

    if (!kafka_versions_has(message->versions, type->version)) {
        return false;
    }
    *search = (struct search){
        .bytes = *bytes,
        .type = type,
        .is_request = type->is_request,
        .declared = {.layout = *message, .version = type->version},
    };
    search->has_declared_header =
        read_header(search, header_version_of(type, type->version), ID_INT16, &search->declared.header);
    return true;
}

struct kafka_readings kafka_find_readings(const struct kafka_cursor *bytes, struct kafka_message_type type,
                                          struct kafka_trial_budget *budget)
{
    struct search search;

    if (!begin_search(&search, bytes, &type)) {
        return (struct kafka_readings){0};
    }
    search.budget = budget;
    if (search.has_declared_header && fits(&search, &search.declared)) {
        return (struct kafka_readings){0};
    }
    if (type.may_lack_header) {
        try_missing_header(&search);
    } else {
        try_all(&search);
    }
    return end_search(&search);
}

/* Returns false unless the request has a known API. */
static bool read_request_type(const struct kafka_cursor *bytes, struct kafka_message_type *type)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;

    if (kafka_read_request_header(&cursor, &header) != KAFKA_OK || header.api == NULL) {
        return false;
    }
    *type = (struct kafka_message_type){header.api, header.api_version, .is_request = true};
    return true;
}

struct kafka_readings kafka_find_request_readings(const struct kafka_cursor *bytes, struct kafka_trial_budget *budget)
{
    struct kafka_message_type type;

    return read_request_type(bytes, &type) ? kafka_find_readings(bytes, type, budget) : (struct kafka_readings){0};
}

struct kafka_readings kafka_find_body_readings(const struct kafka_body *body, bool is_request)
{
    struct search search = {
        .bytes = body->cursor,
        .is_request = is_request,
        .declared = {.header.end = body->cursor.offset, .layout = *body->message, .version = body->version},
        .has_declared_header = true,
    };

    try_all(&search);
    return end_search(&search);
}

bool kafka_may_have_other_client_id(const struct kafka_cursor *bytes)
{
    struct kafka_message_type type;
    struct search search;

    if (!read_request_type(bytes, &type) || !begin_search(&search, bytes, &type)) {
        return false;
    }
    try_client_ids(&search);
    return search.found.count > 0;
}
