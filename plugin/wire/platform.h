/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * File access for all layers. Paths are in GLib's file name encoding, which is UTF-8 on Windows. There, GLib's wrappers
 * are avoided: GStatBuf depends on the compiler, and a FILE belongs to the C runtime that opened it.
 */
#ifndef KAFKA_WIRE_PLATFORM_H
#define KAFKA_WIRE_PLATFORM_H

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>

#include <glib.h>

/* Like fopen(). */
static inline FILE *kafka_file_open(const char *path, const char *mode)
{
#ifdef _WIN32
    wchar_t *wide_path = g_utf8_to_utf16(path, -1, NULL, NULL, NULL);
    wchar_t *wide_mode = g_utf8_to_utf16(mode, -1, NULL, NULL, NULL);
    FILE *file = wide_path != NULL ? _wfopen(wide_path, wide_mode) : NULL;
    int error = wide_path != NULL ? errno : EINVAL;

    g_free(wide_mode);
    g_free(wide_path);
    errno = error;
    return file;
#else
    return fopen(path, mode);
#endif
}

/* Returns the size in bytes, or -1 unless `path` is a regular file. Opening a FIFO or a device could block. */
static inline int64_t kafka_file_size(const char *path)
{
#ifdef _WIN32
    struct _stat64 status;
    wchar_t *wide_path = g_utf8_to_utf16(path, -1, NULL, NULL, NULL);
    int result = wide_path != NULL ? _wstat64(wide_path, &status) : -1;

    g_free(wide_path);
#else
    struct stat status;
    int result = stat(path, &status);
#endif
    return result == 0 && S_ISREG(status.st_mode) ? status.st_size : -1;
}

#endif
