/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state comes from Wireshark's capture_file. It has `read_lock` set during each pass over a file, but not while it
 * appends the packets of a live capture, which is how a listener on the "frame" tap recognizes one.
 *
 * The end of a live capture starts a timer in GLib's main loop, which Wireshark runs. The timer redissects the
 * packets, which is the only way to renew the rows' colors. That evaluates the display filter in a first pass,
 * so the timer then applies the filter once more. A ring buffer, Restart and Quit close the file before the timer
 * fires, which cancels it.
 */
#include "host/live.h"

#include <string.h>

#include <epan/funnel.h>
#include <epan/prefs.h>
#include <epan/tap.h>

#if __has_include(<epan/cfile.h>)
#include <epan/cfile.h>
#else
#include <cfile.h>
#endif

#include "host/process.h"
#include "host/tree.h"

/* The packet list is renewed only if that is expected to take no longer than this, in microseconds. */
#define MAX_RENEWAL_TIME (4 * G_TIME_SPAN_SECOND)

/* The time assumed for a packet whose dissection could not be timed, in microseconds. */
#define TYPICAL_PACKET_TIME 10

/* How often the renewal checks whether Wireshark is ready for its next step. */
#define RENEWAL_INTERVAL_MS 50

/* A pause ends after this time without a tapped frame, in microseconds. */
#define MAX_IDLE_PAUSE G_TIME_SPAN_SECOND

/* The type of the function plugin_if_get_capture_file. */
typedef void *file_getter(void *(*extract)(capture_file *file, void *context), void *context);

enum renewal {
    RENEWAL_NONE,
    RENEWAL_DUE,       /* the capture has stopped */
    RENEWAL_REQUESTED, /* Wireshark has queued the redissection */
    RENEWAL_STARTED,
    RENEWAL_SKIPPED,
};

/* The open capture. Dissecting it again does not reset this. */
static struct capture {
    bool is_live;   /* it has received packets live, and has not stopped */
    bool has_ended; /* its last packet has been read */
    bool has_hidden_minimap;
    enum renewal renewal;
    unsigned renewal_timer; /* ID of a GSource, or 0 */
    unsigned packet_source; /* ID of the GSource on which dumpcap announces packets, or 0 */
    /* These are in microseconds, from g_get_monotonic_time(). */
    int64_t batch_time;      /* when the main loop received the latest batch of packets */
    int64_t frame_time;      /* when the latest packet had been dissected */
    int64_t first_pass_time; /* the duration of dissecting all packets so far */
} capture;

static struct {
    unsigned idle_source; /* ID of a GSource; 0 unless the capture is paused */
    int priority;         /* of the packet source before the pause */
    bool has_progress;    /* a frame was tapped since the idle source last ran */
    int64_t deadline;     /* g_get_monotonic_time() */
} pausing;

static bool (*capture_has_kafka)(void);
static void (*on_complete)(void);
static file_getter *get_capture_file; /* NULL outside the GUI */

/* Wireshark reuses one global struct for all files. It is cached because each request for it leaks memory. */
static const capture_file *cached_file;

static void *extract_file(capture_file *file, void *context _U_)
{
    return file;
}

/* Returns the GUI's capture file, or NULL until it has opened one. */
static const capture_file *gui_file(void)
{
    if (cached_file == NULL && get_capture_file != NULL) {
        cached_file = get_capture_file(extract_file, NULL);
    }
    return cached_file;
}

bool kafka_capture_is_growing(void)
{
    const capture_file *file = gui_file();

    /* The state alone is not enough, because Wireshark also sets it while it rereads a file that it has just saved. */
    return file != NULL && file->state == FILE_READ_IN_PROGRESS && !capture.has_ended;
}

bool kafka_is_final_pass(const packet_info *pinfo)
{
    const capture_file *file = gui_file();
    bool is_redissecting = file != NULL && file->redissecting;

    return pinfo->fd->visited && !is_redissecting && !kafka_capture_is_growing();
}

bool kafka_is_final_pass_or_retap(packet_info *pinfo)
{
    /* Rows are drawn during a pause too, but without taps. */
    return kafka_is_final_pass(pinfo) || (kafka_live_is_paused() && !kafka_is_preparatory_pass(pinfo));
}

