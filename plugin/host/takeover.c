/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host/takeover.h"

#include "host/preferences.h"
#include "host/registration.h"

/*
 * Wireshark has no API to remove a dissector, and with two named "kafka" in a port table, every "-d tcp.port==N,kafka"
 * warns of an ambiguity. The plugin therefore replaces the built-in handle in the tables whenever a file is opened or
 * redissected, by which time preferences, -d, Decode As and scripts have added their entries. It uses the same
 * description because Wireshark saves and restores Decode As entries by description.
 */

#define DEFAULT_PORT "9092"

/* Identical to the built-in dissector's description. Wireshark stores the pointer, so it sees changes. */
static char description[] = "Kafka";

static dissector_handle_t builtin_handle;
static dissector_handle_t tcp_handle;
static dissector_handle_t stream_handle;

/* A dissector table entry: the default handle and the current one, which the user may have overridden. */
struct entry {
    unsigned port;
    dissector_handle_t initial;
    dissector_handle_t current;
};

static void collect_entry(const char *table _U_, ftenum_t type _U_, void *key, void *value, void *entries)
{
    struct entry entry = {GPOINTER_TO_UINT(key), dtbl_entry_get_initial_handle(value), dtbl_entry_get_handle(value)};

    g_array_append_val((GArray *)entries, entry);
}

/*
 * Lists `handle` instead of the built-in dissector in the table's Decode As choices. Wireshark complains about
 * duplicate descriptions, so the description is changed temporarily.
 */
static void add_to_decode_as(const char *table, dissector_handle_t handle)
{
    description[0] = 'k';
    dissector_add_for_decode_as(table, handle);
    description[0] = 'K';

    GSList *choices = dissector_table_get_dissector_handles(find_dissector_table(table));
    /* The new handle precedes the built-in one, so the list head, which the table points to, is not removed. */
    choices = g_slist_remove(choices, builtin_handle);
    (void)choices;
}

/* Replaces `from` with `to` in the table's entries and Decode As choices. */
static void replace_handle(const char *table, dissector_handle_t from, dissector_handle_t to)
{
    GSList *choices = g_slist_find(dissector_table_get_dissector_handles(find_dissector_table(table)), from);
    GArray *entries = g_array_new(FALSE, FALSE, sizeof(struct entry));

    if (choices != NULL) {
        choices->data = to;
    }
    /*
     * Adding an entry rechecks whether the handle is listed; 4.6 looks it up by its description in add_to_decode_as().
     */
    description[0] = 'k';
    /* Copy the entries first, since the table must not change during iteration. */
    dissector_table_foreach(table, collect_entry, entries);
    for (unsigned i = 0; i < entries->len; i++) {
        const struct entry *entry = &g_array_index(entries, struct entry, i);
        if (entry->initial == from) {
            dissector_delete_uint(table, entry->port, from);
            dissector_add_uint(table, entry->port, to);
        }
        if (entry->initial == from || entry->current == from) {
            dissector_change_uint(table, entry->port, entry->current == from ? to : entry->current);
        }
    }
    description[0] = 'K';
    g_array_free(entries, TRUE);
}

static void assign_ports(void)
{
    if (kafka_options().use_builtin) {
        replace_handle("tcp.port", tcp_handle, builtin_handle);
        replace_handle("tls.port", stream_handle, builtin_handle);
    } else {
        replace_handle("tcp.port", builtin_handle, tcp_handle);
        replace_handle("tls.port", builtin_handle, stream_handle);
    }
}

struct kafka_handles kafka_take_over_ports(dissector_t dissect_tcp, dissector_t dissect_stream)
{
    builtin_handle = find_dissector("kafka");
    if (builtin_handle != NULL) {
        tcp_handle = register_dissector_with_description("kafka.plugin", description, dissect_tcp, proto_kafka);
        stream_handle =
            register_dissector_with_description("kafka.plugin.stream", description, dissect_stream, proto_kafka);
        add_to_decode_as("tcp.port", tcp_handle);
        add_to_decode_as("tls.port", stream_handle);
        register_init_routine(assign_ports);
    } else {
        tcp_handle = register_dissector("kafka", dissect_tcp, proto_kafka);
        stream_handle =
            register_dissector_with_description("kafka.plugin.stream", description, dissect_stream, proto_kafka);
        dissector_add_uint_range_with_preference("tcp.port", DEFAULT_PORT, tcp_handle);
        dissector_add_for_decode_as("tls.port", stream_handle);
    }
    return (struct kafka_handles){tcp_handle, stream_handle};
}

bool kafka_is_enabled(void)
{
    return !kafka_options().use_builtin && proto_is_protocol_enabled(find_protocol_by_id(proto_kafka));
}

bool kafka_is_configured_port(uint16_t port)
{
    return dissector_get_uint_handle(find_dissector_table("tcp.port"), port) == tcp_handle ||
           dissector_get_uint_handle(find_dissector_table("tls.port"), port) == stream_handle;
}

bool kafka_heuristic_is_enabled(const char *name)
{
    const heur_dtbl_entry_t *entry = find_heur_dissector_by_unique_short_name(name);

    return entry != NULL && entry->enabled;
}

void kafka_wrap_heuristic(const char *name, heur_dissector_t *original, heur_dissector_t wrapper)
{
    heur_dtbl_entry_t *entry = find_heur_dissector_by_unique_short_name(name);

    if (entry != NULL) {
        *original = entry->dissector;
        entry->dissector = wrapper;
    }
}
