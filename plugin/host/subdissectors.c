/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/subdissectors.h"

#include <epan/decode_as.h>
#include <epan/exceptions.h>
#include <epan/proto_data.h>
#include <epan/show_exception.h>

#include "host/registration.h"
#include "host/tree.h"

#define TABLE_NAME "kafka.topic"

/* Value of STRING_CASE_SENSITIVE, which Wireshark 4.0 lacks. */
#define CASE_SENSITIVE 0

static dissector_table_t topics;
static dissector_handle_t json;
static bool has_topic_dissectors;
static bool is_inside_record;

static void *offered_topic(packet_info *pinfo)
{
    return p_get_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_OFFERED_TOPIC);
}

void kafka_offer_decode_as(packet_info *pinfo, const char *topic)
{
    if (offered_topic(pinfo) == NULL) {
        p_add_proto_data(pinfo->pool, pinfo, proto_kafka, KAFKA_KEY_OFFERED_TOPIC, wmem_strdup(pinfo->pool, topic));
    }
}

static void write_prompt(packet_info *pinfo _U_, char *prompt)
{
    (void)g_strlcpy(prompt, "Record values of the topic as", MAX_DECODE_AS_PROMPT_LEN);
}

static void note_entry(const char *table _U_, ftenum_t type _U_, void *key _U_, void *entry _U_, void *data _U_)
{
    has_topic_dissectors = true;
}

/* Wireshark reads the capture again after a change in Decode As. */
static void find_topic_dissectors(void)
{
    has_topic_dissectors = false;
    dissector_table_foreach(TABLE_NAME, note_entry, NULL);
}

void kafka_subdissectors_register(void)
{
    static build_valid_func builders[] = {offered_topic};
    static decode_as_value_t value = {write_prompt, 1, builders};
    static decode_as_t decode_as = {
        .name = "kafka",
        .table_name = TABLE_NAME,
        .num_items = 1,
        .values = &value,
        .populate_list = decode_as_default_populate_list,
        .reset_value = decode_as_default_reset,
        .change_value = decode_as_default_change,
    };

    topics = register_dissector_table(TABLE_NAME, "Kafka topic", proto_kafka, FT_STRING, CASE_SENSITIVE);
    register_decode_as(&decode_as);
    register_init_routine(find_topic_dissectors);
}

void kafka_subdissectors_handoff(void)
{
    static const char *const offered[] = {"json", "xml", "cbor", "msgpack", "protobuf", "data-text-lines"};

    json = find_dissector("json");
    for (size_t i = 0; i < array_length(offered); i++) {
        dissector_handle_t handle = find_dissector(offered[i]);
        if (handle != NULL) {
            dissector_add_for_decode_as(TABLE_NAME, handle);
        }
    }
}

dissector_handle_t kafka_json_dissector(proto_tree *tree, bool is_displayed)
{
    if (json == NULL || tree == NULL) {
        return NULL;
    }
    /* proto_field_is_referenced() is true for every protocol while the protocol hierarchy is computed. */
    const header_field_info *protocol = proto_registrar_get_nth((unsigned)dissector_handle_get_protocol_index(json));
    return is_displayed || kafka_field_is_referenced(protocol) ? json : NULL;
}

bool kafka_has_topic_dissectors(void)
{
    return has_topic_dissectors;
}

dissector_handle_t kafka_topic_dissector(const char *topic)
{
    return dissector_get_string_handle(topics, topic);
}

bool kafka_is_inside_record(void)
{
    return is_inside_record;
}

/*
 * Undoes what a call has changed in the packet, such as its addresses and ports. Its layers and data are removed too:
 * Wireshark allows only 500 layers per packet, and searches the data linearly, which would take quadratic time.
 */
static void restore_packet(packet_info *pinfo, packet_info saved, unsigned layers)
{
    while (wmem_list_count(pinfo->layers) > layers) {
        wmem_list_remove_frame(pinfo->layers, wmem_list_tail(pinfo->layers));
    }
    g_slist_free(pinfo->proto_data);
    /* Wireshark frees these with the packet. */
    saved.data_src = pinfo->data_src;
    saved.frame_end_routines = pinfo->frame_end_routines;
    saved.private_table = pinfo->private_table;
#if !KAFKA_WIRESHARK_AT_LEAST(4, 2)
    saved.dependent_frames = pinfo->dependent_frames;
#endif
    *pinfo = saved;
}

bool kafka_call_subdissector(dissector_handle_t handle, const char *topic, tvbuff_t *tvb, packet_info *pinfo,
                             proto_tree *tree)
{
    const packet_info saved = *pinfo;
    const unsigned layers = wmem_list_count(pinfo->layers);
    const bool was_writable = col_get_writable(pinfo->cinfo, -1);
    const bool was_inside_record = is_inside_record;
    volatile bool is_accepted = true;

    is_inside_record = true;
    col_set_writable(pinfo->cinfo, -1, false);
    pinfo->proto_data = NULL;
    pinfo->match_string = topic;
    pinfo->can_desegment = 0;
    TRY
    {
        is_accepted = call_dissector_only(handle, tvb, pinfo, tree, NULL) != 0;
    }
    CATCH_BOUNDS_AND_DISSECTOR_ERRORS
    {
        show_exception(tvb, pinfo, tree, EXCEPT_CODE, GET_MESSAGE);
    }
    FINALLY
    {
        is_inside_record = was_inside_record;
        restore_packet(pinfo, saved, layers);
        col_set_writable(pinfo->cinfo, -1, was_writable);
    }
    ENDTRY;
    return is_accepted;
}
