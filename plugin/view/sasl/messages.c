/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/sasl/messages.h"

#include <string.h>

#include "history/authentications.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "host/preferences.h"
#include "view/secrets.h"
#include "view/summary/summary.h"
#include "view/item/string_fields.h"
#include "view/analysis/identity.h"
#include "wire/iam.h"

static int hf_authorization_id = -1;
static int hf_user = -1;
static int hf_password = -1;
static int hf_gs2_header = -1;
static int hf_scram_nonce = -1;
static int hf_scram_salt = -1;
static int hf_scram_iterations = -1;
static int hf_scram_channel_binding = -1;
static int hf_scram_proof = -1;
static int hf_scram_signature = -1;
static int hf_scram_error = -1;
static int hf_scram_extension = -1;
static int hf_jwt_header = -1;
static int hf_jwt_claims = -1;
static int hf_oauth_token = -1;
static int hf_oauth_extension = -1;
static int hf_oauth_error = -1;
static int hf_iam[KAFKA_IAM_KEYS];

void kafka_sasl_messages_register(void)
{
    const struct kafka_field_row rows[] = {
        {&hf_authorization_id,
         {"Authorization ID", "kafka.sasl_authorization_id", FT_STRING, BASE_NONE, NULL, 0,
          "Identity that the client requests to act as (SASL authzid)", HFILL}},
        {&hf_user,
         {"User", "kafka.sasl_user", FT_STRING, BASE_NONE, NULL, 0, "User name that the client authenticates with",
          HFILL}},
        {&hf_password,
         {"Password", "kafka.sasl_password", FT_STRING, BASE_NONE, NULL, 0,
          "PLAIN password; masked unless the preference kafka.show_passwords is enabled", HFILL}},
        {&hf_gs2_header,
         {"GS2 Header", "kafka.sasl_gs2_header", FT_STRING, BASE_NONE, NULL, 0,
          "Channel binding flag and optional authorization ID", HFILL}},
        {&hf_scram_nonce,
         {"Nonce (r)", "kafka.scram_nonce", FT_STRING, BASE_NONE, NULL, 0,
          "SCRAM client nonce, or the combined client and server nonce", HFILL}},
        {&hf_scram_salt,
         {"Salt (s)", "kafka.scram_salt", FT_STRING, BASE_NONE, NULL, 0, "SCRAM password salt, in base64", HFILL}},
        {&hf_scram_iterations,
         {"Iterations (i)", "kafka.scram_iterations", FT_UINT32, BASE_DEC, NULL, 0,
          "SCRAM iteration count for hashing the password", HFILL}},
        {&hf_scram_channel_binding,
         {"Channel Binding (c)", "kafka.scram_channel_binding", FT_STRING, BASE_NONE, NULL, 0,
          "GS2 header and channel binding data, in base64", HFILL}},
        {&hf_scram_proof,
         {"Client Proof (p)", "kafka.scram_client_proof", FT_STRING, BASE_NONE, NULL, 0,
          "SCRAM client proof, in base64; masked unless the preference kafka.show_passwords is enabled", HFILL}},
        {&hf_scram_signature,
         {"Server Signature (v)", "kafka.scram_server_signature", FT_STRING, BASE_NONE, NULL, 0,
          "SCRAM server signature, in base64; masked unless the preference kafka.show_passwords is enabled", HFILL}},
        {&hf_scram_error,
         {"Error (e)", "kafka.scram_error", FT_STRING, BASE_NONE, NULL, 0, "SCRAM error reported by the broker",
          HFILL}},
        {&hf_scram_extension,
         {"Extension", "kafka.scram_extension", FT_STRING, BASE_NONE, NULL, 0,
          "SCRAM extension attribute, as name=value", HFILL}},
        {&hf_jwt_header,
         {"Token Header", "kafka.jwt_header", FT_STRING, BASE_NONE, NULL, 0, "Header of the JSON Web Token", HFILL}},
        {&hf_jwt_claims,
         {"Token Claims", "kafka.jwt_claims", FT_STRING, BASE_NONE, NULL, 0, "Claims of the JSON Web Token", HFILL}},
        {&hf_oauth_token,
         {"Token", "kafka.oauthbearer_token", FT_STRING, BASE_NONE, NULL, 0,
          "Bearer token that is not a JSON Web Token; masked unless the preference kafka.show_passwords is enabled",
          HFILL}},
        {&hf_oauth_extension,
         {"Extension", "kafka.oauthbearer_extension", FT_STRING, BASE_NONE, NULL, 0,
          "OAUTHBEARER extension, as key=value", HFILL}},
        {&hf_oauth_error,
         {"Error", "kafka.oauthbearer_error", FT_STRING, BASE_NONE, NULL, 0,
          "OAUTHBEARER error reported by the broker, in JSON", HFILL}},
        {&hf_iam[KAFKA_IAM_VERSION],
         {"Version", "kafka.iam_version", FT_STRING, BASE_NONE, NULL, 0, "Version of the AWS_MSK_IAM message format",
          HFILL}},
        {&hf_iam[KAFKA_IAM_HOST],
         {"Host", "kafka.iam_host", FT_STRING, BASE_NONE, NULL, 0, "Broker host name that the client signed", HFILL}},
        {&hf_iam[KAFKA_IAM_USER_AGENT],
         {"User Agent", "kafka.iam_user_agent", FT_STRING, BASE_NONE, NULL, 0,
          "Library that signed the AWS_MSK_IAM request", HFILL}},
        {&hf_iam[KAFKA_IAM_ACTION],
         {"Action", "kafka.iam_action", FT_STRING, BASE_NONE, NULL, 0, "IAM action that the client requests", HFILL}},
        {&hf_iam[KAFKA_IAM_ALGORITHM],
         {"Algorithm", "kafka.iam_algorithm", FT_STRING, BASE_NONE, NULL, 0, "AWS signature algorithm", HFILL}},
        {&hf_iam[KAFKA_IAM_CREDENTIAL],
         {"Credential Scope", "kafka.iam_credential", FT_STRING, BASE_NONE, NULL, 0,
          "AWS access key ID, date, region and service", HFILL}},
        {&hf_iam[KAFKA_IAM_DATE],
         {"Date", "kafka.iam_date", FT_STRING, BASE_NONE, NULL, 0, "Time of signing, by the client's clock", HFILL}},
        {&hf_iam[KAFKA_IAM_SIGNED_HEADERS],
         {"Signed Headers", "kafka.iam_signed_headers", FT_STRING, BASE_NONE, NULL, 0,
          "Headers that the AWS signature covers", HFILL}},
        {&hf_iam[KAFKA_IAM_EXPIRES],
         {"Expires", "kafka.iam_expires", FT_STRING, BASE_NONE, NULL, 0, "Validity of the AWS signature, in seconds",
          HFILL}},
        {&hf_iam[KAFKA_IAM_REQUEST_ID],
         {"Request ID", "kafka.iam_request_id", FT_STRING, BASE_NONE, NULL, 0,
          "ID that the broker assigned to the authentication", HFILL}},
        {&hf_iam[KAFKA_IAM_SECURITY_TOKEN],
         {"Security Token", "kafka.iam_security_token", FT_STRING, BASE_NONE, NULL, 0,
          "AWS session token; masked unless the preference kafka.show_passwords is enabled", HFILL}},
        {&hf_iam[KAFKA_IAM_SIGNATURE],
         {"Signature", "kafka.iam_signature", FT_STRING, BASE_NONE, NULL, 0,
          "AWS signature; masked unless the preference kafka.show_passwords is enabled", HFILL}},
        {&hf_iam[KAFKA_IAM_OTHER],
         {"Other Member", "kafka.iam_other", FT_STRING, BASE_NONE, NULL, 0,
          "Value of an unknown AWS_MSK_IAM member; masked unless the preference kafka.show_passwords is enabled",
          HFILL}},
    };

    for (size_t i = 0; i < KAFKA_IAM_KEYS; i++) {
        hf_iam[i] = -1;
    }
    kafka_register_rows(rows, array_length(rows));
}

