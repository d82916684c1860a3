/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/identity.h"

#include <string.h>

#include "containers/hash.h"
#include "wire/schema/limits.h"
#include "wire/text/builder.h"
#include "wire/walk.h"

/* Number of recent identities searched for a match. Clients alternate between a few kinds of request. */
#define MAX_COMPARED 8

struct walk_context {
    struct kafka_cursor cursor;
    struct kafka_name *names;
    struct kafka_name coordinator_key;
    int64_t coordinator_type;
};

static bool is_identifying(enum kafka_meaning meaning)
{
    return meaning == KAFKA_MEANING_GROUP_ID || meaning == KAFKA_MEANING_MEMBER_ID ||
           meaning == KAFKA_MEANING_TRANSACTIONAL_ID || meaning == KAFKA_MEANING_COORDINATOR_KEY;
}

/* Searches `layout` and up to `depth` levels of nested structs. */
static bool has_identifying_field(const struct kafka_struct *layout, unsigned depth)
{
    for (size_t i = 0; i < layout->count; i++) {
        const struct kafka_field *field = &layout->fields[i];
        if (is_identifying(field->meaning) ||
            (depth > 0 && field->members != NULL && has_identifying_field(field->members, depth - 1))) {
            return true;
        }
    }
    return false;
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct walk_context *ctx = context;
    struct kafka_name name = {ctx->cursor.data + leaf->value.offset, leaf->value.length};

    if (leaf->value.offset + leaf->value.length > ctx->cursor.captured) {
        return;
    }
    switch (leaf->field->meaning) {
    case KAFKA_MEANING_GROUP_ID:
        ctx->names[KAFKA_IDENTITY_GROUP_ID] = name;
        break;
    case KAFKA_MEANING_MEMBER_ID:
        ctx->names[KAFKA_IDENTITY_MEMBER_ID] = name;
        break;
    case KAFKA_MEANING_TRANSACTIONAL_ID:
        ctx->names[KAFKA_IDENTITY_TRANSACTIONAL_ID] = name;
        break;
    case KAFKA_MEANING_COORDINATOR_KEY:
        ctx->coordinator_key = name;
        break;
    case KAFKA_MEANING_COORDINATOR_TYPE:
        ctx->coordinator_type = leaf->integer;
        break;
    default:
        break;
    }
}

/* Only an array with a single element can identify the sender. The walk stops at any other array. */
static void on_array_begin(void *context, const struct kafka_field *field, size_t offset, size_t prefix, int32_t count)
{
    struct walk_context *ctx = context;
    bool has_identity =
        is_identifying(field->meaning) || (field->members != NULL && has_identifying_field(field->members, 0));

    (void)offset;
    (void)prefix;
    if (count != 1 || !has_identity) {
        kafka_walk_stop(&ctx->cursor);
    }
}

static void read_body(const struct kafka_request_header *header, const struct kafka_cursor *cursor,
                      struct kafka_name *names)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct walk_context ctx = {.cursor = *cursor, .names = names};

    if (header->api == NULL || !has_identifying_field(header->api->request->body, 1) ||
        !kafka_skip_request_tags(&ctx.cursor, header)) {
        return;
    }
    visitor.leaf = on_leaf;
    visitor.array_begin = on_array_begin;
    (void)kafka_walk(&ctx.cursor, header->api->request, header->known_version, &visitor, &ctx);
    if (ctx.coordinator_key.length > 0 && ctx.coordinator_type == KAFKA_COORDINATOR_GROUP) {
        names[KAFKA_IDENTITY_GROUP_ID] = ctx.coordinator_key;
    } else if (ctx.coordinator_key.length > 0 && ctx.coordinator_type == KAFKA_COORDINATOR_TRANSACTION) {
        names[KAFKA_IDENTITY_TRANSACTIONAL_ID] = ctx.coordinator_key;
    }
}

bool kafka_names_equal(const struct kafka_name *one, const struct kafka_name *other)
{
    return one->length == other->length &&
           (one->length == 0 || one->bytes == other->bytes || memcmp(one->bytes, other->bytes, one->length) == 0);
}

