/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the server name from the body of a TLS Client Hello. fuzz_net.c covers its reassembly. */
#include "fuzz.h"

#include <string.h>

#include "wire/tls.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char name[KAFKA_TLS_NAME_SIZE];
    char other[KAFKA_TLS_NAME_SIZE];
    enum kafka_status status = kafka_tls_read_server_name((struct kafka_cursor){data, 0, size, size}, name);

    REQUIRE(status != KAFKA_TRUNCATED);
    REQUIRE(status != KAFKA_OK || name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.")] == '\0');
    /* A prefix gives the same name or none yet, and never shows that there is none. */
    for (size_t captured = 0; captured < size; captured += 1 + size / 64) {
        enum kafka_status early = kafka_tls_read_server_name((struct kafka_cursor){data, 0, size, captured}, other);
        REQUIRE(early == KAFKA_TRUNCATED || early == status);
        REQUIRE(early != KAFKA_OK || (other[0] != '\0' && strcmp(name, other) == 0));
    }
    status = kafka_tls_read_server_name((struct kafka_cursor){data, 0, size + UINT16_MAX, size}, other);
    REQUIRE(status != KAFKA_OK || other[0] != '\0');
    return 0;
}
