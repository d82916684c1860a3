/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading the TLS server name from the segments of a Client Hello. */
#include "fixture.h"

#include "builder.h"
#include "net/tls.h"
#include "net/track/track.h"

enum { BODY_OFFSET = 9, EXTENSIONS_OFFSET = 50 };

/* Appends a record whose server name, unless it is NULL, follows a key share of `share_size` bytes. */
static void put_hello(struct builder *out, const char *name, int share_size)
{
    static const uint8_t zeros[2000];
    int length = name != NULL ? (int)strlen(name) : 0;
    int extensions = 4 + share_size + (name != NULL ? 9 + length : 0) + 6;

    put_text(out, "\x16\3\1");
    put16(out, 47 + extensions);
    put32(out, 0x01000000 + 43 + extensions);
    put_bytes(out, zeros, 35);
    put_bytes(out, "\0\2\x13\1\1\0", 6);
    put16(out, extensions);
    put16(out, 51);
    put16(out, share_size);
    put_bytes(out, zeros, (size_t)share_size);
    if (name != NULL) {
        put32(out, length + 5);
        put16(out, length + 3);
        put_big_endian(out, (uint64_t)length, 3);
        put_text(out, name);
    }
    put_bytes(out, "\0\x15\0\2\0\0", 6);
}

static struct kafka_tcp *open_tcp(struct kafka_tcp_connections *all)
{
    static uint16_t port;
    const struct kafka_endpoint client = {{10, 0, 0, 1}, 4, ++port};
    const struct kafka_endpoint server = {{10, 0, 0, 2}, 4, 9092};
    const struct kafka_tcp_segment syn = {{.frame = 1}, client, server, UINT32_MAX, .flags = KAFKA_TCP_SYN};
    const struct kafka_tcp_segment reply = {{.frame = 2}, server, client, .flags = KAFKA_TCP_SYN | KAFKA_TCP_ACK};

    (void)kafka_tcp_track(all, &syn);
    return kafka_tcp_track(all, &reply)->tcp;
}

/* Sends the bytes from `start` to `end`, of which the last `missing` are not captured. */
static void send_part(const struct kafka_tcp *tcp, const struct builder *stream, size_t start, size_t end,
                      size_t missing)
{
    const struct kafka_tcp_segment segment = {
        .at.frame = tcp->client->last.frame + 2,
        .source = tcp->flows[0].sender,
        .destination = tcp->flows[1].sender,
        .sequence = (uint32_t)start,
        .length = (uint32_t)(end - start),
        .captured = (uint32_t)(end - start - missing),
        .payload = stream->data + start,
    };

    kafka_tls_track(kafka_tcp_track(tcp->all, &segment), &segment);
}

static const struct kafka_tcp *greet(struct kafka_tcp_connections *all, const char *name, size_t missing)
{
    const struct kafka_tcp *tcp = open_tcp(all);
    struct builder stream = {.size = 0};

    put_hello(&stream, name, 32);
    send_part(tcp, &stream, 0, stream.size, missing);
    assert_int_equal(all->tls.held_size, 0);
    return tcp;
}

static void test_names(void **state)
{
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);
    const char *too_long = wmem_strdup_printf(*state, "%0256d", 0);
    const char *invalid[] = {"", ".", "a..", "a b", "a\n", "\xc3\xa4", too_long};
    const char *name = greet(all, "B-1_a.Example.", 0)->server_name;

    assert_string_equal(name, "b-1_a.example");
    assert_ptr_equal(greet(all, name, 0)->server_name, name);
    assert_string_equal(greet(all, too_long + 1, 0)->server_name, too_long + 1);
    assert_true(greet(all, NULL, 0)->lacks_server_name);
    for (size_t i = 0; i < G_N_ELEMENTS(invalid); i++) {
        const struct kafka_tcp *tcp = greet(all, invalid[i], 0);
        assert_true(tcp->server_name == NULL && !tcp->lacks_server_name);
    }
}

static void test_truncated(void **state)
{
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);

    for (size_t missing = 1; missing < 94; missing++) {
        assert_int_equal(greet(all, "one", missing)->server_name != NULL, missing <= 6);
        assert_false(greet(all, NULL, missing)->lacks_server_name);
    }
}

static void test_segments_in_any_order(void **state)
{
    static const char *const preambles[] = {"", "PROXY UNKNOWN\r\n", "CONNECT one:9092 HTTP/1.1\r\n\r\n"};
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);

    for (size_t i = 0; i < 2 * G_N_ELEMENTS(preambles); i++) {
        struct builder stream = {.size = 0};
        put_text(&stream, preambles[i / 2]);
        size_t hello = stream.size;
        size_t start = preambles[i / 2][0] == 'C' ? hello : 0;
        put_hello(&stream, "one", 1600);
        for (size_t split = hello; split < stream.size; split++) {
            const struct kafka_tcp *tcp = open_tcp(all);
            const size_t bounds[] = {start, split, stream.size};
            send_part(tcp, &stream, 0, start, 0);
            send_part(tcp, &stream, bounds[i % 2], bounds[i % 2 + 1], 0);
            send_part(tcp, &stream, bounds[i % 2], bounds[i % 2 + 1], 0); /* a retransmission */
            send_part(tcp, &stream, bounds[1 - i % 2], bounds[2 - i % 2], 0);
            assert_non_null(tcp->server_name);
            assert_string_equal(tcp->server_name, "one");
            assert_int_equal(tcp->has_proxy_header, i / 2 == 1);
            assert_int_equal(all->tls.held_size, 0);
        }
    }
}

static void test_length_of_extensions(void **state G_GNUC_UNUSED)
{
    struct builder stream = {.size = 0};
    char name[KAFKA_TLS_NAME_SIZE];

    put_hello(&stream, NULL, 0);
    struct kafka_cursor body = {stream.data, BODY_OFFSET, stream.size, stream.size};
    for (unsigned length = 0; length < 20; length++) {
        set_big_endian(&stream, EXTENSIONS_OFFSET, length, 2);
        assert_int_equal(kafka_tls_read_server_name(body, name) == KAFKA_OK, length == 10);
    }
    body.limit = EXTENSIONS_OFFSET;
    assert_int_equal(kafka_tls_read_server_name(body, name), KAFKA_OK);
    assert_string_equal(name, "");
}

static void test_incomplete_hellos_are_bounded(void **state)
{
    struct kafka_tcp_connections *all = kafka_tcp_connections_new(*state);
    struct builder stream = {.size = 0};

    put_hello(&stream, "one", 2000);
    for (int i = 0; i < 5000; i++) {
        send_part(open_tcp(all), &stream, 0, 2000, 0);
    }
    assert_true(all->tls.held_size > 0 && all->tls.held_size <= 8 << 20);
    send_part(open_tcp(all), &stream, 0, stream.size, 0);
    assert_string_equal(all->newest->server_name, "one");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CAPTURE_TEST(test_names),
        CAPTURE_TEST(test_truncated),
        CAPTURE_TEST(test_segments_in_any_order),
        CAPTURE_TEST(test_length_of_extensions),
        CAPTURE_TEST(test_incomplete_hellos_are_bounded),
    };

    wmem_init(); /* Seeds the hash tables. Otherwise, all connections land in one bucket. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
