/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD shim that appends the type (ett index) of every new subtree, as a binary int, to the file named by
 * $SUBTREE_TYPES. The type matters because Wireshark expands all subtrees of one type together, but no tshark output
 * format exposes it.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

typedef void *add_function(void *, int);

add_function proto_item_add_subtree;

void *proto_item_add_subtree(void *item, int type)
{
    static int file = -1;
    add_function *original = (add_function *)dlsym(RTLD_NEXT, "proto_item_add_subtree");

    if (file < 0) {
        file = open(getenv("SUBTREE_TYPES"), O_WRONLY | O_CREAT | O_APPEND, 0644);
    }
    if (write(file, &type, sizeof type) != (ssize_t)sizeof type) {
        abort();
    }
    return original(item, type);
}
