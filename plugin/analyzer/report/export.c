/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/frontends.h"

#include <epan/export_object.h>
#include <epan/tap.h>

#include "model/topic_ids.h"
#include "host/process.h"
#include "analyzer/report/names.h"
#include "wire/text/kind.h"

/* tshark shortens long file names at the end, which would remove the offset. */
#define MAX_TOPIC_LENGTH 180

static int export_tap;
static struct kafka_scan scan;
static uint64_t without_status; /* produced records that were exported before their response */
static bool has_started;        /* a message has arrived since the last reset */

/* A packet whose records are being exported. */
struct export_context {
    const export_object_list_t *list;
    const struct kafka_tapped *message;
    const struct kafka_entries *entries;
    unsigned count; /* records so far */
};

/* Adds a file with a copy of `bytes`. Takes ownership of `name`. */
static void add_file(const struct export_context *ctx, char *name, const char *type, const void *bytes, size_t length)
{
    export_object_entry_t *file = g_new0(export_object_entry_t, 1);

    file->pkt_num = ctx->message->pinfo->num;
    file->hostname = g_strdup(kafka_identity_name(ctx->message, KAFKA_IDENTITY_CLIENT_ID));
    file->content_type = g_strdup(type);
    file->filename = name;
    file->payload_len = length;
    file->payload_data = memcpy(g_malloc(length + 1), bytes, length);
    ctx->list->add_entry(ctx->list->gui_data, file);
}

/* Names a file after the record's log offset, if it has one, and its status, if that is not the normal one. */
static char *name_file(const struct export_context *ctx, const struct kafka_data_record *record)
{
    const struct kafka_record_set *set = ctx->entries->set;
    const packet_info *pinfo = ctx->message->pinfo;
    const char *topic = set->ref.topic.bytes != NULL ? kafka_topic_ids_text(ctx->message->history->model->topic_ids,
                                                                            pinfo->pool, &set->ref.topic)
                                                     : "unknown";
    enum kafka_record_status status = kafka_record_status(set, record->offset).status;
    int64_t offset = kafka_entries_offset(ctx->entries, record);
    GString *name = g_string_new_len(topic, (gssize)MIN(strlen(topic), MAX_TOPIC_LENGTH));

    g_strcanon(name->str, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "._-", '_');
    g_string_append(name, kafka_topic_ids_is_inferred(ctx->message->history->model->topic_ids, &set->ref.topic)
                              ? "(inferred)"
                              : "");
    if (offset >= 0) {
        g_string_append_printf(name, "-%d-%" PRId64, set->ref.partition, offset);
    } else {
        g_string_append_printf(name, "-%d-sent-%u-%u", set->ref.partition, pinfo->num, ctx->count);
    }
    without_status += status == KAFKA_STATUS_UNKNOWN && set->origin == KAFKA_SET_PRODUCE;
    if (status != KAFKA_STATUS_UNKNOWN && !kafka_status_is_normal(status)) {
        g_string_append_printf(name, "-%s", kafka_record_status_names[status]);
    }
    return g_string_free(name, FALSE);
}

static void on_record(void *context, const struct kafka_data_record *record)
{
    struct export_context *ctx = context;

    ctx->count++;
    if (!record->value.is_null) {
        add_file(ctx, name_file(ctx, record),
                 kafka_is_text(record->value_bytes, record->value.length) ? "text" : "data", record->value_bytes,
                 record->value.length);
    }
}

static void on_entry(void *context, struct kafka_entries *entries)
{
    struct export_context *ctx = context;

    ctx->entries = entries;
    kafka_scan_records(ctx->message, entries, on_record, ctx);
}

/* The dialog can only list files, so each warning becomes one. */
static void list_warnings(const struct export_context *ctx)
{
    struct kafka_warnings warnings = {0};

    if (!has_started) {
        kafka_warn_about_input(&warnings, KAFKA_WHOLE_INPUT);
    }
    kafka_scan_warn(&scan, &warnings);
    for (const GSList *item = warnings.items; item != NULL; item = item->next) {
        const char *text = ((const struct kafka_warning *)item->data)->message;
        add_file(ctx, g_strconcat("WARNING: ", text, NULL), "warning", text, strlen(text));
    }
    kafka_warnings_clear(&warnings);
}

static void export_message(struct export_context *ctx, const struct kafka_tapped *message)
{
    wmem_array_t *sets = kafka_scan_sets(message);

    ctx->message = message;
    kafka_scan_begin(&scan, message);
    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(sets, i);
        if (!set->is_replication) {
            kafka_scan_entries(&scan, message, set, on_entry, ctx);
        }
    }
}

static tap_packet_status on_packet(void *list, packet_info *pinfo _U_, epan_dissect_t *edt _U_, const void *tapped,
                                   tap_flags_t flags _U_)
{
    struct export_context ctx = {.list = list};
    const struct kafka_tapped *message = tapped;

    do {
        export_message(&ctx, message);
        message = message->next;
    } while (message != NULL);
    kafka_scan_clear(&scan);
    if (kafka_has_gui()) {
        list_warnings(&ctx);
    } else if (!has_started) {
        kafka_make_new_files_private();
    }
    has_started = true;
    return TAP_PACKET_REDRAW;
}

static void on_reset(void)
{
    scan = (struct kafka_scan){0};
    without_status = 0;
    has_started = false;
}

static void print_warnings(void *context _U_)
{
    struct kafka_warnings warnings = {0};

    if (have_tap_listener(export_tap)) {
        kafka_scan_warn(&scan, &warnings);
        kafka_tap_warn_about_aborts(&warnings);
        kafka_warn_about_input(&warnings, KAFKA_WHOLE_INPUT);
        KAFKA_NOTE(&warnings, "no-status", "the status of {count} produced record{|s} is unknown",
                   "use {option} to mark failed and duplicate ones", .count = without_status, .unit = "records",
                   .option = "-2");
        kafka_warnings_print(&warnings, "kafka export");
        kafka_warnings_clear(&warnings);
    }
}

void kafka_export_register(int proto)
{
    export_tap = register_export_object(proto, on_packet, on_reset);
    kafka_tap_add(export_tap);
    if (!kafka_has_gui()) {
        /* An export has no callback for its end, but tshark draws every listener after the last packet. */
        (void)register_tap("kafka_export_end");
        GString *error = register_tap_listener("kafka_export_end", &scan, NULL, TL_IS_DISSECTOR_HELPER, NULL, NULL,
                                               print_warnings, NULL);
        g_assert(error == NULL);
    }
}
