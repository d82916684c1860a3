/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Generated items: values that are computed or derived from other messages rather than read from the wire. */
#ifndef KAFKA_VIEW_GENERATED_H
#define KAFKA_VIEW_GENERATED_H

#include "view/show.h"

/* Add a generated field to `tree` if it is wanted. `offset` and `length` (may be 0) select the bytes to highlight. */
void kafka_generate_uint(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                         uint32_t value);
void kafka_generate_int64(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                          int64_t value);
void kafka_generate_string(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                           const char *value);
void kafka_generate_time(struct kafka_show *show, proto_tree *tree, int hf, size_t offset, size_t length,
                         const nstime_t *value);

#endif
