/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "segment/wiretap.h"

#include "segment/reader.h"

#include <stdlib.h>
#include <string.h>

#include <wsutil/exported_pdu_tlvs.h>

#include "segment/source.h"
#include "wire/record/record_set.h"
#include "wire/segment/metadata.h"
#include "wire/segment/pseudo_header.h"

/* Exported PDU tags that start every packet: the dissector name and the end-of-options marker. */
static const uint8_t tags[] = {
    0, EXP_PDU_TAG_DISSECTOR_NAME, 0, 13, 'k', 'a', 'f', 'k', 'a', '.', 's', 'e', 'g', 'm', 'e', 'n', 't',
    0, EXP_PDU_TAG_END_OF_OPT,     0, 0,
};

static int file_type = -1;

/* Chunk metadata that cannot be recovered by rereading the chunk alone. */
struct seek_entry {
    int64_t position;
    int64_t size;
    enum kafka_chunk_kind kind;
    uint32_t index_size;
    size_t index_offset; /* into segment.index_data */
};

/* State of an open file. */
struct segment {
    struct kafka_chunk_reader chunks;
    struct kafka_indexes indexes;
    struct kafka_log_notes notes;
    GArray *seek_table;     /* struct seek_entry, sorted by position */
    GByteArray *index_data; /* encoded index entries of the chunks in seek_table */
    struct kafka_log_source source;
};

/* Read callback for the chunk parser. An error looks like end of file; read_next() then checks file_error(). */
static size_t on_read(void *file, uint8_t *dest, size_t size)
{
    int bytes_read = file_read(dest, (unsigned)size, file);

    return bytes_read > 0 ? (size_t)bytes_read : 0;
}

/* Sets the packet's timestamp to that of the entry, if it has one. */
static void set_timestamp(wtap_rec *rec, const uint8_t *data, size_t size)
{
    struct kafka_cursor cursor = {.data = data, .limit = size, .captured = size};
    struct kafka_record_set_entry entry;
    int64_t time = -1;

    (void)kafka_record_set_next(&cursor, &entry);
    if (entry.kind == KAFKA_ENTRY_BATCH && kafka_batch_has_header(&entry.batch)) {
        time = entry.batch.max_timestamp;
    } else if (entry.kind == KAFKA_ENTRY_LEGACY_RECORD && entry.legacy_record.parts > KAFKA_LEGACY_TIMESTAMP) {
        time = entry.legacy_record.timestamp;
    }
    if (time >= 0) {
        rec->presence_flags |= WTAP_HAS_TS;
        rec->ts.secs = (time_t)(time / 1000);
        rec->ts.nsecs = (int)(time % 1000) * 1000000;
    }
}

/* Returns the declared total size of an entry. Reads its first KAFKA_BATCH_LEADER_EPOCH bytes. */
static int64_t size_of_entry(const uint8_t *bytes)
{
    return (int64_t)kafka_load32(bytes + KAFKA_BATCH_LENGTH) + KAFKA_BATCH_LEADER_EPOCH;
}

/* Sets up the packet and writes its tags and pseudo-header. Returns where the caller must write the chunk data. */
static uint8_t *begin_packet(const struct segment *segment, wtap_rec *rec, Buffer *buffer,
                             const struct kafka_chunk *chunk, const uint8_t *index, size_t index_size)
{
    const struct kafka_pseudo_header header = {
        .kind = chunk->kind,
        .partition = segment->source.partition,
        .position = chunk->position,
        .size = chunk->size,
        .base_offset = segment->indexes.base_offset,
        .topic_length = segment->source.topic_length,
        .topic = segment->source.topic,
        .index_size = index_size,
        .index = index,
    };
    size_t bytes = kafka_chunk_has_bytes(chunk->kind) ? (size_t)chunk->size : 0;

    kafka_wtap_begin_packet(rec, WTAP_ENCAP_WIRESHARK_UPPER_PDU);
    rec->block = wtap_block_create(WTAP_BLOCK_PACKET);
    rec->presence_flags = WTAP_HAS_CAP_LEN | WTAP_HAS_INTERFACE_ID;
    rec->rec_header.packet_header.interface_id = 0;
    ws_buffer_assure_space(buffer, sizeof tags + KAFKA_PSEUDO_HEADER_MAX_SIZE + bytes);
    uint8_t *data = ws_buffer_start_ptr(buffer);
    memcpy(data, tags, sizeof tags);
    size_t header_size = sizeof tags + kafka_pseudo_header_write(&header, data + sizeof tags);
    rec->rec_header.packet_header.caplen = (uint32_t)(header_size + bytes);
    rec->rec_header.packet_header.len = (uint32_t)(header_size + bytes);
    kafka_wtap_end_packet(rec, header_size + bytes);
    return data + header_size;
}

