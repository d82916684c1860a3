/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/secrets.h"

#include <stdlib.h>
#include <string.h>

#include "wire/header.h"
#include "history/inference.h"
#include "history/authentications.h"
#include "history/secrets.h"
#include "history/exchange_state.h"
#include "view/packet.h"
#include "wire/guess.h"
#include "wire/record/internal.h"
#include "wire/secret.h"
#include "wire/walk.h"
#include "view/item/string_fields.h"
#include "host/preferences.h"
#include "host/tree.h"

/* Adds a zero-length item that reveals only the number of bytes. */
static proto_item *add_masked_bytes(packet_info *pinfo, proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset,
                                    size_t length)
{
    /* Skip building the masked value if the field is not wanted. */
    if (tree == NULL || (!kafka_tree_is_visible(tree) && !proto_field_is_referenced(tree, hf))) {
        return proto_tree_add_item(tree, hf, tvb, (int)offset, 0, ENC_NA);
    }
    uint8_t *value = wmem_alloc(pinfo->pool, length + 1);
    memset(value, '*', length);
    proto_item *item = proto_tree_add_bytes_with_length(tree, hf, tvb, (int)offset, 0, value, (int)length);
    proto_item_set_text(item, "%s: (%zu byte%s masked)", proto_registrar_get_nth((unsigned)hf)->name, length,
                        length == 1 ? "" : "s");
    return item;
}

/* Shorter secrets offer no real protection and would match lengths or other numbers by accident. */
#define MIN_SECRET_LENGTH 3

/* Words at least this long may be tokens. Mechanism names and ordinary words in error messages are shorter. */
#define MIN_TOKEN_LENGTH 16

/* Returns the end of the run of bearer token characters (RFC 6750) that starts at `offset`. */
static size_t skip_token(const uint8_t *bytes, size_t offset, size_t length)
{
    while (offset < length && (g_ascii_isalnum(bytes[offset]) || strchr("-._~+/=", bytes[offset]) != NULL) &&
           bytes[offset] != '\0') {
        offset++;
    }
    return offset;
}

/* State of a search for echoed secrets in one broker message. */
struct search {
    packet_info *pinfo;
    const uint8_t *original;
    const uint8_t *bytes;
    uint8_t *copy; /* masked copy, created on the first match; `bytes` then points to it */
    size_t length;
    bool is_truncated;        /* the message continues beyond `length` */
    bool has_unknown_secrets; /* any text of `invalid_request` may be a secret */
    struct kafka_name invalid_request;
    size_t start; /* start of the range being scanned: one value or the entire message */
    size_t end;
    const struct kafka_secrets *secrets;               /* secrets in the request, or NULL */
    const struct kafka_authentication *authentication; /* used if `secrets` is NULL; may be NULL */
    uint64_t *ngrams;                                  /* sorted 8-byte substrings of the secrets; built on first use */
    size_t ngram_count;
    uint64_t *fragments; /* sorted substrings of `invalid_request`; built on first use */
    size_t fragment_count;
};

static void mask(struct search *search, size_t start, size_t end)
{
    if (search->copy == NULL) {
        search->copy = wmem_memdup(search->pinfo->pool, search->bytes, search->length);
        search->bytes = search->copy;
    }
    memset(search->copy + start, '*', end - start);
}

/* Masks every word that could be a token or the start of a truncated one. */
static void mask_long_words(struct search *search)
{
    for (size_t start = search->start; start < search->end;) {
        size_t end = skip_token(search->bytes, start, search->end);
        if (end >= start + MIN_TOKEN_LENGTH || (search->is_truncated && end == search->length)) {
            mask(search, start, end);
        }
        start = end + 1;
    }
}

/* A match of this many bytes is conclusive. */
#define MAX_COMPARE_LENGTH 64

/* Masks a prefix of the secret at the end of a truncated message. */
static void mask_truncated_secret(struct search *search, const uint8_t *secret, size_t length)
{
    size_t start = search->length > search->start + length ? search->length - length : search->start;

    for (; start + MIN_SECRET_LENGTH <= search->length; start++) {
        size_t remaining = search->length - start;
        if (memcmp(search->bytes + start, secret, remaining < MAX_COMPARE_LENGTH ? remaining : MAX_COMPARE_LENGTH) ==
            0) {
            mask(search, start, search->length);
            return;
        }
    }
}

/* Masks each occurrence of a secret through to the end of the word, because the stored secret may be truncated. */
static void mask_secret(struct search *search, const uint8_t *secret, size_t length)
{
    size_t offset = search->start;
    const uint8_t *found;

    while (length >= MIN_SECRET_LENGTH &&
           (found = ws_memmem(search->bytes + offset, search->end - offset, secret, length)) != NULL) {
        size_t start = (size_t)(found - search->bytes);
        offset = skip_token(search->bytes, start + length, search->end);
        mask(search, start, offset);
    }
    if (search->is_truncated && search->end == search->length) {
        mask_truncated_secret(search, secret, length);
    }
}

