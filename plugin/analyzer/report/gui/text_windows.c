/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A window is a snapshot: it is created after a pass over the packets and refers to no capture state. During the pass,
 * Wireshark handles events, so the user can stop it or close the file.
 */
#include "compat.h"

#include "analyzer/report/gui/text_windows.h"

#include <epan/funnel.h>
#include <epan/stat_tap_ui.h>
#include <epan/tap.h>

#include "host/live.h"
#include "analyzer/report/gui/retap.h"
#include "analyzer/report/overview/findings.h"
#include "analyzer/report/tables/tables.h"

/* Buttons form one row, which must fit on the screen. */
#define MAX_FINDING_BUTTONS 8

/* A window is too narrow for a table unless its buttons widen it; there is no call to resize it. In spaces. */
#define BUTTON_ROW_WIDTH 236
#define BUTTON_BORDER    9

struct pass {
    struct kafka_table_run *run; /* NULL once the pass is complete or has failed */
    struct kafka_retap retap;
    GString *text;      /* empty unless the pass is complete */
    GPtrArray *filters; /* for each finding, its evidence or NULL */
};

static struct pass *current_pass;
static GSList *current_windows; /* the open funnel_text_window_t that describe the loaded capture */

static void discard_run(struct pass *pass)
{
    g_clear_pointer(&pass->run, kafka_run_free);
}

static void collect_filters(const struct kafka_table_run *run, GPtrArray *filters)
{
    if (run->table == &kafka_findings_table) {
        kafka_findings_add_filters(run, filters, MAX_FINDING_BUTTONS);
    }
    for (struct kafka_table_run **part = run->parts; part != NULL && *part != NULL; part++) {
        collect_filters(*part, filters);
    }
}

/* Warnings precede the output, so that they are visible without scrolling. Notes follow it. */
static void complete(struct pass *pass)
{
    struct kafka_table_run *run = pass->run;
    GString *notes = g_string_new(NULL);

    if (kafka_live_needs_reload()) {
        KAFKA_WARN(&run->warnings, "legend", "the packet list is out of date", "use View \xe2\x86\x92 Reload");
    }
    kafka_retap_finish(&pass->retap, run);
    kafka_retap_note_range(&pass->retap, run);
    for (const GSList *node = run->warnings.items; node != NULL; node = node->next) {
        const struct kafka_warning *warning = node->data;
        if (warning->is_note) {
            g_string_append_printf(notes, "\nNote: %s", warning->message);
        } else {
            g_string_append_printf(pass->text, "Warning: %s\n\n", warning->message);
        }
    }
    g_string_append(pass->text, run->writer->output->str);
    g_string_append(pass->text, notes->str);
    g_string_free(notes, TRUE);
    collect_filters(run, pass->filters);
    discard_run(pass);
}

static tap_packet_status on_message(void *data, packet_info *pinfo, epan_dissect_t *edt _U_, const void *message,
                                    tap_flags_t flags _U_)
{
    const struct pass *pass = *(struct pass **)data;

    if (pass->run != NULL && pinfo->num <= pass->retap.last_frame) {
        kafka_run_feed(pass->run, message);
    }
    return TAP_PACKET_DONT_REDRAW;
}

static tap_packet_status on_frame(void *data, packet_info *pinfo, epan_dissect_t *edt _U_, const void *tapped _U_,
                                  tap_flags_t flags _U_)
{
    struct pass *pass = data;

    if (kafka_retap_advance(&pass->retap, pinfo->num) == KAFKA_RETAP_RESTARTED) {
        discard_run(pass);
    }
    if (pass->run != NULL && pinfo->num == pass->retap.last_frame) {
        complete(pass);
    }
    return TAP_PACKET_DONT_REDRAW;
}

/* Sets pass->text to the output, or to the reason why there is none. */
static void run_pass(const funnel_ops_t *gui, struct pass *pass)
{
    if (pass->run->error != NULL) {
        g_string_printf(pass->text, "Invalid options: %s", pass->run->error);
        return;
    }
    if (!kafka_retap_begin(&pass->retap)) {
        g_string_assign(pass->text, "This version of Wireshark cannot fill the window; use tshark.");
        return;
    }
    if (pass->retap.last_frame == 0) {
        g_string_assign(pass->text, "No packets are loaded. Open this window again when there are some.");
        return;
    }
    /* A listener is identified by its data, so the two need different pointers. */
    GString *error = register_tap_listener("kafka", (void *)&current_pass, pass->run->arguments.filter,
                                           TL_REQUIRES_NOTHING, NULL, on_message, NULL, NULL);
    if (error != NULL) {
        g_string_assign(pass->text, error->str);
        g_string_free(error, TRUE);
        return;
    }
    error = register_tap_listener("frame", pass, NULL, TL_REQUIRES_NOTHING, NULL, on_frame, NULL, NULL);
    g_assert(error == NULL);
    kafka_run_start(pass->run, NULL, NULL);
    current_pass = pass;
    gui->retap_packets(gui->ops_id);
    current_pass = NULL;
    remove_tap_listener(pass);
    remove_tap_listener((void *)&current_pass);
    if (pass->text->len == 0) {
        g_string_assign(pass->text, "Not all packets were read: Wireshark was busy or was stopped, or the last packet "
                                    "is ignored. Open this window again.");
    }
}

