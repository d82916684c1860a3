/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kafka,timeline: the journal of the detectors, the administrative changes and the findings, in order of time. */
#include "compat.h"

#include "analyzer/report/tables/resources.h"
#include "analyzer/report/tables/tables.h"

#include "containers/hash.h"
#include "analyzer/findings/findings.h"
#include "analyzer/findings/timeline/timeline.h"
#include "analyzer/report/output/cell.h"
#include "analyzer/report/overview/findings.h"

#define DESCRIPTION_WIDTH 1000
#define PARTITIONS_WIDTH  32
#define RESOURCES_WIDTH   200

/* A finding with evidence this close to the end of the capture may not have ended. */
#define MIN_AFTERMATH (5000 * KAFKA_MILLISECOND)

enum {
    COLUMN_FRAME,
    COLUMN_TIME,
    COLUMN_EVENT,
    COLUMN_SEVERITY,
    COLUMN_FINDING,
    COLUMN_BROKER,
    COLUMN_BROKER_ADDRESS,
    COLUMN_GROUP,
    COLUMN_TOPIC,
    COLUMN_PARTITION,
    COLUMN_CLIENT_ID,
    COLUMN_DURATION,
    COLUMN_DESCRIPTION,
    COLUMN_PARTITION_COUNT,
    COLUMN_PARTITIONS,
    COLUMN_LEADERS,
    COLUMN_IDENTITY,
    COLUMN_STATE,
    COLUMN_COUNT
};

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER, "Frame that shows the event", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TIME] = {"time", KAFKA_CELL_TIME, "Time of that frame", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_EVENT] = {"event", KAFKA_CELL_STRING, "Stable identifier, such as leader-changed",
                      .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_SEVERITY] = {"severity", KAFKA_CELL_STRING, "Severity of a finding", .text = KAFKA_SHOW_NEVER},
    [COLUMN_FINDING] = {"finding", KAFKA_CELL_STRING, "Kind of a finding", .text = KAFKA_SHOW_NEVER},
    [COLUMN_BROKER] = {"broker", KAFKA_CELL_INTEGER, "ID of the broker concerned, such as the new leader",
                       .text = KAFKA_SHOW_NEVER},
    [COLUMN_BROKER_ADDRESS] = {"broker_address", KAFKA_CELL_STRING,
                               "Host and port of that broker, if the event shows them", .text = KAFKA_SHOW_NEVER},
    [COLUMN_GROUP] = {"group", KAFKA_CELL_STRING, "Group concerned", .text = KAFKA_SHOW_NEVER},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_TOPIC, "Topic concerned", .text = KAFKA_SHOW_NEVER},
    [COLUMN_PARTITION] = {"partition", KAFKA_CELL_INTEGER, "Partition concerned, if there is only one",
                          .text = KAFKA_SHOW_NEVER},
    [COLUMN_CLIENT_ID] = {"client_id", KAFKA_CELL_STRING, "Client that caused the event, or that a finding concerns",
                          .text = KAFKA_SHOW_NEVER},
    [COLUMN_DURATION] = {"duration", KAFKA_CELL_SECONDS,
                         "Length of the outage, rebalance, transaction or finding that ends",
                         .text = KAFKA_SHOW_IF_NOTABLE},
    [COLUMN_DESCRIPTION] = {"description", KAFKA_CELL_STRING, "What happened", .text = KAFKA_SHOW_ALWAYS,
                            .text_width = DESCRIPTION_WIDTH},
    [COLUMN_PARTITION_COUNT] = {"partition_count", KAFKA_CELL_INTEGER,
                                "Number of partitions whose leader or ISR changed", .text = KAFKA_SHOW_NEVER},
    [COLUMN_PARTITIONS] = {"partitions", KAFKA_CELL_STRINGS, "Those partitions, such as orders-0",
                           .text = KAFKA_SHOW_NEVER},
    [COLUMN_LEADERS] = {"leaders", KAFKA_CELL_INTEGERS, "New leader of each of them, if it has a known ID",
                        .text = KAFKA_SHOW_NEVER},
    [COLUMN_IDENTITY] = {"identity", KAFKA_CELL_STRING, "What the event is about; with `partitions`, in each of them",
                         .text = KAFKA_SHOW_NEVER},
    [COLUMN_STATE] = {"state", KAFKA_CELL_STRING, "What became of it", .text = KAFKA_SHOW_NEVER},
};

