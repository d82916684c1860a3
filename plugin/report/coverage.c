/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "report/coverage.h"

#include <errno.h>

#include <glib/gstdio.h>

#include "host/preferences.h"
#include "host/tcp_hook.h"

/* A warning reads "[at least] <count> <unit>[s] [to port <port>] was|were <text>". */
static const struct wording {
    const char *unit;
    const char *text;
    enum { EXACT, AT_LEAST, WITH_PORT } form;
    const char *text_with_key_log; /* replaces `text` if a key log is set; may be NULL */
} wordings[KAFKA_OMISSION_KINDS] = {
    [KAFKA_OMITTED_LOST] = {"message",
                            "not read because TCP segments are missing from the capture; capture again with a larger "
                            "buffer (tcpdump -B) or a narrower filter",
                            .form = AT_LEAST},
    [KAFKA_OMITTED_REORDERED] = {"message",
                                 "not reassembled because TCP segments were reordered or retransmitted; use -o "
                                 "tcp.reassemble_out_of_order:TRUE",
                                 .form = AT_LEAST},
    [KAFKA_OMITTED_NO_REASSEMBLY] = {"message",
                                     "read only in part because reassembly is off; enable tcp.desegment_tcp_streams "
                                     "and tls.desegment_ssl_application_data, and disable tcp.check_checksum",
                                     .form = AT_LEAST},
    [KAFKA_OMITTED_BEFORE_OVERLAP] = {"message",
                                      "not read because the overlap between chunks is too short; increase --overlap",
                                      .form = AT_LEAST},
    [KAFKA_OMITTED_ONLY_IN_COPY] = {"message",
                                    "not read because one leg of a translated connection ends early; keep the longer "
                                    "leg with tshark -r FILE -w NEW -Y",
                                    .form = AT_LEAST},
    [KAFKA_OMITTED_INCOMPLETE] = {"message", "incomplete when the connection ended; see -z kafka,unanswered",
                                  .form = EXACT},
    [KAFKA_OMITTED_UNKNOWN] = {"message", "not read because the API or version is unknown; update the plugin",
                               .form = EXACT},
    [KAFKA_OMITTED_UNIDENTIFIED] =
        {"response",
         "not identified because no matching request had been captured; inspect with -Y kafka.request_missing",
         .form = EXACT},
    [KAFKA_OMITTED_UNCHECKED] = {"Kafka message",
                                 "not checked for packet loss because the plugin saw no TCP header; read the original "
                                 "capture, without a Decode As rule for ip.proto 6",
                                 .form = EXACT},
    [KAFKA_OMITTED_TRUNCATED] = {"packet", "truncated by the snapshot length; capture again with tcpdump -s 0",
                                 .form = EXACT},
    [KAFKA_OMITTED_TRUNCATED_UPSTREAM] =
        {"packet", "truncated before the capture; if a traffic mirror did this, raise its MTU or capture on the host",
         .form = EXACT},
    [KAFKA_OMITTED_STALLED] = {"byte",
                               "held back behind a missing TCP segment; use -o tcp.reassemble_out_of_order:FALSE",
                               .form = EXACT},
    [KAFKA_OMITTED_SKIPPED] = {"byte",
                               "skipped because no message was recognized there; check -z expert, and that "
                               "kafka.tcp.ports lists the brokers' ports",
                               .form = EXACT},
    [KAFKA_OMITTED_ONE_WAY] =
        {"connection", "captured in one direction only; capture again with a filter and interface that see both",
         .form = WITH_PORT},
    [KAFKA_OMITTED_OTHER_DISSECTOR] = {"Kafka connection", "not decoded as Kafka", .form = WITH_PORT},
    [KAFKA_OMITTED_TLS_NO_KEYS] =
        {"TLS connection", "not decrypted; if this is Kafka traffic, supply its keys with -o tls.keylog_file:FILE",
         WITH_PORT,
         "not decrypted; if this is Kafka traffic, the key log may lack its keys: start logging before clients "
         "connect"},
    [KAFKA_OMITTED_TLS_NO_HANDSHAKE] =
        {"TLS connection",
         "not decrypted because the capture lacks the handshake; start capturing before the clients connect",
         .form = WITH_PORT},
    [KAFKA_OMITTED_TLS_PARTIAL] =
        {"TLS connection",
         "only partly decrypted; decryption needs every segment in order, TCP reassembly and a complete key log",
         .form = WITH_PORT},
    [KAFKA_OMITTED_TLS_FAILED] = {"TLS connection", "not established; -z kafka,errors lists failed handshakes",
                                  .form = WITH_PORT},
    [KAFKA_OMITTED_TLS_OTHER] =
        {"TLS connection",
         "not decrypted or carried no Kafka messages; decryption needs the handshake and -o tls.keylog_file:FILE",
         WITH_PORT,
         "not decrypted or carried no Kafka messages; decryption needs the handshake and its keys in the key log"},
};

/* Fewer equal batches may be a coincidence, unless there are no others. */
#define MIN_RELAYED_MESSAGES 3

static struct kafka_coverage before_resets;
static unsigned reset_count;

