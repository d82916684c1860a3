/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The input of fuzz_plugin is a script: a struct settings, followed by any number of struct segment, each followed by
 * its payload. Sequence numbers and times are relative, so a script keeps its meaning when a segment is edited.
 * make_seeds.py writes the same format.
 */
#ifndef KAFKA_TESTS_FUZZ_PLUGIN_SCRIPT_H
#define KAFKA_TESTS_FUZZ_PLUGIN_SCRIPT_H

#include <glib.h>
#include <stddef.h>
#include <stdint.h>

#define MAX_SEGMENTS 200
#define MAX_PAYLOAD  65000

/* The bits of settings.mode */
enum {
    MODE_EARLY_TREE = 1, /* the first pass builds a tree, as with "tshark -V" */
    MODE_LATE_TAPS = 2,  /* the tables are filled in the second pass, as with "tshark -2" */
    MODE_LABELS = 4,     /* all labels are formatted */
    MODE_FINDINGS = 8,   /* kafka,findings runs beside the selected table */
    MODE_ONE_PASS = 16,
    MODE_OTHER_PORT = 32, /* the broker is on OTHER_PORT */
    MODE_DECRYPTED = 64,  /* the broker is on DECRYPTED_PORT */
    MODE_IPV6 = 128,
};

enum {
    KAFKA_PORT = 9092,
    OTHER_PORT = 19092,   /* only the heuristics recognize it */
    DECRYPTED_PORT = 9093 /* its payload goes to the dissector that TLS calls */
};

/* The bits of segment.bits */
enum {
    SEGMENT_CONNECTION = 3, /* 0 and 1 have the same hosts, 2 has another client, and 3 another broker */
    SEGMENT_FROM_BROKER = 4,
    SEGMENT_DROPPED = 8,       /* not captured */
    SEGMENT_OVERTAKES = 16,    /* captured before the previous one */
    SEGMENT_FAR_JUMP = 32,     /* `jump` counts units of 65,536 bytes */
    SEGMENT_BACK_IN_TIME = 64, /* `delay` is negative */
    SEGMENT_STRAY = 128,       /* later sequence numbers ignore this segment */
};

struct __attribute__((packed)) settings {
    uint8_t mode;
    uint8_t preferences; /* one bit for each preference in fuzz_plugin.c */
    uint8_t table;
    uint8_t format;
};

struct __attribute__((packed)) segment {
    uint8_t bits;
    uint8_t tcp_flags;
    uint8_t delay;   /* microseconds since the previous segment: 5 bits of exponent above 3 bits of mantissa */
    uint8_t cut;     /* unless 0, only cut - 1 bytes of the payload are captured */
    uint8_t window;  /* the upper byte */
    int16_t jump;    /* from the next sequence number to this segment's */
    int16_t ack_lag; /* bytes of the peer that are not acknowledged */
    uint16_t length; /* of the payload */
};

/* Where the segments of a script start. offsets[count] is the end of the last one. */
struct script_index {
    unsigned count;
    size_t offsets[MAX_SEGMENTS + 1];
};

/* An IP packet. */
struct packet {
    int64_t time; /* microseconds since the epoch */
    uint8_t *data;
    unsigned captured;
    unsigned length;
};

/* Finds the segments of a script. A length that exceeds the script is corrected in place. */
struct script_index script_index(uint8_t *script, size_t size);

/* Returns the packets of a script that has its settings, as an array of struct packet that the caller frees. */
GArray *script_to_packets(uint8_t *script, size_t size);

/* Writes the packets to a pcap file. */
void write_capture(const char *path, const GArray *packets);

#endif
