/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compiles the unmodified Snappy library so that it needs no C++ runtime. Only the compressor and the std::string
 * interface use the runtime. With an anonymous namespace and an inline snappy_compress(), the compiler discards both.
 */
#include <cstdlib>

#define snappy
#define snappy_compress inline snappy_compress

#include <snappy-c.cc>
#include <snappy-sinksource.cc>
#include <snappy.cc>

/* Virtual destructors refer to this, but the decoder allocates nothing. */
void operator delete(void *) noexcept
{
    std::abort();
}
