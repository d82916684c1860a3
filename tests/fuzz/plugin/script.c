/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "script.h"

#include <stdbool.h>
#include <string.h>

#define TCP_FIN         1
#define TCP_SYN         2
#define TCP_HEADER_SIZE 20
#define START_TIME      (INT64_C(1798800000) * G_USEC_PER_SEC)

/* The state of the four connections while a script is read. */
struct network {
    uint8_t mode;
    int64_t time;
    uint32_t next[4][2]; /* sequence numbers, by connection and by whether the broker sends */
};

struct script_index script_index(uint8_t *script, size_t size)
{
    struct script_index index = {.offsets = {sizeof(struct settings)}};

    while (index.count < MAX_SEGMENTS) {
        size_t start = index.offsets[index.count];
        size_t payload = start + sizeof(struct segment);
        if (payload > size) {
            break;
        }
        struct segment *segment = (struct segment *)(script + start);
        segment->length = (uint16_t)MIN(segment->length, MIN(size - payload, MAX_PAYLOAD));
        index.count++;
        index.offsets[index.count] = payload + segment->length;
    }
    return index;
}

static void add_word(GByteArray *bytes, uint32_t word)
{
    uint32_t big_endian = g_htonl(word);

    g_byte_array_append(bytes, (const uint8_t *)&big_endian, sizeof big_endian);
}

static void add_ip_header(GByteArray *bytes, uint8_t mode, const uint32_t hosts[2], uint32_t id, uint32_t length)
{
    if (mode & MODE_IPV6) {
        add_word(bytes, 0x60000000);
        add_word(bytes, length << 16 | 0x0640); /* TCP, 64 hops */
    } else {
        add_word(bytes, 0x45000000 + 20 + length);
        add_word(bytes, id << 16 | 0x4000); /* Don't Fragment */
        add_word(bytes, 0x40060000);        /* 64 hops, TCP */
    }
    for (size_t i = 0; i < 2; i++) {
        if (mode & MODE_IPV6) {
            add_word(bytes, 0xfd000000);
            add_word(bytes, 0);
            add_word(bytes, 0);
        }
        add_word(bytes, hosts[i]);
    }
}

static uint32_t broker_port(uint8_t mode)
{
    if (mode & MODE_DECRYPTED) {
        return DECRYPTED_PORT;
    }
    return mode & MODE_OTHER_PORT ? OTHER_PORT : KAFKA_PORT;
}

static struct packet make_packet(const struct network *network, const struct segment *segment, uint32_t id,
                                 uint32_t sequence)
{
    unsigned connection = segment->bits & SEGMENT_CONNECTION;
    bool from_broker = segment->bits & SEGMENT_FROM_BROKER;
    const uint32_t hosts[] = {0x0a000001 + (connection == 2), 0x0a000101 + (connection == 3)};
    const uint32_t ports[] = {40000 + connection, broker_port(network->mode)};
    const uint32_t route[] = {hosts[from_broker], hosts[!from_broker]};
    unsigned captured = segment->cut != 0 ? MIN(segment->cut - 1U, segment->length) : segment->length;
    GByteArray *bytes = g_byte_array_new();

    add_ip_header(bytes, network->mode, route, id, TCP_HEADER_SIZE + segment->length);
    add_word(bytes, ports[from_broker] << 16 | ports[!from_broker]);
    add_word(bytes, sequence);
    add_word(bytes, network->next[connection][!from_broker] - (uint32_t)segment->ack_lag);
    add_word(bytes, 0x50000000U | segment->tcp_flags << 16 | segment->window << 8);
    add_word(bytes, 0);
    unsigned header_size = bytes->len;
    g_byte_array_append(bytes, (const uint8_t *)(segment + 1), captured);

    /* The copy has no spare capacity, so the sanitizer sees a read past its end. */
    const struct packet packet = {
        .time = network->time,
        .data = g_memdup2(bytes->data, bytes->len),
        .captured = bytes->len,
        .length = header_size + segment->length,
    };
    g_byte_array_unref(bytes);
    return packet;
}

/* Moves the last packet before the previous one. The times stay in place. */
static void swap_last_packets(GArray *packets)
{
    struct packet *first = &g_array_index(packets, struct packet, packets->len - 2);
    const struct packet earlier = first[0];
    const struct packet later = first[1];

    first[0] = later;
    first[0].time = earlier.time;
    first[1] = earlier;
    first[1].time = later.time;
}

static void send_segment(struct network *network, const struct segment *segment, GArray *packets)
{
    bool from_broker = segment->bits & SEGMENT_FROM_BROKER;
    uint32_t *next = &network->next[segment->bits & SEGMENT_CONNECTION][from_broker];
    uint32_t jump_unit = segment->bits & SEGMENT_FAR_JUMP ? 65536 : 1;
    uint32_t sequence = *next + (uint32_t)segment->jump * jump_unit;
    bool has_numbered_flag = segment->tcp_flags & (TCP_SYN | TCP_FIN);
    uint32_t end = sequence + segment->length + has_numbered_flag;
    int64_t delay = (int64_t)(segment->delay & 7) << (segment->delay >> 3);

    network->time += segment->bits & SEGMENT_BACK_IN_TIME ? -delay : delay;
    if (!(segment->bits & SEGMENT_STRAY) && (int32_t)(end - *next) > 0) {
        *next = end;
    }
    if (segment->bits & SEGMENT_DROPPED) {
        return;
    }
    const struct packet packet = make_packet(network, segment, packets->len, sequence);
    g_array_append_val(packets, packet);
    if (segment->bits & SEGMENT_OVERTAKES && packets->len > 1) {
        swap_last_packets(packets);
    }
}

static void free_packet(void *packet)
{
    g_free(((struct packet *)packet)->data);
}

GArray *script_to_packets(uint8_t *script, size_t size)
{
    const struct script_index index = script_index(script, size);
    GArray *packets = g_array_new(false, false, sizeof(struct packet));
    /* Some sequence numbers wrap or change their sign within the first kilobyte. */
    struct network network = {
        .mode = ((const struct settings *)script)->mode,
        .time = START_TIME,
        .next = {{1000, 500000}, {0xffffff00, 7000}, {0x7fffff00, 0xfffffe00}, {90000, 3000000}},
    };

    g_array_set_clear_func(packets, free_packet);
    for (unsigned i = 0; i < index.count; i++) {
        send_segment(&network, (const struct segment *)(script + index.offsets[i]), packets);
    }
    return packets;
}

void write_capture(const char *path, const GArray *packets)
{
    GByteArray *file = g_byte_array_new();

    add_word(file, 0xa1b2c3d4);
    add_word(file, 0x00020004); /* version 2.4 */
    add_word(file, 0);
    add_word(file, 0);
    add_word(file, 65535); /* snapshot length */
    add_word(file, 101);   /* LINKTYPE_RAW */
    for (unsigned i = 0; i < packets->len; i++) {
        const struct packet *packet = &g_array_index(packets, struct packet, i);
        add_word(file, (uint32_t)(packet->time / G_USEC_PER_SEC));
        add_word(file, (uint32_t)(packet->time % G_USEC_PER_SEC));
        add_word(file, packet->captured);
        add_word(file, packet->length);
        g_byte_array_append(file, packet->data, packet->captured);
    }
    if (!g_file_set_contents(path, (const char *)file->data, file->len, NULL)) {
        g_error("cannot write %s", path);
    }
    g_byte_array_unref(file);
}
