/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/tls.h"

#include <string.h>

#include <glib.h>

enum { MESSAGE_HEADER_SIZE = 4, VERSION_AND_RANDOM_SIZE = 34, HOST_NAME_TYPE = 0 };
enum { SERVER_NAME_EXTENSION = 0, PROTOCOLS_EXTENSION = 16, VERSIONS_EXTENSION = 43 };

/*
 * Skips `skip` bytes and a vector with a length of `width` bytes. Returns a cursor over the contents, which may be
 * truncated. Returns an empty cursor if `status` is or becomes an error.
 */
static struct kafka_cursor read_vector(struct kafka_cursor *from, size_t skip, size_t width, enum kafka_status *status)
{
    struct kafka_span span = {.offset = from->offset + skip + width};

    if (*status == KAFKA_OK) {
        *status = kafka_need(from, skip + width);
    }
    if (*status == KAFKA_OK) {
        const uint8_t *prefix = from->data + from->offset + skip;
        size_t length = width == 1 ? prefix[0] : kafka_load16(prefix);
        *status = length <= from->limit - span.offset ? KAFKA_OK : KAFKA_BAD_LENGTH;
        span.length = *status == KAFKA_OK ? length : 0;
        from->offset = span.offset + span.length;
    }
    return kafka_enter_span(from, &span);
}

static enum kafka_status read_host_name(struct kafka_cursor extension, char *name)
{
    enum kafka_status status = kafka_need(&extension, kafka_declared_remaining(&extension));
    struct kafka_cursor list = read_vector(&extension, 0, 2, &status);
    size_t type_offset = list.offset;
    const struct kafka_cursor host = read_vector(&list, 1, 2, &status);
    size_t length = kafka_declared_remaining(&host);

    if (length > 0 && host.data[host.limit - 1] == '.') {
        length--;
    }
    if (length == 0 || length >= KAFKA_TLS_NAME_SIZE || list.data[type_offset] != HOST_NAME_TYPE) {
        return status != KAFKA_OK ? status : KAFKA_BAD_LENGTH;
    }
    for (size_t i = 0; i < length; i++) {
        uint8_t byte = host.data[host.offset + i];
        name[i] = (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
    }
    name[length] = '\0';
    bool is_valid = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == length && name[length - 1] != '.';
    return is_valid ? KAFKA_OK : KAFKA_BAD_LENGTH;
}

/* Skips `skip` bytes, and searches the list of extensions, which is optional before TLS 1.3. */
static bool find_extension(struct kafka_cursor *hello, size_t skip, uint16_t type, struct kafka_cursor *extension,
                           enum kafka_status *status)
{
    if (kafka_declared_remaining(hello) == skip) {
        return false;
    }
    struct kafka_cursor list = read_vector(hello, skip, 2, status);
    while (*status == KAFKA_OK && kafka_declared_remaining(&list) > 0) {
        size_t type_offset = list.offset;
        *extension = read_vector(&list, 2, 2, status);
        if (*status == KAFKA_OK && kafka_load16(list.data + type_offset) == type) {
            return true;
        }
    }
    return false;
}

const char *kafka_tls_read_version(struct kafka_cursor hello)
{
    static const char *const names[] = {NULL, "1.0", "1.1", "1.2", "1.3"};
    struct kafka_cursor version = hello;
    struct kafka_cursor extension;
    enum kafka_status status = KAFKA_OK;

    (void)read_vector(&hello, VERSION_AND_RANDOM_SIZE, 1, &status); /* session ID */
    /* The cipher suite and the compression method take 3 bytes. TLS 1.3 overrides the version in an extension. */
    if (find_extension(&hello, 3, VERSIONS_EXTENSION, &extension, &status)) {
        version = extension;
    }
    if (status != KAFKA_OK || kafka_need(&version, 2) != KAFKA_OK) {
        return NULL;
    }
    const uint8_t *bytes = version.data + version.offset;
    return bytes[0] == 3 && bytes[1] <= 4 ? names[bytes[1]] : NULL;
}

/* Searches the extensions in the body of a Client Hello. */
static bool find_client_extension(struct kafka_cursor *hello, uint16_t type, struct kafka_cursor *extension,
                                  enum kafka_status *status)
{
    (void)read_vector(hello, VERSION_AND_RANDOM_SIZE, 1, status); /* session ID */
    (void)read_vector(hello, 0, 2, status);                       /* cipher suites */
    (void)read_vector(hello, 0, 1, status);                       /* compression methods */
    return find_extension(hello, 0, type, extension, status);
}

static bool starts_with(const struct kafka_cursor *bytes, const char *prefix)
{
    size_t length = strlen(prefix);

    return kafka_need(bytes, length) == KAFKA_OK && memcmp(bytes->data + bytes->offset, prefix, length) == 0;
}

bool kafka_tls_offers_http(const uint8_t *bytes, size_t size)
{
    const size_t start = KAFKA_TLS_HEADER_SIZE + MESSAGE_HEADER_SIZE;
    bool is_handshake = size >= start && kafka_is_tls_record(bytes, size) && bytes[0] == KAFKA_TLS_HANDSHAKE;

    if (!is_handshake || bytes[KAFKA_TLS_HEADER_SIZE] != KAFKA_TLS_CLIENT_HELLO) {
        return false;
    }
    size_t length = kafka_load32(bytes + KAFKA_TLS_HEADER_SIZE) & 0xffffff;
    struct kafka_cursor hello = {bytes + start, 0, length, MIN(size - start, length)};
    struct kafka_cursor extension;
    enum kafka_status status = KAFKA_OK;
    if (!find_client_extension(&hello, PROTOCOLS_EXTENSION, &extension, &status)) {
        return false;
    }
    struct kafka_cursor list = read_vector(&extension, 0, 2, &status);
    const struct kafka_cursor first = read_vector(&list, 0, 1, &status);
    return starts_with(&first, "h2") || starts_with(&first, "http/");
}

enum kafka_status kafka_tls_read_server_name(struct kafka_cursor hello, char name[KAFKA_TLS_NAME_SIZE])
{
    struct kafka_cursor extension;
    enum kafka_status status = KAFKA_OK;

