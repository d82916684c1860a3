/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/analysis/unanswered.h"

#include "history/close.h"
#include "history/violations/unfinished.h"
#include "view/generated.h"
#include "view/item/expert.h"
#include "view/item/fields.h"
#include "view/packet.h"
#include "host/preferences.h"

static int hf_no_response_yet = -1;
static int hf_partial_length = -1;
static int hf_partial_time = -1;
static int hf_end_frame = -1;
static int hf_end_time = -1;

static expert_field ei_not_captured = EI_INIT;
static expert_field ei_passed_over = EI_INIT;
static expert_field ei_not_decrypted = EI_INIT;
static expert_field ei_after_idle = EI_INIT;
static expert_field ei_unacknowledged = EI_INIT;
static expert_field ei_foreign = EI_INIT;
static expert_field ei_closed_by_broker = EI_INIT;
static expert_field ei_closed_by_client = EI_INIT;
static expert_field ei_acks_zero = EI_INIT;
static expert_field ei_not_yet = EI_INIT;
static expert_field ei_partial = EI_INIT;

static nstime_t time_until(const packet_info *pinfo, const nstime_t *then)
{
    nstime_t elapsed;

    nstime_delta(&elapsed, then, &pinfo->abs_ts);
    return elapsed;
}

/* Describes which side closed the connection, and when. */
static const char *describe_close(const packet_info *pinfo, const struct kafka_close_info *ending)
{
    const char *side = kafka_close_side(ending);

    if (ending->frame < pinfo->num) {
        return wmem_strdup_printf(pinfo->pool, "The %s had %s the connection in frame %u", side, ending->description,
                                  ending->frame);
    }
    nstime_t elapsed = time_until(pinfo, &ending->time);
    return wmem_strdup_printf(pinfo->pool, "The %s %s the connection after %.3f ms", side, ending->description,
                              nstime_to_msec(&elapsed));
}

static void show_delivery(packet_info *pinfo, proto_item *item, struct kafka_delivery delivery)
{
    if (delivery.idle > 0) {
        kafka_expert_add_format(pinfo, item, &ei_after_idle,
                                "The connection was idle for %" PRId64 " s before this request",
                                delivery.idle / KAFKA_MILLISECOND / 1000);
    }
    if (delivery.is_unacknowledged) {
        kafka_expert_add(pinfo, item, &ei_unacknowledged);
    }
}

static void show_end(struct kafka_show *show, const struct kafka_close_info *ending)
{
    if (ending->frame != 0) {
        kafka_generate_uint(show, show->tree, hf_end_frame, 0, 0, ending->frame);
    }
    if (ending->frame > show->pinfo->num) {
        nstime_t elapsed = time_until(show->pinfo, &ending->time);
        kafka_generate_time(show, show->tree, hf_end_time, 0, 0, &elapsed);
    }
}

static void show_violation(packet_info *pinfo, proto_item *item, const struct kafka_violation *violation,
                           const struct kafka_close_info *ending)
{
    const char *name = kafka_violation_name(violation);

    if (ending->description == NULL) {
        kafka_expert_add_format(pinfo, item, &ei_not_yet, "No response after %s in frame %u", name,
                                violation->at.frame);
        return;
    }
    kafka_expert_add_format(pinfo, item, ending->by_client ? &ei_closed_by_client : &ei_closed_by_broker,
                            "The %s %s the connection after %s in frame %u", kafka_close_side(ending),
                            ending->description, name, violation->at.frame);
}

