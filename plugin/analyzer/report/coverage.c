/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/report/coverage.h"

#include <errno.h>

#include <glib/gstdio.h>

#include "host/preferences.h"
#include "host/tcp_hook.h"
#include "history/connection.h"
#include "model/clusters.h"
#include "model/usage.h"
#include "analyzer/report/names.h"

#define COPY_COMMAND "tshark -r FILE -w NEW -Y '{filter}'"

static const struct {
    const char *noun;
    const char *unit;
    bool has_port;
} gaps[] = {
    [KAFKA_GAP_UNREAD_MESSAGES] = {"message", "messages", false},
    [KAFKA_GAP_UNIDENTIFIED_RESPONSES] = {"response", "messages", false},
    [KAFKA_GAP_UNCHECKED_MESSAGES] = {"Kafka message", "messages", false},
    [KAFKA_GAP_TRUNCATED_PACKETS] = {"packet", "packets", false},
    [KAFKA_GAP_UNREAD_BYTES] = {"byte", "bytes", false},
    [KAFKA_GAP_ONE_WAY_CONNECTIONS] = {"connection", "connections", true},
    [KAFKA_GAP_UNREAD_CONNECTIONS] = {"Kafka connection", "connections", true},
    [KAFKA_GAP_TLS_CONNECTIONS] = {"TLS connection", "connections", true},
    [KAFKA_UNFINISHED_MESSAGES] = {"message", "messages", false},
    [KAFKA_INVALID_BYTES] = {"byte", "bytes", false},
};

