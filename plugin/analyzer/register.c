/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Registers the parts of the analyzer with Wireshark. */
#include "compat.h"

#include "analyzer/analyzer.h"
#include "analyzer/marks.h"
#include "analyzer/redaction.h"
#include "analyzer/report/frontends.h"
#include "analyzer/report/message.h"
#include "analyzer/report/tables/tables.h"

void kafka_analyzer_register(int proto)
{
    kafka_findings_register(proto);
    kafka_tap_register();
    kafka_tables_register();
    kafka_redaction_register();
    kafka_export_register(proto);
    kafka_statistics_register(proto);
}
