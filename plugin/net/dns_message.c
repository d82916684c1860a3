/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Expose fd_set, which ares.h needs and strict C17 hides. */
#define _DEFAULT_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
/* Suppress deprecation warnings, because the newer functions need c-ares 1.22, which Debian 12 lacks. */
#define CARES_NO_DEPRECATED

#include "net/dns_message.h"

#include <string.h>
#ifndef _WIN32
#include <netdb.h>
#endif

#include <ares.h>
#include <glib.h>

#include "wire/cursor.h"

#define HEADER_SIZE 12

enum { FLAG_RESPONSE = 0x8000, OPCODE_MASK = 0x7800, FLAG_TRUNCATED = 0x200, FLAG_RECURSE = 0x100, RCODE_MASK = 0xf };
enum { TYPE_A = 1, TYPE_AAAA = 28, CLASS_INTERNET = 1 };

bool kafka_dns_read_question(const uint8_t *bytes, size_t size, struct kafka_dns_question *question)
{
    char *name = NULL;
    long name_size = 0;

    size = MIN(size, KAFKA_DNS_MAX_SIZE);
    if (size <= HEADER_SIZE || (kafka_load16(bytes + 2) & (OPCODE_MASK | FLAG_RECURSE)) != FLAG_RECURSE ||
        kafka_load16(bytes + 4) != 1 ||
        ares_expand_name(bytes + HEADER_SIZE, bytes, (int)size, &name, &name_size) != ARES_SUCCESS) {
        return false;
    }
    size_t length = g_strlcpy(question->name, name, sizeof question->name);
    size_t end = HEADER_SIZE + (size_t)name_size;
    ares_free_string(name);
    /* Reject a compression pointer. It is invalid in the first name, but c-ares 1.18 follows one forward. */
    if (length >= sizeof question->name || end + 4 > size || bytes[end - 1] != 0) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        question->name[i] = g_ascii_tolower(question->name[i]);
    }
    uint16_t type = kafka_load16(bytes + end);
    question->id = kafka_load16(bytes);
    question->is_response = (kafka_load16(bytes + 2) & FLAG_RESPONSE) != 0;
    question->is_ipv6 = type == TYPE_AAAA;
    return (type == TYPE_A || type == TYPE_AAAA) && kafka_load16(bytes + end + 2) == CLASS_INTERNET;
}

struct kafka_dns_answer kafka_dns_read_answer(const uint8_t *bytes, size_t size, bool is_ipv6)
{
    static const enum kafka_dns_result by_rcode[RCODE_MASK + 1] = {
        [0] = KAFKA_DNS_NODATA, [2] = KAFKA_DNS_SERVFAIL, [3] = KAFKA_DNS_NXDOMAIN, [5] = KAFKA_DNS_REFUSED};
    struct ares_addrttl ipv4[KAFKA_DNS_MAX_ADDRESSES];
    struct ares_addr6ttl ipv6[KAFKA_DNS_MAX_ADDRESSES];
    struct kafka_dns_answer answer = {0};
    /* The header has the flags at byte 2, the answer count at 6, and the counts of the later sections at 8 and 10. */
    uint16_t flags = kafka_load16(bytes + 2);
    int length = (int)MIN(size, KAFKA_DNS_MAX_SIZE);
    int count = KAFKA_DNS_MAX_ADDRESSES;
    uint8_t copy[KAFKA_DNS_MAX_SIZE];
    struct hostent *host = NULL;

    /* Clear the counts of the sections after the answers. They may be truncated, which c-ares 1.34 rejects. */
    memcpy(copy, bytes, (size_t)length);
    memset(copy + 8, 0, 4);
    int status = is_ipv6 ? ares_parse_aaaa_reply(copy, length, &host, ipv6, &count)
                         : ares_parse_a_reply(copy, length, &host, ipv4, &count);
    unsigned aliases = host != NULL ? g_strv_length(host->h_aliases) : 0;
    ares_free_hostent(host);

    /*
     * Accept an answer without addresses only if all its records are CNAMEs, because c-ares 1.18 skips an address with
     * an unexpected name or length.
     */
    bool is_readable = (status == ARES_SUCCESS && count > 0) || kafka_load16(bytes + 6) == aliases;
    if (!is_readable || (flags & FLAG_TRUNCATED) != 0) {
        return answer;
    }
    answer.count = status == ARES_SUCCESS && (flags & RCODE_MASK) == 0 ? (unsigned)count : 0;
    answer.result = answer.count > 0 ? KAFKA_DNS_ADDRESS : by_rcode[flags & RCODE_MASK];
    for (unsigned i = 0; i < answer.count; i++) {
        if (is_ipv6) {
            memcpy(answer.addresses[i], &ipv6[i].ip6addr, 16);
        } else {
            memcpy(answer.addresses[i], &ipv4[i].ipaddr, 4);
        }
    }
    return answer;
}
