/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Callbacks of memory scopes. This is not in compat.h, because the layers that do not depend on epan need it too. */
#ifndef KAFKA_CONTAINERS_SCOPE_H
#define KAFKA_CONTAINERS_SCOPE_H

#include <stdbool.h>

#include <ws_version.h>
#include <wsutil/wmem/wmem.h>

/* The return type of a callback for wmem_register_callback(). */
#if WIRESHARK_VERSION_MAJOR > 4 || WIRESHARK_VERSION_MINOR >= 2
typedef bool kafka_wmem_result;
#else
typedef gboolean kafka_wmem_result;
#endif

#endif