/* Adds part of a token as a string. Returns NULL if the field is not wanted and there is no invalid text to report. */
static proto_item *add_part(const struct kafka_sasl_token *token, int hf, struct kafka_span part)
{
    if (!kafka_is_wanted(token->show, hf) && !kafka_should_report_text(token->show, part)) {
        return NULL;
    }
    return kafka_add_string(token->show, token->tree, hf, part.offset, part);
}

/* Adds decoded `text` as an item over its encoded form, `part`. */
static proto_item *add_decoded(const struct kafka_sasl_token *token, int hf, struct kafka_span part,
                               const uint8_t *text, size_t length)
{
    struct kafka_show decoded = *token->show;

    if (!kafka_is_wanted(token->show, hf)) {
        return NULL;
    }
    decoded.data = text;
    return proto_tree_add_string(token->tree, hf, token->show->tvb, (int)part.offset, (int)part.length,
                                 kafka_get_display_text(&decoded, (struct kafka_span){.length = length}));
}

static void add_secret(const struct kafka_sasl_token *token, int hf, struct kafka_span part)
{
    if (kafka_is_wanted(token->show, hf)) {
        kafka_add_secret(token->show, token->tree, hf, part.offset, part);
    }
}

static void report_malformed(const struct kafka_sasl_token *token, const char *reason)
{
    kafka_expert_add_format(token->show->pinfo, token->item, &ei_kafka_sasl_malformed, "%s", reason);
}

