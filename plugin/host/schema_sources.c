/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "host/schema_sources.h"

#include <epan/conversation.h>
#include <epan/dissectors/packet-http.h>
#include <epan/proto_data.h>
#include <wsutil/report_message.h>

#include "containers/hash.h"
#include "payload/store/files.h"
#include "payload/store/registry.h"
#include "payload/store/store.h"
#include "host/preferences.h"
#include "host/process.h"
#include "host/subdissectors.h"
#include "host/takeover.h"
#include "host/tcp_hook.h"

#define MAX_BODY_SIZE (32U << 20)

/* HTTP adds an http_req_res_t to the packet under this key for each message. */
#define HTTP_EXCHANGE_KEY 0

struct http_connection {
    char *request;                /* body of `posted`, or NULL */
    const http_req_res_t *posted; /* the latest registry request with a body */
    const http_req_res_t *latest; /* the latest request of any kind */
    int64_t answered;             /* the client's stream offset at the latest response */
    int64_t client_counted;       /* stream offsets up to which the bytes were added to the budget */
    int64_t server_counted;
    bool is_pipelined; /* a request has followed an unanswered one */
};

static struct kafka_schemas *schemas;
static wmem_map_t *connections; /* http_conv_t → struct http_connection */
static dissector_handle_t json_handle;
static int proto_http = -1;

static char *copy_body(wmem_allocator_t *scope, tvbuff_t *tvb)
{
    unsigned size = tvb_captured_length(tvb);

    if (size > MAX_BODY_SIZE || size < tvb_reported_length(tvb)) {
        kafka_store_set_problem(schemas, "registry traffic", "a message is truncated or too large");
        return NULL;
    }
    return tvb_memcpy(tvb, wmem_alloc0(scope, size + 1), 0, size);
}

/* Returns the bytes of a flow that were captured from the stream offset *counted on, and advances that offset. */
static size_t count_captured(const struct kafka_tcp_flow *flow, int64_t *counted)
{
    const struct kafka_tcp_span span = {MAX(*counted, flow->sent.start), flow->sent.end};

    *counted = span.end;
    return (size_t)kafka_ranges_overlap(&flow->captured, span);
}

static void track_response(struct http_connection *connection, tvbuff_t *tvb, packet_info *pinfo, const char *uri,
                           const char *request)
{
    const char *body = copy_body(pinfo->pool, tvb);
    const struct kafka_tcp_flow *server = kafka_tcp_hook_flow(pinfo);

    if (body != NULL) {
        /* Wireshark has already decompressed the bodies, so their size is no measure of the bytes captured. */
        size_t captured = server == NULL ? tvb_captured_length(tvb)
                                         : count_captured(server, &connection->server_counted) +
                                               count_captured(kafka_tcp_peer(server), &connection->client_counted);
        kafka_registry_track_http(schemas, uri, request, body, captured, pinfo->num);
    }
}

static struct http_connection *get_connection(const http_conv_t *http)
{
    struct http_connection *connection = wmem_map_lookup(connections, http);

    if (connection == NULL) {
        connection = wmem_new0(wmem_file_scope(), struct http_connection);
        wmem_map_insert(connections, http, connection);
    }
    return connection;
}

static const http_conv_t *find_http(packet_info *pinfo)
{
    conversation_t *conversation = find_conversation_pinfo(pinfo, 0);

    return conversation != NULL ? conversation_get_proto_data(conversation, proto_http) : NULL;
}

/* The last message of a packet hides the earlier ones, because they share a key. */
static bool has_earlier_message(packet_info *pinfo, http_req_res_t *last)
{
    p_remove_proto_data(wmem_file_scope(), pinfo, proto_http, HTTP_EXCHANGE_KEY);
    const http_req_res_t *earlier = p_get_proto_data(wmem_file_scope(), pinfo, proto_http, HTTP_EXCHANGE_KEY);
    p_add_proto_data(wmem_file_scope(), pinfo, proto_http, HTTP_EXCHANGE_KEY, last);
    return earlier != NULL && earlier != last;
}

static bool is_registry_uri(const char *uri)
{
    return uri != NULL && kafka_registry_is_uri(uri);
}

/* No subdissector sees a request without a body, so this looks at what HTTP left behind. */
static void track_requests(packet_info *pinfo)
{
    http_req_res_t *exchange = p_get_proto_data(wmem_file_scope(), pinfo, proto_http, HTTP_EXCHANGE_KEY);
    const http_conv_t *http = exchange != NULL && exchange->req_framenum == pinfo->num ? find_http(pinfo) : NULL;

    if (http != NULL) {
        struct http_connection *connection = get_connection(http);
        const http_req_res_t *previous = connection->latest;
        connection->is_pipelined |= (previous != NULL && previous != exchange && previous->res_framenum == 0) ||
                                    has_earlier_message(pinfo, exchange);
        connection->latest = exchange;
        /* Pairing the response needs the state of both flows. */
        if (is_registry_uri(kafka_http_latest(http)->request_uri)) {
            kafka_tcp_hook_resume(pinfo, KAFKA_RESUME_CONNECTION);
        }
    }
}

