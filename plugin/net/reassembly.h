/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Buffers one direction of a TCP connection, whose segments may arrive in any order, overlap, or never arrive.
 *
 * Each run of contiguous bytes has its own framing state, and passes its bytes to a framer at once. A run buffers its
 * last, incomplete message, and the bytes in which the framer found no message. When a gap is filled, the run before it
 * continues through the bytes of the run after it, and skips the messages that were already decoded there. Nothing
 * waits at a gap, so there is no need to know whether the gap is permanent. Where segments overlap, the first one wins.
 */
#ifndef KAFKA_NET_REASSEMBLY_H
#define KAFKA_NET_REASSEMBLY_H

#include <stdbool.h>

#include "net/ranges.h"
#include "net/time.h"

/* The bytes that a stream may buffer in addition to twice its largest message. This exceeds common TCP windows. */
#define KAFKA_STREAM_WINDOW ((size_t)64 * 1024 * 1024)

/* Maximum open gaps in a stream. Beyond that, the first gap is abandoned. */
#define KAFKA_STREAM_MAX_GAPS 1024

/* The memory that all streams of a capture share. */
struct kafka_stream_pool;

struct kafka_stream;
struct kafka_stream_run;

struct kafka_stream_segment {
    struct kafka_frame_time at;
    uint32_t sequence;
    uint32_t length;    /* bytes on the wire */
    uint32_t captured;  /* bytes at `data` */
    uint32_t in_flight; /* bytes before it that the receiver has not acknowledged; UINT32_MAX if unknown */
    const uint8_t *data;
    bool is_isolated;   /* must not be combined with other segments */
    bool starts_stream; /* no message precedes it */
    bool follows_gap;   /* earlier bytes were sent during the capture, even if the stream has received none */
};

/* The part of a message that one segment carried. */
struct kafka_fragment {
    struct kafka_frame_time at;
    uint32_t sequence;
    uint32_t length;
};

/* A message that does not lie within the segment that completed it. */
struct kafka_reassembled {
    uint32_t frame;    /* in which it is shown */
    uint32_t length;   /* on the wire, including the length prefix */
    uint32_t captured; /* size of `bytes`; less than `length` if the last fragment is truncated */
    const uint8_t *bytes;
    const struct kafka_fragment *fragments; /* in stream order */
    uint32_t fragment_count;
    bool to_broker;
};

/* Contiguous bytes for the framer. They begin with those that it did not consume in the run's previous call. */
struct kafka_stream_data {
    struct kafka_stream_run *run;
    void *state; /* the framer's state; a new run has a copy of the preceding run's, or zeros */
    uint32_t sequence;
    size_t length;
    size_t captured;      /* less than `length` if the last segment is truncated */
    const uint8_t *bytes; /* valid during the call; NULL if another run decoded them: only advance `state` then */
    bool is_final;        /* unconsumed bytes will not be passed again; the framer may set this too */
    /* Set by the framer. */
    uint32_t needed;   /* bytes to append to the unconsumed ones before the next call; 0 for one segment */
    bool has_boundary; /* the unconsumed bytes, or else the next ones, seem to start a message */
    bool is_certain;   /* that boundary overrules the messages that a later run has found */
};

/* Splits `data` into messages with kafka_stream_consume(). Must return normally, and not add to the pool. */
typedef void kafka_framer(void *context, struct kafka_stream_data *data);

/*
 * Creates a pool of `limit` bytes, including overhead, that lives as long as `scope`. When it is full, the oldest bytes
 * are discarded. `state_size` is the size of the framer's state.
 */
struct kafka_stream_pool *kafka_stream_pool_new(wmem_allocator_t *scope, size_t limit, size_t state_size);

/* Frees the buffered bytes, which are on the heap. Call before the pool's scope is freed. */
void kafka_stream_pool_clear(struct kafka_stream_pool *pool);

/* Returns the number of bytes in use. */
size_t kafka_stream_pool_size(const struct kafka_stream_pool *pool);

/* Creates a stream that lives as long as `pool`. */
struct kafka_stream *kafka_stream_new(struct kafka_stream_pool *pool);

/*
 * Copies the new bytes of a segment, and calls `framer` for whatever they complete. Sequence numbers may wrap. The
 * total time is linear in the bytes added and the bytes that the framer asks for.
 */
void kafka_stream_add(struct kafka_stream *stream, const struct kafka_stream_segment *segment, kafka_framer *framer,
                      void *context);

/* Gives up the incomplete message at the end of the stream, unless it has bytes at or after `sequence`. */
void kafka_stream_abandon(struct kafka_stream *stream, uint32_t sequence);

/* Forgets the runs that start after `sequence`, whose bytes have turned out not to belong to the stream. */
void kafka_stream_truncate(struct kafka_stream *stream, uint32_t sequence);

/* Consumes the next `length` bytes, which `data` must have: one message, or else bytes in which none starts. */
void kafka_stream_consume(const struct kafka_stream_data *data, size_t length, bool is_message);

/* Returns whether another run has decoded a message at the next byte. This can happen after a wrong length. */
bool kafka_stream_is_repeated(const struct kafka_stream_data *data);

/* Returns whether the next `length` bytes all come from the segment that is being added. */
bool kafka_stream_is_in_segment(const struct kafka_stream_data *data, size_t length);

/* Returns the fragments of the next `length` bytes in stream order, allocated in `scope`, and sets `*count`. */
struct kafka_fragment *kafka_stream_fragments(const struct kafka_stream_data *data, size_t length,
                                              wmem_allocator_t *scope, uint32_t *count);

/*
 * Finds the bytes that wait for the rest of their message, in constant time. `pending->at` is that of the last one.
 * Returns false if there are none, or the stream has a gap or has discarded bytes.
 */
bool kafka_stream_find_pending(const struct kafka_stream *stream, struct kafka_fragment *pending);

/* Copies the bytes that kafka_stream_find_pending() has found. The pointers are allocated in `scope`. */
struct kafka_reassembled kafka_stream_copy_pending(const struct kafka_stream *stream, wmem_allocator_t *scope);

/* Returns the framer's state at the end of the stream, or NULL before the first byte. */
const void *kafka_stream_last_state(const struct kafka_stream *stream);

/*
 * Returns whether a limit has made the stream give up undecoded bytes or a gap within `span`. The span is relative to
 * `sequence`, which must be within 2 GiB of the latest segment. `stream` may be NULL.
 */
bool kafka_stream_has_discarded(const struct kafka_stream *stream, uint32_t sequence, struct kafka_tcp_span span);

#endif
