/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/kinds.h"

#define TYPE(constant, name, severity) {name, KAFKA_FINDING_##severity, KAFKA_ADVICE_##constant},

const struct kafka_finding_type kafka_finding_types[KAFKA_FINDING_KINDS] = {KAFKA_FINDING_LIST(TYPE, KAFKA_SKIP)};

const char *kafka_finding_severity_name(enum kafka_finding_severity severity)
{
    static const char *const names[KAFKA_FINDING_SEVERITIES] = {"error", "warning", "note"};

    return names[severity];
}
