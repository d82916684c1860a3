/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Usage: read_corrupt_segments FILE COPY
 *
 * Exercises the segment reader without the dissector. For every byte of FILE, writes and reads two variants at COPY:
 * one with a bit flipped in that byte, and one truncated there. Sequential and random access must return identical
 * packets. Prints the number of files opened and of packets read.
 */
#include "segment/wiretap.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <wsutil/wslog.h>

#include "segment/reader.h"

struct record {
    wtap_rec rec;
    Buffer buffer;
};

static void record_init(struct record *record)
{
#if KAFKA_WIRETAP_AT_LEAST(4, 6)
    wtap_rec_init(&record->rec, 1500);
#else
    wtap_rec_init(&record->rec);
#endif
    ws_buffer_init(&record->buffer, 1500);
}

static void record_cleanup(struct record *record)
{
    wtap_rec_cleanup(&record->rec);
    ws_buffer_free(&record->buffer);
}

/* Since Wireshark 4.6, the packet buffer is part of wtap_rec instead of a separate argument. */
#if KAFKA_WIRETAP_AT_LEAST(4, 6)
#define BYTES(record)     ws_buffer_start_ptr(&(record)->rec.data)
#define READ_ARGS(record) &(record)->rec
#else
#define BYTES(record)     ws_buffer_start_ptr(&(record)->buffer)
#define READ_ARGS(record) &(record)->rec, &(record)->buffer
#endif

static bool are_equal(struct record *a, struct record *b)
{
    const wtap_packet_header *left = &a->rec.rec_header.packet_header;
    const wtap_packet_header *right = &b->rec.rec_header.packet_header;

    return left->caplen == right->caplen && left->len == right->len && a->rec.presence_flags == b->rec.presence_flags &&
           a->rec.ts.secs == b->rec.ts.secs && memcmp(BYTES(a), BYTES(b), left->caplen) == 0;
}

/* Returns the number of packets in the file, or -1 if it cannot be opened. */
static int count_packets(const char *path)
{
    struct record sequential;
    struct record reread;
    kafka_wtap_int64 offset;
    char *info = NULL;
    int packets = 0;
    int err = 0;
    wtap *file = wtap_open_offline(path, WTAP_TYPE_AUTO, &err, &info, true);

    g_free(info);
    if (file == NULL) {
        return -1;
    }
    record_init(&sequential);
    record_init(&reread);
    while (wtap_read(file, READ_ARGS(&sequential), &err, &info, &offset)) {
        if (!wtap_seek_read(file, offset, READ_ARGS(&reread), &err, &info) || !are_equal(&sequential, &reread)) {
            fprintf(stderr, "%s: the packet at %" PRId64 " differs on random access\n", path, (int64_t)offset);
            exit(1);
        }
        packets++;
        wtap_rec_reset(&sequential.rec);
        wtap_rec_reset(&reread.rec);
    }
    record_cleanup(&sequential);
    record_cleanup(&reread);
    wtap_close(file);
    return packets;
}

/* Avoids g_file_set_contents() and overwriting an existing file, because both can force a slow disk flush. */
static bool write_file(const char *path, const char *data, size_t size)
{
    (void)remove(path);
    FILE *file = fopen(path, "wb");
    bool is_written = file != NULL && fwrite(data, 1, size, file) == size;

    return file != NULL && fclose(file) == 0 && is_written;
}

int main(int argc, char **argv)
{
    char *data;
    gsize size;
    unsigned opened = 0;
    unsigned packets = 0;

    ws_log_set_level(LOG_LEVEL_MESSAGE);
    wtap_init(false);
    kafka_segment_reader_register();
    if (argc != 3 || !g_file_get_contents(argv[1], &data, &size, NULL)) {
        return 2;
    }
    for (size_t i = 0; i < 2 * size; i++) {
        size_t pos = i / 2;
        bool is_truncated = i % 2 != 0;
        char bit = (char)(is_truncated ? 0 : 1 << pos % 8);
        data[pos] = (char)(data[pos] ^ bit);
        if (!write_file(argv[2], data, is_truncated ? pos : size)) {
            return 2;
        }
        data[pos] = (char)(data[pos] ^ bit);
        int count = count_packets(argv[2]);
        opened += count >= 0;
        packets += count > 0 ? (unsigned)count : 0;
    }
    printf("%u %u\n", opened, packets);
    g_free(data);
    wtap_cleanup();
    return 0;
}
