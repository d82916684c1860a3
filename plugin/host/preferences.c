/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "host/preferences.h"

#include <epan/prefs-int.h>
#include <epan/prefs.h>
#include <epan/uat.h>

#include "host/payload_rules.h"
#include "host/custom_fields.h"
#include "host/process.h"
#include "host/registration.h"
#include "wire/codec/codec.h"
#include "wire/topic_names.h"

/* Wireshark uses int for sizes, which must also cover the 4-byte length prefix. */
#define MAX_SIZE ((uint32_t)INT32_MAX - 4)

/* The broker's default for socket.request.max.bytes. */
#define DEFAULT_MAX_REQUEST_SIZE (100U * 1024 * 1024)

/* Responses are limited only by the client's memory. */
#define DEFAULT_MAX_RESPONSE_SIZE (1024U * 1024 * 1024)

#define DEFAULT_MAX_REASSEMBLY_SIZE (512U * 1024 * 1024)

#define DEFAULT_MAX_ITEMS 900000U

/* Items reserved for other protocols. Wireshark reports exceeding its item limit as a dissector bug. */
#define RESERVED_ITEMS 1000U

#define DEFAULT_MAX_RECORDS             40000U
#define DEFAULT_MAX_PAYLOAD_WORK        256U
#define DEFAULT_MAX_DECOMPRESSED_PACKET (256U * 1024 * 1024)

#define DEFAULT_SLOW_RESPONSE 500U

enum { DETECT_AUTO, DETECT_ON, DETECT_OFF };

static const enum_val_t detect_choices[] = {
    {"auto", "Auto", DETECT_AUTO}, {"on", "On", DETECT_ON}, {"off", "Off", DETECT_OFF}, {NULL, NULL, 0}};

static const char *schema_folder = "";
static kafka_pref_bool use_builtin;
static kafka_pref_bool verify_checksums = true;
static kafka_pref_bool decode_payloads = true;
static int detect_findings = DETECT_AUTO;
static bool are_findings_requested;
static bool are_unconfirmed_names_requested;
static kafka_pref_bool show_passwords;
static unsigned max_records = DEFAULT_MAX_RECORDS;
static unsigned max_decompressed_batch = KAFKA_DECOMPRESS_DEFAULT_OUTPUT;
static unsigned max_decompressed_packet = DEFAULT_MAX_DECOMPRESSED_PACKET;
static unsigned max_payload_work = DEFAULT_MAX_PAYLOAD_WORK;
static unsigned max_request_size = DEFAULT_MAX_REQUEST_SIZE;
static unsigned max_response_size = DEFAULT_MAX_RESPONSE_SIZE;
static unsigned max_reassembly_size = DEFAULT_MAX_REASSEMBLY_SIZE;
static unsigned max_items = DEFAULT_MAX_ITEMS;
static unsigned slow_response = DEFAULT_SLOW_RESPONSE;
static unsigned overlap_frames;
static kafka_pref_bool cite_frames = true;
static pref_t *relative_sequence_numbers;
static pref_t *string_lengths;

struct topic_id_row {
    char *id;
    char *name;
};

static struct topic_id_row *rows;
static unsigned row_count;

UAT_CSTRING_CB_DEF(topic_ids, id, struct topic_id_row)
UAT_CSTRING_CB_DEF(topic_ids, name, struct topic_id_row)

static void *copy_row(void *to, const void *from, size_t size _U_)
{
    struct topic_id_row *copy = to;
    const struct topic_id_row *row = from;

    copy->id = g_strdup(row->id);
    copy->name = g_strdup(row->name);
    return copy;
}

static void free_row(void *record)
{
    struct topic_id_row *row = record;

    g_free(row->id);
    g_free(row->name);
}

static kafka_row_result check_row(void *record, char **error)
{
    const struct topic_id_row *row = record;
    uint8_t id[KAFKA_UUID_SIZE];

    *error = NULL;
    if (row->id == NULL || !kafka_uuid_parse(row->id, id)) {
        *error = g_strdup("A topic ID must be 22 base64 characters (Kafka's format) or 32 hexadecimal digits");
    } else if (row->name == NULL || !kafka_is_valid_topic_name(row->name, strlen(row->name))) {
        *error = g_strdup("A topic name must consist of at most 249 letters, digits, dots, underscores and hyphens");
    }
    return *error == NULL;
}

