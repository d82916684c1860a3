/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/overview/finding_text.h"

#include "containers/list.h"
#include "host/process.h"
#include "analyzer/report/names.h"
#include "analyzer/report/output/cell.h"

#define LINE_WIDTH   100
#define INDENT       12 /* of the text after a label */
#define TITLE_INDENT 4
#define MAX_LENGTH   1000 /* of one text, in bytes; names from the capture can be much longer */
#define MAX_SIMILAR  4

static long last_line_width(const GString *out)
{
    const char *line = g_strrstr_len(out->str, (gssize)out->len, "\n");

    return g_utf8_strlen(line != NULL ? line + 1 : out->str, -1);
}

/* Returns the columns that a unit of time needs on the line of its number, or 0 for another word or NULL. */
static long unit_width(const char *word)
{
    static const char *const units[] = {"ms", "s", "min", "h", "days", NULL};
    char bare[sizeof "days" + 1] = "";

    if (word != NULL) {
        g_strlcpy(bare, word, MIN(strcspn(word, ".,)") + 1, sizeof bare));
    }
    return word != NULL && g_strv_contains(units, bare) ? 1 + (long)strlen(word) : 0;
}

/* Continues the last line, and indents the following ones. A word is never split. Frees `text`. */
static void append_wrapped(GString *out, int indent, char *text)
{
    const struct kafka_cell cell = kafka_cell_string(text);
    GString *escaped = g_string_new(NULL);
    long width = last_line_width(out);

    kafka_cell_append_text(escaped, &cell, MAX_LENGTH, false);
    char **words = g_strsplit(escaped->str, " ", -1);
    for (char **word = words; *word != NULL; word++) {
        long length = g_utf8_strlen(*word, -1);
        if (word > words && width + 1 + length + unit_width(word[1]) > LINE_WIDTH) {
            g_string_append_printf(out, "\n%*s", indent, "");
            width = indent;
        } else if (word > words) {
            g_string_append_c(out, ' ');
            width++;
        }
        g_string_append(out, *word);
        width += length;
    }
    g_strfreev(words);
    g_string_free(escaped, TRUE);
    g_free(text);
}

/* Ignores NULL, and frees `text`. */
static void append_part(GString *out, const char *label, char *text)
{
    if (text != NULL) {
        g_string_append_printf(out, "\n  %-*s", INDENT - 2, label);
        append_wrapped(out, INDENT, text);
    }
}

/* Only the first item of a list has the label. Frees `text`. */
static void append_item(GString *out, const char *label, unsigned index, char *text)
{
    g_string_append_printf(out, "\n  %-*s- ", INDENT - 2, index == 0 ? label : "");
    append_wrapped(out, INDENT + 2, text);
}

void kafka_finding_append_title(GString *out, const struct kafka_finding *finding, unsigned rank)
{
    (void)kafka_mark_topic_id(kafka_table_topic_of(&finding->topic_ref)); /* The title has its own mark. */
    /* The buttons of the window refer to the rank. */
    if (kafka_has_gui()) {
        g_string_append_printf(out, "#%u ", rank);
    }
    append_wrapped(out, TITLE_INDENT,
                   g_strdup_printf("%s: %s [%s]", kafka_finding_severity_name(finding->severity), finding->title,
                                   kafka_finding_types[finding->kind].name));
}

/* Returns NULL for a frame without a timestamp, such as a corrupt chunk of a log file. */
static char *format_time(const nstime_t *time)
{
    GDateTime *utc = time->secs > 0 ? g_date_time_new_from_unix_utc(time->secs) : NULL;
    char *text = NULL;

    if (utc != NULL) {
        text = g_date_time_format(utc, "%F %T");
        g_date_time_unref(utc);
    }
    return text;
}

static char *describe_period(const struct kafka_evidence *evidence, const nstime_t *start)
{
    char *first = format_time(&evidence->first.time);
    char *last = format_time(&evidence->last.time);
    GString *text = g_string_new(first);
    size_t date_length = strlen("2000-01-01 ");

    if (first != NULL && last != NULL && strcmp(first, last) != 0) {
        g_string_append_printf(text, " to %s", strncmp(first, last, date_length) == 0 ? last + date_length : last);
    }
    g_string_append(text, " UTC");
    if (!nstime_is_unset(start) && nstime_cmp(start, &evidence->first.time) <= 0) {
        g_string_append_printf(text, " (%.0f s into the capture)",
                               (double)kafka_time_between(start, &evidence->first.time) / 1e9);
    }
    bool is_known = first != NULL;
    g_free(first);
    g_free(last);
    return g_string_free(text, !is_known);
}

void kafka_finding_append_details(GString *out, const struct kafka_finding *finding, const nstime_t *start)
{
    const struct kafka_advice advice = kafka_finding_advice(finding);
    uint32_t similar = kafka_list_count(finding->similar);

    append_part(out, "Observed", g_strdup(finding->observed));
    append_part(out, "Cause", g_strdup(advice.cause));
    for (unsigned i = 0; advice.possible_causes[i] != NULL; i++) {
        append_item(out, "Possibly", i, g_strdup(advice.possible_causes[i]));
    }
    append_part(out, "Fix", g_strdup(advice.remedy));
    for (uint32_t i = 0; i < MIN(similar, MAX_SIMILAR); i++) {
        append_item(out, "Similar", i,
                    i == MAX_SIMILAR - 1 && similar > MAX_SIMILAR
                        ? g_strdup_printf("%u more; merge=no lists them all", similar - i)
                        : g_strdup(kafka_finding_at(finding->similar, i)->title));
    }
    for (uint32_t i = 0; i < kafka_list_count(finding->effects); i++) {
        append_item(out, "Effects", i, g_strdup(kafka_finding_at(finding->effects, i)->title));
    }
    append_part(out, "When", describe_period(&finding->evidence, start));
    append_part(out, "Frames", kafka_finding_filter(finding));
}

char *kafka_finding_filter(const struct kafka_finding *finding)
{
    const struct kafka_evidence *evidence = &finding->evidence;
    GString *filter = g_string_new("frame.number in {");

    for (uint32_t i = 0; i < evidence->count; i++) {
        g_string_append_printf(filter, "%u%s", evidence->frames[i], i + 1 < evidence->count ? ", " : "}");
    }
    return g_string_free(filter, evidence->count == 0);
}
