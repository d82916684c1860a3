/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An import statement of a Protobuf schema. */
#ifndef KAFKA_WIRE_PAYLOAD_PROTOBUF_IMPORT_H
#define KAFKA_WIRE_PAYLOAD_PROTOBUF_IMPORT_H

struct kafka_protobuf_import {
    const char *path; /* as written, and therefore untrusted */
    unsigned source;  /* index of the source that has the import */
};

#endif
