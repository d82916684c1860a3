/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/process.h"

#include <glib.h>
#include <string.h>

#ifdef _WIN32

#include <fcntl.h>
#include <io.h>
#include <windows.h>

static bool is_qt_loaded(void)
{
    return GetModuleHandleW(L"Qt6Core.dll") != NULL || GetModuleHandleW(L"Qt5Core.dll") != NULL;
}

char **kafka_command_line(void)
{
    return g_win32_get_command_line();
}

/* _isatty() is also true for NUL. */
bool kafka_is_terminal(FILE *file)
{
    DWORD mode;

    return _fileno(file) >= 0 && GetConsoleMode((HANDLE)_get_osfhandle(_fileno(file)), &mode);
}

void kafka_set_binary_mode(FILE *file)
{
    /* The C runtime converts UTF-8 for a console only in text mode. */
    if (_fileno(file) >= 0 && !kafka_is_terminal(file)) {
        fflush(file);
        _setmode(_fileno(file), _O_BINARY);
    }
}

#else

#include <dlfcn.h>
#include <unistd.h>

static bool is_qt_loaded(void)
{
    void *program = dlopen(NULL, RTLD_LAZY);
    bool has_qt = program != NULL && dlsym(program, "qVersion") != NULL;

    if (program != NULL) {
        dlclose(program);
    }
    return has_qt;
}

#if defined __APPLE__

#include <crt_externs.h>

char **kafka_command_line(void)
{
    return g_strdupv(*_NSGetArgv());
}

#elif defined __GLIBC__

static char **arguments;

/* glibc passes the arguments of main() to constructors. This works without /proc. */
static void remember_arguments(int count G_GNUC_UNUSED, char **values, char **environment G_GNUC_UNUSED)
{
    arguments = values;
}

/* With the constructor attribute, link-time optimization may merge constructors and drop their arguments. */
__attribute__((used, section(".init_array"))) static void (*constructor)(int, char **, char **) = remember_arguments;

char **kafka_command_line(void)
{
    return g_strdupv(arguments);
}

#else

char **kafka_command_line(void)
{
    char *text;
    gsize size;

    if (!g_file_get_contents("/proc/self/cmdline", &text, &size, NULL)) {
        return NULL;
    }
    GPtrArray *arguments = g_ptr_array_new();
    for (const char *argument = text; argument < text + size; argument += strlen(argument) + 1) {
        g_ptr_array_add(arguments, g_strdup(argument));
    }
    g_ptr_array_add(arguments, NULL);
    g_free(text);
    return (char **)g_ptr_array_free(arguments, FALSE);
}

#endif

bool kafka_is_terminal(FILE *file)
{
    return isatty(file == stdout ? STDOUT_FILENO : STDERR_FILENO);
}

void kafka_set_binary_mode(FILE *file G_GNUC_UNUSED)
{
}

#endif

bool kafka_has_gui(void)
{
    static int has_qt = -1; /* cached: this is called for each message, and a failed lookup is slow */

    if (has_qt < 0) {
        has_qt = is_qt_loaded();
    }
    return has_qt;
}
