/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view/payload/fields.h"

#include "host/custom_fields.h"
#include "host/preferences.h"
#include "host/printed_fields.h"
#include "host/subdissectors.h"
#include "view/analysis/topic_ids.h"
#include "view/item/field_group.h"

int hf_kafka_payload_format = -1;
int hf_kafka_payload_framing = -1;
int hf_kafka_payload_type = -1;
int hf_kafka_payload_guess = -1;
int hf_kafka_schema_id = -1;
int hf_kafka_schema_guid = -1;
int hf_kafka_schema_fingerprint = -1;
int hf_kafka_schema_inferred = -1;
int hf_kafka_schema_subject = -1;
int hf_kafka_schema_source = -1;
int hf_kafka_schema_frame = -1;
int hf_kafka_decoded = -1;
int hf_kafka_decoded_path = -1;

struct kafka_subtrees ett_kafka_payload;
struct kafka_subtrees ett_kafka_decoded;

expert_field ei_kafka_payload_unframed = EI_INIT;
expert_field ei_kafka_payload_unknown_id = EI_INIT;
expert_field ei_kafka_payload_mismatch = EI_INIT;
expert_field ei_kafka_payload_bad_schema = EI_INIT;
expert_field ei_kafka_payload_unknown_fields = EI_INIT;
expert_field ei_kafka_payload_limit = EI_INIT;
expert_field ei_kafka_payload_conversion = EI_INIT;

static struct kafka_field_group all_fields;