static const char *const event_names[KAFKA_TIMELINE_KINDS] = {
    [KAFKA_TIMELINE_BROKER_LOST] = "broker-lost",
    [KAFKA_TIMELINE_BROKER_BACK] = "broker-back",
    [KAFKA_TIMELINE_LEADER_CHANGED] = "leader-changed",
    [KAFKA_TIMELINE_ISR_SHRUNK] = "isr-shrunk",
    [KAFKA_TIMELINE_ISR_EXPANDED] = "isr-expanded",
    [KAFKA_TIMELINE_COORDINATOR_MOVED] = "coordinator-moved",
    [KAFKA_TIMELINE_REBALANCE] = "rebalance",
    [KAFKA_TIMELINE_MEMBER_LEFT] = "member-left",
    [KAFKA_TIMELINE_TRANSACTION_ABORTED] = "transaction-aborted",
};

static const struct kafka_option options[] = {KAFKA_TOPIC_FOCUS_OPTION, KAFKA_GROUP_FOCUS_OPTION, KAFKA_FAIL_OPTION,
                                              KAFKA_INTERVAL_OPTION, KAFKA_CONTENTS_OPTION};

enum { PART_FINDINGS, PART_CHANGES };

static const struct kafka_table *const parts[] = {
    [PART_FINDINGS] = &kafka_findings_table, [PART_CHANGES] = &kafka_changes_table, NULL};

struct timeline {
    GHashTable *added;    /* in a live run: frame and kind → number of such events that have a row */
    wmem_map_t *unpaired; /* identity of a change → number of its direct requests minus that of its forwarded ones */
    unsigned changes;     /* number of that part's rows that have been added */
    uint64_t hidden;      /* events, by the filter */
    uint64_t omitted;     /* events, by the journal */
};

/* Fills the two lists, and the cells that refer to them. */
static void set_partitions(struct kafka_cell *row, wmem_array_t *partitions, struct kafka_elements *names,
                           struct kafka_elements *leaders)
{
    const struct kafka_timeline_partition *all = wmem_array_get_raw(partitions);
    uint32_t count = kafka_list_count(partitions);

    for (uint32_t i = 0; i < count; i++) {
        kafka_elements_add(names, kafka_table_topic(all[i].partition->topic), "-%d", all[i].partition->index);
        kafka_elements_add(leaders, NULL, "%d", all[i].leader);
    }
    if (count == 1) {
        row[COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic(all->partition->topic));
        row[COLUMN_PARTITION] = kafka_cell_nonnegative(all->partition->index);
    }
    row[COLUMN_PARTITION_COUNT] = kafka_cell_integer(count);
    row[COLUMN_PARTITIONS] = kafka_cell_strings(names);
    row[COLUMN_LEADERS] = kafka_cell_if(all->leader >= 0, kafka_cell_integers(leaders));
}

static void add_event(struct kafka_table_run *run, const struct kafka_timeline_event *event)
{
    struct kafka_elements names = {0};
    struct kafka_elements leaders = {0};
    GString *text = g_string_new(NULL);
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_integer(event->at.frame),
        [COLUMN_TIME] = kafka_cell_time(&event->at.time),
        [COLUMN_EVENT] = kafka_cell_string(event_names[event->kind]),
        [COLUMN_BROKER] = kafka_cell_nonnegative(event->broker),
        [COLUMN_BROKER_ADDRESS] = kafka_cell_string(event->address),
        [COLUMN_GROUP] = kafka_cell_string(event->group != NULL ? event->group->id : NULL),
        [COLUMN_CLIENT_ID] = kafka_cell_string(event->client != NULL ? event->client->id : NULL),
        [COLUMN_DURATION] = kafka_cell_if(event->duration >= 0, kafka_cell_nanoseconds(event->duration)),
        [COLUMN_DESCRIPTION] = kafka_cell_string(event->description),
        [COLUMN_IDENTITY] = kafka_cell_string(event->identity),
        [COLUMN_STATE] = kafka_cell_string(event->state),
    };

    if (event->partitions != NULL) {
        set_partitions(row, event->partitions, &names, &leaders);
    }
    /* Text has no column for the partitions. A single one precedes the description, and several follow it. */
    if (event->partitions != NULL && run->writer->format == &kafka_text_format) {
        kafka_cell_append_text(text, &row[COLUMN_PARTITIONS], PARTITIONS_WIDTH, false);
        if (kafka_list_count(event->partitions) == 1) {
            g_string_append(text, ": ");
            g_string_append(text, event->description);
        } else {
            g_string_prepend(text, ": ");
            g_string_prepend(text, event->description);
        }
        row[COLUMN_DESCRIPTION] = kafka_cell_string(text->str);
    }
    kafka_run_add_row(run, row);
    g_string_free(text, TRUE);
    kafka_elements_clear(&names);
    kafka_elements_clear(&leaders);
}

