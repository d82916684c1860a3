/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads schemas from files; docs/payloads.md lists the kinds. */
#ifndef KAFKA_PAYLOAD_STORE_FILES_H
#define KAFKA_PAYLOAD_STORE_FILES_H

#include "payload/schemas.h"

/* Reads the store's folder, which may also be a single file. See kafka_schemas_problem() for failures. */
void kafka_store_read_folder(struct kafka_schemas *schemas);

#endif
