/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Early packages of Wireshark 4.2 lack this header, although their cfile.h needs it through dfilter.h. The compiler
 * prefers the real one, which is next to dfilter.h. The plugin does not use the type.
 */
#ifndef KAFKA_FALLBACK_DFILTER_LOC_H
#define KAFKA_FALLBACK_DFILTER_LOC_H

#include <stddef.h>

typedef struct {
    long start;
    size_t length;
} df_loc_t;

#endif
