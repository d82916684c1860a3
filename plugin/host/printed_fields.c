/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libwireshark exposes neither the output format nor the -e fields, so they are parsed from the process's command line.
 * If any part of it is not understood, the full tree is built, which is slower but gives the same output.
 */
#include "compat.h"

#include "host/printed_fields.h"

#include <string.h>

#include <epan/prefs.h>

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
    bool needs_evidence;  /* a second pass may print poison pills */
    bool needs_findings;  /* a second pass uses kafka.finding */
    wmem_array_t *fields; /* struct printed_field; NULL until the command line is parsed */
} printed;

_Static_assert(HF_REF_TYPE_NONE < HF_REF_TYPE_INDIRECT && HF_REF_TYPE_INDIRECT < HF_REF_TYPE_DIRECT,
               "reference types must be ordered by strength");

/* Short options from the tshark 4.0 to 4.2 man pages. -X is excluded because a script may read any field. */
static const char options_with_argument[] = "abBcCdeEfFGHijJKMNoOrRsStTuUwWyYz";
static const char options_without_argument[] = "2DghIlLnpPqQvVx";

/* Iterator over command-line arguments. */
struct command_line {
    char *const *next;
    const char *format; /* argument of -T */
    bool is_supported;
    bool is_two_pass;
    bool needs_labels;    /* an -e field needs a visible tree */
    bool prints_problems; /* an option selects the expert infos of keys and values */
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

/* Parses a cluster of short options. The last one may take an argument, either attached or as the next word. */
static void parse_short_options(struct command_line *line, wmem_array_t *fields, const char *letters)
{
    for (; *letters != '\0' && line->is_supported; letters++) {
        line->is_two_pass |= *letters == '2';
        line->prints_problems |= *letters == 'V' || *letters == 'O';
        if (strchr(options_without_argument, *letters) != NULL) {
            continue;
        }
        if (strchr(options_with_argument, *letters) == NULL) {
            line->is_supported = false;
            return;
        }
        const char *argument = letters[1] != '\0' ? letters + 1 : next_argument(line);
        if (*letters == 'T') {
            line->format = argument;
        } else if (*letters == 'e') {
            line->needs_labels |= !add_fields(fields, argument);
            line->prints_problems |=
                g_str_has_prefix(argument, "kafka.payload.") || g_str_has_prefix(argument, "_ws.expert");
        }
        return;
    }
}

/*
 * Approximates tshark's option parsing. A word without a leading dash is skipped: it is either the argument of a long
 * option or a fragment of an argument that tshark has split in place (separator=/t), which shows in /proc. If it were a
 * filter, tshark would accept no options after it.
 */
static void parse_command_line(char *const *arguments, wmem_array_t *fields)
{
    struct command_line line = {.next = arguments, .format = "text", .is_supported = true};
    char *program = g_path_get_basename(next_argument(&line));
    bool is_tshark = g_ascii_strcasecmp(program, "tshark") == 0 || g_ascii_strcasecmp(program, "tshark.exe") == 0;

    g_free(program);
    while (is_tshark && line.is_supported && *line.next != NULL) {
        const char *argument = next_argument(&line);
        if (strcmp(argument, "--") == 0) {
            break;
        }
        if (argument[0] == '-' && argument[1] != '-') {
            parse_short_options(&line, fields, argument + 1);
        }
    }
    bool is_known = is_tshark && line.is_supported && !line.needs_labels;
    static const char *const tree_formats[] = {"pdml", "json", "jsonraw", "ek", NULL};
    bool prints_trees = g_strv_contains(tree_formats, line.format) && wmem_array_get_count(fields) == 0;
    printed.needs_evidence = line.is_two_pass && (line.prints_problems || prints_trees);
    for (; line.is_two_pass && *arguments != NULL; arguments++) {
        printed.needs_findings |= strstr(*arguments, "kafka.finding") != NULL;
    }
    printed.only_values = is_known && strcmp(line.format, "fields") == 0 && wmem_array_get_count(fields) > 0;
    printed.only_text = is_known && strcmp(line.format, "text") == 0;
}

static void detect_output_mode(void)
{
    char **arguments = kafka_command_line();

    printed.fields = wmem_array_new(wmem_epan_scope(), sizeof(struct printed_field));
    if (arguments != NULL) {
        parse_command_line(arguments, printed.fields);
        g_strfreev(arguments);
    }
}

bool kafka_shows_hidden_items(void)
{
    if (printed.fields == NULL) {
        detect_output_mode();
    }
    return !printed.only_text || prefs.display_hidden_proto_items;
}

bool kafka_wants_expert(const packet_info *pinfo, proto_tree *tree)
{
    if (printed.fields == NULL) {
        detect_output_mode();
    }
    return kafka_experts_are_referenced(pinfo, tree) || (!pinfo->fd->visited && printed.needs_evidence);
}

bool kafka_second_pass_names_findings(void)
{
    if (printed.fields == NULL) {
        detect_output_mode();
    }
    return printed.needs_findings;
}

static struct printed_field *field_at(unsigned index)
{
    return wmem_array_index(printed.fields, index);
}

bool kafka_hide_unprinted(const packet_info *pinfo, proto_tree *tree)
{
    if (tree == NULL || !kafka_tree_is_visible(tree) || kafka_wants_expert(pinfo, tree)) {
        return false;
    }
    if (printed.fields == NULL) {
        detect_output_mode();
    }
    if (!printed.only_values) {
        return false;
    }
    for (unsigned i = 0; i < wmem_array_get_count(printed.fields); i++) {
        struct printed_field *field = field_at(i);
        field->saved_ref = field->info->ref_type;
        field->info->ref_type = MAX(field->saved_ref, field->needed_ref);
    }
    proto_tree_set_visible(tree, FALSE);
    return true;
}

void kafka_restore_unprinted(proto_tree *tree, bool is_hidden)
{
    if (!is_hidden) {
        return;
    }
    proto_tree_set_visible(tree, TRUE);
    /* Restore in reverse order, because a protocol appears once for each of its fields. */
    for (unsigned i = wmem_array_get_count(printed.fields); i-- > 0;) {
        field_at(i)->info->ref_type = field_at(i)->saved_ref;
    }
}
