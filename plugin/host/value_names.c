/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "host/value_names.h"

#include <epan/unit_strings.h>

#include <string.h>

#include "wire/record/control.h"
#include "wire/schema/schema.h"

static const value_string broker_id_names[] = {
    {(uint32_t)-1, "None"},
    {0, NULL},
};

/* Special ListOffsets timestamps (KIP-79, KIP-734, KIP-405, KIP-1005). */
static const val64_string list_offsets_timestamps[] = {
    {(uint64_t)-1, "Latest"},
    {(uint64_t)-2, "Earliest"},
    {(uint64_t)-3, "Maximum timestamp"},
    {(uint64_t)-4, "Earliest local"},
    {(uint64_t)-5, "Latest tiered"},
    {(uint64_t)-6, "Earliest pending upload"},
    {0, NULL},
};

static value_string control_record_type_names[KAFKA_CONTROL_TYPES + 1];
static value_string *api_names;
static value_string *error_names;
static value_string_ext *api_names_ext;
static value_string_ext *error_names_ext;

void kafka_values_init(void)
{
    api_names = wmem_alloc_array(wmem_epan_scope(), value_string, kafka_api_count + 1);
    for (size_t i = 0; i < kafka_api_count; i++) {
        api_names[i] = (value_string){(uint32_t)kafka_apis[i].key, kafka_apis[i].name};
    }
    api_names[kafka_api_count] = (value_string){0, NULL};
    api_names_ext = kafka_value_string_ext_new(api_names, (unsigned)kafka_api_count + 1, "kafka_api_keys");

    error_names = wmem_alloc_array(wmem_epan_scope(), value_string, kafka_error_count + 1);
    /* value_string_ext compares values as unsigned, so negative codes must come last. */
    size_t used = 0;
    for (size_t i = 0; i < kafka_error_count; i++) {
        if (kafka_errors[i].code >= 0) {
            error_names[used++] = (value_string){(uint32_t)kafka_errors[i].code, kafka_errors[i].name};
        }
    }
    for (size_t i = 0; i < kafka_error_count; i++) {
        if (kafka_errors[i].code < 0) {
            error_names[used++] = (value_string){(uint32_t)kafka_errors[i].code, kafka_errors[i].name};
        }
    }
    error_names[used] = (value_string){0, NULL};
    error_names_ext = kafka_value_string_ext_new(error_names, (unsigned)used + 1, "kafka_errors");

    for (unsigned type = 0; type < KAFKA_CONTROL_TYPES; type++) {
        control_record_type_names[type] = (value_string){type, kafka_control_type_find((int16_t)type)->name};
    }
}

static const value_string *find_names(enum kafka_meaning meaning)
{
    return meaning == KAFKA_MEANING_CONTROL_RECORD_TYPE ? control_record_type_names : kafka_enumerations[meaning];
}

struct kafka_value_style kafka_value_style(enum kafka_meaning meaning)
{
    const value_string *names = find_names(meaning);

    if (names != NULL) {
        return (struct kafka_value_style){BASE_DEC, names};
    }
    switch (meaning) {
    case KAFKA_MEANING_ERROR_CODE:
        return (struct kafka_value_style){BASE_DEC | BASE_EXT_STRING, error_names_ext};
    case KAFKA_MEANING_API_KEY:
        return (struct kafka_value_style){BASE_DEC | BASE_EXT_STRING, api_names_ext};
    case KAFKA_MEANING_BROKER_ID:
    case KAFKA_MEANING_IN_SYNC_REPLICA:
        return (struct kafka_value_style){BASE_DEC | BASE_SPECIAL_VALS, broker_id_names};
    case KAFKA_MEANING_DURATION_MS:
    case KAFKA_MEANING_SESSION_LIFETIME:
    case KAFKA_MEANING_THROTTLE_TIME:
        return (struct kafka_value_style){BASE_DEC | BASE_UNIT_STRING, &units_milliseconds};
    case KAFKA_MEANING_SIZE_BYTES:
        return (struct kafka_value_style){BASE_DEC | BASE_UNIT_STRING, &units_byte_bytes};
    case KAFKA_MEANING_AUTHORIZED_OPERATIONS:
        return (struct kafka_value_style){BASE_HEX, NULL};
    default:
        return (struct kafka_value_style){BASE_DEC, NULL};
    }
}

const char *kafka_value_name(enum kafka_meaning meaning, int64_t value)
{
    if (meaning == KAFKA_MEANING_ERROR_CODE) {
        const struct kafka_error *error = kafka_error_find(value);
        return error != NULL ? error->name : NULL;
    }
    if (meaning == KAFKA_MEANING_API_KEY) {
        const struct kafka_api *api = kafka_api_find((int)value);
        return api != NULL ? api->name : NULL;
    }
    if (meaning == KAFKA_MEANING_LIST_OFFSETS_TIMESTAMP) {
        return try_val64_to_str((uint64_t)value, list_offsets_timestamps);
    }
    const value_string *names = find_names(meaning);
    return names != NULL ? try_val_to_str((uint32_t)value, names) : NULL;
}

const char *kafka_api_name(wmem_allocator_t *scope, int16_t key)
{
    const struct kafka_api *api = kafka_api_find(key);

    return api != NULL ? api->name : wmem_strdup_printf(scope, "Unknown API %d", key);
}

const char *kafka_uuid_reserved_name(const uint8_t uuid[16], enum kafka_meaning meaning)
{
    static const uint8_t zeros[15] = {0};

    if (memcmp(uuid, zeros, sizeof zeros) != 0) {
        return NULL;
    }
    bool is_directory = meaning == KAFKA_MEANING_DIRECTORY_ID;
    switch (uuid[15]) {
    case 0:
        return is_directory ? "MIGRATING" : "ZERO_UUID";
    case 1:
        return is_directory ? "UNASSIGNED" : "METADATA_TOPIC_ID";
    case 2:
        return is_directory ? "LOST" : NULL;
    default:
        return NULL;
    }
}
