/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): for dladdr() */

#include "host/process.h"

#include <glib.h>
#include <stdlib.h>
#include <string.h>

#ifdef _WIN32

#include <fcntl.h>
#include <io.h>
#include <windows.h>

#define PSAPI_VERSION 2 /* in kernel32.dll */
#include <psapi.h>

static bool is_qt_loaded(void)
{
    return GetModuleHandleW(L"Qt6Core.dll") != NULL || GetModuleHandleW(L"Qt5Core.dll") != NULL;
}

void *kafka_find_symbol(const char *name)
{
    HMODULE modules[1024];
    DWORD size = 0;
    FARPROC symbol = NULL;

    (void)EnumProcessModules(GetCurrentProcess(), modules, sizeof modules, &size);
    for (size_t i = 0; symbol == NULL && i < MIN(size, sizeof modules) / sizeof modules[0]; i++) {
        symbol = GetProcAddress(modules[i], name);
    }
    return (void *)symbol;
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

void kafka_make_new_files_private(void)
{
}

static bool stay_loaded(const void *address)
{
    HMODULE module;

    return GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_PIN | GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS, address, &module);
}

/* A DLL's exit handlers run inside ExitProcess(), which must not be called again. */
static void terminate(int status)
{
    TerminateProcess(GetCurrentProcess(), (UINT)status);
}

#else

#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>

void *kafka_find_symbol(const char *name)
{
    void *program = dlopen(NULL, RTLD_LAZY);
    void *symbol = program != NULL ? dlsym(program, name) : NULL;

    if (program != NULL) {
        dlclose(program);
    }
    return symbol;
}

static bool is_qt_loaded(void)
{
    return kafka_find_symbol("qVersion") != NULL;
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

void kafka_make_new_files_private(void)
{
    const mode_t others = S_IRWXG | S_IRWXO;

    umask(umask(others) | others);
}

static bool stay_loaded(const void *address)
{
    Dl_info info;

    return dladdr(address, &info) != 0 && dlopen(info.dli_fname, RTLD_LAZY | RTLD_NODELETE) != NULL;
}

static void terminate(int status)
{
    _exit(status);
}

#endif

static int exit_status;

static void replace_exit_status(void)
{
    (void)fflush(NULL);
    terminate(exit_status);
}

/* tshark unloads its plugins before it deletes the temporary file of a live capture, which holds credentials. */
void kafka_set_exit_status(int status)
{
    exit_status = status;
    if (!stay_loaded(&exit_status) || atexit(replace_exit_status) != 0) {
        exit(status);
    }
}

bool kafka_has_gui(void)
{
    static int has_qt = -1; /* cached: this is called for each message, and a failed lookup is slow */

    if (has_qt < 0) {
        has_qt = is_qt_loaded();
    }
    return has_qt;
}
