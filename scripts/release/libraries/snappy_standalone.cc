/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compiles the unmodified Snappy library so that it needs no C++ runtime. The C interface uses only the two operators
 * below. With an anonymous namespace, the compiler discards the C++ interface, which needs more.
 */
#include <cstdlib>

#define snappy

#include <snappy-c.cc>
#include <snappy-sinksource.cc>
#include <snappy.cc>

/* Allocates the compressor's working memory, which is less than 256 KiB. Aborts on failure, as g_malloc() does. */
void *operator new(std::size_t size)
{
    void *memory = std::malloc(size);

    if (!memory) {
        std::abort();
    }
    return memory;
}

void operator delete(void *memory) noexcept
{
    std::free(memory);
}
