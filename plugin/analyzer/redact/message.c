/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/redact/message.h"

#include "history/exchange_state.h"
#include "history/fetch/internal_topics.h"
#include "history/forwarded.h"
#include "history/group/groups.h"
#include "analyzer/redact/fields.h"
#include "analyzer/redact/sasl.h"

struct job {
    struct kafka_redactor *redactor;
    const struct kafka_unredacted *message;
    const struct kafka_exchange_state *state; /* or NULL */
    struct kafka_copy copy;
    struct kafka_body_context context;
    bool is_inner; /* inside an Envelope */
};

/* Unless the body confirms them, a header's tagged fields may be anything. Usually there are none. */
static void redact_tags(struct job *job, const struct kafka_cursor *tags, bool is_body_understood)
{
    if (is_body_understood || (kafka_need(tags, 1) == KAFKA_OK && tags->data[tags->offset] == 0)) {
        kafka_redact_header_tags(&job->copy, tags);
    }
}

static void redact_request(struct job *job, const struct kafka_cursor *bytes)
{
    struct kafka_cursor cursor = *bytes;
    struct kafka_request_header header;
    struct kafka_body body;

    if ((!kafka_can_be_request(bytes) && !kafka_has_request_shape(bytes)) ||
        kafka_read_request_header(&cursor, &header) != KAFKA_OK) {
        return;
    }
    size_t fixed_end = bytes->offset + KAFKA_REQUEST_FIXED_SIZE;
    bool has_body = kafka_find_request_body(bytes, &body);
    bool is_understood = has_body && kafka_redact_body(&job->copy, &body, &job->context);
    kafka_keep(&job->copy, bytes->offset, MAX(fixed_end, header.client_id.offset));
    /* Unless the body confirms the client ID, it needs a known message boundary and no control characters at all. */
    bool is_plausible = job->message->connection->lost_frame == 0 &&
                        (kafka_is_plausible_request(bytes) || kafka_has_request_shape(bytes));
    bool has_client_id = header.client_id_status == KAFKA_OK && !job->message->pdu->has_doubtful_client_id;
    if (has_client_id && (is_understood || is_plausible)) {
        kafka_keep_text(&job->copy, &header.client_id);
    }
    if (header.version == 2 && header.client_id_status == KAFKA_OK) {
        redact_tags(job, &cursor, is_understood);
    }
}

/* `api` may be NULL. */
static void redact_response(struct job *job, const struct kafka_cursor *bytes, const struct kafka_api *api,
                            int16_t version)
{
    struct kafka_cursor tags = *bytes;
    struct kafka_body body;

    if (kafka_need(bytes, KAFKA_RESPONSE_FIXED_SIZE) != KAFKA_OK) {
        return;
    }
    tags.offset += KAFKA_RESPONSE_FIXED_SIZE;
    kafka_keep(&job->copy, bytes->offset, tags.offset);
    if (api == NULL || !kafka_find_response_body(bytes, api, version, &body)) {
        return;
    }
    bool is_understood = kafka_redact_body(&job->copy, &body, &job->context);
    if (!is_understood) {
        kafka_keep(&job->copy, body.cursor.offset, MIN(kafka_failed_body_end(&body), MIN(tags.limit, tags.captured)));
    }
    if (body.cursor.offset > tags.offset) {
        redact_tags(job, &tags, is_understood);
    }
}

static void redact_token(struct job *job, const struct kafka_cursor *token)
{
    const struct kafka_unredacted *message = job->message;
    const struct kafka_authentication *authentication =
        kafka_authentications_find(message->connection->authentications, message->pdu->authentication);

    if (authentication != NULL) {
        kafka_redact_sasl(&job->redactor->serials, &job->copy, token, authentication, message->to_broker);
    }
}

