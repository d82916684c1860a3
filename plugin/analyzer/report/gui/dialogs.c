/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Wireshark fills a dialog in one pass over the packets and then draws it without notifying the plugin. An unfiltered
 * "frame" listener therefore finishes the run at the last packet. The user can abort a pass, so a decreasing frame
 * number discards an unfinished run.
 */
#include "compat.h"

#include "analyzer/report/gui/dialogs.h"

#include "host/live.h"
#include "containers/hash.h"
#include "analyzer/report/gui/retap.h"
#include "analyzer/report/inferences.h"
#include "analyzer/report/output/window.h"

/* A menu item, for which several dialogs can be open. */
struct menu_item {
    stat_tap_table_ui ui; /* must be first; its tables belong to the dialog that was filled last */
    const struct kafka_table *table;
    const char *title;
    struct kafka_table_run *run; /* NULL between passes */
    void *dialog;                /* identifies the dialog that was filled last; NULL if it received no message */
    GHashTable *retained;        /* dialog → stat_tap_table, which Wireshark still reads for sorting and copying */
    struct kafka_retap retap;
    bool is_listening;
};

static GSList *menu_items;

enum position { POSITION_FRONT, POSITION_END, POSITION_OMITTED };

/*
 * A dialog has the columns of the text output. Wireshark fixes them before it reads a packet, so those that are often
 * empty go to the end.
 */
static enum position position_of(const struct kafka_column *column)
{
    static const char *const usual[] = {"api", "address", "client_id", "group", "duration", NULL};
    static const char *const extras[] = {"headers", "software", "version", NULL};

    switch (column->text) {
    case KAFKA_SHOW_NEVER:
        return g_strv_contains(extras, column->name) ? POSITION_END : POSITION_OMITTED;
    case KAFKA_SHOW_IF_NOTABLE:
        return g_strv_contains(usual, column->name) ? POSITION_FRONT : POSITION_END;
    default:
        return POSITION_FRONT;
    }
}

static void select_columns(struct kafka_writer *writer)
{
    size_t count = writer->column_count;
    struct kafka_output_column *all = g_memdup2(writer->columns, count * sizeof(*all));

    kafka_writer_remove_columns(writer);
    for (enum position position = POSITION_FRONT; position < POSITION_OMITTED; position++) {
        for (size_t i = 0; i < count; i++) {
            if (position_of(all[i].column) == position) {
                kafka_writer_add_column(writer, all[i].column, all[i].index);
            }
        }
    }
    g_free(all);
}

static void start_run(struct menu_item *item)
{
    const char *arguments = item->table->dialog_arguments;

    item->run = kafka_run_new(item->table, arguments != NULL ? arguments : "");
    item->run->is_in_dialog = true;
    kafka_run_start(item->run, &kafka_window_format, NULL);
    select_columns(item->run->writer);
}

static void discard_run(struct menu_item *item)
{
    if (item->run != NULL) {
        kafka_run_free(item->run);
        item->run = NULL;
    }
}

/* Wireshark shows the title of an empty table as a row that spans all columns. The leading space sorts it first. */
static void show_warning(void *item, void *context)
{
    stat_tap_table_ui *ui = context;
    const struct kafka_warning *warning = item;
    char *title = g_strconcat(warning->is_note ? " note: " : " Warning: ", warning->message, NULL);

    stat_tap_add_table(ui, stat_tap_init_table(g_intern_string(title), (int)ui->nfields, 0, NULL));
    g_free(title);
}

static void show_run(struct menu_item *item)
{
    struct kafka_table_run *run = item->run;

    kafka_retap_finish(&item->retap, run);
    if (kafka_capture_is_growing()) {
        kafka_retap_note_range(&item->retap, run);
    }
    if (run->writer->is_full) {
        KAFKA_WARN(&run->warnings, "row-limit", "only the first {count} rows are shown",
                   "apply a display filter or use tshark", .count = KAFKA_WINDOW_MAX_ROWS, .unit = "rows");
    }
    /* The dialog does not tell the plugin about clicks. */
    if (run->writer->row_count > 0 && strcmp(run->table->columns[0].name, "frame") == 0) {
        KAFKA_NOTE(&run->warnings, "legend",
                   "to see a row's packet, enter its frame under Go \xe2\x86\x92 Go to Packet in the main window");
    }
    g_hash_table_remove(item->retained, item->dialog);
    g_slist_foreach(run->warnings.items, show_warning, &item->ui);
    stat_tap_add_table(&item->ui, kafka_window_table_new(run->writer, item->table->title));
    discard_run(item);
}

/* Returns whether the dialog covers the frame. */
static bool advance(struct menu_item *item, uint32_t frame)
{
    enum kafka_retap_step step = kafka_retap_advance(&item->retap, frame);

    if (step == KAFKA_RETAP_RESTARTED) {
        discard_run(item);
    }
    return step != KAFKA_RETAP_OUTSIDE;
}