static void summarize_user(const struct kafka_sasl_token *token, const char *user)
{
    if (token->show->summary != NULL && user[0] != '\0') {
        kafka_summary_add_name(token->show->summary, "user ", user);
    }
}

static void show_plain(const struct kafka_sasl_token *token)
{
    struct kafka_sasl_plain plain;
    enum kafka_status status = kafka_sasl_plain_read(&token->bytes, &plain);
    size_t end = kafka_sasl_captured_end(&token->bytes);

    if (status == KAFKA_SHORT) {
        report_malformed(token,
                         "Malformed PLAIN message: expected authorization ID, user and password separated by NUL");
    }
    if (plain.secret_offset == token->bytes.offset) {
        return;
    }
    add_part(token, hf_authorization_id, plain.authorization_id);
    add_part(token, hf_user, plain.user);
    kafka_identity_mark_shown(token->show, KAFKA_IDENTITY_USER);
    summarize_user(token, kafka_get_display_text(token->show, plain.user));
    if (plain.secret_offset < end || token->bytes.limit == end) {
        add_secret(token, hf_password, plain.password);
    }
}

/* Shows the GS2 header at the cursor and advances past it. Returns false if there is none. */
static bool show_gs2_header(const struct kafka_sasl_token *token, struct kafka_cursor *cursor)
{
    struct kafka_gs2_header header;

    if (kafka_gs2_header_read(cursor, &header) != KAFKA_OK) {
        return false;
    }
    add_part(token, hf_gs2_header, header.text);
    if (header.authorization_id.length > 0) {
        add_part(token, hf_authorization_id, header.authorization_id);
    }
    return true;
}

static void show_scram_user(const struct kafka_sasl_token *token, struct kafka_span value)
{
    struct kafka_show decoded = *token->show;
    uint8_t *name = wmem_alloc(token->show->pinfo->pool, value.length + 1);
    size_t length = kafka_scram_name_decode(token->show->data, &value, name);

    add_decoded(token, hf_user, value, name, length);
    kafka_identity_mark_shown(token->show, KAFKA_IDENTITY_USER);
    decoded.data = name;
    summarize_user(token, kafka_get_display_text(&decoded, (struct kafka_span){.length = length}));
}

static void show_scram_iterations(const struct kafka_sasl_token *token, struct kafka_span value)
{
    uint32_t iterations = 0;
    bool is_number = value.length > 0 && value.length < 10;

    for (size_t i = 0; i < value.length && is_number; i++) {
        uint8_t digit = token->show->data[value.offset + i];
        is_number = digit >= '0' && digit <= '9';
        iterations = iterations * 10 + (is_number ? digit - '0' : 0);
    }
    if (!is_number) {
        report_malformed(token, "The iteration count is not a valid number");
    } else if (kafka_is_wanted(token->show, hf_scram_iterations)) {
        proto_tree_add_uint(token->tree, hf_scram_iterations, token->show->tvb, (int)value.offset, (int)value.length,
                            iterations);
    }
}

