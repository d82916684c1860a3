/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/item/expert.h"
#include "view/packet.h"
#include "host/preferences.h"
#include "view/record/context.h"
#include "host/work_counts.h"
#include "view/record/decompress.h"

proto_item *kafka_add_compressed_size(const struct kafka_records_view *view, size_t offset, size_t captured,
                                      size_t size)
{
    if (view->tree == NULL || !kafka_is_wanted(view->show, hf_kafka_compressed_size)) {
        return NULL;
    }
    proto_item *item = proto_tree_add_uint(view->tree, hf_kafka_compressed_size, view->tvb, (int)offset, (int)captured,
                                           (uint32_t)size);
    proto_item_set_generated(item);
    return item;
}

/* Adds the uncompressed size and the compression ratio as zero-length items. */
static void add_sizes(const struct kafka_records_view *view, size_t offset, size_t compressed, size_t decompressed)
{
    if (view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_uncompressed_size)) {
        proto_item_set_generated(proto_tree_add_uint(view->tree, hf_kafka_uncompressed_size, view->tvb, (int)offset, 0,
                                                     (uint32_t)decompressed));
    }
    if (decompressed > 0 && view->tree != NULL && kafka_is_wanted(view->show, hf_kafka_compression_reduction)) {
        proto_item_set_generated(proto_tree_add_float(view->tree, hf_kafka_compression_reduction, view->tvb,
                                                      (int)offset, 0, (float)compressed / (float)decompressed));
    }
}

/* Returns whether the error is a limitation of the decoder rather than corrupt data. Any output is then discarded. */
static bool is_decoder_limitation(enum kafka_decompress_error error)
{
    return error == KAFKA_DECOMPRESS_UNKNOWN_CODEC || error == KAFKA_DECOMPRESS_LIMIT ||
           error == KAFKA_DECOMPRESS_WINDOW || error == KAFKA_DECOMPRESS_MEMORY;
}

/* Reports that the output would exceed the `limit` bytes that the preferences leave for it. */
static void report_limit(packet_info *pinfo, proto_item *item, size_t limit)
{
    if (limit > 0) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress_limit,
                                "Not decompressed: exceeds the %zu bytes available under the preferences "
                                "kafka.max_decompressed_batch and kafka.max_decompressed_packet",
                                limit);
    } else {
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress_limit,
                                "Not decompressed: the limit set by the preferences kafka.max_decompressed_batch "
                                "and kafka.max_decompressed_packet is exhausted");
    }
}

static void report_corruption(packet_info *pinfo, proto_item *item, enum kafka_codec codec,
                              const struct kafka_decompress_result *result)
{
    const char *detail = "";

    if (result->detail != NULL) {
        detail = wmem_strdup_printf(pinfo->pool, " (%s)", result->detail);
    }
    kafka_expert_add_format(pinfo, item, &ei_kafka_decompress, "%s at byte %zu of the %s data%s",
                            kafka_decompress_error_text(result->error), result->error_offset, kafka_codec_name(codec),
                            detail);
}

/*
 * Adds expert infos for the error and the notes of a decompression. `limit` is the output limit that applied, and
 * `is_truncated` means that the capture lacks the end of the compressed data.
 */
static void report_result(const struct kafka_records_view *view, proto_item *item, enum kafka_codec codec,
                          const struct kafka_decompress_result *result, size_t limit, bool is_truncated)
{
    packet_info *pinfo = view->show->pinfo;
    /* Truncation is reported elsewhere, and truncated input can cause any data error. */
    bool is_ignored = is_truncated && !is_decoder_limitation(result->error);

    switch (is_ignored ? KAFKA_DECOMPRESS_NONE : result->error) {
    case KAFKA_DECOMPRESS_NONE:
        break;
    case KAFKA_DECOMPRESS_TRUNCATED:
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress, "%s, at byte %zu of the %s data",
                                kafka_decompress_error_text(result->error), result->error_offset,
                                kafka_codec_name(codec));
        break;
    case KAFKA_DECOMPRESS_UNKNOWN_CODEC:
        kafka_expert_add_format(pinfo, item, &ei_kafka_unknown_codec, "Unknown codec %d: records not decompressed",
                                (int)codec);
        break;
    case KAFKA_DECOMPRESS_LIMIT:
        report_limit(pinfo, item, limit);
        break;
    case KAFKA_DECOMPRESS_WINDOW:
    case KAFKA_DECOMPRESS_MEMORY:
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress_limit, "Not decompressed: %s",
                                kafka_decompress_error_text(result->error));
        break;
    default:
        report_corruption(pinfo, item, codec, result);
        break;
    }
    if ((result->notes & KAFKA_DECOMPRESS_NOTE_LZ4_OLD_CHECKSUM) != 0) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress_note,
                                "The lz4 frame header checksum covers the wrong bytes, as in clients before 0.10");
    }
    if ((result->notes & KAFKA_DECOMPRESS_NOTE_XERIAL_SWAPPED) != 0) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress_note,
                                "The version fields of the snappy stream are little-endian");
    }
    if ((result->notes & KAFKA_DECOMPRESS_NOTE_TRAILING_BYTES) != 0) {
        kafka_expert_add_format(pinfo, item, &ei_kafka_decompress_note, "Trailing bytes after the %s data",
                                kafka_codec_name(codec));
    }
}

tvbuff_t *kafka_decompress_records(const struct kafka_records_view *view, proto_item *item, enum kafka_codec codec,
                                   size_t offset, size_t size, bool is_truncated,
                                   struct kafka_decompress_result *result)
{
    const struct kafka_options options = kafka_options();
    size_t limit = kafka_parser_output_limit(&options, &view->budget->read);
    struct kafka_buffer buffer = {0};

    kafka_work.decompressions++;
    (void)kafka_parser_decompress(&options, &view->budget->read, codec, view->data + offset, size, &buffer, result);
    report_result(view, item, codec, result, limit, is_truncated);
    if (is_decoder_limitation(result->error) || buffer.size == 0) {
        kafka_buffer_free(&buffer);
        return NULL;
    }
    /* The uncompressed size of truncated input is unknown. For corrupt input, show the size that was recovered. */
    if (!is_truncated && result->error != KAFKA_DECOMPRESS_TRUNCATED) {
        add_sizes(view, offset, size, buffer.size);
    }
    tvbuff_t *tvb = tvb_new_child_real_data(view->show->tvb, buffer.data, (unsigned)buffer.size, (int)buffer.size);
    tvb_set_free_cb(tvb, free);
    return tvb;
}

void kafka_add_data_source(const struct kafka_records_view *view, tvbuff_t *decompressed)
{
    kafka_frame_add_source(view->show->pinfo, decompressed,
                           view->wants.visible
                               ? wmem_strdup_printf(view->show->pinfo->pool, "%s, decompressed", kafka_entry_text(view))
                               : "Decompressed records");
}