/* Returns whether a live run lacks an event. `seen` counts like timeline->added, for the events before it. */
static bool is_new(const struct timeline *timeline, GHashTable *seen, const struct kafka_timeline_event *event)
{
    const int64_t key = (int64_t)event->at.frame * KAFKA_TIMELINE_KINDS + event->kind;
    unsigned position = GPOINTER_TO_UINT(g_hash_table_lookup(seen, &key));

    g_hash_table_insert(seen, g_memdup2(&key, sizeof key), GUINT_TO_POINTER(position + 1));
    return position >= GPOINTER_TO_UINT(g_hash_table_lookup(timeline->added, &key));
}

static GHashTable *new_counts(void)
{
    return g_hash_table_new_full(kafka_int64_hash, g_int64_equal, g_free, NULL);
}

static bool is_listed(const struct kafka_findings_result *result, const struct kafka_timeline_event *event)
{
    struct kafka_focus_subject subject = {.group = event->group != NULL ? event->group->id : NULL,
                                          .client_id = event->client != NULL ? event->client->id : NULL};
    uint32_t count = kafka_list_count(event->partitions);
    bool is_included = count == 0 && kafka_focus_includes(result->focus, subject);

    for (uint32_t i = 0; i < count && !is_included; i++) {
        const struct kafka_timeline_partition *each = wmem_array_index(event->partitions, i);
        subject.topic = kafka_table_topic(each->partition->topic);
        is_included = kafka_focus_includes(result->focus, subject);
    }
    return is_included && (result->selection == NULL || kafka_frame_is_selected(result->selection, event->at.frame));
}

static void add_events(struct kafka_table_run *run, wmem_array_t *events)
{
    struct timeline *timeline = run->state;
    const struct kafka_findings_result *result = kafka_findings_result(run->parts[PART_FINDINGS]);
    GHashTable *seen = new_counts();

    for (uint32_t i = 0; i < kafka_list_count(events); i++) {
        const struct kafka_timeline_event *event = kafka_timeline_at(events, i);
        if (!is_new(timeline, seen, event)) {
            continue;
        }
        if (!is_listed(result, event)) {
            timeline->hidden++;
        } else {
            add_event(run, event);
        }
    }
    g_hash_table_unref(timeline->added);
    timeline->added = seen;
}

static void append_cell(GString *text, const char *prefix, struct kafka_cell cell)
{
    if (cell.type != KAFKA_CELL_NULL && cell.length > 0) {
        g_string_append(text, prefix);
        kafka_cell_append_text(text, &cell, RESOURCES_WIDTH, false);
    }
}

/* A capture at a broker has a change twice: as the client's request, and as forwarded to the controller. */
static bool is_copy(const struct kafka_table_run *run, const char *change, bool is_forwarded)
{
    const struct timeline *timeline = run->state;
    int balance = GPOINTER_TO_INT(wmem_map_lookup(timeline->unpaired, change));

    wmem_map_insert(timeline->unpaired, wmem_strdup(run->scope, change),
                    GINT_TO_POINTER(balance + (is_forwarded ? -1 : 1)));
    return is_forwarded ? balance > 0 : balance < 0;
}

/* Only topic= hides a change: a group whose offsets are reset need not read that topic in the capture. */
static bool changes_only_other_topics(struct kafka_table_run *run, struct kafka_cell resources)
{
    bool has_topic = false;

    for (uint32_t i = 0; resources.type == KAFKA_CELL_STRINGS && i < resources.length; i++) {
        const struct kafka_topic *topic = kafka_resource_topic(&resources.elements[i]);
        if (topic != NULL && kafka_topic_selection_may_include(&run->topic, topic)) {
            return false;
        }
        has_topic |= topic != NULL;
    }
    return has_topic;
}

