/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/times.h"

#include <inttypes.h>

#include "history/slow_reason.h"
#include "history/times.h"
#include "history/violations/violation.h"
#include "view/packet.h"
#include "view/item/expert.h"
#include "view/generated.h"
#include "view/item/fields.h"
#include "wire/text/builder.h"
#include "host/value_items.h"
#include "host/preferences.h"
#include "view/show.h"

static int hf_in_flight = -1;
static int hf_round_trip = -1;
static int hf_queued = -1;
static int hf_queued_frame = -1;
static int hf_throttled = -1;
static int hf_throttled_frame = -1;
static int hf_waiting = -1;
static int hf_follower = -1;
static int hf_follower_frame = -1;
static int hf_stalled_frame = -1;
static int hf_queued_cause = -1;
static int hf_network = -1;
static int hf_network_frame = -1;
static int hf_includes_replication = -1;
static int hf_processing = -1;
static int hf_unknown = -1;
static int hf_transfer = -1;
static int hf_zero_window = -1;
static int hf_arrival = -1;
static int ett_time = -1;
static expert_field ei_throttled = EI_INIT;
static expert_field ei_out_of_order = EI_INIT;

#define NANOSECONDS_PER_SECOND INT64_C(1000000000)

void kafka_times_show_in_flight(struct kafka_show *show, uint32_t in_flight)
{
    kafka_generate_uint(show, show->tree, hf_in_flight, 0, 0, in_flight);
}

/* Adds a component of the response time if it is positive, with a link to `frame` unless that is 0. */
static void show_part(struct kafka_show *show, proto_tree *tree, int hf, int64_t nanoseconds, int hf_frame,
                      uint32_t frame)
{
    const nstime_t part = {.secs = (time_t)(nanoseconds / NANOSECONDS_PER_SECOND),
                           .nsecs = (int)(nanoseconds % NANOSECONDS_PER_SECOND)};

    if (nanoseconds > 0) {
        kafka_generate_time(show, tree, hf, 0, 0, &part);
        if (frame != 0) {
            kafka_generate_uint(show, tree, hf_frame, 0, 0, frame);
        }
    }
}

/* Returns whether the broker is proven to have sent a response after that to a later request. */
static bool is_out_of_order(packet_info *pinfo, const struct kafka_pdu *pdu)
{
    return pdu->exchange->overtaken_frame != 0 &&
           kafka_can_blame(kafka_connection_get(pinfo), KAFKA_VIOLATION_OUT_OF_ORDER, pdu, pdu->exchange);
}

void kafka_times_show(struct kafka_show *show, proto_item *time_item, const struct kafka_exchange *exchange,
                      const nstime_t *elapsed)
{
    const struct kafka_times times = kafka_times_get(exchange);
    proto_tree *tree = time_item != NULL ? proto_item_add_subtree(time_item, ett_time) : show->tree;

    if (is_out_of_order(show->pinfo, show->pdu)) {
        kafka_expert_add_format(
            show->pinfo, show->item, &ei_out_of_order,
            "The broker must respond in request order, but responded to a later request in frame %u",
            exchange->overtaken_frame);
    }
    if (show->tree == NULL) {
        return;
    }
    show_part(show, tree, hf_round_trip, times.round_trip, 0, 0);
    show_part(show, tree, hf_queued, times.queued, hf_queued_frame, times.queued_frame);
    if (times.queued_cause.kind != KAFKA_CAUSE_NONE && kafka_is_wanted(show, hf_queued_cause)) {
        const char *cause = kafka_cause_text(show->pinfo->pool, &times.queued_cause, true);
        proto_item_set_generated(proto_tree_add_string(tree, hf_queued_cause, show->tvb, 0, 0, cause));
    }
    show_part(show, tree, hf_network, times.network, hf_network_frame, times.network_frame);
    show_part(show, tree, hf_throttled, times.throttled, hf_throttled_frame, times.throttled_frame);
    show_part(show, tree, hf_waiting, times.waiting,
              times.replication.kind == KAFKA_CAUSE_STALLED_FOLLOWER ? hf_stalled_frame : hf_follower_frame,
              times.replication.frame);
    if (times.replication.kind != KAFKA_CAUSE_NONE && kafka_is_wanted(show, hf_follower)) {
        proto_item_set_generated(kafka_add_int(tree, hf_follower, show->tvb, 0, 0, times.replication.follower));
    }
    show_part(show, tree, hf_unknown, times.unknown, 0, 0);
    int64_t processing = kafka_times_processing(&times, elapsed);
    show_part(show, tree, hf_processing, processing, 0, 0);
    if (processing > 0 && times.includes_replication && kafka_is_wanted(show, hf_includes_replication)) {
        proto_item_set_generated(proto_tree_add_boolean(tree, hf_includes_replication, show->tvb, 0, 0, true));
    }
    show_part(show, tree, hf_transfer, times.transfer, 0, 0);
    show_part(show, tree, hf_zero_window, times.zero_window, 0, 0);
    show_part(show, tree, hf_arrival, times.request_transfer, 0, 0);
}