/* Returns whether a broker message is known or assumed to be the response to a SASL token. */
static bool is_token_response(const struct kafka_pdu *pdu, const struct kafka_assumption *assumption)
{
    if (pdu->exchange != NULL && pdu->exchange->api_key == KAFKA_API_SASL_HANDSHAKE) {
        return false; /* The handshake precedes the token. */
    }
    return pdu->authentication != 0 || (assumption != NULL && assumption->count == 1 &&
                                        assumption->guesses[0].api->key == KAFKA_API_SASL_AUTHENTICATE);
}

/* A broker may echo only part of a secret. Matches shorter than this could be ordinary words. */
#define MIN_SUBSTRING_LENGTH 12

#define NGRAM_SIZE sizeof(uint64_t)

static void add_ngrams(struct search *search, const uint8_t *secret, size_t length)
{
    for (size_t i = 0; length >= MIN_SUBSTRING_LENGTH && i + NGRAM_SIZE <= length; i++) {
        search->ngrams[search->ngram_count++] = kafka_load64(secret + i);
    }
}

static int compare_ngrams(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;

    return (a > b) - (a < b);
}

/*
 * Builds a sorted array of the 8-byte substrings (n-grams) of the request's secrets, or else of the SASL secret. It
 * lets a binary search find the parts of a secret that a response repeats.
 */
static void build_ngram_index(struct search *search)
{
    const struct kafka_authentication *authentication = search->authentication;
    struct kafka_secret token = {NULL, 0};
    const struct kafka_secret *secrets = &token;
    size_t count = 1;
    size_t capacity = 1;

    if (search->secrets != NULL) {
        secrets = search->secrets->all;
        count = search->secrets->count;
    } else if (authentication != NULL) {
        token = (struct kafka_secret){authentication->secret, authentication->secret_length};
    }
    for (size_t i = 0; i < count; i++) {
        capacity += secrets[i].length;
    }
    search->ngrams = wmem_alloc_array(search->pinfo->pool, uint64_t, capacity);
    for (size_t i = 0; i < count; i++) {
        add_ngrams(search, secrets[i].bytes, secrets[i].length);
    }
    qsort(search->ngrams, search->ngram_count, sizeof *search->ngrams, compare_ngrams);
}

static bool has_ngram_at(const struct search *search, size_t offset)
{
    if (offset + NGRAM_SIZE > search->end) {
        return false;
    }
    uint64_t ngram = kafka_load64(search->bytes + offset);
    return bsearch(&ngram, search->ngrams, search->ngram_count, sizeof ngram, compare_ngrams) != NULL;
}

/* Masks each sufficiently long substring of a secret through to the end of the word. */
static void mask_substrings(struct search *search)
{
    if (search->ngrams == NULL) {
        build_ngram_index(search);
    }
    size_t offset = search->start;
    while (search->ngram_count > 0 && offset < search->end) {
        size_t ngrams = 0;
        while (has_ngram_at(search, offset + ngrams)) {
            ngrams++;
        }
        if (ngrams + NGRAM_SIZE > MIN_SUBSTRING_LENGTH) {
            size_t end = skip_token(search->bytes, offset + ngrams - 1 + NGRAM_SIZE, search->end);
            mask(search, offset, end);
            offset = end;
        } else {
            offset += ngrams + 1;
        }
    }
}

/* Any part of an invalid request may be a secret, so text is masked if this many bytes of it also occur there. */
#define FRAGMENT_SIZE sizeof(uint32_t)

static void build_fragment_index(struct search *search)
{
    const struct kafka_name *request = &search->invalid_request;

    search->fragments = wmem_alloc_array(search->pinfo->pool, uint64_t, request->length);
    for (size_t i = 0; i + FRAGMENT_SIZE <= request->length; i++) {
        search->fragments[search->fragment_count++] = kafka_load32(request->bytes + i);
    }
    qsort(search->fragments, search->fragment_count, sizeof *search->fragments, compare_ngrams);
}

/* Returns whether the request contains the fragment at `offset`. True if the request is not available. */
static bool may_be_in_request(struct search *search, size_t offset)
{
    uint64_t fragment = kafka_load32(search->original + offset);

    if (search->invalid_request.length == 0) {
        return true;
    }
    if (search->fragments == NULL) {
        build_fragment_index(search);
    }
    return bsearch(&fragment, search->fragments, search->fragment_count, sizeof fragment, compare_ngrams) != NULL;
}