bool kafka_gui_frame_count(uint32_t *count)
{
    const capture_file *file = gui_file();

    *count = file != NULL ? file->count : 0;
    return get_capture_file != NULL;
}

/* Returns NULL if there is none, or if the capture has ended. */
static GSource *find_packet_source(void)
{
    return capture.packet_source != 0 ? g_main_context_find_source_by_id(NULL, capture.packet_source) : NULL;
}

/* Ends a pause whose retap has failed or was stopped, or is interrupted by code that waits for the capture to end. */
static gboolean check_pause(void *context _U_)
{
    int64_t now = g_get_monotonic_time();

    if (pausing.has_progress) {
        pausing.has_progress = false;
        pausing.deadline = now + MAX_IDLE_PAUSE;
    } else if (now > pausing.deadline) {
        kafka_live_resume();
    }
    return G_SOURCE_CONTINUE;
}

/*
 * Wireshark runs the main loop during a retap. The loop dispatches only the ready sources with the highest priority, so
 * an idle source that ranks just above the packet source holds that back, and leaves the user interface responsive.
 */
void kafka_live_pause(void)
{
    GSource *source = find_packet_source();

    if (source == NULL || kafka_live_is_paused()) {
        return;
    }
    pausing.priority = g_source_get_priority(source);
    pausing.has_progress = true;
    pausing.idle_source = g_idle_add_full(G_PRIORITY_LOW, check_pause, NULL, NULL);
    g_source_set_priority(source, G_PRIORITY_LOW + 1);
}

void kafka_live_resume(void)
{
    if (!kafka_live_is_paused()) {
        return;
    }
    GSource *source = find_packet_source();
    if (source != NULL) {
        g_source_set_priority(source, pausing.priority);
    }
    g_clear_handle_id(&pausing.idle_source, g_source_remove);
}

bool kafka_live_is_paused(void)
{
    return pausing.idle_source != 0;
}

bool kafka_live_is_renewing(void)
{
    return capture.renewal == RENEWAL_STARTED;
}

bool kafka_live_needs_reload(void)
{
    return capture.renewal == RENEWAL_SKIPPED;
}

static void announce_completion(void)
{
    if (on_complete != NULL) {
        on_complete();
    }
}

/* The minimap in the scroll bar colors rows while they are being redissected, and Wireshark would keep those colors. */
static void hide_minimap(void)
{
    capture.has_hidden_minimap = prefs.gui_packet_list_show_minimap;
    prefs.gui_packet_list_show_minimap = false;
}

static void restore_minimap(void)
{
    if (capture.has_hidden_minimap) {
        capture.has_hidden_minimap = false;
        prefs.gui_packet_list_show_minimap = true;
    }
}

/* Uses the filter that is in effect, because the filter bar may hold text that the user has not applied. */
static void apply_filter_again(const funnel_ops_t *gui, const capture_file *file)
{
    if (file->dfilter != NULL) {
        gui->set_filter(gui->ops_id, file->dfilter);
        gui->apply_filter(gui->ops_id);
    }
}

/* The timer's callback: takes the next step of the renewal as soon as Wireshark is not busy with a pass. */
static gboolean advance_renewal(void *context _U_)
{
    const funnel_ops_t *gui = funnel_get_funnel_ops();
    const capture_file *file = gui_file();

    if (file->read_lock) {
        return G_SOURCE_CONTINUE;
    }
    if (capture.renewal == RENEWAL_DUE) {
        capture.renewal = RENEWAL_REQUESTED;
        gui->redissect_packets(gui->ops_id);
    } else if (capture.renewal == RENEWAL_STARTED) {
        capture.renewal = RENEWAL_NONE;
        restore_minimap(); /* The redissection may not have reached the last frame. */
        apply_filter_again(gui, file);
    }
    if (capture.renewal == RENEWAL_REQUESTED) {
        return G_SOURCE_CONTINUE;
    }
    capture.renewal_timer = 0;
    return G_SOURCE_REMOVE;
}