void kafka_payload_fields_register(int proto)
{
    static const struct kafka_field_row rows[] = {
        {&hf_kafka_payload_format,
         {"Format", "kafka.payload.format", FT_STRING, BASE_NONE, NULL, 0,
          "Format of a key, value or header, unless it is plain text or unknown", HFILL}},
        {&hf_kafka_payload_framing,
         {"Framing", "kafka.payload.framing", FT_STRING, BASE_NONE, NULL, 0,
          "How the serializer attached the schema ID", HFILL}},
        {&hf_kafka_payload_type,
         {"Type", "kafka.payload.type", FT_STRING, BASE_NONE, NULL, 0,
          "Avro record or Protobuf message used for decoding", HFILL}},
        {&hf_kafka_payload_guess,
         {"Guess", "kafka.payload.guess", FT_STRING, BASE_NONE, NULL, 0, "What had to be assumed for decoding", HFILL}},
        {&hf_kafka_schema_id,
         {"Schema ID", "kafka.schema_id", FT_INT64, BASE_DEC, NULL, 0, "Registry ID of the schema of a key or value",
          HFILL}},
        {&hf_kafka_schema_guid,
         {"Schema GUID", "kafka.schema_guid", FT_GUID, BASE_NONE, NULL, 0,
          "Confluent schema GUID or AWS Glue schema version ID", HFILL}},
        {&hf_kafka_schema_fingerprint,
         {"Schema Fingerprint", "kafka.schema_fingerprint", FT_BYTES, BASE_NONE, NULL, 0,
          "CRC-64 of the schema in Avro's single-object encoding, little-endian", HFILL}},
        {&hf_kafka_schema_inferred,
         {"Schema ID Inferred", "kafka.schema_inferred", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The schema is unknown, so the bytes may only resemble an ID", HFILL}},
        {&hf_kafka_schema_subject,
         {"Schema Subject", "kafka.schema_subject", FT_STRING, BASE_NONE, NULL, 0,
          "First subject under which the schema was seen", HFILL}},
        {&hf_kafka_schema_source,
         {"Schema Source", "kafka.schema_source", FT_STRING, BASE_NONE, NULL, 0,
          "File or kind of traffic that supplied the schema", HFILL}},
        {&hf_kafka_schema_frame,
         {"Schema Frame", "kafka.schema_frame", FT_FRAMENUM, BASE_NONE, NULL, 0, "Frame that contains the schema",
          HFILL}},
        {&hf_kafka_decoded,
         {"Decoded Value", "kafka.decoded", FT_STRING, BASE_NONE, NULL, 0,
          "Path and value of a decoded field, as in value.customer.name=Ada", HFILL}},
        {&hf_kafka_decoded_path,
         {"Decoded Path", "kafka.decoded.path", FT_STRING, BASE_NONE, NULL, 0,
          "Path of a decoded field, as in value.customer.name", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_kafka_payload_unframed,
         {"kafka.payload.unframed", PI_PROTOCOL, PI_WARN, "No schema ID, unlike other records of the topic", EXPFILL}},
        {&ei_kafka_payload_unknown_id,
         {"kafka.payload.unknown_id", PI_PROTOCOL, PI_WARN, "Unknown schema ID", EXPFILL}},
        {&ei_kafka_payload_mismatch,
         {"kafka.payload.mismatch", PI_PROTOCOL, PI_WARN, "Bytes do not fit the schema or format", EXPFILL}},
        {&ei_kafka_payload_bad_schema, {"kafka.payload.bad_schema", PI_UNDECODED, PI_WARN, "Unusable schema", EXPFILL}},
        {&ei_kafka_payload_unknown_fields,
         {"kafka.payload.unknown_fields", PI_UNDECODED, PI_NOTE, "Fields missing from the Protobuf message type",
          EXPFILL}},
        {&ei_kafka_payload_limit, {"kafka.payload.limit", PI_UNDECODED, PI_NOTE, "Decoded contents omitted", EXPFILL}},
        {&ei_kafka_payload_conversion,
         {"kafka.payload.conversion", PI_UNDECODED, PI_NOTE, "Value does not fit the type of a custom field", EXPFILL}},
    };

    kafka_register_group_rows(&all_fields, rows, array_length(rows));
    kafka_register_group_experts(&all_fields, proto, infos, array_length(infos));
    kafka_subtrees_register(&ett_kafka_payload);
    kafka_subtrees_register(&ett_kafka_decoded);
}

static bool is_referenced(const struct kafka_show *show, int hf)
{
    return show->tree != NULL && kafka_field_is_referenced(proto_registrar_get_nth((unsigned)hf));
}

static bool wants_custom_fields(const struct kafka_show *show, bool is_displayed)
{
    size_t count;
    const struct kafka_custom_field *fields = kafka_custom_fields(&count);

    for (size_t i = 0; i < count; i++) {
        if (is_referenced(show, fields[i].hf)) {
            return true;
        }
    }
    return count > 0 && (is_displayed || show->wants_expert || is_referenced(show, ei_kafka_payload_conversion.hf));
}

/* Returns whether the tree, an expert info, another dissector or a filter has any use for decoded payloads. */
static bool needs_payloads(const struct kafka_show *show, const struct kafka_payload_wants *wants)
{
    if (wants->displayed || show->wants_expert || wants->custom) {
        return true;
    }
    if (wants->json != NULL || wants->dissector != NULL) {
        return true;
    }
    return show->tree != NULL && kafka_any_referenced(&all_fields);
}

struct kafka_payload_wants kafka_payload_wants_find(const struct kafka_show *show, const struct kafka_topic_ref *topic)
{
    bool is_visible = kafka_tree_is_visible(show->tree);
    struct kafka_payload_wants wants = {.is_application_data = true,
                                        .displayed = is_visible && kafka_decodes_payloads()};

    wants.custom = wants_custom_fields(show, wants.displayed);
    if (topic->bytes != NULL && (is_visible || kafka_has_topic_dissectors())) {
        wants.topic = kafka_topic_text(show->pinfo->pool, topic);
        wants.dissector = kafka_topic_dissector(wants.topic);
        kafka_offer_decode_as(show->pinfo, wants.topic);
    }
    if (show->tree != NULL) {
        bool shows_hidden = wants.displayed && kafka_shows_hidden_items();
        wants.values = shows_hidden || is_referenced(show, hf_kafka_decoded);
        wants.paths = shows_hidden || is_referenced(show, hf_kafka_decoded_path);
        wants.json_as_text = wants.displayed && kafka_prints_json_as_text();
        wants.json = kafka_json_dissector(show->tree, wants.displayed && !wants.json_as_text);
    }
    wants.any = needs_payloads(show, &wants);
    return wants;
}