static void mask_fragments_of_request(struct search *search)
{
    size_t text_length = 0; /* printable bytes that end at `end` */

    for (size_t end = search->start + 1; end <= search->end; end++) {
        text_length = search->original[end - 1] >= ' ' ? text_length + 1 : 0;
        if (text_length >= FRAGMENT_SIZE && may_be_in_request(search, end - FRAGMENT_SIZE)) {
            mask(search, end - FRAGMENT_SIZE, end);
        }
    }
}

static void mask_request_secrets(struct search *search, const struct kafka_secrets *secrets)
{
    if (secrets->has_more) {
        mask_long_words(search);
    }
    for (size_t i = 0; i < secrets->count; i++) {
        mask_secret(search, secrets->all[i].bytes, secrets->all[i].length);
    }
}

/*
 * Returns whether the tokens so far need no masking. SCRAM has no secrets before the client proof, and GSSAPI tokens
 * are left to another dissector. The mechanism alone does not suffice, because a client may send something else.
 */
static bool is_harmless(const struct kafka_authentication *authentication)
{
    if (!authentication->has_public_token || authentication->secret != NULL) {
        return false;
    }
    return authentication->family == KAFKA_SASL_SCRAM || authentication->family == KAFKA_SASL_GSSAPI;
}

/* Returns whether `frame` may contain a secret other than the one that was extracted from the client's tokens. */
static bool may_have_unknown_secret(const struct kafka_authentication *authentication, uint32_t frame)
{
    if (authentication->unread_frame != 0 && authentication->unread_frame <= frame) {
        return true;
    }
    return !authentication->is_secret_exact && !is_harmless(authentication);
}

/*
 * Masks the client's SASL secret wherever the search range repeats it. If the secret may be unknown, as when
 * `authentication` is NULL, masks every word that is long enough to be a token.
 */
static void mask_token(struct search *search, const struct kafka_authentication *authentication)
{
    if (authentication == NULL || may_have_unknown_secret(authentication, search->pinfo->num)) {
        mask_long_words(search);
    }
    if (authentication != NULL) {
        mask_secret(search, authentication->secret, authentication->secret_length);
    }
}

static void scan_range(struct search *search, size_t start, size_t end)
{
    if (start >= end) {
        return;
    }
    search->start = start;
    search->end = end;
    if (search->secrets != NULL) {
        mask_request_secrets(search, search->secrets);
    } else {
        mask_token(search, search->authentication);
    }
    mask_substrings(search);
    if (search->has_unknown_secrets) {
        mask_fragments_of_request(search);
    }
}

static void on_leaf(void *context, const struct kafka_leaf *leaf)
{
    struct search *search = context;
    bool is_name =
        leaf->field->meaning == KAFKA_MEANING_TOPIC_NAME || leaf->field->meaning == KAFKA_MEANING_RESOURCE_NAME;

    /* Names come from the request. If that is valid, they are shown there too. */
    if (!is_name || search->has_unknown_secrets) {
        scan_range(search, leaf->value.offset, leaf->value.offset + leaf->value.length);
    }
}

static void on_tag_begin(void *context, const struct kafka_tag *tag)
{
    if (tag->field == NULL) {
        scan_range(context, tag->data.offset, tag->data.offset + tag->data.length);
    }
}

/* Locates the response body. Returns false if the schema is unknown or the body does not parse completely. */
static bool find_valid_body(const struct search *search, const struct kafka_pdu *pdu,
                            const struct kafka_assumption *assumption, struct kafka_body *body)
{
    const struct kafka_cursor bytes = {search->bytes, KAFKA_LENGTH_SIZE, search->length, search->length};
    const struct kafka_exchange *exchange = pdu->exchange;
    const struct kafka_api *api = NULL;
    int16_t version = 0;

    if (exchange != NULL) {
        api = kafka_api_find(exchange->api_key);
        version = exchange->api_version;
    } else if (assumption != NULL && assumption->count == 1) {
        api = assumption->guesses[0].api;
        version = kafka_guess_min_version(&assumption->guesses[0]);
    }
    return !search->is_truncated && search->length > KAFKA_LENGTH_SIZE && api != NULL &&
           kafka_find_response_body(&bytes, api, kafka_clamp_version(api->response, version), body) &&
           kafka_check_fit(&body->cursor, body->message, body->version) == KAFKA_WALK_COMPLETE;
}

/*
 * Scans each value separately, because an adjacent length prefix could be mistaken for part of a word and masked. Falls
 * back to scanning the entire message if it cannot be parsed.
 */
static void scan_message(struct search *search, const struct kafka_pdu *pdu, const struct kafka_assumption *assumption)
{
    struct kafka_visitor visitor = kafka_noop_visitor;
    struct kafka_body body;

    visitor.leaf = on_leaf;
    visitor.tag_begin = on_tag_begin;
    if (find_valid_body(search, pdu, assumption, &body)) {
        (void)kafka_walk(&body.cursor, body.message, body.version, &visitor, search);
    } else {
        scan_range(search, 0, search->length);
    }
}

