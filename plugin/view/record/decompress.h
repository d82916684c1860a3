/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decompresses records for the tree. */
#ifndef KAFKA_VIEW_RECORD_DECOMPRESS_H
#define KAFKA_VIEW_RECORD_DECOMPRESS_H

#include "view/record/context.h"

/*
 * Decompresses `size` bytes at `offset` in the view and adds the uncompressed size and ratio to its tree. Pass
 * is_truncated if the capture lacks the end of the input. Always fills in `result`, which has no error if the
 * input is truncated at a block boundary. Errors become expert infos on `item`.
 *
 * Returns the output, possibly incomplete, or NULL if there is none or a limit was exceeded. The PDU's tvb owns the
 * result; pass it to kafka_add_data_source() before adding items on it.
 */
tvbuff_t *kafka_decompress_records(const struct kafka_records_view *view, proto_item *item, enum kafka_codec codec,
                                   size_t offset, size_t size, bool is_truncated,
                                   struct kafka_decompress_result *result);

/* Registers decompressed data as a data source (a tab in the bytes pane) named after the current entry. */
void kafka_add_data_source(const struct kafka_records_view *view, tvbuff_t *decompressed);

/* Adds the compressed `size` over the `captured` bytes at `offset`. Returns the item, or NULL if it is not wanted. */
proto_item *kafka_add_compressed_size(const struct kafka_records_view *view, size_t offset, size_t captured,
                                      size_t size);

#endif
