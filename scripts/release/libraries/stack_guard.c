/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A random canary for -fstack-protector on Windows, where the C library has none and zig's is a constant. */
#define _CRT_RAND_S
#include <stdint.h>
#include <stdlib.h>

uint64_t __stack_chk_guard;

__attribute__((constructor, no_stack_protector)) static void randomize_guard(void)
{
    unsigned high = 0;
    unsigned low = 0;

    rand_s(&high);
    rand_s(&low);
    __stack_chk_guard = (uint64_t)high << 32 | low;
}