/* Adds the chunk to the seek table if it has index entries or cannot be delimited by its length field. */
static void add_seek_entry(struct segment *segment, const struct kafka_chunk *chunk, const uint8_t *index,
                           size_t index_size)
{
    const struct seek_entry seek_entry = {chunk->position, chunk->size, chunk->kind, (uint32_t)index_size,
                                          segment->index_data->len};

    if (index_size > 0 || chunk->kind != KAFKA_CHUNK_ENTRY || chunk->data == NULL ||
        chunk->size < KAFKA_BATCH_LEADER_EPOCH || size_of_entry(chunk->data) != chunk->size) {
        g_array_append_val(segment->seek_table, seek_entry);
        g_byte_array_append(segment->index_data, index, (unsigned)index_size);
    }
}

static kafka_wtap_bool read_next(struct wtap *wth, wtap_rec *rec KAFKA_WTAP_BUFFER_ARGUMENT, int *err, char **err_info,
                                 kafka_wtap_int64 *data_offset)
{
    struct segment *segment = wth->priv;
    struct kafka_chunk chunk;
    uint8_t index[KAFKA_INDEX_MAX_ENCODED_SIZE + KAFKA_NOTES_MAX_ENCODED_SIZE];

    if (!kafka_chunk_reader_next(&segment->chunks, &chunk)) {
        *err = file_error(wth->fh, err_info);
        return false;
    }
    *data_offset = chunk.position;
    bool is_last = kafka_chunk_reader_at_eof(&segment->chunks);
    size_t index_size = kafka_indexes_encode(&segment->indexes, &chunk, is_last, index);
    index_size += kafka_log_notes_encode(&segment->notes, &segment->indexes, &chunk, is_last, index + index_size);
    uint8_t *dest = begin_packet(segment, rec, KAFKA_WTAP_BUFFER(rec), &chunk, index, index_size);
    if (chunk.data != NULL) {
        memcpy(dest, chunk.data, (size_t)chunk.size);
    }
    if (chunk.kind == KAFKA_CHUNK_ENTRY) {
        set_timestamp(rec, dest, (size_t)chunk.size);
    }
    if (wth->random_fh != NULL) {
        add_seek_entry(segment, &chunk, index, index_size);
    }
    return true;
}

static int compare_positions(const void *position, const void *seek_entry)
{
    int64_t a = *(const int64_t *)position;
    int64_t b = ((const struct seek_entry *)seek_entry)->position;

    return (a > b) - (a < b);
}

