/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compiles the functions that the parser of c-ares needs, without the resolver in the same files. The resolver's
 * entry points become static, so the compiler discards them, and the plugin needs no socket library.
 */
#include <ares_private.h>

#define ares_getaddrinfo        static unused_getaddrinfo
#define ares_addrinfo_localhost static unused_addrinfo_localhost
#ifdef _WIN32
#define htons __builtin_bswap16
#endif

#include <ares_addrinfo_localhost.c>
#undef ares_addrinfo_localhost
#include <ares_getaddrinfo.c>

/* Only the code that creates queries calls this. */
ares_bool_t ares_is_onion_domain(const char *name)
{
    return ARES_FALSE;
}
