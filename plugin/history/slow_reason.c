/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/slow_reason.h"

#include "wire/schema/schema.h"
#include "wire/text/builder.h"

enum part {
    PART_QUEUED,
    PART_THROTTLED,
    PART_UNKNOWN,
    PART_PROCESSING,
    PART_FOLLOWERS,
    PART_NETWORK,
    PART_ROUND_TRIP,
    PART_TRANSFER,
    PART_COUNT
};

/* Unlike other waits, waiting for a follower counts as slow: followers should replicate promptly. */
static int64_t followers_part(const struct kafka_times *times)
{
    return times->replication.kind != KAFKA_CAUSE_NONE ? times->waiting : 0;
}

/* Excludes time that may have been an ordinary wait for data. */
static int64_t unknown_part(const struct kafka_times *times)
{
    return times->unknown - times->maybe_waiting;
}

int64_t kafka_times_busy(const struct kafka_times *times, const nstime_t *elapsed)
{
    return times->queued + times->throttled + unknown_part(times) + kafka_times_processing(times, elapsed) +
           followers_part(times) + times->network + times->round_trip + times->transfer;
}

/* Returns "TEXT (frame 10)", or only the text. */
static const char *cite(wmem_allocator_t *scope, const char *text, uint32_t frame, bool cites_frames)
{
    return cites_frames ? wmem_strdup_printf(scope, "%s (frame %u)", text, frame) : text;
}

const char *kafka_cause_text(wmem_allocator_t *scope, const struct kafka_cause *cause, bool cites_frames)
{
    switch (cause->kind) {
    case KAFKA_CAUSE_THROTTLING:
        return cite(scope, "throttled", cause->frame, cites_frames);
    case KAFKA_CAUSE_NETWORK:
    case KAFKA_CAUSE_LATE_ACK:
        return wmem_strdup_printf(scope, "network (%s%s)",
                                  cause->kind == KAFKA_CAUSE_NETWORK ? "TCP retransmission" : "late TCP ACK",
                                  cites_frames ? wmem_strdup_printf(scope, ", frame %u", cause->frame) : "");
    case KAFKA_CAUSE_FOLLOWER:
        return cite(scope, wmem_strdup_printf(scope, "waiting for follower %d", cause->follower), cause->frame,
                    cites_frames);
    case KAFKA_CAUSE_STALLED_FOLLOWER:
        return wmem_strdup_printf(scope, "waiting for follower %d (stalled%s)", cause->follower,
                                  cites_frames ? wmem_strdup_printf(scope, " after frame %u", cause->frame) : "");
    default:
        return "";
    }
}

static void append_queued(wmem_allocator_t *scope, wmem_strbuf_t *text, const struct kafka_times *times,
                          bool cites_frames)
{
    const struct kafka_api *api = kafka_api_find(times->queued_api);

    if (times->queued_cause.kind != KAFKA_CAUSE_NONE) {
        wmem_strbuf_append_printf(text, "queued: %s", kafka_cause_text(scope, &times->queued_cause, cites_frames));
        return;
    }
    wmem_strbuf_append_printf(
        text, "queued behind %s",
        cite(scope, api != NULL ? api->name : "unknown request", times->queued_frame, cites_frames));
}

static void append_throttled(wmem_strbuf_t *text, const struct kafka_times *times, uint32_t frame)
{
    wmem_strbuf_append(text, "throttled");
    if (frame != 0 && times->throttled_frame != frame) {
        wmem_strbuf_append_printf(text, " since frame %u", times->throttled_frame);
    }
}

/* Names the processing time, along with what the capture cannot separate from it. */
static const char *processing_text(const struct kafka_times *times)
{
    if (times->has_slow_ack) {
        return "broker or network";
    }
    return times->includes_replication ? "processing or replication" : "broker processing";
}

const char *kafka_times_reason(wmem_allocator_t *scope, const struct kafka_times *times, const nstime_t *elapsed,
                               uint32_t frame)
{
    const int64_t parts[PART_COUNT] = {
        [PART_QUEUED] = times->queued,
        [PART_THROTTLED] = times->throttled,
        [PART_UNKNOWN] = unknown_part(times),
        [PART_PROCESSING] = kafka_times_processing(times, elapsed),
        [PART_FOLLOWERS] = followers_part(times),
        [PART_NETWORK] = times->network,
        [PART_ROUND_TRIP] = times->round_trip,
        [PART_TRANSFER] = times->transfer,
    };
    const struct kafka_cause network = kafka_times_network_cause(times);
    enum part largest = PART_QUEUED;
    wmem_strbuf_t *text = wmem_strbuf_new(scope, NULL);

    for (enum part part = PART_QUEUED; part < PART_COUNT; part++) {
        if (parts[part] > parts[largest]) {
            largest = part;
        }
    }
    char duration[KAFKA_DURATION_SIZE];
    wmem_strbuf_append_printf(text, "%s ", kafka_format_duration(duration, parts[largest] / 1000));
    switch (largest) {
    case PART_QUEUED:
        append_queued(scope, text, times, frame != 0);
        break;
    case PART_THROTTLED:
        append_throttled(text, times, frame);
        break;
    case PART_UNKNOWN:
        wmem_strbuf_append(text, "unexplained");
        break;
    case PART_PROCESSING:
        wmem_strbuf_append(text, processing_text(times));
        break;
    case PART_FOLLOWERS:
        wmem_strbuf_append(text, kafka_cause_text(scope, &times->replication, frame != 0));
        break;
    case PART_ROUND_TRIP:
        wmem_strbuf_append(text, "network (round trip)");
        break;
    case PART_NETWORK:
        wmem_strbuf_append(text, kafka_cause_text(scope, &network, frame != 0));
        break;
    default:
        wmem_strbuf_append(text,
                           times->zero_window > times->transfer / 2 ? "transfer (client zero window)" : "transfer");
        break;
    }
    return wmem_strbuf_get_str(text);
}
