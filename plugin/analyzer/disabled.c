/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces the rest of this directory in a build of the dissector alone (-DKAFKA_ANALYZER=OFF). */
#include "analyzer/analyzer.h"

void kafka_analyzer_register(int proto _U_)
{
}

bool kafka_analyzer_start_detectors(packet_info *pinfo _U_)
{
    return false;
}

void kafka_analyzer_examine_message(packet_info *pinfo _U_, const struct kafka_decoded *message _U_)
{
}

void kafka_analyzer_examine_chunk(packet_info *pinfo _U_, const struct kafka_analyzed_chunk *chunk _U_)
{
}

void kafka_analyzer_show_findings(tvbuff_t *tvb _U_, packet_info *pinfo _U_, proto_tree *tree _U_)
{
}

bool kafka_analyzer_is_listening(void)
{
    return false;
}

void kafka_analyzer_share_reads(packet_info *pinfo _U_)
{
}

void kafka_analyzer_tap_message(packet_info *pinfo _U_, const struct kafka_decoded *message _U_,
                                const struct kafka_cursor *bytes _U_, const struct kafka_assumption *assumption _U_)
{
}

void kafka_analyzer_tap_chunk(packet_info *pinfo _U_, const struct kafka_analyzed_chunk *chunk _U_)
{
}

void kafka_analyzer_tap_request_start(packet_info *pinfo _U_, const struct kafka_request_start *start _U_)
{
}

void kafka_analyzer_tap_tls_failure(packet_info *pinfo _U_, const struct kafka_tls_failure *failure _U_)
{
}

void kafka_analyzer_redact(const struct kafka_call *call _U_, size_t offset _U_, tvbuff_t *tvb _U_,
                           const struct kafka_pdu *pdu _U_, const struct kafka_assumption *assumption _U_)
{
}

void kafka_analyzer_redact_start(const struct kafka_call *call _U_, size_t offset _U_, bool has_valid_length _U_)
{
}