static void add_change(struct kafka_table_run *run, const struct kafka_cell *change)
{
    struct timeline *timeline = run->state;
    const struct kafka_table_run *part = run->parts[PART_CHANGES];
    GString *text = g_string_new(NULL);

    append_cell(text, "", kafka_part_cell(part, change, "api"));
    append_cell(text, " ", kafka_part_cell(part, change, "resources"));
    GString *identity = g_string_new(text->str);
    append_cell(identity, " ", kafka_part_cell(part, change, "client_id"));
    append_cell(identity, " ", kafka_part_cell(part, change, "address"));
    append_cell(text, "; client ", kafka_part_cell(part, change, "client_id"));
    append_cell(text, " from ", kafka_part_cell(part, change, "address"));
    append_cell(text, " as ", kafka_part_cell(part, change, "user"));
    append_cell(text, "; ", kafka_part_cell(part, change, "result"));
    append_cell(text, " with ", kafka_part_cell(part, change, "error"));
    g_string_append(text, kafka_part_cell(part, change, "assumed").integer != 0 ? " (API inferred)" : "");
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_part_cell(part, change, "frame"),
        [COLUMN_TIME] = kafka_part_cell(part, change, "time"),
        [COLUMN_EVENT] = kafka_cell_string("admin-change"),
        [COLUMN_CLIENT_ID] = kafka_part_cell(part, change, "client_id"),
        [COLUMN_DESCRIPTION] = kafka_cell_string(text->str),
        [COLUMN_IDENTITY] = kafka_cell_string(identity->str),
        [COLUMN_STATE] = kafka_part_cell(part, change, "result"),
    };
    bool is_first = !is_copy(run, identity->str, kafka_part_cell(part, change, "forwarded").integer != 0);
    if (is_first && changes_only_other_topics(run, kafka_part_cell(part, change, "resources"))) {
        timeline->hidden++;
    } else if (is_first) {
        kafka_run_add_row(run, row);
    }
    g_string_free(identity, TRUE);
    g_string_free(text, TRUE);
}

static void add_finding_row(struct kafka_table_run *run, const struct kafka_watched *watched, bool is_end,
                            const char *description)
{
    const struct kafka_finding *finding = watched->finding;
    /* In a live run, a finding starts again when it recurs or becomes more severe. */
    const struct kafka_frame_time *at =
        is_end || watched->is_known ? &finding->evidence.last : &finding->evidence.first;
    const char *severity = kafka_finding_severity_name(finding->severity);
    const char *kind = kafka_finding_types[finding->kind].name;
    char *text = run->writer->format == &kafka_text_format ? g_strdup_printf("%s: %s [%s]", severity, description, kind)
                                                           : g_strdup(description);
    struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_if(at->frame != 0, kafka_cell_integer(at->frame)),
        [COLUMN_TIME] = kafka_cell_if(at->frame != 0, kafka_cell_time(&at->time)),
        [COLUMN_EVENT] = kafka_cell_string(is_end ? "finding-ended" : "finding-started"),
        [COLUMN_SEVERITY] = kafka_cell_string(severity),
        [COLUMN_FINDING] = kafka_cell_string(kind),
        [COLUMN_BROKER] = kafka_cell_nonnegative(finding->broker),
        [COLUMN_GROUP] = kafka_cell_string(finding->group),
        [COLUMN_TOPIC] = kafka_cell_topic(kafka_table_topic_of(&finding->topic_ref)),
        [COLUMN_PARTITION] = kafka_cell_nonnegative(finding->partition),
        [COLUMN_CLIENT_ID] = kafka_cell_string(finding->client_id),
        [COLUMN_DURATION] = kafka_cell_if(is_end, kafka_cell_nanoseconds(kafka_evidence_duration(&finding->evidence))),
        [COLUMN_DESCRIPTION] = kafka_cell_string(text),
    };

    kafka_run_add_row(run, row);
    g_free(text);
}

static void add_finding(struct kafka_table_run *run, const struct kafka_watched *watched, bool is_last)
{
    const struct kafka_finding *finding = watched->finding;
    bool is_start = watched->status == KAFKA_WATCH_NONE || watched->status == KAFKA_WATCH_NEW;
    int64_t aftermath = kafka_time_between(&finding->evidence.last.time, &kafka_table_history()->tcp->last_time);
    const char *uncertain_end = kafka_run_ends_with_reset(run) ? "last evidence before a state reset (-M)"
                                                               : "last evidence; it may continue after the capture";

    if (is_start) {
        add_finding_row(run, watched, false, finding->title);
    }
    if (watched->status == KAFKA_WATCH_WITHDRAWN) {
        add_finding_row(run, watched, true, "withdrawn, because later packets do not support it");
    } else if ((!is_start || is_last) && kafka_evidence_duration(&finding->evidence) > 0) {
        add_finding_row(run, watched, true,
                        finding->is_ongoing || aftermath < MIN_AFTERMATH ? uncertain_end : "last evidence");
    }
}

