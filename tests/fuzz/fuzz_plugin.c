/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs TCP conversations through libwireshark and the whole plugin: framing, both passes, the tree, the tables and the
 * findings. Each input is one capture, in the format of plugin/script.h.
 *
 * "PCAP=out.pcap fuzz_plugin INPUT" also writes the input as a capture, and prints the matching tshark command.
 */
#include <stdio.h>

#include "fuzz.h"
#include "plugin/script.h"
#include "plugin/wireshark.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
const char *__asan_default_options(void);

/* Each bit of settings.preferences selects one of two values. The small limits are within reach of short inputs. */
static const struct {
    const char *name;
    const char *values[2];
} preferences[] = {
    {"kafka.verify_checksums", {"TRUE", "FALSE"}},
    {"kafka.detect_findings", {"auto", "on"}},
    {"tcp.reassemble_out_of_order", {"FALSE", "TRUE"}},
    {"tcp.desegment_tcp_streams", {"TRUE", "FALSE"}},
    {"tcp.analyze_sequence_numbers", {"TRUE", "FALSE"}},
    {"kafka.max_items", {"900000", "20"}},
    {"kafka.max_records", {"40000", "2"}},
    {"kafka.max_reassembly_size", {"536870912", "300"}},
};

static const char *const tables[] = {
    "batches",    "changes",   "clients",      "connections",
    "consumers",  "errors",    "findings",     "findings,interval=10s",
    "groups",     "latency",   "measurements", "messages",
    "partitions", "producers", "records",      "redaction",
    "schemas",    "slow",      "summary",      "summary,contents=no",
    "timeline",   "topic_ids", "topics",       "transactions",
    "unanswered", "warnings",
};

static const char *const formats[] = {"text", "csv", "json"};

/*
 * Wireshark leaks for each capture, and recording the stack of each allocation would take most of the time. GLib raises
 * SIGTRAP for a fatal message, which libFuzzer does not handle.
 */
__attribute__((visibility("default"))) const char *__asan_default_options(void)
{
    return "detect_leaks=0:malloc_context_size=0:quarantine_size_mb=16:handle_abort=1:handle_sigtrap=1";
}

int LLVMFuzzerInitialize(int *argc G_GNUC_UNUSED, char ***argv)
{
    wireshark_init((*argv)[0]);
    return 0;
}

/* Applies the preferences, and appends them to tshark's `options`. */
static void set_preferences(const struct settings *settings, GString *options)
{
    for (size_t i = 0; i < G_N_ELEMENTS(preferences); i++) {
        const char *value = preferences[i].values[settings->preferences >> i & 1];
        g_autofree char *setting = g_strdup_printf("%s:%s", preferences[i].name, value);
        wireshark_set_preference(setting);
        g_string_append_printf(options, " -o %s", setting);
    }
}

static void add_table(const char *table, const char *format, GString *options)
{
    g_autofree char *argument = g_strdup_printf("kafka,%s,format=%s", table, format);

    wireshark_add_table(argument);
    g_string_append_printf(options, " -z %s", argument);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < sizeof(struct settings)) {
        return 0;
    }
    g_autofree uint8_t *script = g_memdup2(data, size);
    g_autoptr(GArray) packets = script_to_packets(script, size);
    g_autoptr(GString) options = g_string_new(NULL);
    const struct settings *settings = (const struct settings *)script;
    const char *table = tables[settings->table % G_N_ELEMENTS(tables)];
    bool has_two_passes = !(settings->mode & MODE_ONE_PASS);
    bool needs_first_pass = g_strrstr(table, "interval=") != NULL;
    bool has_late_taps = has_two_passes && settings->mode & MODE_LATE_TAPS && !needs_first_pass;
    bool has_early_tree = settings->mode & MODE_EARLY_TREE;
    bool has_labels = settings->mode & MODE_LABELS;

    set_preferences(settings, options);
    if (settings->mode & MODE_FINDINGS) {
        add_table("findings", "text", options);
    }
    add_table(table, formats[settings->format % G_N_ELEMENTS(formats)], options);

    const char *path = g_getenv("PCAP");
    if (path != NULL) {
        write_capture(path, packets);
        fprintf(stderr, "tshark -r %s%s %s%s\n", path, has_late_taps ? " -2" : "",
                has_early_tree || has_two_passes ? "-V" : "-q", options->str);
    }

    wireshark_open(packets);
    wireshark_run((struct pass){.has_tree = has_early_tree, .has_labels = has_labels, .has_taps = !has_late_taps});
    if (has_two_passes) {
        wireshark_run((struct pass){.has_tree = true, .has_labels = has_labels, .has_taps = true});
    }
    wireshark_close();
    return 0;
}
