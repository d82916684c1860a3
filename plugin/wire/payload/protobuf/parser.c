/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/payload/protobuf/parser.h"

#include <string.h>

#include "wire/payload/protobuf/lexer.h"

struct parser {
    struct kafka_protobuf_schema *schema;
    struct kafka_pb_lexer lexer;
    const char *start;
};

struct options {
    enum kafka_pb_presence presence;
    bool is_map_entry;
};

static void parse_message_body(struct parser *parser, struct kafka_protobuf_message *message);

static void fail(struct parser *parser, const char *expected)
{
    size_t line = 1;

    if (!kafka_pb_ok(parser->schema)) {
        return;
    }
    for (const char *at = parser->start; at < parser->lexer.text; at++) {
        line += *at == '\n';
    }
    kafka_pb_fail(parser->schema, "line %zu: expected %s", line, expected);
}

static bool has_more(const struct parser *parser)
{
    return kafka_pb_ok(parser->schema) && parser->lexer.token != KAFKA_PB_END;
}

static bool is(const struct parser *parser, const char *token)
{
    return parser->lexer.length == strlen(token) && memcmp(parser->lexer.text, token, parser->lexer.length) == 0;
}

static bool take(struct parser *parser, const char *token)
{
    if (!is(parser, token)) {
        return false;
    }
    kafka_pb_next_token(&parser->lexer);
    return true;
}

static void expect(struct parser *parser, const char *token)
{
    if (!take(parser, token)) {
        fail(parser, token);
    }
}

static struct parser peek(const struct parser *parser)
{
    struct parser ahead = *parser;

    kafka_pb_next_token(&ahead.lexer);
    return ahead;
}

/* Returns whether another statement follows in the block; otherwise consumes the closing brace. */
static bool in_block(struct parser *parser)
{
    while (take(parser, ";")) {
    }
    if (has_more(parser) && !is(parser, "}")) {
        return true;
    }
    expect(parser, "}");
    return false;
}

static char *parse_name(struct parser *parser)
{
    GString *text = g_string_new(take(parser, ".") ? "." : "");

    for (;;) {
        if (parser->lexer.token != KAFKA_PB_WORD) {
            fail(parser, "a name");
            break;
        }
        g_string_append_len(text, parser->lexer.text, (gssize)parser->lexer.length);
        kafka_pb_next_token(&parser->lexer);
        if (!take(parser, ".")) {
            break;
        }
        g_string_append_c(text, '.');
    }
    char *name = kafka_pb_name(parser->schema, text->str, text->len);
    g_string_free(text, true);
    return name;
}

static int32_t parse_number(struct parser *parser)
{
    bool is_negative = take(parser, "-");
    char digits[32] = "";
    char *end;

    memcpy(digits, parser->lexer.text, MIN(parser->lexer.length, sizeof digits - 1));
    uint64_t value = g_ascii_strtoull(digits, &end, 0);
    if (end == digits || (size_t)(end - digits) != parser->lexer.length || value > (uint64_t)INT32_MAX + is_negative) {
        fail(parser, "a 32-bit number");
        return 0;
    }
    kafka_pb_next_token(&parser->lexer);
    return (int32_t)(is_negative ? -(int64_t)value : (int64_t)value);
}

/* Returns the value of the feature field_presence that the current token names. */
static enum kafka_pb_presence presence_named(const struct parser *parser)
{
    if (is(parser, "IMPLICIT")) {
        return KAFKA_PB_IMPLICIT;
    }
    if (is(parser, "LEGACY_REQUIRED")) {
        return KAFKA_PB_REQUIRED;
    }
    return KAFKA_PB_EXPLICIT;
}

/*
 * Skips past the first token `last` outside brackets, and returns the options on the way that affect decoding. Custom
 * options, whose names are in parentheses, are ignored.
 */
static struct options skip_past(struct parser *parser, const char *last)
{
    struct options options = {0};
    bool is_custom = false;

    for (size_t depth = 0; has_more(parser) && (depth > 0 || !is(parser, last));) {
        if (!is_custom && take(parser, "field_presence")) {
            if (take(parser, "=") || take(parser, ":")) {
                options.presence = presence_named(parser);
            }
        } else if (!is_custom && take(parser, "map_entry")) {
            options.is_map_entry = take(parser, "=") && take(parser, "true");
        } else {
            if (is(parser, "{") || is(parser, "[")) {
                depth++;
            } else if (is(parser, "}") || is(parser, "]")) {
                if (depth == 0) {
                    break;
                }
                depth--;
            } else if (depth == 0 && (is(parser, "(") || is(parser, ","))) {
                is_custom = is(parser, "(");
            }
            kafka_pb_next_token(&parser->lexer);
        }
    }
    expect(parser, last);
    return options;
}

