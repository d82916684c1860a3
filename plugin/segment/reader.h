/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Wiretap reader that opens log segments and snapshots as capture files, with one packet per chunk. */
#ifndef KAFKA_SEGMENT_READER_H
#define KAFKA_SEGMENT_READER_H

/* Registers the file type. Both the wiretap plugin and the dissector plugin call this; the second call is a no-op. */
void kafka_segment_reader_register(void);

#endif
