/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/checks.h"

#include "containers/list.h"

static const struct {
    const char *name;
    const char *subject; /* what it counts; NULL if that is in its name */
    const char *absence; /* why it has nothing to examine, unless a detector gives a reason */
} checks[KAFKA_CHECKS] = {
    [KAFKA_CHECK_CONNECTIONS] = {"connections", NULL, "none seen"},
    [KAFKA_CHECK_REQUESTS] = {"requests", NULL, "none seen"},
    [KAFKA_CHECK_WRITES] = {"writes", "request", "no producer seen"},
    [KAFKA_CHECK_READS] = {"reads", "partition", "no consumer seen"},
    [KAFKA_CHECK_GROUPS] = {"groups", NULL, "no members seen"},
    [KAFKA_CHECK_PATH] = {"path", "connection", "no TCP data seen"},
};

static void append_name(wmem_strbuf_t *text, enum kafka_check check)
{
    wmem_strbuf_append_printf(text, "%s%s", wmem_strbuf_get_len(text) > 0 ? ", " : "", checks[check].name);
}

const char *kafka_checks_describe_passed(const struct kafka_finding_report *report)
{
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, "");

    /* One fault affects several checks, but is reported only once. */
    if (kafka_list_count(report->findings) > 0 &&
        kafka_finding_at(report->findings, 0)->severity != KAFKA_FINDING_NOTE) {
        return "";
    }
    for (enum kafka_check check = 0; check < KAFKA_CHECKS; check++) {
        const struct kafka_check_result *result = &report->checks[check];
        if (result->examined == 0 || result->has_findings) {
            continue;
        }
        append_name(text, check);
        wmem_strbuf_append_printf(text, " (%" PRIu64, result->examined);
        if (checks[check].subject != NULL) {
            wmem_strbuf_append_printf(text, " %s%s", checks[check].subject, kafka_plural((int64_t)result->examined));
        }
        wmem_strbuf_append_c(text, ')');
    }
    return wmem_strbuf_get_str(text);
}

/* Returns "" if the check was complete. */
static const char *join_limits(const struct kafka_finding_report *report, enum kafka_check check)
{
    const struct kafka_check_result *result = &report->checks[check];
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, "");

    for (uint32_t i = 0; i < kafka_list_count(result->limits); i++) {
        wmem_strbuf_append_printf(text, "%s%s", i > 0 ? "; " : "", *(const char **)wmem_array_index(result->limits, i));
    }
    return result->limits == NULL && result->examined == 0 && !result->has_findings ? checks[check].absence
                                                                                    : wmem_strbuf_get_str(text);
}

static void append_redaction(const struct kafka_finding_report *report, wmem_strbuf_t *text)
{
    uint64_t count = report->uncompared_records;

    wmem_strbuf_append_printf(text, "%srecord contents (the capture is redacted, so poison-pill could not run",
                              wmem_strbuf_get_len(text) > 0 ? ", " : "");
    if (count > 0) {
        wmem_strbuf_append_printf(text, "; %" PRIu64 " record%s could not be compared for duplicates, loops or keys",
                                  count, kafka_plural((int64_t)count));
    }
    wmem_strbuf_append_c(text, ')');
}

const char *kafka_checks_describe_limits(const struct kafka_finding_report *report)
{
    wmem_strbuf_t *text = wmem_strbuf_new(report->scope, "");

    for (enum kafka_check check = 0; check < KAFKA_CHECKS; check++) {
        const char *limits = join_limits(report, check);
        if (*limits == '\0') {
            continue;
        }
        append_name(text, check);
        /* Adjacent checks with the same limits share them. */
        if (check + 1 == KAFKA_CHECKS || strcmp(limits, join_limits(report, check + 1)) != 0) {
            wmem_strbuf_append_printf(text, " (%s)", limits);
        }
    }
    if (report->history->is_redacted) {
        append_redaction(report, text);
    }
    return wmem_strbuf_get_str(text);
}