/* Notes the source of a live packet, and adds its time to the total. Only those within a batch can be timed. */
static void track_live_packet(void)
{
    GSource *source = g_main_current_source();
    int64_t now = g_get_monotonic_time();

    capture.is_live = true;
    if (source == NULL) {
        return;
    }
    int64_t batch_time = g_source_get_time(source);
    bool starts_batch = batch_time != capture.batch_time;
    capture.first_pass_time += starts_batch ? TYPICAL_PACKET_TIME : now - capture.frame_time;
    capture.packet_source = g_source_get_id(source);
    capture.batch_time = batch_time;
    capture.frame_time = now;
}

static tap_packet_status on_frame(void *context _U_, packet_info *pinfo, epan_dissect_t *edt _U_,
                                  const void *tapped _U_, tap_flags_t flags _U_)
{
    const capture_file *file = gui_file();

    pausing.has_progress = true;
    if (file == NULL) {
        return TAP_PACKET_DONT_REDRAW;
    }
    if (kafka_capture_is_growing()) {
        if (!file->read_lock) {
            track_live_packet();
        }
    } else if (file->redissecting && pinfo->num == file->count) {
        restore_minimap();
        announce_completion();
    }
    return TAP_PACKET_DONT_REDRAW;
}

/* Schedules the renewal for a live capture that has stopped, unless that would take too long. */
static void schedule_renewal(const capture_file *file)
{
    int passes = file->dfilter != NULL ? 2 : 1;

    if (passes * capture.first_pass_time > MAX_RENEWAL_TIME) {
        capture.renewal = RENEWAL_SKIPPED;
        return;
    }
    capture.renewal = RENEWAL_DUE;
    capture.renewal_timer = g_timeout_add(RENEWAL_INTERVAL_MS, advance_renewal, NULL);
}

/* Wireshark calls this after it has read a file, at Stop, and at each switch of a ring buffer. */
static void on_pass_end(void)
{
    const capture_file *file = gui_file();

    if (file == NULL || kafka_capture_is_growing()) {
        return;
    }
    kafka_live_resume();
    /* A capture can stop while it is being dissected again. Its tracked state is then incomplete. */
    if (capture.is_live && (file->redissecting || capture_has_kafka())) {
        schedule_renewal(file);
    }
    capture.is_live = false;
    capture.has_ended = true;
    capture.packet_source = 0;
    /* Otherwise, on_frame() does this at the end of the redissection. */
    if (capture.renewal != RENEWAL_DUE && !file->redissecting) {
        announce_completion();
    }
}

/* Wireshark calls this when it closes the capture, and before it dissects the capture again. */
static void on_cleanup(void)
{
    /* Do not ask for the file here: at exit, the main window may be gone. */
    bool is_closing = cached_file == NULL || !cached_file->redissecting;

    kafka_live_resume();
    if (is_closing) {
        restore_minimap();
        g_clear_handle_id(&capture.renewal_timer, g_source_remove);
        capture = (struct capture){0};
    } else if (capture.renewal == RENEWAL_REQUESTED) {
        capture.renewal = RENEWAL_STARTED;
        hide_minimap();
    } else if (capture.renewal_timer == 0) {
        capture.renewal = RENEWAL_NONE;
    }
}

void kafka_live_on_complete(void (*callback)(void))
{
    on_complete = callback;
}

/* The "frame" tap may not exist yet during handoff. */
static void on_new_capture(void)
{
    static bool is_listening;

    if (!is_listening) {
        GString *error =
            register_tap_listener("frame", &capture, NULL, TL_IS_DISSECTOR_HELPER, NULL, on_frame, NULL, NULL);
        g_assert(error == NULL);
        is_listening = true;
    }
}

void kafka_live_handoff(bool (*has_kafka)(void))
{
    if (!kafka_has_gui()) {
        return;
    }
    /* The function cannot be linked: Wireshark 5.0 moves it to a library that only the GUI loads. */
    void *symbol = kafka_find_symbol("plugin_if_get_capture_file");
    memcpy((void *)&get_capture_file, (const void *)&symbol, sizeof get_capture_file);
    capture_has_kafka = has_kafka;
    register_init_routine(on_new_capture);
    register_postseq_cleanup_routine(on_pass_end);
    register_cleanup_routine(on_cleanup);
}
