/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs libwireshark 4.0 with the plugin linked in, as tshark would, on any number of captures in one process. */
#ifndef KAFKA_TESTS_FUZZ_PLUGIN_WIRESHARK_H
#define KAFKA_TESTS_FUZZ_PLUGIN_WIRESHARK_H

#include <glib.h>
#include <stdbool.h>

/* What one pass over the packets produces. */
struct pass {
    bool has_tree;
    bool has_labels;
    bool has_taps;
};

/* Registers all dissectors. Call it once. `program` is argv[0]. */
void wireshark_init(const char *program);

/* Apply the value of tshark's option -o or -z to the next capture. They abort if it is invalid. */
void wireshark_set_preference(const char *setting);
void wireshark_add_table(const char *argument);

/* Opens a capture from an array of struct packet, which must exist until wireshark_close(). */
void wireshark_open(const GArray *packets);

/* Dissects all packets. The first pass with taps then prints and removes the tables. */
void wireshark_run(struct pass pass);

void wireshark_close(void);

#endif
