/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The function through which gui_stub.c presents its capture file to the plugin and to other shims. */
#ifndef KAFKA_TESTS_COMMON_GUI_STUB_H
#define KAFKA_TESTS_COMMON_GUI_STUB_H

#if __has_include(<epan/cfile.h>)
#include <epan/cfile.h>
#else
#include <cfile.h>
#endif

/* Returns the result of extract(file, context). The file is always the same struct. */
void *plugin_if_get_capture_file(void *(*extract)(capture_file *file, void *context), void *context);

#endif