static void show_scram_nonce(const struct kafka_sasl_token *token, struct kafka_span value)
{
    const struct kafka_authentication *authentication = token->authentication;
    proto_item *item = add_part(token, hf_scram_nonce, value);

    if (authentication != NULL && authentication->wrong_nonce_frame == token->show->pinfo->num) {
        kafka_expert_add_format(token->show->pinfo, item != NULL ? item : token->item, &ei_kafka_sasl_wrong_nonce,
                                "Nonce does not match the one the broker sent in frame %u (RFC 5802, 5.1)",
                                authentication->nonce_frame);
    }
}

static void show_scram_channel_binding(const struct kafka_sasl_token *token, struct kafka_span value)
{
    proto_item *item = add_part(token, hf_scram_channel_binding, value);
    uint8_t *decoded = wmem_alloc(token->show->pinfo->pool, KAFKA_BASE64_DECODED_MAX(value.length));
    size_t length;

    if (item != NULL && kafka_base64_decode(token->show->data + value.offset, value.length, decoded, &length)) {
        struct kafka_show show = *token->show;
        show.data = decoded;
        proto_item_append_text(item, " (%s)", kafka_get_display_text(&show, (struct kafka_span){.length = length}));
    }
}

static void show_scram_error(const struct kafka_sasl_token *token, struct kafka_span value)
{
    proto_item *item = add_part(token, hf_scram_error, value);

    kafka_expert_add_format(token->show->pinfo, item != NULL ? item : token->item, &ei_kafka_sasl_failed,
                            "The broker reports: %s", kafka_get_display_text(token->show, value));
}

static void show_scram_attribute(const struct kafka_sasl_token *token, const struct kafka_scram_attribute *attribute)
{
    int name = attribute->name.length == 1 ? token->show->data[attribute->name.offset] : 0;

    switch (name) {
    case 'n':
        show_scram_user(token, attribute->value);
        break;
    case 'r':
        show_scram_nonce(token, attribute->value);
        break;
    case 's':
        add_part(token, hf_scram_salt, attribute->value);
        break;
    case 'i':
        show_scram_iterations(token, attribute->value);
        break;
    case 'c':
        show_scram_channel_binding(token, attribute->value);
        break;
    case 'p':
        add_secret(token, hf_scram_proof, attribute->value);
        break;
    case 'v':
        add_secret(token, hf_scram_signature, attribute->value);
        break;
    case 'e':
        show_scram_error(token, attribute->value);
        break;
    default:
        add_part(token, hf_scram_extension, attribute->text);
        break;
    }
}

static void report_malformed_scram(const struct kafka_sasl_token *token)
{
    report_malformed(token, "Malformed SCRAM message");
}

static void show_scram(const struct kafka_sasl_token *token)
{
    struct kafka_cursor cursor = token->bytes;
    struct kafka_scram_attribute attribute;
    enum kafka_status status = KAFKA_OK;

    /* Only an invalid message is masked from its first byte. */
    if (!token->mask.is_null && token->mask.offset == cursor.offset) {
        if (cursor.captured >= cursor.limit) {
            report_malformed_scram(token);
        }
        return;
    }
    /* Only the client-first message has a GS2 header. */
    if (token->to_broker) {
        (void)show_gs2_header(token, &cursor);
    }
    while (cursor.offset < cursor.limit && status == KAFKA_OK) {
        status = kafka_scram_attribute_read(&cursor, &attribute);
        if (status == KAFKA_OK) {
            show_scram_attribute(token, &attribute);
        }
    }
    if (status == KAFKA_SHORT) {
        report_malformed_scram(token);
    }
}

static void show_jwt_part(const struct kafka_sasl_token *token, int hf, struct kafka_span part)
{
    uint8_t *json = wmem_alloc(token->show->pinfo->pool, KAFKA_BASE64_DECODED_MAX(part.length));
    size_t length;
    bool is_base64 = kafka_base64_decode(token->show->data + part.offset, part.length, json, &length);

    if (is_base64) {
        add_decoded(token, hf, part, json, length);
    } else {
        report_malformed(token, "JSON Web Token part is not valid base64");
    }
}

