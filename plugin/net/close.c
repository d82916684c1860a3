/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the close of a connection: the first captured FIN, RST or closing TLS alert. If its sender had already
 * acknowledged the other side's close, that one counts instead. A reset from the broker's address after MIN_IDLE
 * without data, or after the first request that follows such a pause, is marked as possibly coming from a middlebox.
 */
#include "net/close.h"

#include "net/track/drops.h"

/* The shortest idle timeout that is common in load balancers, firewalls and NAT gateways. */
#define MIN_IDLE (60000 * KAFKA_MILLISECOND)

static void keep_earliest(struct kafka_close_info *info, const struct kafka_frame_time *event, const char *description,
                          bool by_client)
{
    if (event->frame != 0 && (info->frame == 0 || event->frame < info->frame)) {
        *info = (struct kafka_close_info){
            .description = description, .by_client = by_client, .frame = event->frame, .time = event->time};
    }
}

int64_t kafka_tcp_idle_time(const struct kafka_tcp *tcp)
{
    if (tcp->client == NULL || tcp->talker != tcp->client) {
        return 0;
    }
    return tcp->client->burst.idle >= MIN_IDLE ? tcp->client->burst.idle : 0;
}

/* Uses the flow's TLS alert if it is earlier. An alert inferred from its length needs another close to confirm it. */
static void keep_alert(struct kafka_close_info *info, const struct kafka_tcp_flow *flow, bool by_client)
{
    if ((flow->tcp->has_tls_handshake || flow->tcp->has_tls_data) &&
        (info->frame != 0 || !flow->tls.is_alert_inferred)) {
        keep_earliest(info, &flow->tls.alert, "closed", by_client);
    }
}

struct kafka_close_info kafka_tcp_find_close(const struct kafka_tcp *tcp)
{
    return kafka_tcp_find_close_for(tcp->client);
}

/* Returns whether a connection that has carried data was idle for long enough that a middlebox may have dropped it. */
static bool was_idle(const struct kafka_tcp *tcp, const nstime_t *close_time)
{
    if (tcp->talker == NULL) {
        return false;
    }
    return kafka_tcp_idle_time(tcp) > 0 || kafka_time_between(&tcp->last_data, close_time) >= MIN_IDLE;
}

struct kafka_close_info kafka_tcp_find_close_for(const struct kafka_tcp_flow *client)
{
    struct kafka_close_info info = {0};
    const struct kafka_tcp *tcp = client->tcp;
    const struct kafka_tcp_flow *broker = kafka_tcp_peer(client);

    keep_earliest(&info, &client->fin, "closed", true);
    keep_earliest(&info, &client->rst, "reset", true);
    keep_earliest(&info, &broker->fin, "closed", false);
    keep_earliest(&info, &broker->rst, "reset", false);
    keep_alert(&info, client, true);
    keep_alert(&info, broker, false);
    const struct kafka_tcp_flow *other = info.by_client ? broker : client;
    if (info.frame != 0 && other->overtaken_frame > info.frame) {
        /* Prefer the other side's close if it had been acknowledged: it came first, although it was captured later. */
        struct kafka_close_info earlier = {.frame = other->overtaken_frame + 1}; /* only an upper bound */
        keep_earliest(&earlier, &other->fin, "closed", other == client);
        keep_alert(&earlier, other, other == client);
        if (earlier.description != NULL) {
            info = earlier;
        }
    }
    if (info.frame != 0) {
        const struct kafka_tcp_flow *receiver = info.by_client ? broker : client;
        info.effective_frame = MAX(info.frame, receiver->overtaken_frame + 1);
        info.may_be_middlebox = info.frame == broker->rst.frame && was_idle(tcp, &info.time);
    }
    info.is_one_way = broker->last.frame == 0 && broker->rst.frame == 0;
    return info;
}

const char *kafka_close_side(const struct kafka_close_info *info)
{
    if (info->by_client) {
        return "client";
    }
    return info->may_be_middlebox ? "broker or a middlebox" : "broker";
}

bool kafka_tcp_is_delivered(const struct kafka_tcp_flow *flow, uint32_t frame)
{
    return kafka_tcp_peer(flow)->last.frame > frame &&
           (flow->burst.frame > frame || flow->acknowledged > flow->burst.start);
}

nstime_t kafka_tcp_observed_until(const struct kafka_tcp_flow *client)
{
    const struct kafka_tcp_connections *all = client->tcp->all;
    const struct kafka_tcp_flow *server = kafka_tcp_peer(client);
    const struct kafka_frame_time *last = client->last.frame > server->last.frame ? &client->last : &server->last;
    const struct kafka_close_info close = kafka_tcp_find_close_for(client);

    if (last->frame < kafka_tcp_resumed_frame(all) && (close.frame == 0 || close.frame > last->frame)) {
        return last->time;
    }
    return close.frame != 0 ? close.time : all->last_time;
}
