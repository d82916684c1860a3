/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/message.h"

#include <epan/proto_data.h>
#include <epan/tap.h>

#include "analyzer/analyzer.h"
#include "history/records/log_transactions.h"
#include "host/registration.h"
#include "containers/list.h"
#include "net/copies.h"
#include "view/capture.h"

/* For tapped data that is not a message. */
static const struct kafka_pdu no_pdu = {.kind = KAFKA_PDU_SKIP};

/* The "kafka" tap and the Export Objects tap. */
static int taps[2];
static size_t tap_count;
static uint64_t packet_count;
static uint64_t late_aborts;

void kafka_tap_add(int tap)
{
    g_assert(tap_count < array_length(taps));
    taps[tap_count++] = tap;
}

void kafka_tap_register(void)
{
    kafka_tap_add(register_tap("kafka"));
}

bool kafka_analyzer_is_listening(void)
{
    for (size_t i = 0; i < tap_count; i++) {
        if (have_tap_listener(taps[i])) {
            return true;
        }
    }
    return false;
}

static void count_late_abort(const struct kafka_tapped *message)
{
    const struct kafka_log_transaction *transaction =
        kafka_log_transactions_find(message->history, message->pinfo->num);

    if (message->is_later_pass) {
        late_aborts = 0;
    } else if (transaction != NULL && transaction->outcome == KAFKA_LOG_ABORTED && transaction->has_unindexed_data) {
        late_aborts++;
    }
}

void kafka_tap_warn_about_aborts(struct kafka_warnings *warnings)
{
    KAFKA_WARN(warnings, "late-aborts", "the records of {count} aborted transaction{|s} were treated as stored",
               "use {option}, or keep the .txnindex file next to the log file", .count = late_aborts,
               .unit = "transactions", .option = "-2");
}

/* Queues a copy of `message`, or links it to the previous one of the packet. */
static void queue_message(packet_info *pinfo, const struct kafka_tapped *message)
{
    struct kafka_tapped *tapped = wmem_new(pinfo->pool, struct kafka_tapped);

    *tapped = *message;
    tapped->pinfo = pinfo;
    tapped->is_later_pass = pinfo->fd->visited;
    count_late_abort(tapped);
    struct kafka_tapped *previous = p_get_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_LAST_TAPPED);
    p_set_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_LAST_TAPPED, tapped);
    packet_count += previous == NULL;
    tapped->packet = packet_count;
    if (previous != NULL) {
        previous->next = tapped;
        return;
    }
    for (size_t i = 0; i < tap_count; i++) {
        tap_queue_packet(taps[i], pinfo, tapped);
    }
}

void kafka_analyzer_tap_message(packet_info *pinfo, const struct kafka_decoded *message,
                                const struct kafka_cursor *bytes, const struct kafka_assumption *assumption)
{
    const struct kafka_tapped tapped = {
        .decoded = message,
        .history = kafka_capture,
        .connection = message->connection,
        .pdu = message->pdu,
        .assumption = assumption,
        .bytes = *bytes,
    };

    queue_message(pinfo, &tapped);
}

void kafka_analyzer_tap_chunk(packet_info *pinfo, const struct kafka_analyzed_chunk *chunk)
{
    const struct kafka_frame_time now = {pinfo->num, pinfo->abs_ts};
    const struct kafka_tapped tapped = {
        .decoded = kafka_decoded_new(pinfo->pool, kafka_capture, &now),
        .history = kafka_capture,
        .pdu = &no_pdu,
        .bytes = *chunk->bytes,
        .stored = wmem_memdup(pinfo->pool, chunk->partition, sizeof *chunk->partition),
        .sets = chunk->sets,
        .position = chunk->header->position,
        .is_corrupt = chunk->is_corrupt,
        .problems = kafka_pseudo_header_problems(chunk->header),
    };

    queue_message(pinfo, &tapped);
}

static void tap_without_message(packet_info *pinfo, struct kafka_tapped tapped)
{
    tapped.pinfo = pinfo;
    tapped.pdu = &no_pdu;
    tap_queue_packet(taps[0], pinfo, wmem_memdup(pinfo->pool, &tapped, sizeof tapped));
}

void kafka_analyzer_tap_tls_failure(packet_info *pinfo, const struct kafka_tls_failure *failure)
{
    tap_without_message(pinfo, (struct kafka_tapped){.tls_failure = failure});
}

void kafka_analyzer_tap_request_start(packet_info *pinfo, const struct kafka_request_start *start)
{
    if (!kafka_tcp_is_copy(start->connection->tcp)) {
        tap_without_message(pinfo, (struct kafka_tapped){.request_start = start});
    }
}

bool kafka_tapped_api(const struct kafka_tapped *message, int16_t *api_key, int16_t *version)
{
    return (message->pdu->kind == KAFKA_PDU_REQUEST || message->pdu->kind == KAFKA_PDU_RESPONSE) &&
           kafka_response_api(message->pdu, message->assumption, api_key, version);
}

int16_t kafka_tapped_api_key(const struct kafka_tapped *message)
{
    int16_t api_key = -1;
    int16_t version;

    (void)kafka_tapped_api(message, &api_key, &version);
    return api_key;
}

bool kafka_tapped_is_assumed(const struct kafka_tapped *message)
{
    return message->pdu->exchange == NULL && kafka_tapped_api_key(message) >= 0;
}

bool kafka_tapped_body(const struct kafka_tapped *message, struct kafka_body *body)
{
    *body = message->decoded->info.body;
    return body->message != NULL;
}

struct kafka_response_errors kafka_tapped_errors(const struct kafka_tapped *message, kafka_error_cb *callback,
                                                 void *context)
{
    const struct kafka_response_errors *errors = kafka_response_errors(message->decoded);

    for (uint32_t i = 0; i < kafka_list_count(errors->list); i++) {
        callback(context, wmem_array_index(errors->list, i));
    }
    return *errors;
}

const struct kafka_exchange_state *kafka_tapped_state(const struct kafka_tapped *message)
{
    static const struct kafka_exchange_state none;
    const struct kafka_exchange *exchange = message->pdu->exchange;

    return exchange != NULL && exchange->state != NULL ? exchange->state : &none;
}