/* Returns whether the message is incomplete, either truncated by the capture or not reassembled by TCP. */
static bool is_truncated(tvbuff_t *tvb, size_t captured)
{
    return captured < tvb_reported_length(tvb) ||
           (captured >= KAFKA_LENGTH_SIZE && captured - KAFKA_LENGTH_SIZE < tvb_get_ntohl(tvb, 0));
}

/* Returns whether the client's secret is somewhere in the stored part of a token. `authentication` may be NULL. */
static bool has_malformed_token(const struct kafka_authentication *authentication)
{
    return authentication != NULL && authentication->secret != NULL && !authentication->is_secret_exact &&
           authentication->family == KAFKA_SASL_PLAIN && authentication->secret_length <= KAFKA_MAX_INVALID_REQUEST;
}

tvbuff_t *kafka_mask_echoed_secrets(tvbuff_t *tvb, packet_info *pinfo, const struct kafka_pdu *pdu,
                                    const struct kafka_assumption *assumption, bool to_broker)
{
    if (to_broker || pdu == NULL || kafka_options().show_passwords) {
        return tvb;
    }
    const struct kafka_exchange_state *state = pdu->exchange != NULL ? pdu->exchange->state : NULL;
    const struct kafka_secrets *secrets = state != NULL ? state->secrets : NULL;
    bool has_unknown_secrets = pdu->may_echo_secrets;
    if (secrets == NULL && !has_unknown_secrets && !is_token_response(pdu, assumption)) {
        return tvb;
    }
    size_t captured = tvb_captured_length(tvb);
    struct search search = {.pinfo = pinfo,
                            .bytes = tvb_get_ptr(tvb, 0, (int)captured),
                            .length = captured,
                            .is_truncated = is_truncated(tvb, captured),
                            .has_unknown_secrets = has_unknown_secrets,
                            .secrets = secrets,
                            .authentication = kafka_get_authentication(kafka_connection_get(pinfo), pdu)};
    search.original = search.bytes;
    if (has_unknown_secrets && state != NULL) {
        search.invalid_request = state->invalid_request;
    } else if (has_malformed_token(search.authentication)) {
        search.has_unknown_secrets = true;
        search.invalid_request =
            (struct kafka_name){search.authentication->secret, search.authentication->secret_length};
    }
    scan_message(&search, pdu, assumption);
    if (search.copy == NULL) {
        return tvb;
    }
    tvbuff_t *masked = tvb_new_child_real_data(tvb, search.copy, (unsigned)captured, (int)tvb_reported_length(tvb));
    kafka_frame_add_source(pinfo, masked, "Kafka (echoed secret masked)");
    return masked;
}

proto_item *kafka_add_raw(packet_info *pinfo, proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset, size_t length)
{
    if (kafka_options().show_passwords) {
        return proto_tree_add_item(tree, hf, tvb, (int)offset, (int)length, ENC_NA);
    }
    return add_masked_bytes(pinfo, tree, hf, tvb, offset, length);
}

proto_item *kafka_add_raw_record_data(packet_info *pinfo, proto_tree *tree, int hf, tvbuff_t *tvb, size_t offset,
                                      size_t length, const struct kafka_record_topic *topic)
{
    if (topic != NULL && kafka_internal_has_secrets(topic)) {
        return kafka_add_raw(pinfo, tree, hf, tvb, offset, length);
    }
    return proto_tree_add_item(tree, hf, tvb, (int)offset, (int)length, ENC_NA);
}

proto_item *kafka_add_tag_data(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length)
{
    const struct kafka_decode_info *decoded = &show->decoded;

    if (decoded->message != NULL && !kafka_is_newer_than_schema(decoded) &&
        !kafka_has_secrets(decoded->message->body)) {
        return proto_tree_add_item(tree, hf, show->tvb, (int)offset, (int)length, ENC_NA);
    }
    return kafka_add_raw(show->pinfo, tree, hf, show->tvb, offset, length);
}

proto_item *kafka_add_secret(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, struct kafka_span value)
{
    bool is_text = proto_registrar_get_nth((unsigned)hf)->type == FT_STRING;

    if (!kafka_options().show_passwords) {
        return is_text ? proto_tree_add_string(tree, hf, show->tvb, (int)offset, 0, KAFKA_MASK)
                       : add_masked_bytes(show->pinfo, tree, hf, show->tvb, value.offset, value.length);
    }
    if (is_text) {
        return kafka_add_string(show, tree, hf, offset, value);
    }
    return proto_tree_add_bytes_with_length(tree, hf, show->tvb, (int)value.offset, (int)value.length,
                                            show->data + value.offset, (int)value.length);
}