static void on_embedded(void *context, const struct kafka_leaf *leaf, const struct kafka_topic_ref *topic)
{
    struct job *job = context;
    const struct kafka_cursor bytes = kafka_enter_span(&job->message->bytes, &leaf->value);
    const struct kafka_forwarded *forwarded = job->state != NULL ? job->state->forwarded : NULL;
    enum kafka_meaning meaning = leaf->field->meaning;

    if (meaning == KAFKA_MEANING_RECORDS) {
        kafka_redact_records(job->redactor, &job->copy, &bytes,
                             kafka_internal_topic_find(job->message->history->model->topic_ids, topic),
                             leaf->field->path != KAFKA_PATH_FetchSnapshotResponse_Topics_Partitions_UnalignedRecords);
    } else if (meaning == KAFKA_MEANING_SASL_BYTES) {
        redact_token(job, &bytes);
    } else if (meaning == KAFKA_MEANING_ENVELOPE_REQUEST && !job->is_inner) {
        job->is_inner = true;
        redact_request(job, &bytes);
    } else if (meaning == KAFKA_MEANING_ENVELOPE_RESPONSE && !job->is_inner && forwarded != NULL) {
        job->is_inner = true;
        redact_response(job, &bytes, kafka_api_find(forwarded->api_key), forwarded->api_version);
    }
}

static struct kafka_group_protocol find_group_protocol(const struct kafka_exchange_state *state)
{
    const struct kafka_classic_protocol *known = state != NULL && state->group != NULL ? state->group->group : NULL;

    if (known == NULL) {
        return (struct kafka_group_protocol){0};
    }
    return (struct kafka_group_protocol){known->type, known->type != NULL ? strlen(known->type) : 0, known->name,
                                         known->name != NULL ? strlen(known->name) : 0};
}

/* Without its request, a response may fit several APIs. A byte is kept only if it is safe in all of them. */
static void redact_ambiguous_response(struct job *job, const struct kafka_assumption *assumption)
{
    const struct kafka_cursor *bytes = &job->message->bytes;
    struct kafka_copy *result = &job->copy;
    struct job trial = *job;
    size_t kept = bytes->captured;

    trial.copy.out = g_malloc(bytes->captured);
    trial.copy.hosts = NULL;
    trial.context.context = &trial;
    for (size_t i = 0; i < assumption->count; i++) {
        const struct kafka_guess *guess = &assumption->guesses[i];
        memset(trial.copy.out, KAFKA_FILLER, bytes->captured);
        trial.copy.kept = 0;
        redact_response(&trial, bytes, guess->api, kafka_guess_min_version(guess));
        kept = MIN(kept, trial.copy.kept);
        for (size_t at = bytes->offset; at < bytes->captured; at++) {
            result->out[at] = i == 0 || result->out[at] == trial.copy.out[at] ? trial.copy.out[at] : KAFKA_FILLER;
        }
    }
    result->kept += kept;
    g_free(trial.copy.out);
}

size_t kafka_redact_message(struct kafka_redactor *redactor, const struct kafka_unredacted *message, uint8_t *out,
                            GString *hosts)
{
    const struct kafka_cursor *bytes = &message->bytes;
    const struct kafka_pdu *pdu = message->pdu;
    const struct kafka_exchange *exchange = pdu->exchange;
    const struct kafka_assumption *assumption = message->assumption;
    struct job job = {redactor, message, exchange != NULL ? exchange->state : NULL,
                      .copy = {bytes->data, memset(out, KAFKA_FILLER, bytes->captured), 0, hosts}};
    int16_t api_key = -1;
    int16_t version = 0;

    /* After packet loss, the supposed length may be part of a record. Real ones do not begin with a letter or digit. */
    if (bytes->captured < KAFKA_LENGTH_SIZE || (exchange == NULL && g_ascii_isprint((char)bytes->data[0]))) {
        return 0;
    }
    kafka_keep(&job.copy, 0, KAFKA_LENGTH_SIZE);
    redactor->budget = (struct kafka_read_budget){0};
    job.context = (struct kafka_body_context){message->to_broker, exchange != NULL && !exchange->may_be_misframed,
                                              find_group_protocol(job.state), on_embedded, &job};
    if (pdu->kind == KAFKA_PDU_REQUEST) {
        redact_request(&job, bytes);
    } else if (assumption != NULL && assumption->count > 1 && assumption->count <= KAFKA_MAX_GUESSES) {
        redact_ambiguous_response(&job, assumption);
    } else if (pdu->kind == KAFKA_PDU_RESPONSE) {
        (void)kafka_response_api(pdu, assumption, &api_key, &version);
        redact_response(&job, bytes, kafka_api_find(api_key), version);
    } else if (pdu->kind == KAFKA_PDU_SASL_TOKEN) {
        redact_token(&job, bytes);
    }
    return job.copy.kept;
}
