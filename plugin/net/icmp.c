/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "net/icmp.h"

#include "wire/cursor.h"

/*
 * The errors of RFC 792, RFC 1122 (section 3.2.2.1), RFC 1812 (section 5.2.7.1) and RFC 4443 (section 3). "Port
 * unreachable" counts as a rejection: a closed TCP port sends an RST, whereas Linux's packet filter rejects with this
 * error by default.
 */
static const struct {
    bool is_v6;
    uint8_t type;
    uint8_t code;
    enum kafka_icmp_kind kind;
    const char *name;
} errors[] = {
    {false, 3, 0, KAFKA_ICMP_UNREACHABLE, "network unreachable"},
    {false, 3, 1, KAFKA_ICMP_UNREACHABLE, "host unreachable"},
    {false, 3, 2, KAFKA_ICMP_REJECTED, "protocol unreachable"},
    {false, 3, 3, KAFKA_ICMP_REJECTED, "port unreachable"},
    {false, 3, 4, KAFKA_ICMP_TOO_BIG, "fragmentation needed"},
    {false, 3, 6, KAFKA_ICMP_UNREACHABLE, "network unknown"},
    {false, 3, 7, KAFKA_ICMP_UNREACHABLE, "host unknown"},
    {false, 3, 9, KAFKA_ICMP_REJECTED, "network prohibited"},
    {false, 3, 10, KAFKA_ICMP_REJECTED, "host prohibited"},
    {false, 3, 13, KAFKA_ICMP_REJECTED, "administratively prohibited"},
    {true, 1, 0, KAFKA_ICMP_UNREACHABLE, "no route to destination"},
    {true, 1, 1, KAFKA_ICMP_REJECTED, "administratively prohibited"},
    {true, 1, 3, KAFKA_ICMP_UNREACHABLE, "address unreachable"},
    {true, 1, 4, KAFKA_ICMP_REJECTED, "port unreachable"},
    {true, 1, 5, KAFKA_ICMP_REJECTED, "source address failed policy"},
    {true, 1, 6, KAFKA_ICMP_REJECTED, "reject route"},
    {true, 2, 0, KAFKA_ICMP_TOO_BIG, "packet too big"},
};

void kafka_icmp_read(struct kafka_icmp *error, const uint8_t *header, bool is_v6)
{
    error->kind = KAFKA_ICMP_OTHER;
    for (size_t i = 0; i < G_N_ELEMENTS(errors); i++) {
        if (errors[i].is_v6 == is_v6 && errors[i].type == header[0] && errors[i].code == header[1]) {
            error->kind = errors[i].kind;
            error->name = errors[i].name;
        }
    }
    error->mtu = 0;
    if (error->kind == KAFKA_ICMP_TOO_BIG) {
        /* Read the next-hop MTU (RFC 1191, section 4). */
        error->mtu = is_v6 ? kafka_load32(header + 4) : kafka_load16(header + 6);
    }
}

char *kafka_icmp_describe(wmem_allocator_t *scope, const struct kafka_icmp *error)
{
    return wmem_strdup_printf(scope, "%s sent ICMP %s%s", kafka_format_address(scope, &error->sender), error->name,
                              error->mtu > 0 ? wmem_strdup_printf(scope, " (MTU %u)", error->mtu) : "");
}
