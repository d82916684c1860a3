/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libwireshark exposes neither the output format nor the -e fields, so they are parsed from the process's command line.
 * If any part of it is not understood, all the work is done. The output is then the same, except that JSON is expanded.
 */
#include "compat.h"

#include "host/printed_fields.h"

#include <string.h>

#include <epan/column.h>
#include <epan/prefs.h>
#include <epan/tap.h>

#include "host/process.h"
#include "host/tree.h"

/* A printed field, or its protocol, and the reference type that printing it requires. */
struct printed_field {
    header_field_info *info;
    hf_ref_type needed_ref;
    hf_ref_type saved_ref; /* original reference type, saved while the tree is hidden */
};

/* The output mode of this process. */
static struct {
    bool only_values;     /* only field values are printed */
    bool only_text;       /* trees are printed as plain text, if at all */
    bool expands_json;    /* -O names the JSON protocol */
    bool no_analysis;     /* nothing that is printed depends on the detectors */
    bool names_findings;  /* an -e field is one of the findings */
    bool reads_findings;  /* the read filter names one of them */
    bool is_single_pass;  /* no packet is dissected twice */
    bool is_known;        /* this is tshark without a script, and all of its options were understood */
    bool flags[128];      /* the short options, by letter */
    wmem_array_t *fields; /* struct printed_field; NULL until the command line is parsed */
} printed;

_Static_assert(HF_REF_TYPE_NONE < HF_REF_TYPE_INDIRECT && HF_REF_TYPE_INDIRECT < HF_REF_TYPE_DIRECT,
               "reference types must be ordered by strength");

/* Short options from the tshark 4.0 to 4.2 man pages. */
static const char options_with_argument[] = "abBcCdeEfFGHijJKMNoOrRsStTuUwWXyYz";
static const char options_without_argument[] = "2DghIlLnpPqQvVx";

/* Iterator over command-line arguments. */
struct command_line {
    char *const *next;
    const char *format; /* argument of -T */
    bool is_supported;
    bool needs_tree;    /* an -e field or a script needs a visible tree */
    bool uses_analysis; /* the output may depend on the detectors */
};

static const char *next_argument(struct command_line *line)
{
    if (*line->next == NULL) {
        line->is_supported = false; /* missing option argument */
        return "";
    }
    return *line->next++;
}

/* Adds all fields registered under the -e argument `name`. Returns false if printing it needs a visible tree. */
static bool add_fields(wmem_array_t *fields, const char *name)
{
    header_field_info *info = proto_registrar_get_byname(name);

    /* Expert infos depend on more than the fields they are attached to. */
    if (info == NULL || g_str_has_prefix(name, "_ws.expert")) {
        return g_str_has_prefix(name, "_ws.col.");
    }
    while (info->same_name_prev_id != -1) {
        info = proto_registrar_get_nth((unsigned)info->same_name_prev_id);
    }
    for (; info != NULL; info = info->same_name_next) {
        /* For protocols and text items, tshark prints the label. */
        if (info->type == FT_PROTOCOL || info->id == hf_text_only) {
            return false;
        }
        if (info->parent != -1) {
            struct printed_field protocol = {.info = proto_registrar_get_nth((unsigned)info->parent),
                                             .needed_ref = HF_REF_TYPE_INDIRECT};
            wmem_array_append_one(fields, protocol);
        }
        struct printed_field field = {.info = info, .needed_ref = HF_REF_TYPE_DIRECT};
        wmem_array_append_one(fields, field);
    }
    return true;
}

/*
 * Returns whether a filter, field or table may depend on the detectors, which also determine what is normal for the
 * keys and values of a topic. A false positive only costs time. `text` may be NULL.
 */