void kafka_coverage_count_reset(void)
{
    kafka_tcp_hook_add_coverage(&before_resets);
    reset_count++;
}

struct kafka_coverage kafka_coverage_counts(enum kafka_extent extent)
{
    struct kafka_coverage coverage = extent == KAFKA_WHOLE_INPUT ? before_resets : (struct kafka_coverage){0};

    kafka_tcp_hook_add_coverage(&coverage);
    if (coverage.messages > 0) {
        coverage.omitted[KAFKA_OMITTED_TLS_FAILED] = (struct kafka_omitted){0};
        coverage.omitted[KAFKA_OMITTED_TLS_OTHER] = (struct kafka_omitted){0};
    } else if (kafka_options().use_builtin) {
        coverage = (struct kafka_coverage){0};
    }
    return coverage;
}

static bool has_key_log(void)
{
    return kafka_tls_key_log() != NULL && *kafka_tls_key_log() != '\0';
}

static bool is_same_route(const struct kafka_endpoint one[2], const struct kafka_endpoint other[2])
{
    return kafka_addresses_equal(&one[0], &other[0]) && kafka_endpoints_equal(&one[1], &other[1]);
}

/* Appends a quoted display filter that removes the short legs. Adjacent ones with the same route share a term. */
static void append_leg_filter(GString *line, const struct kafka_coverage *coverage)
{
    for (unsigned i = 0; i < coverage->short_leg_count; i++) {
        const struct kafka_endpoint *ends = coverage->short_legs[i];
        if (i > 0 && is_same_route(ends, coverage->short_legs[i - 1])) {
            g_string_append_printf(line, ",%u", ends[0].port);
            continue;
        }
        g_string_append(line, i == 0 ? " '!(" : "}) && !(");
        for (size_t side = 0; side < 2; side++) {
            char *text = kafka_format_address(NULL, &ends[side]);
            const char *field = !kafka_addresses_equal(&ends[0], &ends[1]) ? "addr" : side == 0 ? "src" : "dst";
            g_string_append_printf(line, "%s.%s == %s && ", ends[side].length == 4 ? "ip" : "ipv6", field, text);
            wmem_free(NULL, text);
        }
        g_string_append_printf(line, "tcp.port == %u && tcp.port in {%u", ends[1].port, ends[0].port);
    }
    g_string_append(line, "})'");
}

static char *describe(const struct kafka_coverage *coverage, enum kafka_omitted_kind kind)
{
    const struct kafka_omitted *omitted = &coverage->omitted[kind];
    const struct wording *wording = &wordings[kind];
    GString *line = g_string_new(wording->form == AT_LEAST ? "at least " : "");

    g_string_append_printf(line, "%" PRIu64 " %s%s", omitted->count, wording->unit, omitted->count == 1 ? "" : "s");
    if (wording->form == WITH_PORT) {
        g_string_append_printf(line, " to port %u%s", omitted->port, omitted->has_other_ports ? " and others" : "");
    }
    const char *text = wording->text_with_key_log != NULL && has_key_log() ? wording->text_with_key_log : wording->text;
    if (wording->text_with_key_log != NULL && coverage->is_redacted) {
        text = "not decrypted, and overwritten by the redaction; do not share the keys, but redact the original again "
               "with --keylog";
    }
    g_string_append_printf(line, " %s %s", omitted->count == 1 ? "was" : "were", text);
    if (kind == KAFKA_OMITTED_REORDERED &&
        (coverage->omitted[KAFKA_OMITTED_LOST].count > 0 || coverage->omitted[KAFKA_OMITTED_TRUNCATED].count > 0)) {
        g_string_append(line, " and compare, because it drops everything after a missing or truncated segment");
    }
    if (kind == KAFKA_OMITTED_ONLY_IN_COPY) {
        append_leg_filter(line, coverage);
    }
    if (kind == KAFKA_OMITTED_OTHER_DISSECTOR) {
        g_string_append_printf(line, "; use -d tcp.port==%u,kafka", omitted->port);
    }
    return g_string_free(line, FALSE);
}

/* Appends a value to a display filter's set, unless it has it already. */
static void add_to_set(wmem_strbuf_t *set, const char *value, wmem_allocator_t *scope)
{
    const char *all = wmem_strdup_printf(scope, ",%s,", wmem_strbuf_get_str(set));

    if (strstr(all, wmem_strdup_printf(scope, ",%s,", value)) == NULL) {
        wmem_strbuf_append_printf(set, "%s%s", wmem_strbuf_get_len(set) > 0 ? "," : "", value);
    }
}