static int compare_rows(const void *one, const void *other)
{
    const struct kafka_cell *a = *(struct kafka_cell *const *)one;
    const struct kafka_cell *b = *(struct kafka_cell *const *)other;
    int column = a[COLUMN_TIME].integer != b[COLUMN_TIME].integer ? COLUMN_TIME : COLUMN_FRAME;

    return (a[column].integer > b[column].integer) - (a[column].integer < b[column].integer);
}

static void add_rows(struct kafka_table_run *run, bool is_last)
{
    struct timeline *timeline = run->state;
    const struct kafka_history *history = kafka_table_history();
    const GPtrArray *changes = run->parts[PART_CHANGES]->rows;
    const GArray *findings = kafka_findings_result(run->parts[PART_FINDINGS])->findings;

    for (; timeline->changes < changes->len; timeline->changes++) {
        add_change(run, changes->pdata[timeline->changes]);
    }
    if (history != NULL && history->findings != NULL) {
        wmem_allocator_t *scope = wmem_allocator_new(WMEM_ALLOCATOR_BLOCK);
        const struct kafka_findings_request request = {run->hides_names, .is_interim = !is_last};
        const struct kafka_finding_report journal = kafka_findings_timeline(history->findings, scope, request);
        add_events(run, journal.events);
        timeline->omitted = journal.omitted;
        wmem_destroy_allocator(scope);
    }
    for (unsigned i = 0; i < findings->len; i++) {
        add_finding(run, &g_array_index(findings, struct kafka_watched, i), is_last);
    }
    g_ptr_array_sort(run->rows, compare_rows);
}

static void update(struct kafka_table_run *run)
{
    add_rows(run, false);
}

/* Replaces the column names of an empty table with a sentence, which includes what may hide an event. */
static void write_absence(const struct kafka_table_run *run)
{
    const struct kafka_findings_result *result = kafka_findings_result(run->parts[PART_FINDINGS]);
    const struct kafka_history *history = kafka_table_history();
    GString *line = run->writer->line;

    if (history == NULL || history->findings == NULL || kafka_findings_examined(history->findings)->messages == 0) {
        g_string_append(line, result->absence != NULL ? result->absence : "No Kafka messages could be read");
    } else {
        g_string_append_printf(line, "No events%s%s",
                               result->selection != NULL || result->focus != NULL ? " match the filter" : "",
                               result->gaps != NULL ? " in what could be read" : "");
    }
    if (run->period != NULL) {
        g_string_append_printf(line, " for %s", run->warnings.period);
    }
    kafka_writer_end_line(run->writer, "\n");
    kafka_writer_remove_columns(run->writer);
}

static void finish(struct kafka_table_run *run)
{
    const struct timeline *timeline = run->state;

    add_rows(run, true);
    if (run->rows->len == 0 && run->writer->row_count == 0 && run->writer->format == &kafka_text_format) {
        write_absence(run);
    }
    KAFKA_WARN(&run->warnings, "mixed-events",
               "omitted {count} possible event{|s} of topics or groups that several clusters share",
               "examine one cluster at a time", .count = timeline->omitted, .unit = "events");
    KAFKA_NOTE(&run->warnings, "filtered-events", "the filter hides {count} event{|s}", .count = timeline->hidden,
               .unit = "events");
}

static void init(struct kafka_table_run *run)
{
    struct timeline *timeline = run->state;

    timeline->added = new_counts();
    timeline->unpaired = wmem_map_new(run->scope, kafka_str_hash, g_str_equal);
}

static void clear(struct kafka_table_run *run)
{
    const struct timeline *timeline = run->state;

    g_hash_table_unref(timeline->added);
}

const struct kafka_table kafka_timeline_table = {
    .name = "kafka,timeline",
    .title = "Timeline",
    .columns = columns,
    .column_count = array_length(columns),
    .options = options,
    .option_count = array_length(options),
    .parts = parts,
    .lists_events = true,
    .state_size = sizeof(struct timeline),
    .init = init,
    .update = update,
    .finish = finish,
    .clear = clear,
};
