/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * slow-transfer: the network path limits a client's throughput.
 *
 * A request is reported if it took KAFKA_MIN_STALL to send. A Fetch response counts if it took MIN_TRANSFER and left
 * the consumer lagging. A connection needs MIN_RESPONSES of those over MIN_DURATION, and must spend half of that period
 * receiving them. It is only a note if the lag did not grow. Delays from a zero window are exempt.
 */
#include "analyzer/findings/network/links.h"
#include "net/track/delivery.h"

/* Fewer or briefer slow responses can be a consumer that is catching up. */
#define MIN_RESPONSES 3
#define MIN_TRANSFER  (500 * KAFKA_MILLISECOND) /* of one response */
#define MIN_DURATION  (5000 * KAFKA_MILLISECOND)

/* From this round trip on, a socket buffer of a default size limits the throughput. */
#define MIN_ROUND_TRIP (20 * KAFKA_MILLISECOND)
#define MIN_BUFFER     (32 * 1024)
#define MAX_BUFFER     (256 * 1024)

enum direction { REQUESTS, RESPONSES };

/* The slow requests on one connection, or its slow responses that left records to fetch. */
struct transfers {
    const struct kafka_client *client;
    struct kafka_evidence evidence;
    int64_t count;
    double seconds;
    double bytes;
    const struct kafka_partition *partition; /* the first that lagged; NULL for requests */
    int64_t first_lag;
    int64_t last_lag;
};

static void *create(struct kafka_history *history)
{
    return kafka_lru_new(history, sizeof(struct transfers), KAFKA_LRU_LIMIT);
}

/* Counts a slow request. Waits for its response, if any, which comes even if the request could not be reassembled. */
static void on_message(void *state, const struct kafka_decoded *message)
{
    const struct kafka_exchange *exchange = message->exchange;
    const struct kafka_tcp *tcp = message->connection->tcp;
    int64_t transfer = exchange->times != NULL ? exchange->times->request_transfer : 0;

    if (message->info.is_request == exchange->expects_response || transfer < KAFKA_MIN_STALL || tcp == NULL) {
        return;
    }
    /* Skip the request if the broker's zero window may explain the delay. */
    if (kafka_tcp_zero_window(kafka_tcp_peer(tcp->client), &message->info.at.time) > (uint64_t)transfer / 10) {
        return;
    }
    struct transfers *transfers =
        kafka_lru_get(state, &(struct kafka_key){.connection = message->connection, .category = REQUESTS});
    transfers->client = message->sender->client;
    transfers->count++;
    transfers->seconds += (double)transfer / 1e9;
    transfers->bytes += exchange->request_size;
    kafka_evidence_add(&transfers->evidence,
                       &(struct kafka_frame_time){exchange->request_frame, exchange->request_time});
}

static void on_set(void *state, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    const struct kafka_times *times = message->exchange->times;

    if (message->info.api_key != KAFKA_API_FETCH || set->fetch_lag <= 0 || message->connection->tcp == NULL ||
        times == NULL || times->transfer - times->zero_window < MIN_TRANSFER) {
        return;
    }
    struct transfers *transfers =
        kafka_lru_get(state, &(struct kafka_key){.connection = message->connection, .category = RESPONSES});
    if (transfers->count == 0) {
        *transfers = (struct transfers){
            .client = message->sender->client, .partition = set->partition, .first_lag = set->fetch_lag};
    }
    if (set->partition == transfers->partition) {
        transfers->last_lag = set->fetch_lag;
    }
    if (transfers->evidence.last.frame != message->info.at.frame) {
        transfers->count++;
        transfers->seconds += (double)(times->transfer - times->zero_window) / 1e9;
        transfers->bytes += message->pdu->size;
        kafka_evidence_add(&transfers->evidence, &message->info.at);
    }
}

static struct kafka_finding *report_requests(struct kafka_finding_report *report, const struct transfers *transfers)
{
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_SLOW_TRANSFER, &(struct kafka_key){.client = transfers->client},
                          &transfers->evidence, "%s took %.1f s to send %s", kafka_name_client(transfers->client),
                          transfers->seconds, kafka_describe_count(report, transfers->count, "request"));

    kafka_finding_observe(report, finding, "%s sent %.0f kB to %s at %.0f kB/s",
                          kafka_describe_client(report, transfers->client), transfers->bytes / 1000,
                          kafka_describe_broker(report, &kafka_lru_key(transfers)->connection->broker),
                          transfers->bytes / transfers->seconds / 1000);
    return finding;
}