/* The advice removes the leg from the relay to the brokers. A sidecar's legs differ only in that one is on loopback. */
static char *describe_relay(const struct kafka_relay *relay)
{
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    wmem_strbuf_t *addresses = wmem_strbuf_new(scope, "");
    wmem_strbuf_t *ports = wmem_strbuf_new(scope, "");
    const struct kafka_relay_route *first = relay->routes;
    bool shares_endpoints = false;

    /* Some route is in use, because the relay has messages. */
    while (first->messages == 0) {
        first++;
    }
    const char *field = first->source.length == 4 ? "ip.addr" : "ipv6.addr";
    const char *source = kafka_format_address(scope, &first->source);
    for (const struct kafka_relay_route *route = first; route < relay->routes + G_N_ELEMENTS(relay->routes); route++) {
        if (route->messages == 0 || !kafka_addresses_equal(&route->source, &first->source)) {
            continue;
        }
        shares_endpoints |= route->shares_endpoints;
        add_to_set(addresses, kafka_format_address(scope, &route->broker), scope);
        add_to_set(ports, wmem_strdup_printf(scope, "%u", route->broker.port), scope);
    }
    char *line = g_strdup_printf(
        "counts are doubled because a relay at %s repeats the batches; keep one leg with tshark -r "
        "FILE -w NEW -Y '!(%s)'",
        source,
        shares_endpoints ? "sll.hatype == 772 || frame.interface_name == \"lo\""
                         : wmem_strdup_printf(scope, "%s == %s && %s in {%s} && tcp.port in {%s}", field, source, field,
                                              wmem_strbuf_get_str(addresses), wmem_strbuf_get_str(ports)));
    wmem_destroy_allocator(scope);
    return line;
}

static void add_setup_warnings(GPtrArray *lines, const struct kafka_coverage *coverage)
{
    if (coverage->tunnel_count > 0) {
        GString *line = g_string_new("Kafka traffic in a VXLAN tunnel was not read; use");
        for (unsigned i = 0; i < coverage->tunnel_count; i++) {
            g_string_append_printf(line, " -d udp.port==%u,vxlan", coverage->tunnel_ports[i]);
        }
        g_ptr_array_add(lines, g_string_free(line, FALSE));
    }
    if (coverage->relay.messages >= MIN_RELAYED_MESSAGES ||
        (coverage->relay.messages > 0 && 2 * coverage->relay.messages == coverage->relay.examined)) {
        g_ptr_array_add(lines, describe_relay(&coverage->relay));
    }
    if (coverage->has_copies) {
        g_ptr_array_add(
            lines, g_strdup(KAFKA_NOTE_PREFIX
                            "connections were captured before and after address translation; the copies were omitted"));
    }
}

/* Wireshark silently ignores a key log that it cannot open. */
static void check_key_log(GPtrArray *lines)
{
    const char *path = kafka_tls_key_log();
    const int readable = 4; /* R_OK, which Windows does not define */

    int error = g_access(path, readable) != 0 ? errno : g_file_test(path, G_FILE_TEST_IS_DIR) ? EISDIR : 0;
    if (error != 0) {
        g_ptr_array_add(lines, g_strdup_printf("the TLS key log \"%s\" cannot be read (%s); correct tls.keylog_file",
                                               path, g_strerror(error)));
    }
}

char **kafka_coverage_warnings(enum kafka_extent extent)
{
    const struct kafka_coverage coverage = kafka_coverage_counts(extent);
    GPtrArray *lines = g_ptr_array_new();
    bool has_tls = false;

    if (coverage.messages == 0 && kafka_options().use_builtin) {
        g_ptr_array_add(lines, g_strdup("no Kafka messages were read because the built-in dissector is selected; use "
                                        "-o kafka.use_builtin:FALSE"));
    } else if (coverage.messages == 0 && before_resets.messages == 0 && !coverage.has_kafka &&
               coverage.tunnel_count == 0) {
        bool is_encrypted =
            coverage.omitted[KAFKA_OMITTED_TLS_NO_KEYS].count + coverage.omitted[KAFKA_OMITTED_TLS_NO_HANDSHAKE].count >
            0;
        g_ptr_array_add(
            lines,
            g_strconcat("no Kafka messages were found",
                        is_encrypted ? " outside TLS"
                                     : "; check the capture filter, and that kafka.tcp.ports lists the brokers' ports",
                        NULL));
    }
    add_setup_warnings(lines, &coverage);
    for (enum kafka_omitted_kind kind = 0; kind < KAFKA_OMISSION_KINDS; kind++) {
        if (coverage.omitted[kind].count > 0) {
            g_ptr_array_add(lines, describe(&coverage, kind));
            has_tls = kind >= KAFKA_OMITTED_TLS_NO_KEYS;
        }
    }
    if (has_tls && has_key_log()) {
        check_key_log(lines);
    }
    if (extent == KAFKA_WHOLE_INPUT && reset_count > 0) {
        g_ptr_array_add(lines, g_strdup_printf("tshark reset its state %u time%s; messages that span a reset may be "
                                               "missing or unmatched (omit -M and -b, or raise their values)",
                                               reset_count, reset_count == 1 ? "" : "s"));
    }
    g_ptr_array_add(lines, NULL);
    return (char **)g_ptr_array_free(lines, FALSE);
}

uint64_t kafka_coverage_total(const struct kafka_coverage *coverage, const char *unit)
{
    uint64_t total = 0;

    for (size_t kind = 0; kind < KAFKA_OMISSION_KINDS; kind++) {
        total += strcmp(wordings[kind].unit, unit) == 0 ? coverage->omitted[kind].count : 0;
    }
    return total;
}
