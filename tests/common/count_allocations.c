/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints at exit how many bytes were requested from GLib since the capture file was opened. With
 * WIRESHARK_DEBUG_WMEM_OVERRIDE=simple, that includes each allocation from wmem.
 */
#define _GNU_SOURCE /* for RTLD_NEXT */

#include <dlfcn.h>
#include <glib.h>
#include <stdio.h>

static size_t total;

/* Defines `real` as the library's own definition of a function that this file wraps. */
#define FIND_REAL(name)                                                                                                \
    static __typeof__(&name) real;                                                                                     \
    if (real == NULL) {                                                                                                \
        real = (__typeof__(&name))dlsym(RTLD_NEXT, #name);                                                             \
    }

void *epan_new(void *provider, const void *functions);

void *epan_new(void *provider, const void *functions)
{
    FIND_REAL(epan_new)
    void *session = real(provider, functions);
    total = 0;
    return session;
}

void *g_malloc(gsize size)
{
    FIND_REAL(g_malloc)
    total += size;
    return real(size);
}

void *g_malloc0(gsize size)
{
    FIND_REAL(g_malloc0)
    total += size;
    return real(size);
}

void *g_realloc(void *memory, gsize size)
{
    FIND_REAL(g_realloc)
    total += size;
    return real(memory, size);
}

static __attribute__((destructor)) void print_total(void)
{
    fprintf(stderr, "allocated %zu\n", total);
}