static void register_topic_ids(module_t *module)
{
    static uat_field_t columns[] = {
        UAT_FLD_CSTRING(topic_ids, id, "Topic ID", "22 base64 characters or 32 hexadecimal digits"),
        UAT_FLD_CSTRING(topic_ids, name, "Topic", "Topic name"),
        UAT_END_FIELDS,
    };
    /* The table is shared by all profiles, since topic IDs do not depend on the profile. */
    uat_t *table = uat_new("Kafka Topic IDs", sizeof(struct topic_id_row), "kafka_topic_ids", false, &rows, &row_count,
                           UAT_AFFECTS_DISSECTION, NULL, copy_row, check_row, free_row, NULL, NULL, columns);

    prefs_register_uat_preference(module, "topic_ids", "Topic names by ID",
                                  "Names for topic IDs that cannot be resolved from the capture", table);
}

void kafka_preferences_apply_topic_ids(struct kafka_topic_ids *topic_ids)
{
    uint8_t id[KAFKA_UUID_SIZE];

    for (unsigned i = 0; i < row_count; i++) {
        if (kafka_uuid_parse(rows[i].id, id)) {
            kafka_topic_ids_add_fallback(topic_ids, id, rows[i].name);
        }
    }
}

static pref_t *find_preference(const char *protocol, const char *name)
{
    module_t *module = prefs_find_module(protocol);

    return module != NULL ? prefs_find_preference(module, name) : NULL;
}

/*
 * Wireshark finds a preference of a submodule under the parent's name. A module without its own page appears only under
 * Advanced. Only a protocol can have a module.
 */
static void register_limits(void)
{
    int proto =
        proto_register_protocol_in_name_only("Kafka Limits", "Kafka Limits", "kafka_limits", proto_kafka, FT_PROTOCOL);
    module_t *module = prefs_register_protocol_subtree("Kafka", proto, NULL);

    module->name = "kafka";
    module->use_gui = false;
    prefs_register_uint_preference(
        module, "max_request_size", "Maximum request size (bytes)",
        "Larger requests are treated as malformed. Corresponds to the broker's socket.request.max.bytes.", 10,
        &max_request_size);
    prefs_register_uint_preference(module, "max_response_size", "Maximum response size (bytes)",
                                   "Larger responses are treated as malformed", 10, &max_response_size);
    prefs_register_uint_preference(
        module, "max_reassembly_size", "Maximum size of reassembly buffers (bytes)",
        "Memory for the incomplete messages of all connections. Beyond it, the oldest bytes are discarded.", 10,
        &max_reassembly_size);
    prefs_register_uint_preference(module, "max_records", "Maximum records per packet",
                                   "Records beyond this limit are validated but omitted, with an expert info", 10,
                                   &max_records);
    prefs_register_uint_preference(module, "max_items", "Maximum fields per packet",
                                   "Fields beyond this limit are omitted, with an expert info", 10, &max_items);
    prefs_register_uint_preference(module, "max_decompressed_batch", "Maximum decompressed size per batch (bytes)",
                                   "A batch that would expand beyond this size is not decompressed", 10,
                                   &max_decompressed_batch);
    prefs_register_uint_preference(module, "max_decompressed_packet", "Maximum decompressed size per packet (bytes)",
                                   "A batch is not decompressed if the total for its packet would exceed this size", 10,
                                   &max_decompressed_packet);
    prefs_register_uint_preference(module, "max_payload_work", "Maximum decoded fields per captured byte",
                                   "Limits the work on keys, values and schemas, however far they are compressed", 10,
                                   &max_payload_work);
}