void kafka_unanswered_show(struct kafka_show *show)
{
    const struct kafka_exchange *exchange = show->pdu->exchange;
    const struct kafka_connection *connection = kafka_connection_get(show->pinfo);
    const struct kafka_close_info ending = kafka_tcp_close_info(connection);
    enum kafka_unanswered_reason reason = kafka_find_unanswered_reason(exchange, connection, &ending);
    bool is_pending =
        reason == KAFKA_UNANSWERED_PENDING || (reason == KAFKA_UNANSWERED_VIOLATION && ending.description == NULL);
    int hf = is_pending ? hf_no_response_yet : hf_kafka_no_response;
    proto_item *item = proto_tree_add_boolean(show->tree, hf, show->tvb, 0, 0, true);

    proto_item_set_generated(item);
    switch (reason) {
    case KAFKA_UNANSWERED_OTHER_PROTOCOL:
        kafka_expert_add_format(show->pinfo, item, &ei_foreign, "Instead of a response, frame %u contains %s",
                                connection->foreign_frame, connection->foreign);
        break;
    case KAFKA_UNANSWERED_NOT_CAPTURED:
        kafka_expert_add(show->pinfo, item, &ei_not_captured);
        break;
    case KAFKA_UNANSWERED_PASSED_OVER:
        kafka_expert_add(show->pinfo, item, &ei_passed_over);
        break;
    case KAFKA_UNANSWERED_NOT_DECRYPTED:
        kafka_expert_add(show->pinfo, item, &ei_not_decrypted);
        break;
    case KAFKA_UNANSWERED_VIOLATION:
        show_violation(show->pinfo, item, kafka_unresolved_violation(connection), &ending);
        break;
    case KAFKA_UNANSWERED_CLOSED_BY_BROKER:
        kafka_expert_add_format(show->pinfo, item, &ei_closed_by_broker, "%s, without a response%s",
                                describe_close(show->pinfo, &ending),
                                !ending.may_be_middlebox && kafka_is_first_without_sasl(connection, exchange)
                                    ? "; the listener may require SASL authentication"
                                    : "");
        break;
    case KAFKA_UNANSWERED_CLOSED_BY_CLIENT:
        kafka_expert_add_format(show->pinfo, item, &ei_closed_by_client, "%s, before a response arrived",
                                describe_close(show->pinfo, &ending));
        break;
    case KAFKA_UNANSWERED_PENDING:
        if (ending.is_one_way) {
            kafka_expert_add_format(show->pinfo, item, &ei_not_yet,
                                    "The capture has no packets from the broker on this connection");
        } else {
            kafka_expert_add(show->pinfo, item, &ei_not_yet);
        }
        break;
    }
    show_delivery(show->pinfo, item, kafka_unanswered_delivery(exchange, connection));
    show_end(show, &ending);
}

void kafka_unanswered_show_rejection(struct kafka_show *show)
{
    const struct kafka_close_info ending = kafka_tcp_close_info(kafka_connection_get(show->pinfo));

    if (kafka_may_be_rejected(show->pdu->exchange, &ending)) {
        kafka_expert_add_format(show->pinfo, show->tree, &ei_acks_zero,
                                "%s; with acks=0, that is its only way to report an error",
                                describe_close(show->pinfo, &ending));
        show_end(show, &ending);
    }
}

/* Describes an incomplete response to the request being shown, which started after `elapsed`. */
static const char *describe_partial(const struct kafka_show *show, uint32_t length, const nstime_t *elapsed)
{
    const struct kafka_connection *connection = kafka_connection_get(show->pinfo);
    wmem_allocator_t *pool = show->pinfo->pool;
    struct kafka_unfinished unfinished;
    const char *rest;

    if (kafka_may_lack_messages(connection, false)) {
        rest = "the rest was not captured";
    } else if (kafka_find_unfinished(connection, false, &unfinished) && unfinished.exchange == show->pdu->exchange) {
        const char *causes = ". The rest was never sent: the broker stalled, or the length is wrong";
        return wmem_strdup_printf(pool, "%s%s", kafka_describe_unfinished(pool, &unfinished),
                                  unfinished.is_unsent ? causes : "");
    } else if (kafka_tcp_close_info(connection).frame != 0) {
        rest = "the connection ended during it";
    } else {
        rest = "the capture ends during it";
    }
    return wmem_strdup_printf(pool, "a response of %" PRIu32 " bytes started after %.3f ms; %s", length,
                              nstime_to_msec(elapsed), rest);
}

void kafka_unanswered_show_partial(struct kafka_show *show, const struct kafka_partial_response *partial)
{
    nstime_t elapsed;
    proto_item *item = proto_tree_add_uint(show->tree, hf_partial_length, show->tvb, 0, 0, partial->length);

    proto_item_set_generated(item);
    nstime_delta(&elapsed, &partial->time, &show->pinfo->abs_ts);
    kafka_generate_time(show, show->tree, hf_partial_time, 0, 0, &elapsed);
    kafka_expert_add_format(show->pinfo, item, &ei_partial, "Partial response: %s",
                            describe_partial(show, partial->length, &elapsed));
}

/* Returns the milliseconds from the request to the connection's end, or 0 if below the slow threshold. */
static int64_t long_wait_ms(const packet_info *pinfo, const struct kafka_close_info *ending)
{
    uint32_t threshold = kafka_options().slow_response;

    if (threshold == 0) {
        return 0;
    }
    int64_t waited = kafka_time_between(&pinfo->abs_ts, &ending->time) / KAFKA_MILLISECOND;
    return waited >= (int64_t)threshold ? waited : 0;
}