void kafka_times_append_slow_reason(struct kafka_text *text, packet_info *pinfo, const struct kafka_pdu *pdu)
{
    const struct kafka_times times = kafka_times_get(pdu->exchange);
    int64_t threshold = kafka_options().slow_response * (NANOSECONDS_PER_SECOND / 1000);
    const nstime_t elapsed = kafka_response_time(pdu->exchange, &pinfo->abs_ts);

    if (is_out_of_order(pinfo, pdu)) {
        kafka_text_begin(text);
        kafka_text_string(text, ", out of order");
    }
    if (threshold != 0 && kafka_times_busy(&times, &elapsed) >= threshold) {
        kafka_text_begin(text);
        kafka_text_string(text, ", ");
        kafka_text_string(text, kafka_times_reason(pinfo->pool, &times, &elapsed, pinfo->num));
    }
}

void kafka_times_explain_throttling(struct kafka_show *show, proto_item *item, const struct kafka_leaf *leaf)
{
    const struct kafka_exchange *exchange = show->is_inner ? NULL : show->pdu->exchange;
    enum kafka_throttling throttling =
        exchange != NULL ? kafka_times_get(exchange).throttling : KAFKA_THROTTLING_UNKNOWN;
    const char *suffix = "";

    if (leaf->integer <= 0) {
        return;
    }
    if (throttling == KAFKA_THROTTLING_MUTES) {
        suffix = ", starting with this response";
    } else if (throttling == KAFKA_THROTTLING_DELAYS) {
        suffix = ", and delayed this response";
    }
    kafka_expert_add_format(show->pinfo, item != NULL ? item : show->item, &ei_throttled,
                            "The broker throttles this client for %" PRId64 " ms%s", leaf->integer, suffix);
}

void kafka_times_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_in_flight,
         {"Requests in Flight", "kafka.in_flight", FT_UINT32, BASE_DEC, NULL, 0,
          "Number of requests on the connection that await a response after this message", HFILL}},
        {&hf_round_trip,
         {"Round Trip", "kafka.time.round_trip", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Network round trip between the capture point and the broker or its proxy; absent if unknown", HFILL}},
        {&hf_queued,
         {"Queued", "kafka.time.queued", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time the request was queued behind earlier requests on the connection", HFILL}},
        {&hf_queued_frame,
         {"Queued Behind Frame", "kafka.time.queued_frame", FT_FRAMENUM, BASE_NONE, FRAMENUM_TYPE(FT_FRAMENUM_REQUEST),
          0, "Request that this one was queued behind, or its response if the request was not captured", HFILL}},
        {&hf_throttled,
         {"Throttled", "kafka.time.throttled", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time the request was delayed because the broker throttled the client", HFILL}},
        {&hf_throttled_frame,
         {"Throttled Since Frame", "kafka.time.throttled_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Response that reported the throttle time", HFILL}},
        {&hf_waiting,
         {"Waiting", "kafka.time.waiting", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time the broker waited for data, for followers, or for other group members", HFILL}},
        {&hf_unknown,
         {"Unknown", "kafka.time.unknown", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Part of the response time that cannot be attributed from the capture", HFILL}},
        {&hf_follower_frame,
         {"Last Follower's Fetch", "kafka.time.follower_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Fetch request with which the last follower confirmed that it had replicated the records", HFILL}},
        {&hf_follower,
         {"Last Follower", "kafka.time.follower", FT_INT32, BASE_DEC, NULL, 0,
          "Node ID of the follower that stalled, or else of the last one to replicate the records", HFILL}},
        {&hf_stalled_frame,
         {"Follower Stalled After Frame", "kafka.time.stalled_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Last Fetch request before the follower stopped fetching", HFILL}},
        {&hf_queued_cause,
         {"Cause of Queueing", "kafka.time.queued_cause", FT_STRING, BASE_NONE, NULL, 0,
          "What held up the earlier requests for most of the queued time", HFILL}},
        {&hf_network,
         {"Network", "kafka.time.network", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time lost waiting for TCP retransmissions or late acknowledgments", HFILL}},
        {&hf_network_frame,
         {"Last Retransmission", "kafka.time.network_frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Last TCP retransmission before the response was complete", HFILL}},
        {&hf_includes_replication,
         {"Processing Includes Replication", "kafka.time.includes_replication", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The processing time includes any wait for followers that the capture does not show", HFILL}},
        {&hf_processing,
         {"Broker Processing", "kafka.time.processing", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time the broker spent processing the request, including calls to other nodes", HFILL}},
        {&hf_transfer,
         {"Transfer", "kafka.time.transfer", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the first to the last byte of the response, excluding network time", HFILL}},
        {&hf_zero_window,
         {"Client Zero Window", "kafka.time.zero_window", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Part of the transfer time during which the client's TCP receive window was zero", HFILL}},
        {&hf_arrival,
         {"Request Transfer", "kafka.time.arrival", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the first to the last byte of the request; not included in kafka.time", HFILL}},
    };
    static int *etts[] = {&ett_time};
    static ei_register_info infos[] = {
        {&ei_throttled, {"kafka.throttled", PI_SEQUENCE, PI_NOTE, "The broker throttles the client", EXPFILL}},
        {&ei_out_of_order, {"kafka.response_out_of_order", PI_PROTOCOL, PI_WARN, "Response out of order", EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    proto_register_subtree_array(etts, array_length(etts));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