void kafka_preferences_register(void)
{
    module_t *module = prefs_find_module("kafka");

    /* Registering a protocol's preferences twice aborts Wireshark 4.6. */
    if (module == NULL) {
        module = prefs_register_protocol(proto_kafka, NULL);
    }
    /* The dialog keeps this order: common settings first. */
    prefs_register_directory_preference(
        module, "schema_path", "Schema folder",
        "Schemas for decoding keys and values: files such as 7.avsc and 8.proto, a registry's response to "
        "GET /schemas as a .json file, or log segments of the _schemas topic",
        &schema_folder);
    kafka_payload_rules_register(module);
    kafka_custom_fields_register(module);
    register_topic_ids(module);
    prefs_register_bool_preference(module, "decode_payloads", "Decode keys and values",
                                   "Show the contents of Avro, Protobuf and JSON in the packet details. Filters, "
                                   "columns, tables and findings decode what they need regardless.",
                                   &decode_payloads);
    prefs_register_enum_preference(module, "detect_findings", "Detect findings",
                                   "Look for incidents while a capture loads, which reads its records. Auto means "
                                   "always, except that tshark needs -2 or the Findings table.",
                                   &detect_findings, detect_choices, false);
    prefs_register_uint_preference(
        module, "slow_response", "Slow response threshold (ms)",
        "Show the cause in the Info column when a response takes at least this long, excluding time spent waiting for "
        "data or for other group members. Set to 0 to disable.",
        10, &slow_response);
    prefs_register_bool_preference(module, "show_passwords", "Show passwords",
                                   "Do not mask passwords, tokens, other secrets, or undecoded bytes that may contain "
                                   "them. The packet bytes are never masked.",
                                   &show_passwords);
    prefs_register_bool_preference(module, "verify_checksums", "Verify record batch checksums",
                                   "Verify the CRC-32C of record batches and the CRC-32 of legacy records when the "
                                   "result is displayed or filtered on",
                                   &verify_checksums);
    prefs_register_bool_preference(module, "use_builtin", "Use the built-in Kafka dissector",
                                   "Dissect Kafka ports with Wireshark's built-in dissector instead of this plugin",
                                   &use_builtin);
    register_limits();
    if (!kafka_has_gui()) {
        prefs_register_uint_preference(
            module, "overlap_frames", "Internal: frames shared with the previous chunk",
            "Set by kafka-pcap. Warnings about unread traffic skip this many frames, and include "
            "later messages that began before the first frame.",
            10, &overlap_frames);
        prefs_register_bool_preference(
            module, "cite_frames", "Internal: frame numbers in the tables' texts",
            "Turned off by kafka-pcap when it joins or divides files, which changes the numbers.", &cite_frames);
    }
    string_lengths = prefs_find_preference(module, "show_string_bytes_lengths");
    relative_sequence_numbers = find_preference("tcp", "relative_sequence_numbers");
}

struct kafka_options kafka_options(void)
{
    return (struct kafka_options){
        .use_builtin = use_builtin,
        .verify_checksums = verify_checksums,
        .show_passwords = show_passwords,
        .max_request_size = MIN(max_request_size, MAX_SIZE),
        .max_response_size = MIN(max_response_size, MAX_SIZE),
        .max_records = max_records,
        .max_decompressed_batch = MIN(max_decompressed_batch, MAX_SIZE),
        .max_decompressed_packet = MIN(max_decompressed_packet, MAX_SIZE),
        .max_payload_work = max_payload_work,
        .slow_response = slow_response,
    };
}

uint32_t kafka_max_items(void)
{
    unsigned limit = (unsigned)prefs.gui_max_tree_items;

    limit = limit > 2 * RESERVED_ITEMS ? limit - RESERVED_ITEMS : limit / 2;
    return max_items < limit ? max_items : limit;
}

uint32_t kafka_hard_item_limit(void)
{
    unsigned limit = (unsigned)prefs.gui_max_tree_items;

    return limit > RESERVED_ITEMS ? limit - RESERVED_ITEMS / 10 : limit / 2;
}

uint32_t kafka_max_reassembly_size(void)
{
    return max_reassembly_size;
}

uint32_t kafka_overlap_frames(void)
{
    return overlap_frames;
}

bool kafka_cites_frames(void)
{
    return cite_frames;
}

const char *kafka_schema_folder(void)
{
    return schema_folder;
}

bool kafka_decodes_payloads(void)
{
    return decode_payloads;
}

bool kafka_shows_string_lengths(void)
{
    return string_lengths != NULL && prefs_get_bool_value(string_lengths, pref_current);
}

bool kafka_tcp_reassembles(void)
{
    pref_t *preference = find_preference("tcp", "desegment_tcp_streams");

    return preference != NULL && prefs_get_bool_value(preference, pref_current);
}

bool kafka_tcp_uses_relative_sequence(void)
{
    return relative_sequence_numbers != NULL && prefs_get_bool_value(relative_sequence_numbers, pref_current);
}

bool kafka_tcp_reassembles_out_of_order(void)
{
    pref_t *preference = find_preference("tcp", "reassemble_out_of_order");

    return preference != NULL && prefs_get_bool_value(preference, pref_current);
}

const char *kafka_tls_key_log(void)
{
    pref_t *preference = find_preference("tls", "keylog_file");

    return preference != NULL ? prefs_get_string_value(preference, pref_current) : NULL;
}

bool kafka_wants_findings(void)
{
    return detect_findings == DETECT_AUTO ? kafka_has_gui() || are_findings_requested : detect_findings == DETECT_ON;
}

bool kafka_allows_findings(void)
{
    return detect_findings != DETECT_OFF;
}

void kafka_request_findings(void)
{
    are_findings_requested = true;
}

bool kafka_wants_unconfirmed_names(void)
{
    return are_unconfirmed_names_requested || kafka_has_gui();
}

void kafka_request_unconfirmed_names(void)
{
    are_unconfirmed_names_requested = true;
}