static void parse_type(struct parser *parser, struct kafka_pb_field *field)
{
    static const char *const scalars[] = {
        [KAFKA_PB_DOUBLE] = "double",     [KAFKA_PB_FLOAT] = "float",   [KAFKA_PB_INT64] = "int64",
        [KAFKA_PB_UINT64] = "uint64",     [KAFKA_PB_INT32] = "int32",   [KAFKA_PB_FIXED64] = "fixed64",
        [KAFKA_PB_FIXED32] = "fixed32",   [KAFKA_PB_BOOL] = "bool",     [KAFKA_PB_STRING] = "string",
        [KAFKA_PB_BYTES] = "bytes",       [KAFKA_PB_UINT32] = "uint32", [KAFKA_PB_SFIXED32] = "sfixed32",
        [KAFKA_PB_SFIXED64] = "sfixed64", [KAFKA_PB_SINT32] = "sint32", [KAFKA_PB_SINT64] = "sint64",
    };

    for (size_t i = 0; i < G_N_ELEMENTS(scalars); i++) {
        if (scalars[i] != NULL && take(parser, scalars[i])) {
            field->type = (enum kafka_pb_type)i;
            return;
        }
    }
    field->type_name = parse_name(parser);
}

/* Parses "name = number [options]". */
static void parse_assignment(struct parser *parser, struct kafka_pb_field *field)
{
    field->name = parse_name(parser);
    expect(parser, "=");
    field->number = parse_number(parser);
    if (take(parser, "[")) {
        struct options options = skip_past(parser, "]");
        if (options.presence != KAFKA_PB_INHERITED) {
            field->presence = options.presence;
        }
    }
}

/* A map is a repeated field of an implicit nested type. */
static void parse_map(struct parser *parser, struct kafka_pb_field *field)
{
    struct kafka_pb_field key = {.name = "key", .number = 1};
    struct kafka_pb_field value = {.name = "value", .number = 2};

    expect(parser, "<");
    parse_type(parser, &key);
    expect(parser, ",");
    parse_type(parser, &value);
    expect(parser, ">");
    parse_assignment(parser, field);
    expect(parser, ";");

    /* The hyphen keeps the name apart from all declared types. */
    char *name = g_strconcat(field->name, "-entry", NULL);
    field->type_name = kafka_pb_name(parser->schema, name, strlen(name));
    g_free(name);
    field->is_repeated = true;
    key.owner = value.owner = kafka_pb_add_type(parser->schema, field->owner, field->type_name, KAFKA_PB_MESSAGE);
    key.owner->is_map_entry = true;
    kafka_pb_add_field(parser->schema, key);
    kafka_pb_add_field(parser->schema, value);
}

/* A group declares a type, and a field with the same name in lowercase. */
static void parse_group(struct parser *parser, struct kafka_pb_field *field)
{
    parse_assignment(parser, field);
    field->type_name = field->name;
    char *name = g_ascii_strdown(field->name, -1);
    field->name = kafka_pb_name(parser->schema, name, strlen(name));
    g_free(name);
    parse_message_body(parser, kafka_pb_add_type(parser->schema, field->owner, field->type_name, KAFKA_PB_MESSAGE));
}

/* `field` holds what the enclosing block determines. */
static void parse_field(struct parser *parser, struct kafka_pb_field field)
{
    if (take(parser, "optional")) {
        field.presence = KAFKA_PB_EXPLICIT;
    } else if (take(parser, "required")) {
        field.presence = KAFKA_PB_REQUIRED;
    } else {
        field.is_repeated = take(parser, "repeated");
    }
    struct parser ahead = peek(parser);
    if (is(&ahead, "<") && take(parser, "map")) {
        parse_map(parser, &field);
    } else if (!is(&ahead, ".") && take(parser, "group")) {
        parse_group(parser, &field);
    } else {
        parse_type(parser, &field);
        parse_assignment(parser, &field);
        expect(parser, ";");
    }
    kafka_pb_add_field(parser->schema, field);
}

/* Parses the block of a oneof or an extension. */
static void parse_fields(struct parser *parser, struct kafka_pb_field common)
{
    expect(parser, "{");
    while (in_block(parser)) {
        if (take(parser, "option")) {
            skip_past(parser, ";");
        } else {
            parse_field(parser, common);
        }
    }
}

