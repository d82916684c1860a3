/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Workaround for ISA-L 2.30, which returns without clearing the upper halves of the vector registers. While they are
 * dirty, recent Intel CPUs pay a penalty at each transition between SSE code (Debian's binaries) and AVX code (libc's
 * memcpy). Without this workaround, all of Wireshark took a sixth longer after the first checksum.
 */
#ifndef KAFKA_WIRE_CODEC_VECTOR_STATE_H
#define KAFKA_WIRE_CODEC_VECTOR_STATE_H

#if defined __x86_64__

#include <cpuid.h>
#include <immintrin.h>
#include <stdbool.h>

/* __builtin_cpu_supports() needs a runtime library that not every toolchain has. */
__attribute__((target("xsave"))) static inline bool kafka_has_avx(void)
{
    const unsigned features = bit_AVX | bit_OSXSAVE;
    const unsigned saved_registers = 6; /* XCR0: the operating system saves XMM and YMM */
    unsigned unused;
    unsigned ecx;

    return __get_cpuid(1, &unused, &unused, &ecx, &unused) && (ecx & features) == features &&
           (_xgetbv(0) & saved_registers) == saved_registers;
}

__attribute__((target("avx"))) static inline void kafka_clear_upper_halves(void)
{
    _mm256_zeroupper();
}

/* Call after using any ISA-L function. */
static inline void kafka_reset_vector_state(void)
{
    static _Atomic int has_avx = -1; /* cached because CPUID is slow */

    if (has_avx < 0) {
        has_avx = kafka_has_avx();
    }
    if (has_avx) {
        kafka_clear_upper_halves();
    }
}

#else

static inline void kafka_reset_vector_state(void)
{
}

#endif

#endif