static bool may_use_analysis(const char *text)
{
    static const char *const words[] = {"finding", "expert", "payload", "schema", "decode", "json", "kafka.field", "$"};

    for (size_t i = 0; text != NULL && i < array_length(words); i++) {
        if (strstr(text, words[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static bool columns_use_analysis(void)
{
    for (int i = 0; i < (int)prefs.num_cols; i++) {
        if (get_column_format(i) == COL_EXPERT || may_use_analysis(get_column_custom_fields(i))) {
            return true;
        }
    }
    return false;
}

static void parse_argument(struct command_line *line, wmem_array_t *fields, char option, const char *argument)
{
    printed.flags[(unsigned char)option] = true;
    if (option == 'T') {
        line->format = argument;
    } else if (option == 'e') {
        line->needs_tree |= !add_fields(fields, argument);
        printed.names_findings |= g_str_has_prefix(argument, "kafka.finding");
    } else if (option == 'R') {
        printed.reads_findings = strstr(argument, "kafka.finding") != NULL;
    } else if (option == 'O') {
        char **protocols = g_strsplit(argument, ",", -1);
        printed.expands_json = g_strv_contains((const char *const *)protocols, "json");
        g_strfreev(protocols);
    } else if (option == 'X') {
        line->needs_tree = true;
    } else if (option == 'z') {
        line->uses_analysis |= !g_str_has_prefix(argument, "kafka,");
    }
    line->uses_analysis |= strchr("eRYz", option) != NULL && may_use_analysis(argument);
}

/* Parses a cluster of short options. The last one may take an argument, either attached or as the next word. */
static void parse_short_options(struct command_line *line, wmem_array_t *fields, const char *letters)
{
    for (; *letters != '\0'; letters++) {
        line->uses_analysis |= *letters == 'V' || *letters == 'O';
        if (strchr(options_with_argument, *letters) != NULL) {
            parse_argument(line, fields, *letters, letters[1] != '\0' ? letters + 1 : next_argument(line));
            return;
        }
        if (strchr(options_without_argument, *letters) != NULL) {
            printed.flags[(unsigned char)*letters] = true;
        } else {
            line->is_supported = false;
        }
    }
}

/*
 * Approximates tshark's option parsing. A word without a leading dash is skipped: it is the argument of a long option,
 * a filter, or a fragment of an argument that tshark has split in place (separator=/t).
 */
static void parse_command_line(char *const *arguments, wmem_array_t *fields)
{
    struct command_line line = {.next = arguments, .format = "text", .is_supported = true};
    char *program = g_path_get_basename(next_argument(&line));

    line.is_supported &= g_ascii_strcasecmp(program, "tshark") == 0 || g_ascii_strcasecmp(program, "tshark.exe") == 0;
    g_free(program);
    while (*line.next != NULL) {
        const char *argument = next_argument(&line);
        if (argument[0] != '-') {
            line.uses_analysis |= may_use_analysis(argument);
        } else if (argument[1] != '-') {
            parse_short_options(&line, fields, argument + 1);
        } else {
            /* What looks like the next option may be the argument of this one. */
            line.is_supported &= strchr(argument, '=') != NULL || strcmp(argument, "--color") == 0 ||
                                 *line.next == NULL || (*line.next)[0] != '-';
            line.uses_analysis = true;
        }
    }
    printed.is_known = line.is_supported && !line.needs_tree;
    printed.is_single_pass = line.is_supported && !printed.flags['2'];
    printed.only_values = printed.is_known && strcmp(line.format, "fields") == 0 && wmem_array_get_count(fields) > 0;
    printed.only_text = printed.is_known && strcmp(line.format, "text") == 0;
    printed.no_analysis = (printed.only_values || printed.only_text) && !line.uses_analysis && !columns_use_analysis();
}

static void ensure_output_mode(void)
{
    if (printed.fields != NULL) {
        return;
    }
    char **arguments = kafka_command_line();
    printed.fields = wmem_array_new(wmem_epan_scope(), sizeof(struct printed_field));
    if (arguments != NULL) {
        parse_command_line(arguments, printed.fields);
        g_strfreev(arguments);
    }
}

bool kafka_has_flag(char letter)
{
    ensure_output_mode();
    return printed.flags[(unsigned char)letter];
}

bool kafka_is_single_pass(void)
{
    ensure_output_mode();
    return printed.is_single_pass;
}

bool kafka_has_fixed_references(void)
{
    ensure_output_mode();
    /* A Lua plugin can add a tap with a filter at any time. Its field extractors are such a tap too. */
    return printed.is_known && !have_filtering_tap_listeners();
}

bool kafka_is_tree_unread(const packet_info *pinfo)
{
    ensure_output_mode();
    if (pinfo->fd->visited || !printed.flags['2']) {
        return false;
    }
    /*
     * In the first pass, tshark applies the display filter only to find the frames that the displayed ones depend on,
     * which it needs for -w, and to resolve references such as ${kafka.topic_name}, which `no_analysis` excludes.
     */
    bool tshark_reads_tree = printed.flags['R'] || printed.flags['w'] || !printed.no_analysis;
    return !tshark_reads_tree && !postdissectors_want_hfids() && !have_filtering_tap_listeners();
}

bool kafka_shows_hidden_items(void)
{
    ensure_output_mode();
    return !printed.only_text || prefs.display_hidden_proto_items;
}

bool kafka_prints_json_as_text(void)
{
    return !kafka_shows_hidden_items() && !printed.expands_json;
}

bool kafka_output_may_use_analysis(void)
{
    ensure_output_mode();
    return !printed.no_analysis;
}

bool kafka_prints_finding_fields(void)
{
    ensure_output_mode();
    return printed.names_findings;
}

bool kafka_read_filter_has_findings(void)
{
    ensure_output_mode();
    return printed.reads_findings;
}

static struct printed_field *field_at(unsigned index)
{
    return wmem_array_index(printed.fields, index);
}

bool kafka_is_printed_field(const header_field_info *info)
{
    ensure_output_mode();
    for (unsigned i = 0; i < wmem_array_get_count(printed.fields); i++) {
        if (field_at(i)->info == info) {
            return true;
        }
    }
    return false;
}

bool kafka_hide_unprinted(const packet_info *pinfo, proto_tree *tree)
{
    ensure_output_mode();
    if (!kafka_tree_is_visible(tree) || wmem_array_get_count(printed.fields) == 0) {
        return false;
    }
    bool may_hide = printed.only_values && !kafka_wants_expert(pinfo, tree);
    for (unsigned i = 0; i < wmem_array_get_count(printed.fields); i++) {
        struct printed_field *field = field_at(i);
        field->saved_ref = field->info->ref_type;
        field->info->ref_type = MAX(field->saved_ref, field->needed_ref);
    }
    proto_tree_set_visible(tree, !may_hide);
    return true;
}

void kafka_restore_unprinted(proto_tree *tree, bool is_changed)
{
    if (!is_changed) {
        return;
    }
    proto_tree_set_visible(tree, TRUE);
    /* Restore in reverse order, because a protocol appears once for each of its fields. */
    for (unsigned i = wmem_array_get_count(printed.fields); i-- > 0;) {
        field_at(i)->info->ref_type = field_at(i)->saved_ref;
    }
}
