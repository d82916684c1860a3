/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compatibility layer for Wireshark 4.0 to 4.6. Contains only version differences; include it before other headers. */
#ifndef KAFKA_COMPAT_H
#define KAFKA_COMPAT_H

#define WS_BUILD_DLL
#include <wireshark.h>

#include <ws_version.h>

#include <epan/packet.h>
#include <epan/proto.h>
#include <epan/expert.h>

#ifndef WIRESHARK_VERSION_MAJOR
#define WIRESHARK_VERSION_MAJOR VERSION_MAJOR
#define WIRESHARK_VERSION_MINOR VERSION_MINOR
#endif

#define KAFKA_WIRESHARK_AT_LEAST(major, minor)                                                                         \
    (WIRESHARK_VERSION_MAJOR > (major) || (WIRESHARK_VERSION_MAJOR == (major) && WIRESHARK_VERSION_MINOR >= (minor)))

#ifndef WS_DLL_PUBLIC_DEF
#define WS_DLL_PUBLIC_DEF __attribute__((visibility("default")))
#endif

/*
 * Types of a Boolean preference and of a heuristic's result. A preference variable of the wrong type would make
 * Wireshark write out of bounds.
 */
#if KAFKA_WIRESHARK_AT_LEAST(4, 4)
typedef bool kafka_pref_bool;
typedef bool kafka_heuristic_result;
#else
typedef gboolean kafka_pref_bool;
typedef gboolean kafka_heuristic_result;
#endif

/* Result types of the callback that validates a row of a preference table, and of a wmem_user_cb_t. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 2)
typedef bool kafka_row_result;
#else
typedef gboolean kafka_row_result;
#endif

/* Returns where a TLS heuristic stores the dissector handle for subsequent application data. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 2)
#include <epan/dissectors/packet-tls.h>
#define kafka_tls_app_handle(data) (((struct tlsinfo *)(data))->app_handle)
#else
#define kafka_tls_app_handle(data) ((dissector_handle_t *)(data))
#endif

/* Returns whether the packet has a data source with this name. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 6)
#define kafka_has_data_source(pinfo, name) (get_data_source_by_name(pinfo, name) != NULL)
#else
#define kafka_has_data_source(pinfo, name) (get_data_source_tvb_by_name(pinfo, name) != NULL)
#endif

/* Makes an export of the current packet include an earlier frame. Wireshark 4.0 needs this in every pass. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 2)
#define kafka_depend_on_frame(pinfo, frame) mark_frame_as_depended_upon((pinfo)->fd, frame)
#else
#define kafka_depend_on_frame(pinfo, frame) mark_frame_as_depended_upon(pinfo, frame)
#endif

/* Returns the description of the interface on which a packet was captured, or NULL. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 4)
#define kafka_interface_description(pinfo)                                                                             \
    epan_get_interface_description((pinfo)->epan, (pinfo)->rec->rec_header.packet_header.interface_id,                 \
                                   (pinfo)->rec->section_number)
#else
#define kafka_interface_description(pinfo)                                                                             \
    epan_get_interface_description((pinfo)->epan, (pinfo)->rec->rec_header.packet_header.interface_id)
#endif

/* Given an http_conv_t, returns the struct with the latest `request_uri` and `response_code`. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 2)
#define kafka_http_latest(http) ((http)->req_res_tail)
#else
#define kafka_http_latest(http) (http)
#endif

/* Whether the cost of an expanded subtree is quadratic in its number of children. */
#define KAFKA_HAS_SLOW_SIBLINGS (!KAFKA_WIRESHARK_AT_LEAST(4, 4))

/* Separator in menu paths. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 4)
#define KAFKA_MENU_SEPARATOR "//"
#else
#define KAFKA_MENU_SEPARATOR "/"
#endif

/* Defines `name` as the init callback of a -z table, wrapping `init`. Since 4.6 the callback returns success. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 6)
#define KAFKA_TABLE_CALLBACK(name, init)                                                                               \
    static bool name(const char *argument, void *data)                                                                 \
    {                                                                                                                  \
        init(argument, data);                                                                                          \
        return true;                                                                                                   \
    }
#else
#define KAFKA_TABLE_CALLBACK(name, init)                                                                               \
    static void name(const char *argument, void *data)                                                                 \
    {                                                                                                                  \
        init(argument, data);                                                                                          \
    }
#endif

/*
 * KAFKA_CONVERSATION_FILTER defines the callbacks of a conversation filter, and <name>_register() to register them.
 * `build_filter` returns a filter allocated with g_malloc(), or NULL if none applies to the packet. Since 4.2 the
 * callbacks take a user data argument.
 */
#if KAFKA_WIRESHARK_AT_LEAST(4, 2)
#define KAFKA_FILTER_DATA    , void *data _U_
#define KAFKA_NO_FILTER_DATA , NULL
#else
#define KAFKA_FILTER_DATA
#define KAFKA_NO_FILTER_DATA
#endif
#define KAFKA_CONVERSATION_FILTER(name, title, build_filter)                                                           \
    static kafka_pref_bool name##_is_available(packet_info *pinfo KAFKA_FILTER_DATA)                                   \
    {                                                                                                                  \
        char *filter = build_filter(pinfo);                                                                            \
        g_free(filter);                                                                                                \
        return filter != NULL;                                                                                         \
    }                                                                                                                  \
    static char *name##_build(packet_info *pinfo KAFKA_FILTER_DATA)                                                    \
    {                                                                                                                  \
        return build_filter(pinfo);                                                                                    \
    }                                                                                                                  \
    static void name##_register(void)                                                                                  \
    {                                                                                                                  \
        register_conversation_filter("kafka", title, name##_is_available, name##_build KAFKA_NO_FILTER_DATA);          \
    }

/* Creates a value_string_ext that lives until Wireshark exits. */
#if KAFKA_WIRESHARK_AT_LEAST(4, 6)
#define kafka_value_string_ext_new(strings, count, name)                                                               \
    value_string_ext_new(wmem_epan_scope(), (strings), (count), (name))
#else
#define kafka_value_string_ext_new(strings, count, name) value_string_ext_new((strings), (count), (name))
#endif

/* Records the byte range of the value within a label; `length` is 0 if there is no value. No-op before 4.6. */
static inline void kafka_label_set_value(item_label_t *label, size_t offset, size_t length)
{
#if KAFKA_WIRESHARK_AT_LEAST(4, 6)
    label->value_pos = offset;
    label->value_len = length;
#else
    (void)label;
    (void)offset;
    (void)length;
#endif
}

/*
 * Data for the "credentials" tap. Mirrors tap_credential_t from ui/tap-credentials.h, which Wireshark does not install.
 */
struct kafka_credential {
    unsigned frame;
    unsigned user_frame; /* frame that contains the user name */
    unsigned hf;         /* field selected when the row is clicked */
    char *user;
    const char *protocol;
    char *info;
};

/*
 * Writes an item's default label to `text`, which must hold ITEM_LABEL_LENGTH bytes. Returns the offset of the value in
 * the label, or 0 before 4.6.
 */
static inline size_t kafka_fill_label(field_info *info, char *text)
{
#if KAFKA_WIRESHARK_AT_LEAST(4, 6)
    size_t offset = 0;

    proto_item_fill_label(info, text, &offset);
    return offset;
#else
    proto_item_fill_label(info, text);
    return 0;
#endif
}

#endif
