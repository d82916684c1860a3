/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD fork server for tshark; fork_server.py is the client.
 *
 * A short tshark run spends most of its time registering thousands of dissectors. This library suspends tshark after
 * registration and forks once per requested run. The child re-enters main() with the arguments for that run, and its
 * calls to wtap_init() and epan_init() become no-ops.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* The hooked functions' signatures vary between Wireshark versions, so forward enough arguments for all of them. */
typedef int any_function(void *, void *, void *, void *, void *, void *);
typedef int main_function(int, char **, char **);
typedef int start_function(main_function *, int, char **, void (*)(void), void (*)(void), void (*)(void), void *);

any_function wtap_init, epan_init;
start_function __libc_start_main;

/* Weak symbols: NULL unless LeakSanitizer is loaded. */
void __lsan_disable(void) __attribute__((weak));
void __lsan_enable(void) __attribute__((weak));

static main_function *tshark_main;
/* The original argv array. Children overwrite it, because the plugin reads the command line from there. */
static char **arguments;
static int max_arguments;
static bool registered;

static void open_as(int descriptor, const char *path, int flags)
{
    int file = open(path, flags);

    if (file < 0 || dup2(file, descriptor) < 0)
        _exit(127);
    close(file);
}

/* Runs tshark in the child with the output files and arguments from a request. Does not return. */
static void run(char *request, const char *end)
{
    char *stderr_path = request + strlen(request) + 1;
    char *first = stderr_path + strlen(stderr_path) + 1;
    int count = 0;

    open_as(STDIN_FILENO, "/dev/null", O_RDONLY);
    open_as(STDOUT_FILENO, request, O_WRONLY | O_TRUNC);
    open_as(STDERR_FILENO, stderr_path, O_WRONLY | O_TRUNC);
    for (char *arg = first; arg < end; arg += strlen(arg) + 1) {
        if (count == max_arguments)
            _exit(127);
        arguments[count++] = arg;
    }
    arguments[count] = NULL;
    exit(tshark_main(count, arguments, environ));
}

/*
 * Serves requests on the socket passed as stdin, after sending 0 to signal readiness. Does not return.
 *
 * A request is a sequence of NUL-terminated strings: stdout path, stderr path, then argv. The reply is three separate
 * ints: the child's PID, its wait status and its CPU time in microseconds.
 */
static void serve(void)
{
    static char request[1 << 18];
    int ready = 0;
    ssize_t size;

    if (write(STDIN_FILENO, &ready, sizeof ready) < 0)
        _exit(1);
    while ((size = read(STDIN_FILENO, request, sizeof request)) > 0) {
        int status = 0;
        struct rusage usage = {0};
        pid_t child = fork();

        if (child == 0)
            run(request, request + size);
        if (write(STDIN_FILENO, &child, sizeof child) < 0 || wait4(child, &status, 0, &usage) < 0 ||
            write(STDIN_FILENO, &status, sizeof status) < 0)
            break;
        int cpu_us = (int)((usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 + usage.ru_utime.tv_usec +
                           usage.ru_stime.tv_usec);
        if (write(STDIN_FILENO, &cpu_us, sizeof cpu_us) < 0)
            break;
    }
    _exit(0);
}

int wtap_init(void *a, void *b, void *c, void *d, void *e, void *f)
{
    return registered ? 0 : ((any_function *)dlsym(RTLD_NEXT, "wtap_init"))(a, b, c, d, e, f);
}

int epan_init(void *a, void *b, void *c, void *d, void *e, void *f)
{
    if (!registered) {
        if (__lsan_enable != NULL)
            __lsan_enable();
        registered = ((any_function *)dlsym(RTLD_NEXT, "epan_init"))(a, b, c, d, e, f) & 1;
        if (registered)
            serve();
    }
    return registered;
}

/* Skips the OUI and enterprise number databases, which Wireshark 4.0 reloads for every capture. */
FILE *fopen(const char *path, const char *mode)
{
    const char *name = strrchr(path, '/');
    bool skip = registered && name != NULL && (strcmp(name, "/manuf") == 0 || strcmp(name, "/enterprises.tsv") == 0);

    return ((FILE * (*)(const char *, const char *)) dlsym(RTLD_NEXT, "fopen"))(skip ? "/dev/null" : path, mode);
}

int __libc_start_main(main_function *main, int argc, char **argv, void (*init)(void), void (*fini)(void),
                      void (*loader_fini)(void), void *stack_end)
{
    tshark_main = main;
    arguments = argv;
    max_arguments = argc;
    /* Allocations made before registration leak when a child re-enters main(), so hide them from LeakSanitizer. */
    if (__lsan_disable != NULL)
        __lsan_disable();
    return ((start_function *)dlsym(RTLD_NEXT, "__libc_start_main"))(main, argc, argv, init, fini, loader_fini,
                                                                     stack_end);
}
