/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Usage: load CERTIFICATE LIBRARY... Loads each library, calls its handshake() if it has one, and unloads it. */
#include <dlfcn.h>
#include <stddef.h>

int main(int argc, char **argv)
{
    for (int i = 2; i < argc; i++) {
        void *library = dlopen(argv[i], RTLD_LAZY | RTLD_LOCAL);
        if (library == NULL) {
            return 2;
        }
        int (*handshake)(const char *) = (int (*)(const char *))dlsym(library, "handshake");
        if (handshake != NULL && handshake(argv[1]) != 0) {
            return 1;
        }
        dlclose(library);
    }
    return 0;
}