static unsigned hash_name(const void *key)
{
    const struct kafka_name *name = key;

    return kafka_hash(name->bytes, name->length);
}

static gboolean names_equal(const void *a, const void *b)
{
    return kafka_names_equal(a, b);
}

void *kafka_named_ensure(wmem_allocator_t *scope, wmem_map_t **map, struct kafka_name name, size_t size)
{
    if (*map == NULL) {
        *map = wmem_map_new(scope, hash_name, names_equal);
    }
    struct kafka_name *entry = wmem_map_lookup(*map, &name);
    if (entry == NULL) {
        entry = wmem_alloc0(scope, size);
        *entry = (struct kafka_name){wmem_memdup(scope, name.bytes, name.length), name.length};
        wmem_map_insert(*map, entry, entry);
    }
    return entry;
}

struct kafka_name kafka_name_copy(wmem_allocator_t *scope, const void *bytes, size_t length)
{
    size_t kept = kafka_utf8_prefix(bytes, length, KAFKA_MAX_STORED_NAME);
    const char *suffix = kept < length ? KAFKA_ELLIPSIS : "";
    size_t suffix_length = strlen(suffix);
    uint8_t *copy = wmem_alloc(scope, kept + suffix_length + 1);

    memcpy(copy, bytes, kept);
    memcpy(copy + kept, suffix, suffix_length + 1);
    return (struct kafka_name){copy, kept + suffix_length};
}

char *kafka_name_to_text(wmem_allocator_t *scope, const void *bytes, size_t length)
{
    char *valid = g_utf8_make_valid(bytes, (gssize)kafka_utf8_prefix(bytes, length, KAFKA_TOPIC_NAME_MAX));
    char *text = wmem_strdup_printf(scope, "%s%s", valid, length > KAFKA_TOPIC_NAME_MAX ? KAFKA_ELLIPSIS : "");

    g_free(valid);
    return text;
}

static bool is_same(const struct kafka_identity *identity, const struct kafka_name *names)
{
    for (unsigned kind = 0; kind < KAFKA_IDENTITY_KINDS; kind++) {
        if (!kafka_names_equal(&identity->names[kind], &names[kind])) {
            return false;
        }
    }
    return true;
}

static struct kafka_identity *find(struct kafka_identity *known, const struct kafka_name *names)
{
    for (unsigned i = 0; known != NULL && i < MAX_COMPARED; i++, known = known->previous) {
        if (is_same(known, names)) {
            return known;
        }
    }
    return NULL;
}

/* Copies a name into `scope`, or shares the storage of `previous` in the common case that they are equal. */
static void intern_name(wmem_allocator_t *scope, struct kafka_name *name, const struct kafka_name *previous)
{
    if (previous != NULL && kafka_names_equal(name, previous)) {
        *name = *previous;
    } else {
        name->bytes = name->length > 0 ? wmem_memdup(scope, name->bytes, name->length) : NULL;
    }
}

struct kafka_identity *kafka_identity_track(struct kafka_identity **known, wmem_allocator_t *scope,
                                            const struct kafka_request_header *header,
                                            const struct kafka_cursor *cursor, const struct kafka_name *user)
{
    struct kafka_name names[KAFKA_IDENTITY_KINDS] = {{0}};

    if (header->client_id_status == KAFKA_OK) {
        names[KAFKA_IDENTITY_CLIENT_ID] =
            (struct kafka_name){cursor->data + header->client_id.offset, header->client_id.length};
    }
    if (user != NULL) {
        names[KAFKA_IDENTITY_USER] = *user;
    }
    read_body(header, cursor, names);
    struct kafka_identity *found = find(*known, names);
    if (found != NULL) {
        return found;
    }
    struct kafka_identity *identity = wmem_new0(scope, struct kafka_identity);
    identity->previous = *known;
    for (unsigned kind = 0; kind < KAFKA_IDENTITY_KINDS; kind++) {
        intern_name(scope, &names[kind], *known != NULL ? &(*known)->names[kind] : NULL);
        identity->names[kind] = names[kind];
    }
    *known = identity;
    return identity;
}
