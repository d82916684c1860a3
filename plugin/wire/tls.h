/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognizes TLS record headers (RFC 8446, section 5.1), and reads the server name and version in the hellos. */
#ifndef KAFKA_WIRE_TLS_H
#define KAFKA_WIRE_TLS_H

#include "wire/cursor.h"

#define KAFKA_TLS_HEADER_SIZE 5
#define KAFKA_TLS_ALERT_SIZE  2
#define KAFKA_TLS_MAX_LENGTH  (16384 + 2048)
#define KAFKA_TLS_NAME_SIZE   256

/* Content types, the first byte of a record. */
enum {
    KAFKA_TLS_CHANGE_CIPHER = 20,
    KAFKA_TLS_ALERT = 21,
    KAFKA_TLS_HANDSHAKE = 22,
    KAFKA_TLS_DATA = 23,
    KAFKA_TLS_HEARTBEAT = 24,
};

/* Types of handshake messages. */
enum { KAFKA_TLS_CLIENT_HELLO = 1, KAFKA_TLS_SERVER_HELLO = 2 };

/* Returns the number of bytes that follow a complete header. */
static inline uint16_t kafka_tls_record_length(const uint8_t *header)
{
    return kafka_load16(header + 3);
}

/* Returns whether the available part of a header is valid. */
static inline bool kafka_may_begin_tls_record(const uint8_t *bytes, size_t length)
{
    if (length == 0 || bytes[0] < KAFKA_TLS_CHANGE_CIPHER || bytes[0] > KAFKA_TLS_HEARTBEAT) {
        return false;
    }
    /* The version ranges from 3.0 (SSL 3) to 3.4 (TLS 1.3). */
    if (length >= 2 && bytes[1] != 3) {
        return false;
    }
    if (length >= 3 && bytes[2] > 4) {
        return false;
    }
    return length < KAFKA_TLS_HEADER_SIZE || kafka_tls_record_length(bytes) <= KAFKA_TLS_MAX_LENGTH;
}

/* Returns whether the bytes start with a complete, valid header. */
static inline bool kafka_is_tls_record(const uint8_t *bytes, size_t length)
{
    return length >= KAFKA_TLS_HEADER_SIZE && kafka_may_begin_tls_record(bytes, length);
}

/* Returns whether a header is that of encrypted data other than an alert or a key update. */
static inline bool kafka_tls_is_data(const uint8_t *header)
{
    /* TLS 1.3 disguises those two as data records. With Java's padding, they have up to this length. */
    const uint16_t max_control_length = 38;

    return header[0] == KAFKA_TLS_DATA && kafka_tls_record_length(header) > max_control_length;
}

/* A record's header and the next four bytes, which hold an alert or the header of a handshake message. */
struct kafka_tls_head {
    uint8_t bytes[KAFKA_TLS_HEADER_SIZE + 4];
    uint8_t size;
};

/* Adds a byte to an incomplete head. Returns false, and empties the head, if it cannot be that of a record. */
static inline bool kafka_tls_head_add(struct kafka_tls_head *head, uint8_t byte)
{
    head->bytes[head->size++] = byte;
    if (!kafka_may_begin_tls_record(head->bytes, head->size)) {
        head->size = 0;
    }
    return head->size > 0;
}

/* Returns the number of bytes from the end of a head, which has at least the header, to the end of its record. */
static inline uint32_t kafka_tls_head_remaining(const struct kafka_tls_head *head)
{
    return KAFKA_TLS_HEADER_SIZE + (uint32_t)kafka_tls_record_length(head->bytes) - head->size;
}

static inline bool kafka_tls_head_is_complete(const struct kafka_tls_head *head)
{
    bool has_header = head->size >= KAFKA_TLS_HEADER_SIZE;

    return head->size == sizeof head->bytes || (has_header && kafka_tls_head_remaining(head) == 0);
}

/* Returns the name of an error alert (RFC 8446, section 6) in the form "TLS_UNKNOWN_CA", or NULL if it has none. */
const char *kafka_tls_alert_name(uint8_t code);

/*
 * Reads the server name (RFC 6066, section 3). `hello` covers the body of a Client Hello. On KAFKA_OK, `name` is in
 * lower case without a trailing dot, or empty if the complete hello has none. Returns KAFKA_TRUNCATED if more bytes are
 * needed, and another error if the hello is malformed or the name is not a host name.
 */
enum kafka_status kafka_tls_read_server_name(struct kafka_cursor hello, char name[KAFKA_TLS_NAME_SIZE]);

/*
 * Returns whether the bytes start with a Client Hello record that offers HTTP as its first application protocol (RFC
 * 7301). Kafka has no such identifier. Returns false if the bytes end before that extension.
 */
bool kafka_tls_offers_http(const uint8_t *bytes, size_t size);

/* Returns "1.0" to "1.3" for the body of a Server Hello (RFC 8446, section 4.1.3), or NULL if it does not show that. */
const char *kafka_tls_read_version(struct kafka_cursor hello);

#endif
