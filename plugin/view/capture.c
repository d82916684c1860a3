/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/capture.h"

#include "net/connections.h"
#include "host/takeover.h"
#include "host/schema_sources.h"
#include "host/payload_rules.h"
#include "host/tcp_hook.h"
#include "history/cluster/evidence.h"
#include "history/track.h"

struct kafka_history *kafka_capture;

static void (*open_callback)(struct kafka_history *history);

static void on_capture_init(void)
{
    kafka_capture = kafka_history_new(wmem_file_scope());
    kafka_capture->tcp->is_kafka_port = kafka_is_configured_port;
    kafka_schema_sources_begin(kafka_capture);
    kafka_payload_rules_apply(kafka_capture);
    kafka_tcp_hook_begin(kafka_capture);
    open_callback(kafka_capture);
}

bool kafka_capture_has_kafka(void)
{
    for (const struct kafka_tcp *tcp = kafka_capture->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        if (kafka_is_presumed_broker(kafka_capture, &tcp->flows[0]) ||
            kafka_is_presumed_broker(kafka_capture, &tcp->flows[1])) {
            return true;
        }
    }
    return kafka_capture->coverage->messages > 0;
}

void kafka_capture_handoff(void (*on_open)(struct kafka_history *history))
{
    open_callback = on_open;
    register_init_routine(on_capture_init);
}
