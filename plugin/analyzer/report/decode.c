/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/decode.h"

#include <wsutil/str_util.h>

#include "payload/schemas.h"
#include "host/work_counts.h"
#include "wire/payload/json_writer.h"
#include "wire/payload/text.h"

void kafka_decoder_begin(struct kafka_decoder *decoder, const struct kafka_tapped *message,
                         const struct kafka_record_set *set)
{
    if (decoder->packet != message->packet) {
        decoder->packet = message->packet;
        decoder->account = (struct kafka_account){.frame = message->pinfo->num};
    }
    decoder->account.captured += kafka_captured_remaining(&set->records);
    decoder->input = (struct kafka_payload_input){
        .history = message->history,
        .scope = message->pinfo->pool,
        .account = &decoder->account,
        .topic = set->ref.topic,
    };
}

bool kafka_decoder_resolve(struct kafka_decoder *decoder, const struct kafka_data_record *record,
                           enum kafka_payload_part part, const struct kafka_record_header *header)
{
    struct kafka_payload_input *input = &decoder->input;
    const struct kafka_span *span = part == KAFKA_PART_KEY ? &record->key : &record->value;

    if (part == KAFKA_PART_HEADER) {
        span = &header->value;
        input->header_name = record->data + header->key.offset;
        input->header_name_size = header->key.length;
    }
    if (span->is_null) {
        decoder->payload = (struct kafka_payload){.framing = KAFKA_NO_FRAMING};
        return false;
    }
    input->part = part;
    input->bytes = part == KAFKA_PART_VALUE ? record->value_bytes : record->data + span->offset;
    input->size = span->length;
    input->record = record->v2;
    input->data = record->data;
    kafka_work.payloads++;
    kafka_payload_resolve(input, &decoder->payload);
    kafka_payload_count_unchecked(input, &decoder->payload, &decoder->unchecked);
    if (decoder->payload.error != NULL && decoder->schema_problem[0] == '\0') {
        const char *problem = kafka_schemas_problem(input->history->schemas);
        g_strlcpy(decoder->schema_problem, problem != NULL ? problem : "", sizeof decoder->schema_problem);
    }
    return true;
}

bool kafka_decoder_append_json(struct kafka_decoder *decoder, GString *json)
{
    struct kafka_json_writer writer = {.out = json};
    size_t start = json->len;

    if (decoder->payload.is_decodable &&
        kafka_payload_walk(&decoder->input, &decoder->payload, kafka_json_write, &writer)) {
        return true;
    }
    g_string_truncate(json, start);
    return false;
}

struct kafka_cell kafka_decoder_guid(const struct kafka_decoder *decoder)
{
    const struct kafka_framing *framing = &decoder->payload.framing;
    const uint8_t *guid = framing->guid;

    if (framing->kind == KAFKA_FRAMING_AVRO_SINGLE) {
        return kafka_cell_string(
            wmem_strdup_printf(decoder->input.scope, "%016" PRIx64, kafka_load64(framing->id_bytes)));
    }
    if (guid == NULL) {
        return kafka_cell_string(NULL);
    }
    GString *text = g_string_new(NULL);
    kafka_value_append_text(text,
                            &(struct kafka_value_event){KAFKA_VALUE_UUID, .bytes = guid, .size = KAFKA_UUID_SIZE});
    struct kafka_cell cell = kafka_cell_string(wmem_strdup(decoder->input.scope, text->str));
    g_string_free(text, TRUE);
    return cell;
}

void kafka_warn_about_unchecked(const struct kafka_unchecked *unchecked, struct kafka_warnings *warnings)
{
    KAFKA_WARN(warnings, "unchecked-payloads", "{count} {key or value|keys or values} could not be decoded or checked",
               .count = unchecked->count, .unit = "payloads", .frame = unchecked->first_frame,
               .detail = unchecked->first_reason);
}

void kafka_decoder_warn(const struct kafka_decoder *decoder, struct kafka_warnings *warnings)
{
    kafka_warn_about_unchecked(&decoder->unchecked, warnings);
    if (decoder->schema_problem[0] != '\0') {
        KAFKA_WARN(warnings, "missing-schemas", "schemas may be missing", .detail = decoder->schema_problem);
    }
}