static void show_bearer(const struct kafka_sasl_token *token, struct kafka_span value)
{
    struct kafka_span bearer;
    struct kafka_jwt jwt;

    if (kafka_jwt_read(token->show->data, &value, &bearer, &jwt)) {
        show_jwt_part(token, hf_jwt_header, jwt.header);
        show_jwt_part(token, hf_jwt_claims, jwt.claims);
    } else {
        add_secret(token, hf_oauth_token, bearer);
    }
}

static void show_oauth_request(const struct kafka_sasl_token *token)
{
    struct kafka_cursor cursor = token->bytes;
    struct kafka_oauth_pair pair;
    enum kafka_status status;

    if (kafka_oauth_is_error_ack(&cursor)) {
        if (token->item != token->show->item) {
            proto_item_append_text(token->item, " (error acknowledgment)");
        }
        return;
    }
    if (!show_gs2_header(token, &cursor)) {
        if (cursor.captured >= cursor.limit) {
            report_malformed(token, "Malformed OAUTHBEARER message: expected a GS2 header");
        }
        return;
    }
    while ((status = kafka_oauth_pair_read(&cursor, &pair)) == KAFKA_OK) {
        if (kafka_oauth_is_credential(&pair, cursor.data)) {
            show_bearer(token, pair.value);
        } else if (kafka_oauth_is_secret_extension(&pair, cursor.data)) {
            add_secret(token, hf_oauth_extension, pair.text);
        } else {
            add_part(token, hf_oauth_extension, pair.text);
        }
    }
    if (status != KAFKA_TRUNCATED && !kafka_oauth_is_end(&cursor)) {
        report_malformed(token, "Malformed OAUTHBEARER message: expected key-value pairs separated by 0x01");
    }
}

static void show_oauth_response(const struct kafka_sasl_token *token)
{
    struct kafka_span value = {.offset = token->bytes.offset,
                               .length = kafka_sasl_captured_end(&token->bytes) - token->bytes.offset};

    if (!kafka_oauth_is_error(&token->bytes)) {
        report_malformed(token, "Malformed OAUTHBEARER response: expected an empty token or a JSON error");
        return;
    }
    proto_item *item = add_part(token, hf_oauth_error, value);
    kafka_expert_add_format(token->show->pinfo, item != NULL ? item : token->item, &ei_kafka_sasl_failed,
                            "The broker reports: %s", kafka_get_display_text(token->show, value));
}

static void show_iam(const struct kafka_sasl_token *token)
{
    struct kafka_iam_message iam;

    if (!kafka_iam_read(&token->bytes, &iam) && token->bytes.captured >= token->bytes.limit) {
        report_malformed(token, "Malformed AWS_MSK_IAM message: expected a flat JSON object");
    }
    if (token->to_broker && iam.access_key_id.length > 0) {
        add_part(token, hf_user, iam.access_key_id);
        kafka_identity_mark_shown(token->show, KAFKA_IDENTITY_USER);
        summarize_user(token, kafka_get_display_text(token->show, iam.access_key_id));
    }
    for (size_t i = 0; i < iam.count; i++) {
        const struct kafka_iam_member *member = &iam.members[i];
        if (kafka_iam_is_secret(member->key)) {
            add_secret(token, hf_iam[member->key], member->value);
        } else {
            add_part(token, hf_iam[member->key], member->value);
        }
    }
}

struct kafka_span kafka_sasl_find_secret(const struct kafka_sasl_token *token)
{
    if (kafka_options().show_passwords) {
        return (struct kafka_span){.is_null = true};
    }
    return token->to_broker ? kafka_sasl_secret(token->family, &token->bytes).bytes
                            : kafka_sasl_response_secret(token->family, &token->bytes);
}

void kafka_sasl_show_message(const struct kafka_sasl_token *token)
{
    switch (token->family) {
    case KAFKA_SASL_PLAIN:
        if (token->to_broker) {
            show_plain(token);
        } else {
            report_malformed(token, "PLAIN response is not empty: clients may reject it");
        }
        break;
    case KAFKA_SASL_SCRAM:
        show_scram(token);
        break;
    case KAFKA_SASL_AWS_MSK_IAM:
        show_iam(token);
        break;
    case KAFKA_SASL_OAUTHBEARER:
        if (token->to_broker) {
            show_oauth_request(token);
        } else {
            show_oauth_response(token);
        }
        break;
    default:
        break;
    }
}
