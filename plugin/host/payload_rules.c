/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "host/payload_rules.h"

#include <epan/uat.h>

#include "payload/rules.h"

#define HEADER_PREFIX "header:"

#define LISTED_NAME(identifier, name) " " name
#define FORMAT_NAMES                  KAFKA_PAYLOAD_FORMATS(LISTED_NAME)

/* All columns are text, because Wireshark silently replaces a misspelled choice with the default. */
struct row {
    char *topic;
    char *part;
    char *format;
    char *file;
    char *type;
};

static struct row *rows;
static unsigned row_count;

UAT_CSTRING_CB_DEF(rules, topic, struct row)
UAT_CSTRING_CB_DEF(rules, part, struct row)
UAT_CSTRING_CB_DEF(rules, format, struct row)
UAT_FILENAME_CB_DEF(rules, file, struct row)
UAT_CSTRING_CB_DEF(rules, type, struct row)

static void *copy_row(void *to, const void *from, size_t size _U_)
{
    const struct row *row = from;

    *(struct row *)to = (struct row){g_strdup(row->topic), g_strdup(row->part), g_strdup(row->format),
                                     g_strdup(row->file), g_strdup(row->type)};
    return to;
}

static void free_row(void *record)
{
    struct row *row = record;

    g_free(row->topic);
    g_free(row->part);
    g_free(row->format);
    g_free(row->file);
    g_free(row->type);
}

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static bool parse_part(const char *text, struct kafka_payload_rule *rule)
{
    if (g_ascii_strncasecmp(text, HEADER_PREFIX, strlen(HEADER_PREFIX)) == 0) {
        rule->part = KAFKA_PART_HEADER;
        rule->header = text + strlen(HEADER_PREFIX);
        return *rule->header != '\0';
    }
    rule->part = g_ascii_strcasecmp(text, "key") == 0 ? KAFKA_PART_KEY : KAFKA_PART_VALUE;
    return rule->part == KAFKA_PART_KEY || g_ascii_strcasecmp(text, "value") == 0;
}

/* Returns a static error message, or NULL. The rule borrows the row's strings. */
static const char *parse_row(const struct row *row, struct kafka_payload_rule *rule)
{
    *rule = (struct kafka_payload_rule){
        .topic = or_empty(row->topic), .header = "", .file = or_empty(row->file), .type = or_empty(row->type)};
    if (*rule->topic == '\0' || !g_utf8_validate(rule->topic, -1, NULL)) {
        return "The topic must be a name or a pattern such as orders-*";
    }
    if (!parse_part(or_empty(row->part), rule)) {
        return "The part must be key, value or header:NAME";
    }
    if (!kafka_payload_format_find(or_empty(row->format), &rule->format)) {
        return "The format must be one of:" FORMAT_NAMES;
    }
    if ((rule->format == KAFKA_PAYLOAD_AVRO || rule->format == KAFKA_PAYLOAD_PROTOBUF) != (*rule->file != '\0')) {
        return "The formats avro and protobuf need a schema file, and the others take none";
    }
    if (*rule->type != '\0' && rule->format != KAFKA_PAYLOAD_PROTOBUF &&
        (kafka_window_size(rule->format) == 0 || kafka_scalar_format_find(rule->type) == KAFKA_PAYLOAD_BYTES)) {
        return "The type must be a Protobuf message type or, for a window, a format such as string or long";
    }
    return NULL;
}

static kafka_row_result check_row(void *record, char **error)
{
    struct kafka_payload_rule rule;

    *error = g_strdup(parse_row(record, &rule));
    return *error == NULL;
}

void kafka_payload_rules_register(module_t *module)
{
    static uat_field_t columns[] = {
        UAT_FLD_CSTRING(rules, topic, "Topic", "Topic name; * and ? are wildcards"),
        UAT_FLD_CSTRING(rules, part, "Part", "key, value or header:NAME"),
        UAT_FLD_CSTRING(rules, format, "Format", "One of:" FORMAT_NAMES),
        UAT_FLD_FILENAME_OTHER(rules, file, "Schema file", NULL,
                               "For avro and protobuf; absolute, or relative to the schema folder"),
        UAT_FLD_CSTRING(rules, type, "Type",
                        "Optional: the Protobuf message type, or the format of the key in a window"),
        UAT_END_FIELDS,
    };
    uat_t *table = uat_new("Kafka Payload Rules", sizeof(struct row), "kafka_payload_rules", true, &rows, &row_count,
                           UAT_AFFECTS_DISSECTION, NULL, copy_row, check_row, free_row, NULL, NULL, columns);

    prefs_register_uat_preference(
        module, "payload_rules", "Payload formats by topic",
        "Formats of keys, values and headers that have no schema ID. The first match applies.", table);
}

void kafka_payload_rules_apply(struct kafka_history *history)
{
    struct kafka_payload_rule rule;

    for (unsigned i = 0; i < row_count; i++) {
        if (parse_row(&rows[i], &rule) == NULL) {
            kafka_payload_rules_add(history, &rule);
        }
    }
}
