/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* for RTLD_NEXT */

#include "wireshark.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <epan/column-info.h>
#include <epan/column.h>
#include <epan/epan.h>
#include <epan/epan_dissect.h>
#include <epan/packet.h>
#include <epan/reassemble.h>
#include <epan/stat_tap_ui.h>
#include <epan/tap.h>
#include <wiretap/wtap.h>
#include <wsutil/filesystem.h>
#include <wsutil/privileges.h>
#include <wsutil/report_message.h>
#include <wsutil/wslog.h>

#include "script.h"

/* libwireshark's own definition of a function that this file wraps. */
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

#define NO_PROTOCOL (-1)

void plugin_register(void);

static column_info columns;
static GSList *tap_listeners;
static int unrelated_protocol = NO_PROTOCOL; /* the one that is being registered, unless Kafka's packets need it */

static struct {
    epan_t *epan;
    const GArray *packets;
    wtap_rec records[MAX_SEGMENTS];
    frame_data frames[MAX_SEGMENTS];
    bool is_first_pass;
} capture;

/* Remembers the listeners, because libwireshark has no function that ends a -z option. */
GString *register_tap_listener(const char *name, void *data, const char *filter, guint flags, tap_reset_cb reset,
                               tap_packet_cb packet, tap_draw_cb draw, tap_finish_cb finish)
{
    tap_listeners = g_slist_prepend(tap_listeners, data);
    return REAL(register_tap_listener)(name, data, filter, flags, reset, packet, draw, finish);
}

/*
 * Resetting unrelated protocols for each capture would take half of the time. The next functions disable every such
 * protocol that registers something to reset.
 */
int proto_register_protocol(const char *name, const char *short_name, const char *filter)
{
    static const char *const needed[] = {"frame",  "raw",    "ip",     "ipv6",    "tcp",    "proxy",    "tls", "ber",
                                         "x509af", "x509ce", "x509if", "gss-api", "spnego", "kerberos", NULL};
    bool is_needed = g_str_has_prefix(filter, "kafka") || filter[0] == '_' || g_strv_contains(needed, filter);
    int id = REAL(proto_register_protocol)(name, short_name, filter);

    unrelated_protocol = is_needed ? NO_PROTOCOL : id;
    return id;
}

static bool disable_if_unrelated(void)
{
    if (unrelated_protocol == NO_PROTOCOL || !proto_can_toggle_protocol(unrelated_protocol)) {
        return false;
    }
    proto_set_decoding(unrelated_protocol, false);
    return true;
}

void register_init_routine(void (*routine)(void))
{
    if (!disable_if_unrelated()) {
        REAL(register_init_routine)(routine);
    }
}

void register_cleanup_routine(void (*routine)(void))
{
    if (!disable_if_unrelated()) {
        REAL(register_cleanup_routine)(routine);
    }
}

void reassembly_table_register(reassembly_table *table, const reassembly_table_functions *functions)
{
    if (!disable_if_unrelated()) {
        REAL(reassembly_table_register)(table, functions);
    }
}

static void end_built_in_protocols(void)
{
    unrelated_protocol = NO_PROTOCOL;
}

/* Hides Wireshark's data files. Otherwise epan_new() parses the lists of vendors and services for each capture. */
char *get_datafile_path(const char *name _U_)
{
    return g_strdup("/nonexistent");
}

static G_GNUC_PRINTF(1, 0) void report(const char *format, va_list arguments)
{
    vfprintf(stderr, format, arguments);
}

/* Aborts at a dissector bug in the plugin. Wireshark's own TCP and TLS dissectors fail assertions on some inputs. */
static G_GNUC_PRINTF(7, 0) void check_log_entry(const char *domain _U_, enum ws_log_level level _U_,
                                                struct timespec time _U_, const char *file _U_, long line _U_,
                                                const char *function _U_, const char *format, va_list arguments,
                                                void *data _U_)
{
    g_autofree char *text = g_strdup_vprintf(format, arguments);

    fprintf(stderr, "%s\n", text);
    bool is_ours = strstr(text, "protocol Kafka") != NULL || strstr(text, "plugin/") != NULL;
    if (strstr(text, "Dissector bug") != NULL && is_ours) {
        abort();
    }
}

/* Stands in for TLS, which passes on bytes in order, without sequence numbers, and reassembles them on request. */
static int dissect_decrypted(tvbuff_t *tvb, packet_info *pinfo, proto_tree *tree, void *data _U_)
{
    pinfo->can_desegment = pinfo->saved_can_desegment;
    return call_dissector_only(find_dissector("kafka.plugin.stream"), tvb, pinfo, tree, NULL);
}

