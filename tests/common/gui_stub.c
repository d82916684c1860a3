/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * LD_PRELOAD shim that makes the plugin treat tshark as the Wireshark GUI, so that tshark prints the GUI version of the
 * statistics tables. $CAPTURE_FRAMES is the number of frames that the GUI claims to have loaded. If
 * $CAPTURE_GROWS is 1, it claims that more may follow, so the second pass of -2 shows the rows of a live capture.
 *
 * A text window is printed when tshark ends, followed by "[LABEL] FILTER" for each button, with the filter that a click
 * applies. The plugin waits for its pass over the packets, so the -z options run in a second thread, which takes turns
 * with the main thread. The pass ends after frame $PASS_FRAMES, or else with the capture.
 */
#define _GNU_SOURCE /* RTLD_NEXT */
#include "compat.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

#include <epan/funnel.h>
#include <epan/tap.h>

#include "gui_stub.h"

/* The plugin detects the GUI by the presence of this Qt symbol. */
const char *qVersion(void);

/* Returns nothing before Wireshark 4.6. */
bool start_requested_stats(void);

static struct {
    GString *text; /* NULL until opened */
    GPtrArray *buttons;
    GPtrArray *labels;
    text_win_close_cb_t on_close;
    void *close_data;
    const char *filter;
} window;

static GThread *options_thread;
static GAsyncQueue *main_turn;
static GAsyncQueue *options_turn;

static uint32_t number_from(const char *variable)
{
    return getenv(variable) != NULL ? (uint32_t)strtoul(getenv(variable), NULL, 10) : 0;
}

const char *qVersion(void)
{
    return "none";
}

void *plugin_if_get_capture_file(void *(*extract)(capture_file *file, void *context), void *context)
{
    static capture_file file;

    file.count = number_from("CAPTURE_FRAMES");
    file.state = number_from("CAPTURE_GROWS") != 0 ? FILE_READ_IN_PROGRESS : FILE_READ_DONE;
    return extract(&file, context);
}

static funnel_text_window_t *new_window(funnel_ops_id_t *id _U_, const char *title _U_)
{
    window.text = g_string_new(NULL);
    window.buttons = g_ptr_array_new();
    window.labels = g_ptr_array_new_with_free_func(g_free);
    return (funnel_text_window_t *)&window;
}

static void append_text(funnel_text_window_t *handle _U_, const char *text)
{
    g_string_append(window.text, text);
}

static void prepend_text(funnel_text_window_t *handle _U_, const char *text)
{
    g_string_prepend(window.text, text);
}

static void set_close_callback(funnel_text_window_t *handle _U_, text_win_close_cb_t callback, void *data)
{
    window.on_close = callback;
    window.close_data = data;
}

static void add_button(funnel_text_window_t *handle _U_, funnel_bt_t *button, const char *label)
{
    g_ptr_array_add(window.buttons, button);
    g_ptr_array_add(window.labels, g_strstrip(g_strdup(label)));
}

static void set_filter(funnel_ops_id_t *id _U_, const char *filter)
{
    window.filter = filter;
}

static void apply_filter(funnel_ops_id_t *id _U_)
{
    printf(" %s", window.filter);
}

static void copy_to_clipboard(GString *text)
{
    printf(" %s", g_string_equal(text, window.text) ? "the text" : "other text");
}

static void retap(funnel_ops_id_t *id _U_)
{
    g_async_queue_push(main_turn, &window);
    g_async_queue_pop(options_turn);
}

const funnel_ops_t *funnel_get_funnel_ops(void)
{
    static funnel_ops_t ops = {
        .new_text_window = new_window,
        .append_text = append_text,
        .prepend_text = prepend_text,
        .set_close_cb = set_close_callback,
        .set_filter = set_filter,
        .apply_filter = apply_filter,
        .copy_to_clipboard = copy_to_clipboard,
        .retap_packets = retap,
    };

    /* Lua detects the GUI by this member. If it is set at startup, the Lua console of Wireshark 4.0 leaks its menu. */
    ops.add_button = main_turn != NULL ? add_button : NULL;
    return &ops;
}

static void end_pass(void)
{
    if (options_thread != NULL) {
        g_async_queue_push(options_turn, &window);
        g_thread_join(g_steal_pointer(&options_thread));
    }
}

static tap_packet_status on_frame(void *data _U_, packet_info *pinfo, epan_dissect_t *edt _U_, const void *tapped _U_,
                                  tap_flags_t flags _U_)
{
    if (pinfo->num == number_from("PASS_FRAMES")) {
        end_pass();
    }
    return TAP_PACKET_REDRAW;
}

static void on_draw(void *data _U_)
{
    end_pass();
    if (window.text == NULL) {
        return;
    }
    puts(window.text->str);
    for (unsigned i = 0; i < window.buttons->len; i++) {
        funnel_bt_t *button = window.buttons->pdata[i];
        printf("[%s]", (const char *)window.labels->pdata[i]);
        button->func((funnel_text_window_t *)&window, button->data);
        puts("");
        button->free_data_fcn(button->data);
        button->free_fcn(button);
    }
    window.on_close(window.close_data);
}

static void *run_options(void *start)
{
    ((void (*)(void))start)();
    g_async_queue_push(main_turn, &window);
    return NULL;
}

/* Listeners run in reverse order of registration, so the plugin's are not running when end_pass() removes them. */
bool start_requested_stats(void)
{
    GString *error = register_tap_listener("frame", &window, NULL, TL_REQUIRES_NOTHING, NULL, on_frame, on_draw, NULL);

    g_assert(error == NULL);
    main_turn = g_async_queue_new();
    options_turn = g_async_queue_new();
    options_thread = g_thread_new("options", run_options, dlsym(RTLD_NEXT, "start_requested_stats"));
    g_async_queue_pop(main_turn);
    return true;
}