static tap_packet_status on_message(void *data, packet_info *pinfo, epan_dissect_t *edt _U_, const void *message,
                                    tap_flags_t flags _U_)
{
    const stat_data_t *listener = data;
    struct menu_item *item = (struct menu_item *)listener->stat_tap_data;

    if (!advance(item, pinfo->num)) {
        return TAP_PACKET_DONT_REDRAW;
    }
    if (item->run == NULL) {
        start_run(item);
    }
    item->dialog = listener->user_data;
    kafka_run_feed(item->run, message);
    return TAP_PACKET_REDRAW;
}

static tap_packet_status on_frame(void *data, packet_info *pinfo, epan_dissect_t *edt _U_, const void *tapped _U_,
                                  tap_flags_t flags _U_)
{
    struct menu_item *item = data;

    (void)advance(item, pinfo->num);
    if (item->run != NULL && pinfo->num == item->retap.last_frame) {
        show_run(item);
    }
    return TAP_PACKET_DONT_REDRAW;
}

/* Called when a dialog opens or its filter is applied. */
static void on_fill(stat_tap_table_ui *ui)
{
    struct menu_item *item = (struct menu_item *)ui;

    if (ui->refcount <= 1) {
        g_hash_table_remove_all(item->retained);
    } else if (ui->tables->len > 0) {
        unsigned last = ui->tables->len - 1; /* the others are warnings */
        g_hash_table_insert(item->retained, item->dialog, g_array_index(ui->tables, stat_tap_table *, last));
        g_array_set_size(ui->tables, last);
    }
    free_stat_tables(ui);
    if (!kafka_retap_begin(&item->retap)) {
        struct kafka_warning warning = {.message = "this version of Wireshark cannot show the table; use tshark"};
        show_warning(&warning, ui);
    }
    item->dialog = NULL;
    /* Start now, so that there are warnings even if no message arrives. */
    discard_run(item);
    start_run(item);
    if (!item->is_listening) {
        item->is_listening =
            register_tap_listener("frame", item, NULL, TL_REQUIRES_NOTHING, NULL, on_frame, NULL, NULL) == NULL;
    }
}

/* The menu has copied the paths by now. A dialog reads its title when it opens. */
static void on_new_capture(void)
{
    for (const GSList *node = menu_items; node != NULL; node = node->next) {
        struct menu_item *item = node->data;
        item->ui.title = item->title;
    }
}

static void on_cleanup(void)
{
    for (const GSList *node = menu_items; node != NULL; node = node->next) {
        discard_run(node->data);
    }
    kafka_forget_inferences();
}

/* The columns depend on the options, so they come from a temporary run. */
static void declare_columns(struct menu_item *item)
{
    start_run(item);
    item->ui.nfields = item->run->writer->column_count + 1;
    item->ui.fields = g_new(stat_tap_table_item, item->ui.nfields);
    item->ui.fields[0] = (stat_tap_table_item){TABLE_ITEM_UINT, TAP_ALIGN_RIGHT, "row", "%u"};
    for (size_t i = 1; i < item->ui.nfields; i++) {
        const struct kafka_column *column = item->run->writer->columns[i - 1].column;
        tap_alignment_type alignment = kafka_column_is_numeric(column) ? TAP_ALIGN_RIGHT : TAP_ALIGN_LEFT;
        item->ui.fields[i] = (stat_tap_table_item){TABLE_ITEM_STRING, alignment, column->name, "%s"};
    }
    discard_run(item);
}

void kafka_dialog_register(const struct kafka_table *table, const char *path)
{
    static tap_param filter = {PARAM_FILTER, "filter", "Filter", NULL, true};
    struct menu_item *item = g_new0(struct menu_item, 1);

    item->table = table;
    item->title = wmem_strdup_printf(wmem_epan_scope(), "Kafka %s", table->title);
    item->retained = g_hash_table_new_full(kafka_direct_hash, g_direct_equal, NULL, kafka_window_table_free);
    item->ui = (stat_tap_table_ui){
        .group = REGISTER_TOOLS_GROUP_UNSORTED, /* the Statistics menu has no submenus for such dialogs */
        .title = path,
        .tap_name = "kafka",
        .cli_string = table->name,
        .stat_tap_init_cb = on_fill,
        .packet_func = on_message,
        .stat_tap_free_table_item_cb = kafka_window_cell_free,
        .nparams = 1,
        .params = &filter,
        .tables = g_array_new(FALSE, TRUE, sizeof(stat_tap_table *)),
    };
    declare_columns(item);
    register_stat_tap_table_ui(&item->ui);
    if (menu_items == NULL) {
        register_init_routine(on_new_capture);
        register_cleanup_routine(on_cleanup);
    }
    menu_items = g_slist_prepend(menu_items, item);
}