    if (find_client_extension(&hello, SERVER_NAME_EXTENSION, &extension, &status)) {
        return read_host_name(extension, name);
    }
    name[0] = '\0';
    if (status != KAFKA_OK) {
        return status;
    }
    return kafka_declared_remaining(&hello) > 0 ? KAFKA_BAD_LENGTH : kafka_need(&hello, 0);
}

const char *kafka_tls_alert_name(uint8_t code)
{
    static const char *const names[UINT8_MAX + 1] = {
        [10] = "TLS_UNEXPECTED_MESSAGE",
        [20] = "TLS_BAD_RECORD_MAC",
        [22] = "TLS_RECORD_OVERFLOW",
        [40] = "TLS_HANDSHAKE_FAILURE",
        [42] = "TLS_BAD_CERTIFICATE",
        [43] = "TLS_UNSUPPORTED_CERTIFICATE",
        [44] = "TLS_CERTIFICATE_REVOKED",
        [45] = "TLS_CERTIFICATE_EXPIRED",
        [46] = "TLS_CERTIFICATE_UNKNOWN",
        [47] = "TLS_ILLEGAL_PARAMETER",
        [48] = "TLS_UNKNOWN_CA",
        [49] = "TLS_ACCESS_DENIED",
        [50] = "TLS_DECODE_ERROR",
        [51] = "TLS_DECRYPT_ERROR",
        [70] = "TLS_PROTOCOL_VERSION",
        [71] = "TLS_INSUFFICIENT_SECURITY",
        [80] = "TLS_INTERNAL_ERROR",
        [86] = "TLS_INAPPROPRIATE_FALLBACK",
        [109] = "TLS_MISSING_EXTENSION",
        [110] = "TLS_UNSUPPORTED_EXTENSION",
        [112] = "TLS_UNRECOGNIZED_NAME",
        [113] = "TLS_BAD_CERTIFICATE_STATUS_RESPONSE",
        [115] = "TLS_UNKNOWN_PSK_IDENTITY",
        [116] = "TLS_CERTIFICATE_REQUIRED",
        [120] = "TLS_NO_APPLICATION_PROTOCOL",
    };

    return names[code];
}