/* Adds a finding for slow Fetch responses. Returns NULL if they are below the thresholds. */
static struct kafka_finding *report_responses(struct kafka_finding_report *report, const struct transfers *transfers)
{
    const struct kafka_connection *connection = kafka_lru_key(transfers)->connection;
    int64_t duration = kafka_evidence_duration(&transfers->evidence);

    if (transfers->count < MIN_RESPONSES || duration < MIN_DURATION ||
        2 * transfers->seconds < (double)duration / 1e9) {
        return NULL;
    }
    double rate = transfers->bytes / transfers->seconds;
    const struct kafka_key subject = {
        .partition = transfers->partition, .client = transfers->client, .group = kafka_client_group(transfers->client)};
    struct kafka_finding *finding = kafka_finding_add(
        report, KAFKA_FINDING_SLOW_TRANSFER, &subject, &transfers->evidence,
        "%s lags behind and receives only %.0f kB/s", kafka_name_client(transfers->client), rate / 1000);
    kafka_finding_observe(
        report, finding,
        "%" PRId64 " Fetch responses from %s reached %s%s%s at that rate. Its lag on %s went from %" PRId64
        " to %" PRId64,
        transfers->count, kafka_describe_broker(report, &connection->broker),
        kafka_describe_client(report, transfers->client), subject.group != NULL ? " in group " : "",
        subject.group != NULL ? subject.group->id : "", kafka_describe_partition(report, transfers->partition),
        transfers->first_lag, transfers->last_lag);
    if (transfers->last_lag <= transfers->first_lag) {
        finding->severity = KAFKA_FINDING_NOTE;
    }
    return finding;
}

/*
 * Adds a sentence if the rate is about one TCP window per round trip. Window scaling is on only if both SYNs have the
 * option (RFC 7323).
 */
static void observe_window(const struct kafka_finding_report *report, struct kafka_finding *finding,
                           const struct transfers *transfers)
{
    const struct kafka_tcp_flow *client = kafka_lru_key(transfers)->connection->tcp->client;
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(client);
    /* Add the times of both flows, because the point of capture divides the round trip between them. */
    int64_t round_trip = kafka_round_trip_sum(client->round_trip.result, broker->round_trip.result).time;
    double in_flight = transfers->bytes / transfers->seconds * (double)round_trip / 1e9;

    if (round_trip < MIN_ROUND_TRIP || in_flight < MIN_BUFFER || in_flight > MAX_BUFFER) {
        return;
    }
    kafka_finding_observe(report, finding, "The rate is %.0f kB per round trip of %s", in_flight / 1000,
                          kafka_describe_duration(report, round_trip));
    /* This advice is only for Fetch responses. Slow requests have no partition. */
    if (transfers->partition != NULL) {
        finding->advice = KAFKA_ADVICE_SLOW_TRANSFER_WINDOW;
    }
    if (client->window.lacks_scale || broker->window.lacks_scale) {
        kafka_finding_observe(report, finding, "TCP window scaling is off: the %s lacks the option",
                              client->window.lacks_scale ? "client's SYN" : "broker's SYN-ACK");
        finding->advice = KAFKA_ADVICE_SLOW_TRANSFER_NO_SCALING;
    } else if (!broker->window.has_scale) {
        kafka_finding_observe(report, finding, "Without the handshake, it is unknown whether TCP window scaling is on");
    }
}

static void report_findings(const void *state, struct kafka_finding_report *report)
{
    for (const struct transfers *each = NULL; (each = kafka_lru_next(state, each)) != NULL;) {
        const struct kafka_broker_peer *broker = &kafka_lru_key(each)->connection->broker;
        struct kafka_finding *finding =
            each->partition != NULL ? report_responses(report, each) : report_requests(report, each);
        if (finding != NULL) {
            observe_window(report, finding, each);
            finding->count = each->count;
            finding->broker = kafka_finding_broker_id(report, broker);
            finding->address = broker->known.host;
        }
    }
}

const struct kafka_detector kafka_slow_transfer_detector = {
    .create = create,
    .on_message = on_message,
    .on_set = on_set,
    .report = report_findings,
};