/*
 * Wireshark pairs a response with the latest request it saw, which is wrong if requests are pipelined or a later one
 * was not captured. Returns whether the pairing can be trusted.
 */
static bool pair_response(struct http_connection *connection, const packet_info *pinfo)
{
    const struct kafka_tcp_flow *server = kafka_tcp_hook_flow(pinfo);

    if (server == NULL || connection->is_pipelined) {
        return false;
    }
    const struct kafka_tcp_flow *client = kafka_tcp_peer(server);
    int64_t gap = kafka_ranges_next_gap(&client->captured, MAX(connection->answered, client->sent.start));
    connection->answered = client->acknowledged;
    return gap >= client->acknowledged - 1; /* a FIN counts as one byte */
}

static void track_body(tvbuff_t *tvb, packet_info *pinfo, bool has_registry_type)
{
    const http_conv_t *http = find_http(pinfo);

    if (http == NULL || http->req_res_tail == NULL) {
        return;
    }
    const http_req_res_t *exchange = http->req_res_tail;
    const char *uri = exchange->req_framenum != 0 ? kafka_http_latest(http)->request_uri : NULL;
    struct http_connection *connection = get_connection(http);
    char *request = g_steal_pointer(&connection->request);

    if (has_registry_type || is_registry_uri(uri)) {
        kafka_tcp_hook_resume(pinfo, KAFKA_RESUME_CONNECTION);
    }
    if (exchange->res_framenum == pinfo->num) {
        bool is_paired = pair_response(connection, pinfo) && uri != NULL;
        if ((has_registry_type || is_registry_uri(uri)) && kafka_http_latest(http)->response_code / 100 == 2) {
            if (!is_paired) {
                kafka_store_set_problem(schemas, "registry traffic", "requests are pipelined or packets are missing");
            }
            track_response(connection, tvb, pinfo, is_paired ? uri : NULL,
                           is_paired && connection->posted == exchange ? request : NULL);
        }
    } else if (is_registry_uri(uri) && exchange->req_framenum == pinfo->num) {
        connection->request = copy_body(wmem_file_scope(), tvb);
        connection->posted = exchange;
    }
    wmem_free(wmem_file_scope(), request);
}

static bool should_track(const packet_info *pinfo)
{
    return !PINFO_FD_VISITED(pinfo) && !kafka_is_inside_record() && kafka_is_enabled();
}

static int dissect_json(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    if (should_track(pinfo)) {
        track_body(tvb, pinfo, false);
    }
    return call_dissector_only(json_handle, tvb, pinfo, tree, data);
}

static int dissect_registry_json(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data)
{
    if (should_track(pinfo)) {
        track_body(tvb, pinfo, true);
    }
    return call_dissector_only(json_handle, tvb, pinfo, tree, data);
}

/*
 * tshark resets its state with -M and for each ring buffer file, but clients fetch a schema only once. The GUI starts
 * afresh, because its next capture may use another registry.
 */
void kafka_schema_sources_begin(struct kafka_history *history)
{
    const struct kafka_options options = kafka_options();
    const char *folder = kafka_schema_folder();

    if (schemas == NULL || kafka_has_gui() || strcmp(schemas->folder, folder) != 0) {
        struct kafka_schemas *old = schemas;
        schemas = kafka_store_new(folder, &options);
        kafka_store_read_folder(schemas);
        if (schemas->problem != NULL && g_strcmp0(schemas->problem, kafka_schemas_problem(old)) != 0) {
            report_warning("kafka.schema_path: %s", schemas->problem);
        }
        kafka_store_free(old);
    }
    kafka_store_forget_frames(schemas);
    schemas->budget.options = options;
    history->schemas = schemas;
    history->budget = &schemas->budget;
    connections = wmem_map_new(wmem_file_scope(), kafka_direct_hash, g_direct_equal);
}

static void free_store(void)
{
    kafka_store_free(g_steal_pointer(&schemas));
}

void kafka_schema_sources_handoff(void)
{
    register_shutdown_routine(free_store);
    proto_http = proto_get_id_by_filter_name("http");
    kafka_tcp_hook_on_dissected(track_requests);
    json_handle = dissector_get_string_handle(find_dissector_table("media_type"), "application/json");
    if (json_handle != NULL) {
        /* Handles without a protocol add no layer to the packet. */
        dissector_handle_t registry = register_dissector_with_description(
            "kafka.plugin.registry", "Schema Registry JSON", dissect_registry_json, -1);
        dissector_add_string("media_type", "application/vnd.schemaregistry.v1+json", registry);
        dissector_add_string("media_type", "application/vnd.schemaregistry+json", registry);
        dissector_add_string("media_type", "application/json",
                             register_dissector_with_description(
                                 "kafka.plugin.json", "JSON (observed by the Kafka plugin)", dissect_json, -1));
    }
}