/* Each problem continues the sentence "3 messages were" or "1 connection to port 9092 was". */
static const struct {
    enum kafka_gap_class gap;
    struct kafka_warning warning;
} omissions[KAFKA_OMISSION_KINDS] = {
    [KAFKA_OMITTED_LOST] = {KAFKA_GAP_UNREAD_MESSAGES,
                            {.kind = "missing-segments",
                             "not read because TCP segments are missing from the capture",
                             "capture again with a larger buffer (tcpdump -B) or a narrower filter",
                             .is_minimum = true}},
    [KAFKA_OMITTED_REORDERED] = {KAFKA_GAP_UNREAD_MESSAGES,
                                 {.kind = "reordered-segments",
                                  "not reassembled because TCP segments were reordered or retransmitted",
                                  "use {option}",
                                  .option = "-o tcp.reassemble_out_of_order:TRUE",
                                  .is_minimum = true}},
    [KAFKA_OMITTED_BUFFER_LIMIT] = {KAFKA_GAP_UNREAD_MESSAGES,
                                    {.kind = "reassembly-limit",
                                     "not read because a reassembly limit was reached",
                                     "raise kafka.max_reassembly_size, or sort a merged capture with reordercap",
                                     .is_minimum = true}},
    [KAFKA_OMITTED_NO_REASSEMBLY] =
        {KAFKA_GAP_UNREAD_MESSAGES,
         {.kind = "reassembly-off",
          "read only in part because reassembly is off",
          "enable tcp.desegment_tcp_streams and tls.desegment_ssl_application_data, and disable tcp.check_checksum",
          .option = "-o tcp.desegment_tcp_streams:TRUE -o tls.desegment_ssl_application_data:TRUE -o "
                    "tcp.check_checksum:FALSE",
          .is_minimum = true}},
    [KAFKA_OMITTED_BEFORE_OVERLAP] = {KAFKA_GAP_UNREAD_MESSAGES,
                                      {.kind = "short-overlap",
                                       "not read because the overlap between chunks is too short",
                                       "increase --overlap",
                                       .is_minimum = true}},
    [KAFKA_OMITTED_ONLY_IN_COPY] = {KAFKA_GAP_UNREAD_MESSAGES,
                                    {.kind = "short-leg",
                                     "not read because one leg of a translated connection ends early",
                                     "keep the longer leg with " COPY_COMMAND,
                                     .is_minimum = true}},
    [KAFKA_OMITTED_INCOMPLETE] = {KAFKA_UNFINISHED_MESSAGES,
                                  {.kind = "incomplete-messages",
                                   "incomplete when the connection ended",
                                   "see {option}",
                                   .option = "-z kafka,unanswered"}},
    [KAFKA_OMITTED_UNKNOWN] = {KAFKA_GAP_UNREAD_MESSAGES,
                               {.kind = "unknown-api",
                                "not read because the API or version is unknown",
                                "update the plugin, unless it is a vendor's API (usually key 10000 or higher)"}},
    [KAFKA_OMITTED_UNIDENTIFIED] = {KAFKA_GAP_UNIDENTIFIED_RESPONSES,
                                    {.kind = "unidentified-responses",
                                     "not identified because no matching request had been captured",
                                     "inspect with {option}",
                                     .option = "-Y kafka.request_missing"}},
    [KAFKA_OMITTED_EARLY] = {KAFKA_GAP_UNIDENTIFIED_RESPONSES,
                             {.kind = "early-responses",
                              "captured before the request and not analyzed",
                              "capture on the client or the broker"}},
    [KAFKA_OMITTED_UNCHECKED] = {KAFKA_GAP_UNCHECKED_MESSAGES,
                                 {.kind = "no-tcp-header",
                                  "not checked for packet loss because the plugin saw no TCP header",
                                  "read the original capture, without a Decode As rule for ip.proto 6"}},
    [KAFKA_OMITTED_TRUNCATED] = {KAFKA_GAP_TRUNCATED_PACKETS,
                                 {.kind = "snapshot-length",
                                  "truncated by the snapshot length",
                                  "capture again with tcpdump -s 0"}},
    [KAFKA_OMITTED_TRUNCATED_UPSTREAM] = {KAFKA_GAP_TRUNCATED_PACKETS,
                                          {.kind = "truncated-upstream",
                                           "truncated before the capture",
                                           "if a traffic mirror did this, raise its MTU or capture on the host"}},
    [KAFKA_OMITTED_STALLED] = {KAFKA_GAP_UNREAD_BYTES,
                               {.kind = "stalled-reassembly",
                                "held back behind a missing TCP segment",
                                "use {option}",
                                .option = "-o tcp.reassemble_out_of_order:FALSE"}},
    [KAFKA_OMITTED_SKIPPED] = {KAFKA_GAP_UNREAD_BYTES,
                               {.kind = "unrecognized-bytes",
                                "skipped because no message was recognized there",
                                "check {option}, and that kafka.tcp.ports lists the brokers' ports",
                                .option = "-z expert"}},
    [KAFKA_OMITTED_INVALID] = {KAFKA_INVALID_BYTES,
                               {.kind = "invalid-bytes",
                                "skipped because of a protocol violation",
                                "see {option}",
                                .option = "-z kafka,findings"}},
    [KAFKA_OMITTED_ONE_WAY] = {KAFKA_GAP_ONE_WAY_CONNECTIONS,
                               {.kind = "one-direction",
                                "captured in one direction only",
                                "capture again with a filter and interface that see both"}},
    [KAFKA_OMITTED_OTHER_DISSECTOR] = {KAFKA_GAP_UNREAD_CONNECTIONS,
                                       {.kind = "other-dissector", "not decoded as Kafka", "use {option}"}},
    [KAFKA_OMITTED_TLS_NO_KEYS] = {KAFKA_GAP_TLS_CONNECTIONS,
                                   {.kind = "tls-no-keys",
                                    "not decrypted",
                                    "if this is Kafka, capture it with kafka-pcap record, or supply keys with {option}",
                                    .option = "-o tls.keylog_file:FILE"}},
    [KAFKA_OMITTED_TLS_PARTIAL] = {KAFKA_GAP_TLS_CONNECTIONS,
                                   {.kind = "tls-partial",
                                    "only partly decrypted",
                                    "decryption needs every segment, TCP reassembly and a complete key log"}},
    [KAFKA_OMITTED_TLS_FAILED] =
        {KAFKA_GAP_TLS_CONNECTIONS,
         {.kind = "tls-failed", "not established", "{option} lists failed handshakes", .option = "-z kafka,errors"}},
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
    } else if (kafka_options().use_builtin) {
        coverage = (struct kafka_coverage){0};
    } else {
        /* Any TLS connection may be the missing traffic. A broker's port is the best one to name. */
        struct kafka_omitted *encrypted = &coverage.omitted[KAFKA_OMITTED_TLS_NO_KEYS];
        if (encrypted->count > 0) {
            coverage.unread_tls.port = encrypted->port;
        }
        *encrypted = coverage.unread_tls;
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

/* Returns the field for the address of one end of a leg. The direction matters only if both ends have the same one. */
static const char *address_field(const struct kafka_endpoint *ends, size_t side)
{
    if (!kafka_addresses_equal(&ends[0], &ends[1])) {
        return "addr";
    }
    return side == 0 ? "src" : "dst";
}

/*
 * Returns a display filter that removes the connections that ended before their copies (the same traffic, captured
 * again across address translation). Adjacent ones with the same route share a term.
 */
static const char *leg_filter(wmem_allocator_t *scope, const struct kafka_coverage *coverage)
{
    wmem_strbuf_t *filter = wmem_strbuf_new(scope, "");

    for (unsigned i = 0; i < coverage->short_leg_count; i++) {
        const struct kafka_endpoint *ends = coverage->short_legs[i];
        if (i > 0 && is_same_route(ends, coverage->short_legs[i - 1])) {
            wmem_strbuf_append_printf(filter, ",%u", ends[0].port);
            continue;
        }
        wmem_strbuf_append(filter, i == 0 ? "!(" : "}) && !(");
        for (size_t side = 0; side < 2; side++) {
            const char *protocol = ends[side].length == 4 ? "ip" : "ipv6";
            wmem_strbuf_append_printf(filter, "%s.%s == %s && ", protocol, address_field(ends, side),
                                      kafka_format_address(scope, &ends[side]));
        }
        wmem_strbuf_append_printf(filter, "tcp.port == %u && tcp.port in {%u", ends[1].port, ends[0].port);
    }
    wmem_strbuf_append(filter, "})");
    return wmem_strbuf_get_str(filter);
}

static bool is_empty(const struct kafka_coverage *coverage)
{
    return coverage->messages + before_resets.messages == 0 && !coverage->has_kafka && coverage->tunnel_count == 0;
}

bool kafka_has_missing_bytes(const struct kafka_coverage *coverage)
{
    return coverage->omitted[KAFKA_OMITTED_LOST].count > 0 || coverage->omitted[KAFKA_OMITTED_ONE_WAY].count > 0 ||
           kafka_coverage_total(coverage, KAFKA_GAP_TRUNCATED_PACKETS) > 0;
}

/* Returns the warning of a kind, with the remedy that suits this capture. */
static struct kafka_warning select_warning(wmem_allocator_t *scope, const struct kafka_coverage *coverage,
                                           enum kafka_omitted_kind kind)
{
    const struct kafka_omitted *omitted = coverage->omitted;
    struct kafka_warning warning = omissions[kind].warning;
    bool needs_keys = kind == KAFKA_OMITTED_TLS_NO_KEYS;

    if (needs_keys && coverage->is_redacted) {
        warning = (struct kafka_warning){.kind = "tls-redacted",
                                         "not decrypted, and overwritten by the redaction",
                                         "do not share the keys, but redact the original again with --keylog"};
    } else if (needs_keys && !coverage->has_broker_tls && !has_key_log()) {
        warning.option = wmem_strdup_printf(scope, "-o kafka.tcp.ports:%u", omitted[kind].port);
        warning.remedy = "if this is Kafka, add {option} to measure it without keys";
    } else if (needs_keys && coverage->missing_handshakes == omitted[kind].count) {
        warning.option = NULL;
        warning.problem = "not decrypted because the capture lacks the handshake";
        warning.remedy = "capture and log keys before the clients connect, as kafka-pcap record does";
    } else if (needs_keys && has_key_log()) {
        warning.option = NULL;
        if (coverage->messages == 0) {
            warning.problem = "not decrypted or carried no Kafka messages";
        }
        warning.remedy = "if this is Kafka, the key log may lack its keys: capture and log before the clients connect";
    } else if (kind == KAFKA_OMITTED_REORDERED &&
               omitted[KAFKA_OMITTED_LOST].count + omitted[KAFKA_OMITTED_TRUNCATED].count > 0) {
        warning.kind = "reordered-with-gaps";
        warning.remedy = "use {option} and compare, because it drops everything after a missing or truncated segment";
    } else if (kind == KAFKA_OMITTED_UNIDENTIFIED && !kafka_has_missing_bytes(coverage)) {
        warning.problem = "not identified because no request matches";
        warning.option = "-z expert";
    } else if (kind == KAFKA_OMITTED_EARLY && coverage->is_unsorted) {
        warning.remedy = "sort the capture by time with reordercap";
    } else if (kind == KAFKA_OMITTED_UNCHECKED && coverage->has_exported_pdus) {
        warning.problem = "not checked for packet loss because exported PDUs have no TCP header";
        warning.remedy = "read the original capture";
    } else if (kind == KAFKA_OMITTED_ONLY_IN_COPY) {
        warning.filter = leg_filter(scope, coverage);
    } else if (kind == KAFKA_OMITTED_OTHER_DISSECTOR) {
        warning.option = wmem_strdup_printf(scope, "-d tcp.port==%u,kafka", omitted[kind].port);
    }
    if (needs_keys && is_empty(coverage) && !coverage->is_redacted) {
        warning.kind = "only-tls";
    }
    return warning;
}

static void warn_about_omission(struct kafka_warnings *warnings, wmem_allocator_t *scope,
                                const struct kafka_coverage *coverage, enum kafka_omitted_kind kind)
{
    const struct kafka_omitted *omitted = &coverage->omitted[kind];
    struct kafka_warning warning = select_warning(scope, coverage, kind);
    enum kafka_gap_class gap = omissions[kind].gap;
    const char *place = "";

    if (gaps[gap].has_port) {
        warning.port = omitted->port;
        place = omitted->has_other_ports ? " to port {port} and others" : " to port {port}";
    }
    warning.count = omitted->count;
    warning.unit = gaps[gap].unit;
    warning.problem =
        wmem_strdup_printf(scope, "{count} %s{|s}%s {was|were} %s", gaps[gap].noun, place, warning.problem);
    kafka_warnings_add(warnings, &warning);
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
static void warn_about_relay(struct kafka_warnings *warnings, wmem_allocator_t *scope, const struct kafka_relay *relay)
{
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
    const char *filter = shares_endpoints
                             ? "dns || !(sll.hatype == 772 || frame.interface_name == \"lo\")"
                             : wmem_strdup_printf(scope, "!(%s == %s && %s in {%s} && tcp.port in {%s})", field, source,
                                                  field, wmem_strbuf_get_str(addresses), wmem_strbuf_get_str(ports));
    KAFKA_WARN(warnings, "relay",
               wmem_strdup_printf(scope, "counts are doubled because a relay at %s repeats the batches", source),
               "keep one leg with " COPY_COMMAND, .filter = filter);
}

#define MAX_CLUSTERS      8
#define MAX_FILTER_LENGTH 8000

static void check_topic(void *key _U_, void *topic, void *is_shared)
{
    *(bool *)is_shared |= kafka_topic_is_shared(topic, KAFKA_USE_OFFSETS);
}

static void check_group(void *key _U_, void *group, void *is_shared)
{
    *(bool *)is_shared |= kafka_group_is_shared(group);
}

/* Returns the cluster ID of a connection, or NULL. */
static const char *cluster_of(const struct kafka_history *history, const struct kafka_tcp *tcp)
{
    const struct kafka_broker_peer peer = kafka_peer_of(kafka_tcp_peer(tcp->client));
    const struct kafka_identity *sender = tcp->connection != NULL ? tcp->connection->identity : NULL;

    return kafka_cluster_id(kafka_usage_cluster(history->model, &peer, sender != NULL ? sender->client : NULL));
}

static void add_endpoint(wmem_allocator_t *scope, wmem_strbuf_t *filter, wmem_map_t *added,
                         const struct kafka_endpoint *at)
{
    if (at->length > 0 && wmem_map_insert(added, at, added) == NULL) {
        const char *ip = at->length == 4 ? "ip" : "ipv6";
        const char *text = kafka_format_address(scope, at);
        wmem_strbuf_append_printf(filter, " || (%s.src==%s && tcp.srcport==%u) || (%s.dst==%s && tcp.dstport==%u)", ip,
                                  text, at->port, ip, text, at->port);
    }
}

/* Selects a listener as a whole. If `listeners` has it in several clusters, selects the clients' endpoints instead. */
static void warn_about_cluster(struct kafka_warnings *warnings, wmem_allocator_t *scope, wmem_map_t *listeners,
                               const char *cluster)
{
    const struct kafka_history *history = kafka_table_history();
    wmem_strbuf_t *filter = wmem_strbuf_new(scope, "!tcp");
    wmem_map_t *added = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    bool is_usable = true;

    for (const struct kafka_tcp *tcp = history->tcp->newest; tcp != NULL && is_usable; tcp = tcp->previous) {
        const struct kafka_endpoint *server = tcp->client != NULL ? &kafka_tcp_peer(tcp->client)->sender : NULL;
        if (server == NULL) {
            continue;
        }
        const char *owner = kafka_cluster_id(wmem_map_lookup(listeners, server));
        if (owner == cluster) {
            add_endpoint(scope, filter, added, server);
            add_endpoint(scope, filter, added, &tcp->translated);
        } else if (cluster_of(history, tcp) == cluster) {
            add_endpoint(scope, filter, added, &tcp->client->sender);
        }
        /* The filter would drop a connection that may be the cluster's, and that did more than ask for versions. */
        bool is_unassigned = owner == NULL && cluster_of(history, tcp) == NULL && tcp->messages > 2;
        is_usable = !is_unassigned && wmem_strbuf_get_len(filter) <= MAX_FILTER_LENGTH;
    }
    KAFKA_WARN(warnings, "several-clusters",
               "results are incomplete, because this cluster shares topics or groups with another",
               is_usable ? "extract it with " COPY_COMMAND : "capture one cluster at a time", .detail = cluster,
               .filter = is_usable ? wmem_strbuf_get_str(filter) : NULL);
}

/* If clusters share a topic or group, adds a warning for each, with a filter for its packets. */
static void warn_about_clusters(struct kafka_warnings *warnings, wmem_allocator_t *scope)
{
    const struct kafka_history *history = kafka_table_history();
    wmem_map_t *listeners = wmem_map_new(scope, kafka_endpoint_hash, kafka_endpoints_equal);
    GSList *clusters = NULL;
    bool is_shared = false;

    if (history == NULL) {
        return;
    }
    kafka_topics_for_each(history->model->topics, check_topic, &is_shared);
    if (history->model->groups != NULL) {
        wmem_map_foreach(history->model->groups, check_group, &is_shared);
    }
    for (const struct kafka_tcp *tcp = history->tcp->newest; tcp != NULL && is_shared; tcp = tcp->previous) {
        const char *cluster = tcp->client != NULL ? cluster_of(history, tcp) : NULL;
        if (cluster == NULL) {
            continue;
        }
        const struct kafka_endpoint *server = &kafka_tcp_peer(tcp->client)->sender;
        wmem_map_insert(listeners, server, (void *)kafka_clusters_join(wmem_map_lookup(listeners, server), cluster));
        if (g_slist_find(clusters, cluster) == NULL && g_slist_length(clusters) < MAX_CLUSTERS) {
            clusters = g_slist_prepend(clusters, (void *)cluster);
        }
    }
    for (; clusters != NULL; clusters = g_slist_delete_link(clusters, clusters)) {
        warn_about_cluster(warnings, scope, listeners, clusters->data);
    }
}

static void warn_about_setup(struct kafka_warnings *warnings, wmem_allocator_t *scope,
                             const struct kafka_coverage *coverage)
{
    wmem_strbuf_t *option = wmem_strbuf_new(scope, "");

    for (unsigned i = 0; i < coverage->tunnel_count; i++) {
        wmem_strbuf_append_printf(option, "%s-d udp.port==%u,vxlan", i > 0 ? " " : "", coverage->tunnel_ports[i]);
    }
    KAFKA_WARN(warnings, "unread-tunnel", "Kafka traffic in a VXLAN tunnel was not read", "use {option}",
               .option = wmem_strbuf_get_str(option), .count = coverage->tunnel_count, .unit = "tunnels",
               .port = coverage->tunnel_ports[0]);
    if (coverage->relay.messages >= MIN_RELAYED_MESSAGES ||
        (coverage->relay.messages > 0 && 2 * coverage->relay.messages == coverage->relay.examined)) {
        warn_about_relay(warnings, scope, &coverage->relay);
    }
    if (coverage->has_proxy_headers) {
        KAFKA_NOTE(warnings, "proxy-header", "clients behind a load balancer are shown with its address",
                   "see their PROXY headers with {option}", .option = "-Y \"kafka.proxy_header or proxy\"");
    }
    if (coverage->has_copies) {
        KAFKA_NOTE(warnings, "address-translation",
                   "connections were captured before and after address translation; the copies were omitted");
    }
}

/* Wireshark silently ignores a key log that it cannot open. */
static void check_key_log(struct kafka_warnings *warnings, wmem_allocator_t *scope)
{
    const char *path = kafka_tls_key_log();
    const int readable = 4; /* R_OK, which Windows does not define */
    int error = 0;

    if (g_access(path, readable) != 0) {
        error = errno;
    } else if (g_file_test(path, G_FILE_TEST_IS_DIR)) {
        error = EISDIR;
    }
    if (error != 0) {
        KAFKA_WARN(warnings, "unreadable-key-log", "the TLS key log cannot be read", "correct tls.keylog_file",
                   .detail = wmem_strdup_printf(scope, "\"%s\" (%s)", path, g_strerror(error)));
    }
}

static void warn_about_absence(struct kafka_warnings *warnings, const struct kafka_coverage *coverage)
{
    bool has_tls = coverage->unread_tls.count > 0;

    if (kafka_options().use_builtin) {
        KAFKA_WARN(warnings, "builtin-dissector",
                   "no Kafka messages were read because the built-in dissector is selected", "use {option}",
                   .option = "-o kafka.use_builtin:FALSE");
    } else if (is_empty(coverage) && (!has_tls || coverage->is_redacted)) {
        const struct kafka_omitted *omitted = coverage->omitted;
        bool has_faulty_peer = omitted[KAFKA_OMITTED_INCOMPLETE].count > 0 || omitted[KAFKA_OMITTED_INVALID].count > 0;
        KAFKA_WARN(warnings, "no-messages", "no Kafka messages were found",
                   has_tls || has_faulty_peer
                       ? NULL
                       : "check the capture filter, and that kafka.tcp.ports lists the brokers' ports");
    }
}

void kafka_warn_about_input(struct kafka_warnings *warnings, enum kafka_extent extent)
{
    const struct kafka_coverage coverage = kafka_coverage_counts(extent);
    wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_SIMPLE);
    unsigned earlier = g_slist_length(warnings->items);

    if (coverage.messages == 0) {
        warn_about_absence(warnings, &coverage);
    }
    warn_about_setup(warnings, scope, &coverage);
    warn_about_clusters(warnings, scope);
    for (enum kafka_omitted_kind kind = 0; kind < KAFKA_OMISSION_KINDS; kind++) {
        warn_about_omission(warnings, scope, &coverage, kind);
    }
    KAFKA_WARN(warnings, "trial-limit",
               "{count} frame{|s} {was|were} not fully analyzed because the limit on trial parsing was reached",
               "inspect with {option}", .option = "-Y kafka.trial_limit", .count = coverage.untried_frames,
               .unit = "frames");
    KAFKA_WARN(warnings, "rechecked-messages",
               "{count} message{|s} that the previous chunk lacked {was|were} checked again",
               .count = coverage.reopened, .unit = "messages");
    if (kafka_coverage_total(&coverage, KAFKA_GAP_TLS_CONNECTIONS) > 0 && has_key_log()) {
        check_key_log(warnings, scope);
    }
    if (extent == KAFKA_WHOLE_INPUT) {
        KAFKA_WARN(warnings, "state-resets", "tshark reset its state {count} time{|s}",
                   "messages that span a reset may be missing or unmatched (omit -M and -b, or raise their values)",
                   .count = reset_count, .unit = "resets");
    }
    for (const GSList *item = g_slist_nth(warnings->items, earlier); item != NULL; item = item->next) {
        ((struct kafka_warning *)item->data)->is_about_input = true;
    }
    wmem_destroy_allocator(scope);
}

uint64_t kafka_coverage_total(const struct kafka_coverage *coverage, enum kafka_gap_class gap)
{
    uint64_t total = 0;

    for (size_t kind = 0; kind < KAFKA_OMISSION_KINDS; kind++) {
        total += omissions[kind].gap == gap ? coverage->omitted[kind].count : 0;
    }
    return total;
}

const char *kafka_unread_qualifier(const struct kafka_coverage *coverage)
{
    for (size_t kind = 0; kind < KAFKA_OMISSION_KINDS; kind++) {
        if (omissions[kind].gap == KAFKA_GAP_UNREAD_MESSAGES && omissions[kind].warning.is_minimum &&
            coverage->omitted[kind].count > 0) {
            return "at least ";
        }
    }
    return "";
}