/* gboolean or bool, depending on the version */
typedef __typeof__(((funnel_bt_t *)NULL)->func(NULL, NULL)) button_result;

static button_result on_show(funnel_text_window_t *window, void *filter)
{
    const funnel_ops_t *gui = funnel_get_funnel_ops();

    if (current_pass == NULL && g_slist_find(current_windows, window) != NULL) {
        gui->set_filter(gui->ops_id, filter);
        gui->apply_filter(gui->ops_id);
    }
    return true;
}

static button_result on_copy(funnel_text_window_t *window _U_, void *text)
{
    GString *copy = g_string_new(text);

    funnel_get_funnel_ops()->copy_to_clipboard(copy);
    g_string_free(copy, TRUE);
    return true;
}

/* Centers the label in about `width` spaces. A letter is as wide as two. */
static void add_button(funnel_text_window_t *window, const char *label, int width, funnel_bt_cb_t callback,
                       const char *data)
{
    funnel_bt_t *button = g_new(funnel_bt_t, 1);
    int margin = MAX(width / 2 - (int)strlen(label), 0);
    char *padded = g_strdup_printf("%*s%s%*s", margin, "", label, margin, "");

    *button = (funnel_bt_t){window, callback, g_strdup(data), .free_fcn = g_free, .free_data_fcn = g_free};
    funnel_get_funnel_ops()->add_button(window, button, padded);
    g_free(padded);
}

static void add_buttons(funnel_text_window_t *window, const struct pass *pass)
{
    const GPtrArray *filters = pass->filters;
    /* No packet has the field kafka.finding while the capture grows. */
    bool has_show_all = filters->len > 1 && !kafka_capture_is_growing();
    int width = BUTTON_ROW_WIDTH / (int)(filters->len + has_show_all + 1) - BUTTON_BORDER;

    for (unsigned i = 0; i < filters->len; i++) {
        char label[32];
        if (filters->pdata[i] != NULL) {
            (void)snprintf(label, sizeof label, "Show #%u", i + 1);
            add_button(window, label, width, on_show, filters->pdata[i]);
        }
    }
    if (has_show_all) {
        add_button(window, "Show All", width, on_show, "kafka.finding");
    }
    add_button(window, "Copy", width, on_copy, pass->text->str);
}

static void on_close(void *window)
{
    current_windows = g_slist_remove(current_windows, window);
}

static void open_window(const char *argument, const struct kafka_table *table)
{
    const funnel_ops_t *gui = funnel_get_funnel_ops();

    /* Passes cannot be nested. */
    if (current_pass != NULL) {
        return;
    }
    struct pass pass = {
        .run = kafka_run_new(table, argument + strlen(table->name)),
        .text = g_string_new(NULL),
        .filters = g_ptr_array_new_with_free_func(g_free),
    };
    run_pass(gui, &pass);
    discard_run(&pass);

    char *title = g_strconcat("Kafka ", table->title, NULL);
    funnel_text_window_t *window = gui->new_text_window(gui->ops_id, title);
    /* set_text() would interpret names that look like HTML. Prepending nothing scrolls back to the top. */
    gui->append_text(window, pass.text->str);
    gui->prepend_text(window, "");
    gui->set_close_cb(window, on_close, window);
    current_windows = g_slist_prepend(current_windows, window);
    add_buttons(window, &pass);
    g_free(title);
    g_string_free(pass.text, TRUE);
    g_ptr_array_unref(pass.filters);
}

KAFKA_TABLE_CALLBACK(on_argument, open_window)

static void on_menu_item(void *table)
{
    open_window(((const struct kafka_table *)table)->name, table);
}

static void on_cleanup(void)
{
    if (current_pass != NULL) {
        discard_run(current_pass);
    }
}

/* Not part of the cleanup, which also runs at exit, when the windows have been destroyed without notice. */
static void on_new_capture(void)
{
    if (kafka_live_is_renewing()) {
        return;
    }
    for (const GSList *node = current_windows; node != NULL; node = node->next) {
        funnel_get_funnel_ops()->prepend_text(
            node->data, "OUT OF DATE: the capture was reloaded or replaced, so the buttons no longer work. Open this "
                        "window again.\n\n");
    }
    g_slist_free(g_steal_pointer(&current_windows));
}

void kafka_text_window_register(const struct kafka_table *table, const char *path)
{
    stat_tap_ui *ui = wmem_new0(wmem_epan_scope(), stat_tap_ui);

    ui->cli_string = table->name;
    ui->tap_init_cb = on_argument;
    register_stat_tap_ui(ui, (void *)table);
    funnel_register_menu(path, REGISTER_TOOLS_GROUP_UNSORTED, on_menu_item, (void *)table, NULL, false);
    /* Running these once for each table does no harm. */
    register_init_routine(on_new_capture);
    register_cleanup_routine(on_cleanup);
}
