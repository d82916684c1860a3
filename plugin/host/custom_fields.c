/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/custom_fields.h"

#include <epan/uat.h>

#include "host/registration.h"

struct row {
    char *name;
    char *path;
    unsigned type; /* enum ftenum; FT_NONE if the name of the type is unknown */
};

static const value_string types[] = {
    {FT_STRING, "string"},
    {FT_DOUBLE, "number"},
    {FT_INT64, "integer"},
    {FT_UINT64, "unsigned"},
    {FT_BOOLEAN, "boolean"},
    {FT_ABSOLUTE_TIME, "time"},
    {0, NULL},
};

static struct row *rows;
static unsigned row_count;

/* One element for each row. A registration is zeroed if its row shares the field of an earlier one. */
static struct kafka_custom_field *fields;
static hf_register_info *registrations;
static size_t field_count;

UAT_CSTRING_CB_DEF(custom, name, struct row)
UAT_CSTRING_CB_DEF(custom, path, struct row)
UAT_VS_DEF(custom, type, struct row, unsigned, FT_NONE, "string")

static void *copy_row(void *to, const void *from, size_t size _U_)
{
    const struct row *row = from;

    *(struct row *)to = (struct row){g_strdup(row->name), g_strdup(row->path), row->type};
    return to;
}

static void free_row(void *record)
{
    struct row *row = record;

    g_free(row->name);
    g_free(row->path);
}

static kafka_row_result check_row(void *record, char **error)
{
    const struct row *row = record;

    *error = NULL;
    if (row->name == NULL || row->name[0] == '\0' || proto_check_field_name(row->name) != 0) {
        *error = g_strdup("A field name must consist of letters, digits, underscores, hyphens and single dots");
    } else if (row->path == NULL || row->path[0] == '\0' || strchr("$./", row->path[0]) != NULL ||
               strchr(row->path, '[') != NULL) {
        *error = g_strdup("A path consists of names separated by dots, without array indexes: value.items.price");
    }
    return *error == NULL;
}

static void remove_fields(void)
{
    for (size_t i = 0; i < field_count; i++) {
        if (registrations[i].p_id != NULL) {
            proto_deregister_field(proto_kafka, fields[i].hf);
        }
        g_free(fields[i].path);
    }
    if (registrations != NULL) {
        /* Existing trees still refer to the fields. Wireshark frees them later, with their strings. */
        proto_add_deregistered_data(registrations);
    }
    g_free(fields);
    fields = NULL;
    registrations = NULL;
    field_count = 0;
}

/* A path that does not begin with a part of the record is relative to the value. */
static char *full_path(const char *path)
{
    bool is_full = g_regex_match_simple("^(key|value|header)(\\.|$)", path, G_REGEX_RAW, 0);

    return g_strconcat(is_full ? "" : "value.", path, NULL);
}

static int display_of(enum ftenum type)
{
    if (type == FT_ABSOLUTE_TIME) {
        return ABSOLUTE_TIME_UTC;
    }
    return type == FT_INT64 || type == FT_UINT64 ? BASE_DEC : BASE_NONE;
}

static void add_field(const struct row *row, struct kafka_custom_field *field, hf_register_info *registration)
{
    char *filter = g_strconcat("kafka.field.", row->name, NULL);
    enum ftenum type = row->type != FT_NONE ? (enum ftenum)row->type : FT_STRING;

    /* Rows with the same name share the first one's field: a name with two types crashes filters. */
    *field = (struct kafka_custom_field){full_path(row->path), proto_registrar_get_id_byname(filter)};
    if (field->hf >= 0) {
        g_free(filter);
        return;
    }
    *registration =
        (hf_register_info){&field->hf, {g_strdup(row->name), filter, type, display_of(type), NULL, 0, NULL, HFILL}};
    proto_register_field_array(proto_kafka, registration, 1);
}

static void apply_rows(void)
{
    remove_fields();
    field_count = row_count;
    fields = g_new0(struct kafka_custom_field, field_count);
    registrations = g_new0(hf_register_info, field_count);
    for (size_t i = 0; i < field_count; i++) {
        add_field(&rows[i], &fields[i], &registrations[i]);
    }
}

const struct kafka_custom_field *kafka_custom_fields(size_t *count)
{
    *count = field_count;
    return fields;
}

void kafka_custom_fields_register(module_t *module)
{
    static uat_field_t columns[] = {
        UAT_FLD_CSTRING(custom, name, "Name", "The filter name is kafka.field.NAME"),
        UAT_FLD_CSTRING(custom, path, "Path", "For example value.items.price or key.id"),
        UAT_FLD_VS(custom, type, "Type", types, "Values are converted to this type"),
        UAT_END_FIELDS,
    };
    uat_t *table = uat_new("Kafka Custom Fields", sizeof(struct row), "kafka_fields", true, &rows, &row_count,
                           UAT_AFFECTS_DISSECTION | UAT_AFFECTS_FIELDS, NULL, copy_row, check_row, free_row, apply_rows,
                           remove_fields, columns);

    prefs_register_uat_preference(module, "fields", "Custom fields",
                                  "Typed fields for the contents of keys and values, for filters, columns and graphs",
                                  table);
}