/* Rereads a chunk that read_next() returned earlier. */
static kafka_wtap_bool seek_read(struct wtap *wth, kafka_wtap_int64 position, wtap_rec *rec KAFKA_WTAP_BUFFER_ARGUMENT,
                                 int *err, char **err_info)
{
    const struct segment *segment = wth->priv;
    const GArray *table = segment->seek_table;
    struct kafka_chunk chunk = {.kind = KAFKA_CHUNK_ENTRY, .position = position};
    const struct seek_entry *seek_entry =
        table->len > 0 ? bsearch(&chunk.position, table->data, table->len, sizeof *seek_entry, compare_positions)
                       : NULL;
    uint8_t header[KAFKA_BATCH_LEADER_EPOCH];
    size_t header_size = 0;

    if (file_seek(wth->random_fh, position, SEEK_SET, err) == -1) {
        return false;
    }
    if (seek_entry != NULL) {
        chunk.kind = seek_entry->kind;
        chunk.size = seek_entry->size;
    } else {
        header_size = sizeof header;
        if (!wtap_read_bytes(wth->random_fh, header, sizeof header, err, err_info)) {
            return false;
        }
        chunk.size = size_of_entry(header);
        if (chunk.size > (int64_t)KAFKA_CHUNK_MAX_SIZE) {
            *err = WTAP_ERR_BAD_FILE;
            *err_info = g_strdup("kafka: the file has changed since it was opened");
            return false;
        }
    }
    uint8_t *dest = begin_packet(segment, rec, KAFKA_WTAP_BUFFER(rec), &chunk,
                                 seek_entry != NULL ? segment->index_data->data + seek_entry->index_offset : NULL,
                                 seek_entry != NULL ? seek_entry->index_size : 0);
    if (!kafka_chunk_has_bytes(chunk.kind)) {
        return true;
    }
    memcpy(dest, header, header_size);
    if (!wtap_read_bytes(wth->random_fh, dest + header_size, (unsigned)((size_t)chunk.size - header_size), err,
                         err_info)) {
        return false;
    }
    if (chunk.kind == KAFKA_CHUNK_ENTRY) {
        set_timestamp(rec, dest, (size_t)chunk.size);
    }
    return true;
}

/* Frees the state needed only for sequential reading. Random access remains possible. */
static void end_first_pass(struct wtap *wth)
{
    struct segment *segment = wth->priv;

    kafka_chunk_reader_free(&segment->chunks);
    kafka_indexes_free(&segment->indexes);
}

static void close_segment(struct wtap *wth)
{
    struct segment *segment = wth->priv;

    end_first_pass(wth);
    g_array_free(segment->seek_table, TRUE);
    g_byte_array_free(segment->index_data, TRUE);
}

/* Adds the capture interface for the file's packets, named after the partition. */
static void add_interface(struct wtap *wth, const struct kafka_log_source *source)
{
    wtap_block_t block = wtap_block_create(WTAP_BLOCK_IF_ID_AND_INFO);
    wtapng_if_descr_mandatory_t *description = wtap_block_get_mandatory_data(block);

    description->wtap_encap = WTAP_ENCAP_WIRESHARK_UPPER_PDU;
    description->time_units_per_second = 1000;
    description->tsprecision = WTAP_TSPREC_MSEC;
    description->snap_len = 0;
    wtap_block_add_uint8_option(block, OPT_IDB_TSRESOL, 3);
    if (source->partition >= 0) {
        wtap_block_add_string_option_format(block, OPT_IDB_NAME, "%.*s-%d", (int)source->topic_length, source->topic,
                                            source->partition);
    }
    g_array_append_val(wth->interface_data, block);
}

/* The content overrides the path: a directory such as "kafka-1" only looks like a partition. */
static void infer_topic(struct segment *segment)
{
    struct kafka_log_source *source = &segment->source;
    const size_t length = sizeof KAFKA_METADATA_TOPIC - 1;
    bool is_named = source->topic_length == length && memcmp(source->topic, KAFKA_METADATA_TOPIC, length) == 0;

    if (!is_named &&
        (source->base_offset == KAFKA_BASE_OFFSET_SNAPSHOT || kafka_is_metadata_log(&segment->chunks.input))) {
        memcpy(source->topic, KAFKA_METADATA_TOPIC, length + 1);
        source->topic_length = length;
        source->partition = 0;
        segment->notes.is_topic_inferred = true;
    }
}