static void parse_enum_body(struct parser *parser, struct kafka_protobuf_message *type)
{
    expect(parser, "{");
    while (in_block(parser)) {
        if (take(parser, "option") || take(parser, "reserved")) {
            skip_past(parser, ";");
        } else {
            struct kafka_pb_field value = {.owner = type};
            parse_assignment(parser, &value);
            expect(parser, ";");
            kafka_pb_add_field(parser->schema, value);
        }
    }
}

/* Parses a definition that both files and messages may contain. Returns false if none follows. */
static bool parse_definition(struct parser *parser, struct kafka_protobuf_message *scope)
{
    if (is(parser, "export") || is(parser, "local")) {
        struct parser ahead = peek(parser);
        if (is(&ahead, "message") || is(&ahead, "enum")) {
            *parser = ahead;
        }
    }
    if (take(parser, "message")) {
        parse_message_body(parser, kafka_pb_add_type(parser->schema, scope, parse_name(parser), KAFKA_PB_MESSAGE));
    } else if (take(parser, "enum")) {
        parse_enum_body(parser, kafka_pb_add_type(parser->schema, scope, parse_name(parser), KAFKA_PB_ENUM));
    } else if (take(parser, "extend")) {
        parse_fields(parser, (struct kafka_pb_field){.owner = scope, .extendee = parse_name(parser)});
    } else {
        return false;
    }
    return true;
}

/* kafka_pb_add_type() limits the recursion. */
static void parse_message_body(struct parser *parser, struct kafka_protobuf_message *message)
{
    expect(parser, "{");
    while (in_block(parser)) {
        if (take(parser, "option") || take(parser, "reserved") || take(parser, "extensions")) {
            message->is_map_entry |= skip_past(parser, ";").is_map_entry;
        } else if (take(parser, "oneof")) {
            parse_name(parser);
            parse_fields(parser, (struct kafka_pb_field){.owner = message, .oneof = message->oneof_count + 1});
        } else if (!parse_definition(parser, message)) {
            parse_field(parser, (struct kafka_pb_field){.owner = message});
        }
    }
}

static void parse_import(struct parser *parser)
{
    if (parser->lexer.token == KAFKA_PB_WORD) {
        kafka_pb_next_token(&parser->lexer); /* public, weak or option */
    }
    if (parser->lexer.token != KAFKA_PB_QUOTED) {
        fail(parser, "a file name");
        return;
    }
    kafka_pb_add_import(parser->schema, parser->lexer.text + 1, parser->lexer.length - 2);
    skip_past(parser, ";");
}

/* The package statement also applies to the definitions before it. */
static const char *find_package(struct parser parser)
{
    bool starts_statement = true;

    for (ptrdiff_t depth = 0; has_more(&parser); kafka_pb_next_token(&parser.lexer)) {
        if (depth == 0 && starts_statement && take(&parser, "package")) {
            return parse_name(&parser);
        }
        depth += is(&parser, "{") - is(&parser, "}");
        starts_statement = is(&parser, ";") || is(&parser, "}");
    }
    return "";
}

void kafka_pb_parse_text(struct kafka_protobuf_schema *schema, const char *text, size_t size)
{
    bool has_bom = size >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0;
    struct parser parser = {schema, {.text = has_bom ? text + 3 : text, .end = text + size}, text};
    enum kafka_pb_presence presence = KAFKA_PB_INHERITED;
    bool is_proto3 = false;

    kafka_pb_next_token(&parser.lexer);
    struct kafka_protobuf_message *package = kafka_pb_add_package(schema, find_package(parser));
    while (has_more(&parser)) {
        if (take(&parser, "syntax") || take(&parser, "edition")) {
            expect(&parser, "=");
            is_proto3 = is(&parser, "\"proto3\"") || is(&parser, "'proto3'");
            kafka_pb_next_token(&parser.lexer);
            expect(&parser, ";");
        } else if (take(&parser, "package")) {
            parse_name(&parser);
            expect(&parser, ";");
        } else if (take(&parser, "import")) {
            parse_import(&parser);
        } else if (take(&parser, "option")) {
            struct options options = skip_past(&parser, ";");
            presence = MAX(presence, options.presence);
        } else if (take(&parser, "service")) {
            skip_past(&parser, "{");
            skip_past(&parser, "}");
        } else if (!take(&parser, ";") && !parse_definition(&parser, package)) {
            fail(&parser, "a definition");
        }
    }
    kafka_pb_end_file(schema, package, is_proto3, presence);
}
