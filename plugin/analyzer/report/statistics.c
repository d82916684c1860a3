/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/frontends.h"

#include <epan/srt_table.h>
#include <epan/stats_tree.h>

#include "host/process.h"
#include "analyzer/report/names.h"

static bool is_log_file;

static tap_packet_status check_input(void *context _U_, packet_info *pinfo _U_, epan_dissect_t *edt _U_,
                                     const void *tapped, tap_flags_t flags _U_)
{
    is_log_file = ((const struct kafka_tapped *)tapped)->stored != NULL;
    return TAP_PACKET_REDRAW;
}

static void print_warnings(void *context _U_)
{
    struct kafka_warnings warnings = {0};

    if (is_log_file) {
        KAFKA_WARN(&warnings, "not-for-logs", "kafka,srt and kafka,tree do not apply to log files",
                   "try kafka,records or kafka,batches");
    }
    kafka_warn_about_input(&warnings, KAFKA_WHOLE_INPUT);
    kafka_warnings_print(&warnings, "kafka");
    kafka_warnings_clear(&warnings);
}

/* These statistics have no callback for their end, but tshark draws every listener after the last packet. */
static void warn_at_end(void)
{
    static bool is_registered;

    if (!is_registered && !kafka_has_gui()) {
        is_registered = true;
        GString *error = register_tap_listener("kafka", &is_registered, NULL, TL_REQUIRES_NOTHING, NULL, check_input,
                                               print_warnings, NULL);
        g_assert(error == NULL);
    }
}

static void init_times(struct register_srt *srt _U_, GArray *tables)
{
    srt_stat_table *table =
        init_srt_table("Kafka", "Kafka", tables, (int)kafka_api_count, "API", "kafka.api_key", NULL);

    warn_at_end();
    for (size_t i = 0; i < kafka_api_count; i++) {
        init_srt_table_row(table, (int)i, kafka_apis[i].name);
    }
}

static tap_packet_status add_time(void *data, packet_info *pinfo, epan_dissect_t *edt _U_, const void *tapped,
                                  tap_flags_t flags _U_)
{
    const srt_data_t *times = data;

    for (const struct kafka_tapped *message = tapped; message != NULL; message = message->next) {
        const struct kafka_exchange *exchange = message->pdu->exchange;
        if (message->pdu->kind == KAFKA_PDU_RESPONSE && exchange != NULL && kafka_api_find(exchange->api_key) != NULL) {
            /* Wireshark measures up to this frame, which may follow the end of the response. */
            const nstime_t elapsed = kafka_response_time(exchange, &pinfo->abs_ts);
            nstime_t start;
            nstime_delta(&start, &pinfo->abs_ts, &elapsed);
            add_srt_table_data(g_array_index(times->srt_array, srt_stat_table *, 0), exchange->api_key, &start, pinfo);
        }
    }
    return TAP_PACKET_REDRAW;
}

enum root { ROOT_REQUESTS, ROOT_RESPONSES, ROOT_ERRORS, ROOT_COUNT };

static const char *const roots[ROOT_COUNT] = {"Requests", "Responses", "Errors"};
static int root_nodes[ROOT_COUNT];

static void init_counts(stats_tree *tree)
{
    warn_at_end();
    for (size_t i = 0; i < ROOT_COUNT; i++) {
        root_nodes[i] = stats_tree_create_node(tree, roots[i], 0, STAT_DT_INT, TRUE);
    }
}

static void count_error(void *tree, const struct kafka_response_error *error)
{
    tick_stat_node(tree, roots[ROOT_ERRORS], 0, TRUE);
    int node = tick_stat_node(tree, kafka_error_text(error->code), root_nodes[ROOT_ERRORS], TRUE);
    tick_stat_node(tree, kafka_api_text(error->api_key), node, FALSE);
}

static void count_message(stats_tree *tree, const struct kafka_tapped *message)
{
    int16_t api_key;
    int16_t version;
    enum root root = message->pdu->kind == KAFKA_PDU_REQUEST ? ROOT_REQUESTS : ROOT_RESPONSES;

    if (!kafka_tapped_api(message, &api_key, &version)) {
        return;
    }
    tick_stat_node(tree, roots[root], 0, TRUE);
    const char *name = kafka_api_text(api_key);
    int api = tick_stat_node(tree, name, root_nodes[root], TRUE);
    tick_stat_node(tree,
                   wmem_strdup_printf(message->pinfo->pool, "v%d%s", version,
                                      kafka_tapped_is_assumed(message) ? " (assumed)" : ""),
                   api, FALSE);
    (void)kafka_tapped_errors(message, count_error, tree);
}

static tap_packet_status count_packet(stats_tree *tree, packet_info *pinfo _U_, epan_dissect_t *edt _U_,
                                      const void *tapped, tap_flags_t flags _U_)
{
    for (const struct kafka_tapped *message = tapped; message != NULL; message = message->next) {
        count_message(tree, message);
    }
    return TAP_PACKET_REDRAW;
}

void kafka_statistics_register(int proto)
{
    register_srt_table(proto, "kafka", 1, add_time, init_times, NULL);
    stats_tree_register_plugin("kafka", "kafka", "Kafka" KAFKA_MENU_SEPARATOR "API Versions and Errors", 0,
                               count_packet, init_counts, NULL);
}
