/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD fork server for tshark; fork_server.py is the client.
 *
 * A short tshark run spends most of its time registering thousands of dissectors. This library suspends tshark after
 * registration and forks once per requested run. The child re-enters main() with the arguments for that run, and its
 * calls to wtap_init() and epan_init() become no-ops. GLib's random numbers are the same in every run.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include <dlfcn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The hooked functions' signatures vary between Wireshark versions, so forward enough arguments for all of them. */
typedef int any_function(void *, void *, void *, void *, void *, void *);
typedef int main_function(int, char **, char **);
typedef int start_function(main_function *, int, char **, void (*)(void), void (*)(void), void (*)(void), void *);

any_function wtap_init, epan_init, epan_cleanup;
start_function __libc_start_main;

/* Weak symbols: NULL unless LeakSanitizer is loaded. */
void __lsan_disable(void) __attribute__((weak));
void __lsan_enable(void) __attribute__((weak));
/* Weak, so that this library can be built without GLib. */
void g_random_set_seed(unsigned seed) __attribute__((weak));

enum { DESCRIPTORS = 4 };

static main_function *tshark_main;
/* The original argv array. Children overwrite it, because the plugin reads the command line from there. */
static char **arguments;
static int max_arguments;
static bool registered;

/* Runs tshark in the child with the descriptors and arguments from a request. Does not return. */
static void run(const int *descriptors, char *first, const char *end)
{
    int count = 0;

    for (int i = 0; i < DESCRIPTORS; i++) {
        if ((i <= STDERR_FILENO ? dup2(descriptors[i], i) : fchdir(descriptors[i])) < 0)
            _exit(127);
        close(descriptors[i]);
    }
    if (g_random_set_seed != NULL)
        g_random_set_seed(0);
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
 * A request is argv as NUL-terminated strings, with the descriptors of stdin, stdout, stderr and the working directory.
 * The reply is three separate ints: the child's PID, its wait status and its CPU time in microseconds.
 */
static void serve(void)
{
    static char request[1 << 18];
    int descriptors[DESCRIPTORS];
    union {
        struct cmsghdr header;
        char space[CMSG_SPACE(sizeof descriptors)];
    } control;
    struct iovec buffer = {request, sizeof request};
    struct msghdr message = {
        .msg_iov = &buffer, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    int ready = 0;
    ssize_t size;

    if (write(STDIN_FILENO, &ready, sizeof ready) < 0)
        _exit(1);
    while ((size = recvmsg(STDIN_FILENO, &message, 0)) > 0) {
        int status = 0;
        struct rusage usage = {0};
        pid_t child = fork();

        memcpy(descriptors, CMSG_DATA(&control.header), sizeof descriptors);
        if (child == 0)
            run(descriptors, request, request + size);
        for (int i = 0; i < DESCRIPTORS; i++)
            close(descriptors[i]);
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

/* Freeing the dissectors takes 40% of a short run, and only LeakSanitizer needs it. epan_free() closes the capture. */
int epan_cleanup(void *a, void *b, void *c, void *d, void *e, void *f)
{
    return __lsan_enable == NULL ? 0 : ((any_function *)dlsym(RTLD_NEXT, "epan_cleanup"))(a, b, c, d, e, f);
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