static void append_close(const struct kafka_show *show, const struct kafka_close_info *ending, struct kafka_text *line)
{
    int64_t waited = long_wait_ms(show->pinfo, ending);

    /* Clients routinely abandon their last Fetch on shutdown; only a long wait indicates a timeout. */
    if (ending->description == NULL || (ending->by_client && waited == 0)) {
        return;
    }
    kafka_text_string(line, ", connection ");
    kafka_text_string(line, ending->description);
    kafka_text_string(line, " by the ");
    kafka_text_string(line, kafka_close_side(ending));
    if (waited > 0) {
        kafka_text_string(line, wmem_strdup_printf(show->pinfo->pool, " after %.1f s", (double)waited / 1000));
    }
}

void kafka_unanswered_append_reason(const struct kafka_show *show, struct kafka_text *line)
{
    const struct kafka_connection *connection = kafka_connection_get(show->pinfo);
    const struct kafka_close_info ending = kafka_tcp_close_info(connection);

    switch (kafka_find_unanswered_reason(show->pdu->exchange, connection, &ending)) {
    case KAFKA_UNANSWERED_OTHER_PROTOCOL:
        kafka_text_string(line, ", answered by ");
        kafka_text_string(line, connection->foreign);
        break;
    case KAFKA_UNANSWERED_VIOLATION:
    case KAFKA_UNANSWERED_CLOSED_BY_BROKER:
    case KAFKA_UNANSWERED_CLOSED_BY_CLIENT:
        append_close(show, &ending, line);
        break;
    default:
        break;
    }
}

void kafka_unanswered_register(int proto)
{
    const struct kafka_field_row fields[] = {
        {&hf_no_response_yet,
         {"No Response Yet", "kafka.no_response_yet", FT_BOOLEAN, BASE_NONE, NULL, 0,
          "The request has no response and its connection is still open at the end of the capture", HFILL}},
        {&hf_partial_length,
         {"Partial Response Length", "kafka.partial_response.length", FT_UINT32, BASE_DEC, NULL, 0,
          "Declared length of an incomplete response", HFILL}},
        {&hf_partial_time,
         {"Time to Partial Response", "kafka.partial_response.time", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time from the request to the start of its incomplete response", HFILL}},
        {&hf_end_frame,
         {"Connection Ended in Frame", "kafka.connection_end.frame", FT_FRAMENUM, BASE_NONE, NULL, 0,
          "Frame in which the connection of an unanswered request was closed or reset", HFILL}},
        {&hf_end_time,
         {"Time to Connection End", "kafka.connection_end.time", FT_RELATIVE_TIME, BASE_NONE, NULL, 0,
          "Time between an unanswered request and the end of its connection", HFILL}},
    };
    static ei_register_info infos[] = {
        {&ei_foreign,
         {"kafka.no_response.other_protocol", PI_RESPONSE_CODE, PI_WARN, "The peer responded with a different protocol",
          EXPFILL}},
        {&ei_not_captured,
         {"kafka.no_response.not_captured", PI_RESPONSE_CODE, PI_NOTE,
          "Response not captured: later responses or TCP sequence numbers show that it was sent", EXPFILL}},
        {&ei_passed_over,
         {"kafka.no_response.passed_over", PI_RESPONSE_CODE, PI_WARN,
          "No matching response, although a later request was answered", EXPFILL}},
        {&ei_not_decrypted,
         {"kafka.no_response.not_decrypted", PI_RESPONSE_CODE, PI_NOTE,
          "Response not decrypted: the broker sent TLS data that could not be read", EXPFILL}},
        {&ei_after_idle,
         {"kafka.no_response.after_idle", PI_RESPONSE_CODE, PI_NOTE, "The connection was idle before this request",
          EXPFILL}},
        {&ei_unacknowledged,
         {"kafka.no_response.tcp_unacked", PI_RESPONSE_CODE, PI_NOTE,
          "TCP retransmitted this request and received no acknowledgment", EXPFILL}},
        {&ei_closed_by_broker,
         {"kafka.no_response.closed_by_broker", PI_RESPONSE_CODE, PI_NOTE,
          "The broker closed the connection without a response", EXPFILL}},
        {&ei_closed_by_client,
         {"kafka.no_response.closed_by_client", PI_RESPONSE_CODE, PI_CHAT,
          "The client closed the connection before a response arrived", EXPFILL}},
        {&ei_acks_zero,
         {"kafka.no_response.closed_after_acks_zero", PI_RESPONSE_CODE, PI_WARN,
          "The broker closed the connection after a request with acks=0, so its records may be lost", EXPFILL}},
        {&ei_partial, {"kafka.partial_response", PI_RESPONSE_CODE, PI_NOTE, "The response is incomplete", EXPFILL}},
        {&ei_not_yet,
         {"kafka.no_response_yet.expert", PI_RESPONSE_CODE, PI_CHAT, "No response by the end of the capture", EXPFILL}},
    };

    kafka_register_rows(fields, array_length(fields));
    expert_register_field_array(expert_register_protocol(proto), infos, array_length(infos));
}