static wtap_open_return_val open_segment(struct wtap *wth, int *err, char **err_info)
{
    uint8_t header[KAFKA_BATCH_RECORDS];
    int bytes_read = file_read(header, sizeof header, wth->fh);

    if (bytes_read < 0) {
        *err = file_error(wth->fh, err_info);
        return WTAP_OPEN_ERROR;
    }
    bool starts_with_entry = kafka_is_plausible_entry(header, (size_t)bytes_read);
    /* Only wth->fh has been used so far, which is the first member in every version. */
    if (!kafka_wtap_layout_matches(wth)) {
        if (starts_with_entry) {
            ws_warning("kafka: cannot open log segments: unsupported wiretap ABI in this Wireshark build");
        }
        return WTAP_OPEN_NOT_MINE;
    }
    struct segment *segment = g_new0(struct segment, 1);
    kafka_log_source_read(&segment->source, wth->pathname);
    if (!segment->source.has_log_name && !starts_with_entry) {
        g_free(segment);
        return WTAP_OPEN_NOT_MINE;
    }
    if (file_seek(wth->fh, 0, SEEK_SET, err) == -1) {
        g_free(segment);
        return WTAP_OPEN_ERROR;
    }
    kafka_chunk_reader_init(&segment->chunks, on_read, wth->fh);
    /* A file named like a segment is accepted even if it is empty or starts with corrupt data. */
    if (!segment->source.has_log_name && !kafka_chunk_reader_probe_entry(&segment->chunks)) {
        kafka_chunk_reader_free(&segment->chunks);
        g_free(segment);
        return WTAP_OPEN_NOT_MINE;
    }
    if (kafka_chunk_reader_probe_snapshot(&segment->chunks)) {
        segment->source.base_offset = KAFKA_BASE_OFFSET_SNAPSHOT;
    }
    infer_topic(segment);
    kafka_log_source_read_indexes(&segment->source, wth->pathname, &segment->indexes);
    segment->index_data = g_byte_array_new();
    segment->seek_table = g_array_new(FALSE, FALSE, sizeof(struct seek_entry));
    wth->priv = segment;
    wth->file_type_subtype = file_type;
    wth->file_encap = WTAP_ENCAP_WIRESHARK_UPPER_PDU;
    wth->file_tsprec = WTAP_TSPREC_MSEC;
    wth->snapshot_length = 0;
    wth->subtype_read = read_next;
    wth->subtype_seek_read = seek_read;
    wth->subtype_sequential_close = end_first_pass;
    wth->subtype_close = close_segment;
    add_interface(wth, &segment->source);
    return WTAP_OPEN_MINE;
}

void kafka_segment_reader_register(void)
{
    static const struct supported_block_type blocks[] = {
        {WTAP_BLOCK_SECTION, ONE_BLOCK_SUPPORTED, NO_OPTIONS_SUPPORTED},
        {WTAP_BLOCK_IF_ID_AND_INFO, ONE_BLOCK_SUPPORTED, NO_OPTIONS_SUPPORTED},
        {WTAP_BLOCK_PACKET, MULTIPLE_BLOCKS_SUPPORTED, NO_OPTIONS_SUPPORTED},
    };
    static const struct file_type_subtype_info type = {
        .description = "Kafka log segment",
        .name = "kafka-segment",
        .default_file_extension = "log",
        .additional_file_extensions = "checkpoint",
        .num_supported_blocks = G_N_ELEMENTS(blocks),
        .supported_blocks = blocks,
    };
    /*
     * Register after the other magic-number formats but before the heuristic ones, one of which would claim the zeros
     * at the start of a segment. The checksum prevents false positives.
     */
    static struct open_info info = {.name = "Kafka log segment",
                                    .type = OPEN_INFO_MAGIC,
                                    .open_routine = open_segment,
                                    .extensions = "log;checkpoint"};

    if (wtap_name_to_file_type_subtype(type.name) < 0) {
        file_type = wtap_register_file_type_subtype(&type);
        wtap_register_open_info(&info, false);
    }
}