void wireshark_init(const char *program)
{
    static const struct report_message_routines routines = {.vreport_failure = report, .vreport_warning = report};
    static const proto_plugin marker = {end_built_in_protocols, end_built_in_protocols};

    /* Gives each allocation its own block, so that the sanitizer sees overruns. */
    g_setenv("WIRESHARK_DEBUG_WMEM_OVERRIDE", "simple", true);
    g_setenv("WIRESHARK_CONFIG_DIR", "/nonexistent", true);
    ws_log_init_with_writer("fuzz_plugin", check_log_entry, NULL);
    g_log_set_always_fatal(G_LOG_LEVEL_CRITICAL);
    init_process_policies();
    g_free(configuration_init(program, NULL));
    init_report_message("fuzz_plugin", &routines);
    wtap_init(false);
    plugin_register();
    proto_register_plugin(&marker); /* Plugins are registered in reverse order, so this one precedes ours. */
    if (!epan_init(NULL, NULL, false)) {
        abort();
    }
    build_column_format_array(&columns, epan_load_settings()->num_cols, true);
    int proto_kafka = proto_get_id_by_filter_name("kafka");
    dissector_add_uint("tcp.port", DECRYPTED_PORT,
                       register_dissector_with_description("decrypted", "Decrypted", dissect_decrypted, proto_kafka));
    /* The listeners of registration stay for all captures. */
    g_slist_free(g_steal_pointer(&tap_listeners));
}

void wireshark_set_preference(const char *setting)
{
    g_autofree char *copy = g_strdup(setting);
    char *error = NULL;

    if (prefs_set_pref(copy, &error) != PREFS_SET_OK) {
        abort();
    }
}

void wireshark_add_table(const char *argument)
{
    g_autofree char *copy = g_strdup(argument);

    if (!process_stat_cmd_arg(copy)) {
        abort();
    }
}

static const nstime_t *frame_time(struct packet_provider_data *provider _U_, guint32 number)
{
    bool exists = number >= 1 && number <= capture.packets->len;

    return exists ? &capture.records[number - 1].ts : NULL;
}

void wireshark_open(const GArray *packets)
{
    static const struct packet_provider_funcs provider = {.get_frame_ts = frame_time};

    for (unsigned i = 0; i < packets->len; i++) {
        const struct packet *packet = &g_array_index(packets, struct packet, i);
        capture.records[i] = (wtap_rec){
            .rec_type = REC_TYPE_PACKET,
            .presence_flags = WTAP_HAS_TS | WTAP_HAS_CAP_LEN,
            .ts = {packet->time / G_USEC_PER_SEC, (int)(packet->time % G_USEC_PER_SEC) * 1000},
            .tsprec = WTAP_TSPREC_USEC,
            .rec_header.packet_header = {packet->captured, packet->length, WTAP_ENCAP_RAW_IP},
        };
    }
    capture.packets = packets;
    capture.is_first_pass = true;
    prefs_apply_all();
    capture.epan = epan_new(NULL, &provider);
    start_requested_stats();
}

static void fill_labels(proto_node *node, void *unused _U_)
{
    field_info *field = PNODE_FINFO(node);
    char label[ITEM_LABEL_LENGTH];

    if (field != NULL && field->rep == NULL) {
        proto_item_fill_label(field, label);
    }
    proto_tree_children_foreach(node, fill_labels, NULL);
}

static void dissect(epan_dissect_t *dissection, struct pass pass, unsigned index)
{
    const struct packet *packet = &g_array_index(capture.packets, struct packet, index);
    tvbuff_t *tvb = tvb_new_real_data(packet->data, packet->captured, (int)packet->length);
    column_info *wanted_columns = pass.has_tree ? &columns : NULL;
    int file_type = wtap_pcap_file_type_subtype();
    wtap_rec *record = &capture.records[index];
    frame_data *frame = &capture.frames[index];

    if (pass.has_taps) {
        epan_dissect_run_with_taps(dissection, file_type, record, tvb, frame, wanted_columns);
    } else {
        epan_dissect_run(dissection, file_type, record, tvb, frame, wanted_columns);
    }
    if (pass.has_tree && pass.has_labels) {
        fill_labels(dissection->tree, NULL);
    }
    epan_dissect_reset(dissection);
}

void wireshark_run(struct pass pass)
{
    epan_dissect_t *dissection = epan_dissect_new(capture.epan, pass.has_tree, pass.has_tree);
    const frame_data *reference = NULL;
    nstime_t elapsed = {0};
    guint32 total_bytes = 0;

    for (unsigned i = 0; i < capture.packets->len; i++) {
        frame_data *frame = &capture.frames[i];
        if (capture.is_first_pass) {
            frame_data_init(frame, i + 1, &capture.records[i], 0, total_bytes);
        }
        frame_data_set_before_dissect(frame, &elapsed, &reference, i > 0 ? frame - 1 : NULL);
        dissect(dissection, pass, i);
        frame_data_set_after_dissect(frame, &total_bytes);
    }
    epan_dissect_free(dissection);
    if (capture.is_first_pass) {
        postseq_cleanup_all_protocols();
        capture.is_first_pass = false;
    }
    if (pass.has_taps) {
        draw_tap_listeners(true);
        g_slist_free_full(g_steal_pointer(&tap_listeners), remove_tap_listener);
    }
}

void wireshark_close(void)
{
    for (unsigned i = 0; i < capture.packets->len; i++) {
        frame_data_destroy(&capture.frames[i]);
    }
    epan_free(capture.epan);
}
