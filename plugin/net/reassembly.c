/* SPDX-License-Identifier: GPL-2.0-or-later */
/* See reassembly.h for the algorithm. Positions are sequence numbers, extended to 64 bits so that they do not wrap. */
#include "net/reassembly.h"

#include <stddef.h>
#include <string.h>

/*
 * After a gap, this many decoded bytes are kept. They may be record values that only resemble messages, in which case
 * the real message needs them. This is about the default of message.max.bytes.
 */
#define MAX_DECODED_KEPT ((size_t)1024 * 1024)

/* How often a piece may pass from one run to another. Segments in reverse order would otherwise take quadratic time. */
#define MAX_MOVES 32

/* A circular list, or a node of one. Unlike with GQueue, a node can be removed without knowing its list. */
struct link {
    struct link *previous;
    struct link *next;
};

/* Bytes of one segment. A piece without `bytes` is a placeholder for any number of decoded messages. */
struct piece {
    struct link in_run;
    struct link in_pool;
    struct kafka_stream *stream;
    struct kafka_frame_time at;
    uint64_t serial; /* of the segment; frame numbers are not unique under a read filter */
    int64_t start;
    int64_t end;
    int64_t captured_end;
    size_t cost; /* size of the allocation */
    const uint8_t *bytes;
    uint8_t moves;
    bool is_isolated;
    bool is_decoded;
    bool starts_message;
};

struct kafka_stream_run {
    struct link in_stream;
    struct kafka_stream *stream;
    struct link kept;    /* consumed pieces that an earlier run may need */
    struct link pending; /* pieces from `consumed` to `end`, except those that were discarded */
    int64_t start;
    int64_t consumed;
    int64_t end;
    size_t decoded_quota; /* what is left of MAX_DECODED_KEPT */
    uint32_t needed;
    bool starts_stream;
    bool has_boundary;
    bool is_certain;
    bool is_skipping; /* the latest piece was one that another run had decoded */
    void *state;
};

struct kafka_stream {
    struct kafka_stream_pool *pool;
    struct link runs; /* in stream order */
    unsigned run_count;
    uint64_t serial;  /* of the latest segment */
    int64_t position; /* of the latest segment */
    size_t size;      /* cost of the pieces */
    size_t max_pending;
    GByteArray *joined;   /* the bytes of the framer's latest call if it waits for one more segment, or else NULL */
    int64_t joined_start; /* their position */
    struct kafka_ranges discarded; /* undecoded bytes and gaps that a limit has made the stream give up */
};

struct kafka_stream_pool {
    wmem_allocator_t *scope;
    struct link pieces; /* oldest first */
    size_t size;
    size_t limit;
    size_t state_size;
};

/* The framer of one kafka_stream_add(). */
struct framer {
    kafka_framer *function;
    void *context;
};

static void list_init(struct link *list)
{
    *list = (struct link){list, list};
}

/* Inserts `node` before `next`, which appends it if `next` is a list. */
static void list_insert(struct link *next, struct link *node)
{
    *node = (struct link){next->previous, next};
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the links of a circular list are never NULL */
    node->previous->next = node;
    next->previous = node;
}

static void list_remove(struct link *node)
{
    node->previous->next = node->next;
    node->next->previous = node->previous;
    list_init(node);
}

/* Moves all nodes of `other` to the end of `list`. */
static void list_concatenate(struct link *list, struct link *other)
{
    if (other->next != other) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the links of a circular list are never NULL */
        other->next->previous = list->previous;
        other->previous->next = list;
        list->previous->next = other->next;
        list->previous = other->previous;
        list_init(other);
    }
}

/* Returns the piece or run whose first member is `node`, or NULL if `node` is the end of `list`. */
static void *list_item(const struct link *list, struct link *node)
{
    return node != list ? node : NULL;
}

static void *list_first(const struct link *list)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): removing a node also updates its list, through the circular links */
    return list_item(list, list->next);
}

static size_t length_of(const struct piece *piece)
{
    return (size_t)(piece->end - piece->start);
}

static size_t captured_of(const struct piece *piece)
{
    return piece->bytes != NULL ? (size_t)(CLAMP(piece->captured_end, piece->start, piece->end) - piece->start) : 0;
}

/* Returns a copy of the piece up to position `end` that owns its bytes and belongs to no run. */
static struct piece *copy_piece(struct piece original, int64_t end)
{
    original.end = end;
    size_t captured = captured_of(&original);
    struct piece *piece = g_malloc(sizeof *piece + captured);

    *piece = original;
    piece->cost = sizeof *piece + captured;
    /* NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): `captured` is 0 for a piece without bytes */
    piece->bytes = captured > 0 ? memcpy(piece + 1, original.bytes, captured) : NULL;
    piece->stream->size += piece->cost;
    piece->stream->pool->size += piece->cost;
    list_init(&piece->in_run);
    list_insert(&piece->stream->pool->pieces, &piece->in_pool);
    return piece;
}

static void free_piece(struct piece *piece)
{
    /* The joined bytes must not outlive the pieces that they repeat. */
    g_clear_pointer(&piece->stream->joined, g_byte_array_unref);
    piece->stream->size -= piece->cost;
    piece->stream->pool->size -= piece->cost;
    list_remove(&piece->in_run);
    list_remove(&piece->in_pool);
    g_free(piece);
}

/* Removes the bytes before position `start` from a piece. */
static void trim_piece(struct piece *piece, int64_t start)
{
    piece->bytes = start < piece->captured_end ? piece->bytes + (start - piece->start) : NULL;
    piece->start = start;
    piece->starts_message = false;
}

static void give_up(struct kafka_stream *stream, int64_t start, int64_t end)
{
    kafka_ranges_add(&stream->discarded, stream->pool->scope, (struct kafka_tcp_span){start, end});
}

static void discard_piece(struct piece *piece)
{
    if (!piece->is_decoded) {
        give_up(piece->stream, piece->start, piece->end);
    }
    free_piece(piece);
}

static struct piece *oldest_piece(const struct kafka_stream_pool *pool)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): removing a node also updates its list, through the circular links */
    return (struct piece *)(void *)((char *)pool->pieces.next - offsetof(struct piece, in_pool));
}

static bool is_final(const struct piece *piece)
{
    return piece->is_isolated || piece->captured_end < piece->end;
}

/*
 * Keeps a consumed piece up to position `end`, because the run before the gap may need it once the gap is filled.
 * Decoded pieces beyond the quota become placeholders without bytes, and adjacent placeholders are merged.
 */
static void keep(struct kafka_stream_run *run, struct piece piece, int64_t end)
{
    struct piece *last = list_item(&run->kept, run->kept.previous);
    size_t cost = sizeof piece + (size_t)(end - piece.start);
    /* A truncated message has been shown, and a truncated piece without one may still complete an earlier message. */
    bool is_truncated_message = piece.is_decoded && piece.captured_end < end;
    bool is_usable = piece.bytes != NULL ? !piece.is_isolated && !is_truncated_message : piece.is_decoded;

    if (run->starts_stream || !is_usable) {
        return;
    }
    if (piece.is_decoded) {
        if (cost > run->decoded_quota) {
            piece.bytes = NULL;
        }
        run->decoded_quota -= MIN(cost, run->decoded_quota);
    }
    if (piece.bytes == NULL && last != NULL && last->bytes == NULL && last->end == piece.start) {
        last->end = end;
    } else {
        list_insert(&run->kept, &copy_piece(piece, end)->in_run);
    }
}

/* Consumes the pending bytes before position `end`. */
static void consume(struct kafka_stream_run *run, int64_t end, bool is_message)
{
    struct piece *piece;

    while ((piece = list_first(&run->pending)) != NULL && piece->start < end) {
        struct piece part = *piece;
        if (is_message) {
            part.is_decoded = true;
            part.starts_message = piece->start == run->consumed;
        }
        keep(run, part, MIN(end, piece->end));
        if (end < piece->end) {
            trim_piece(piece, end);
        } else {
            free_piece(piece);
        }
    }
    run->consumed = end;
    run->needed = 0;
}

void kafka_stream_consume(const struct kafka_stream_data *data, size_t length, bool is_message)
{
    consume(data->run, data->run->consumed + (int64_t)length, is_message);
}

bool kafka_stream_is_repeated(const struct kafka_stream_data *data)
{
    const struct piece *piece = list_first(&data->run->pending);

    return piece != NULL && piece->starts_message;
}

bool kafka_stream_is_in_segment(const struct kafka_stream_data *data, size_t length)
{
    const struct piece *piece = list_first(&data->run->pending);

    return piece != NULL && piece->serial == piece->stream->serial && length <= length_of(piece);
}

struct kafka_fragment *kafka_stream_fragments(const struct kafka_stream_data *data, size_t length,
                                              wmem_allocator_t *scope, uint32_t *count)
{
    const struct link *pending = &data->run->pending;
    GArray *all = g_array_new(false, false, sizeof(struct kafka_fragment));
    int64_t end = data->run->consumed + (int64_t)length;
    uint64_t serial = 0;

    for (const struct piece *piece = list_first(pending); piece != NULL && piece->start < end;
         piece = list_item(pending, piece->in_run.next)) {
        if (piece->serial != serial) {
            g_array_append_vals(all, &(struct kafka_fragment){piece->at, (uint32_t)piece->start, 0}, 1);
            serial = piece->serial;
        }
        g_array_index(all, struct kafka_fragment, all->len - 1).length +=
            (uint32_t)(MIN(end, piece->end) - piece->start);
    }
    struct kafka_fragment *fragments = wmem_memdup(scope, all->data, all->len * sizeof *fragments);
    *count = all->len;
    g_array_free(all, true);
    return fragments;
}

/* Concatenates the captured bytes of the pending pieces, which must be contiguous. */
static void copy_pending(const struct kafka_stream_run *run, uint8_t *bytes)
{
    for (const struct piece *piece = list_first(&run->pending); piece != NULL;
         piece = list_item(&run->pending, piece->in_run.next)) {
        if (piece->bytes != NULL) {
            memcpy(bytes + (piece->start - run->consumed), piece->bytes, captured_of(piece));
        }
    }
}

bool kafka_stream_find_pending(const struct kafka_stream *stream, struct kafka_fragment *pending)
{
    const struct kafka_stream_run *run = list_first(&stream->runs);

    if (stream->run_count != 1 || stream->discarded.count > 0 || run->consumed == run->end) {
        return false;
    }
    const struct piece *last = list_item(&run->pending, run->pending.previous);
    if (last == NULL) {
        return false;
    }
    *pending = (struct kafka_fragment){last->at, (uint32_t)run->consumed, (uint32_t)(run->end - run->consumed)};
    return true;
}

struct kafka_reassembled kafka_stream_copy_pending(const struct kafka_stream *stream, wmem_allocator_t *scope)
{
    struct kafka_stream_run *run = list_first(&stream->runs);
    uint32_t length = (uint32_t)(run->end - run->consumed);
    uint8_t *bytes = wmem_alloc0(scope, length);
    struct kafka_reassembled message = {.length = length, .captured = length, .bytes = bytes};

    copy_pending(run, bytes);
    message.fragments =
        kafka_stream_fragments(&(struct kafka_stream_data){.run = run}, length, scope, &message.fragment_count);
    for (uint32_t i = 0; i < message.fragment_count; i++) {
        message.frame = MAX(message.frame, message.fragments[i].at.frame);
    }
    return message;
}

/* Returns whether stream->joined has the run's pending bytes before the piece `last`. */
static bool is_joined_up_to(const struct kafka_stream_run *run, const struct piece *last)
{
    const struct kafka_stream *stream = run->stream;

    return stream->joined != NULL && stream->joined_start == run->consumed &&
           stream->joined_start + stream->joined->len == last->start;
}

/* Returns the captured pending bytes, which the caller frees. `last` is the last of their pieces. */
static GByteArray *join_pending(struct kafka_stream_run *run, const struct piece *last)
{
    const struct piece *first = last;
    const struct piece *piece;

    if (is_joined_up_to(run, last)) {
        return g_byte_array_append(g_steal_pointer(&run->stream->joined), last->bytes, (unsigned)captured_of(last));
    }
    /* If a piece was discarded, framing resumes after it. */
    while ((piece = list_item(&run->pending, first->in_run.previous)) != NULL && piece->end == first->start) {
        first = piece;
    }
    consume(run, first->start, false);
    size_t captured = (size_t)(last->start - run->consumed) + captured_of(last);
    uint8_t *bytes = g_malloc(captured);
    copy_pending(run, bytes);
    return g_byte_array_new_take(bytes, captured);
}

/* Passes the pending bytes to the framer. `last` is the last of their pieces. */
static void frame(struct kafka_stream_run *run, const struct piece *last, const struct framer *framer)
{
    struct kafka_stream *stream = run->stream;
    GByteArray *joined = join_pending(run, last);
    int64_t start = run->consumed;
    struct kafka_stream_data data = {.run = run,
                                     .state = run->state,
                                     .sequence = (uint32_t)start,
                                     .length = (size_t)(run->end - start),
                                     .captured = joined->len,
                                     .bytes = joined->data,
                                     .is_final = is_final(last)};

    if (data.captured > 0) {
        framer->function(framer->context, &data);
    }
    if (data.is_final) {
        consume(run, run->end, false);
    }
    run->needed = run->consumed < run->end ? data.needed : 0;
    run->has_boundary = data.has_boundary;
    run->is_certain = data.is_certain;
    /* Keep the bytes if the framer wants them again with the next segment, so that they are not copied again. */
    if (run->consumed == start && run->needed == 0) {
        g_clear_pointer(&stream->joined, g_byte_array_unref);
        stream->joined = joined;
        stream->joined_start = start;
    } else {
        g_byte_array_unref(joined);
    }
}

/* Returns whether the run's next piece was decoded by another run, and is not known to lie inside a real message. */
static bool should_skip(const struct kafka_stream_run *run, const struct piece *piece)
{
    bool is_at_boundary = run->consumed == run->end && (piece->starts_message || run->is_skipping);

    return piece->is_decoded && (piece->bytes == NULL || !run->is_certain || is_at_boundary);
}

/* Appends a piece to a run, which takes ownership of it. The piece has at most the bytes that the framer needs. */
static void append(struct kafka_stream_run *run, struct piece *piece, const struct framer *framer)
{
    struct kafka_stream *stream = run->stream;

    run->is_skipping = should_skip(run, piece);
    if (piece->is_isolated) {
        consume(run, run->end, false);
    }
    list_insert(&run->pending, &piece->in_run);
    run->end = piece->end;
    if (run->is_skipping) {
        struct kafka_stream_data data = {run, run->state, (uint32_t)piece->start, .length = length_of(piece)};
        framer->function(framer->context, &data);
        consume(run, run->end, false);
        run->has_boundary = true;
        return;
    }
    stream->max_pending = MAX(stream->max_pending, (size_t)(run->end - run->consumed));
    if (run->needed > length_of(piece) && !is_final(piece)) {
        run->needed -= (uint32_t)length_of(piece);
    } else {
        frame(run, piece, framer);
    }
}

/* Like append(), for a piece of any length. */
static void extend(struct kafka_stream_run *run, struct piece *piece, const struct framer *framer)
{
    while (run->needed > 0 && run->needed < length_of(piece) && run->needed <= captured_of(piece) &&
           !piece->is_isolated) {
        struct piece *front = copy_piece(*piece, piece->start + run->needed);
        trim_piece(piece, front->end);
        append(run, front, framer);
    }
    append(run, piece, framer);
}

/* Adds an empty run at position `start`, after `left`. If `left` is NULL, it becomes the first run. */
static struct kafka_stream_run *add_run(struct kafka_stream *stream, struct kafka_stream_run *left, int64_t start,
                                        const struct kafka_stream_segment *segment)
{
    const struct kafka_stream_pool *pool = stream->pool;
    struct kafka_stream_run *run = wmem_new(pool->scope, struct kafka_stream_run);

    *run = (struct kafka_stream_run){
        .stream = stream,
        .start = start,
        .consumed = start,
        .end = start,
        .decoded_quota = left != NULL || segment->follows_gap ? MAX_DECODED_KEPT : 0,
        .starts_stream = left == NULL && segment->starts_stream,
        .state = left != NULL ? wmem_memdup(pool->scope, left->state, pool->state_size)
                              : wmem_alloc0(pool->scope, pool->state_size),
    };
    list_init(&run->kept);
    list_init(&run->pending);
    list_insert(left != NULL ? left->in_stream.next : stream->runs.next, &run->in_stream);
    stream->run_count++;
    return run;
}

static struct kafka_stream_run *next_run(const struct kafka_stream_run *run)
{
    return list_item(&run->stream->runs, run->in_stream.next);
}

/* Frees a run that has no pieces. */
static void remove_run(struct kafka_stream_run *run)
{
    struct kafka_stream *stream = run->stream;

    list_remove(&run->in_stream);
    stream->run_count--;
    wmem_free(stream->pool->scope, run->state);
    wmem_free(stream->pool->scope, run);
}

/* Merges `right` into `left`. If `left` has not read to the end of `right`, it continues with the state of `right`. */
static void merge(struct kafka_stream_run *left, struct kafka_stream_run *right)
{
    const struct kafka_stream_pool *pool = left->stream->pool;

    if (left->end < right->end) {
        consume(left, left->end, false);
        list_concatenate(&left->kept, &right->kept);
        list_concatenate(&left->pending, &right->pending);
        memcpy(left->state, right->state, pool->state_size);
        left->consumed = right->consumed;
        left->end = right->end;
        left->needed = right->needed;
        left->has_boundary = right->has_boundary;
        left->is_certain = right->is_certain;
        left->is_skipping = false;
    }
    remove_run(right);
}

/* Closes the gap between two runs. `left` reads the bytes of `right` for as long as it may find more in them. */
static void join(struct kafka_stream_run *left, struct kafka_stream_run *right, const struct framer *framer)
{
    while (left->has_boundary || left->consumed < right->start || left->end > right->consumed) {
        struct piece *piece = list_first(left->end < right->consumed ? &right->kept : &right->pending);
        if (piece == NULL || piece->start != left->end) {
            break;
        }
        if (!left->starts_stream && piece->moves >= MAX_MOVES) {
            give_up(left->stream, piece->start, piece->end);
            break;
        }
        piece->moves++;
        list_remove(&piece->in_run);
        extend(left, piece, framer);
    }
    merge(left, right);
}

/* Discards the earliest bytes and gaps until the stream and its pool are within their limits. */
static void enforce_limits(struct kafka_stream *stream)
{
    struct kafka_stream_run *run = list_first(&stream->runs);

    if (stream->run_count > KAFKA_STREAM_MAX_GAPS + 1) {
        give_up(stream, run->end, next_run(run)->start);
        merge(run, next_run(run));
    }
    while (run != NULL && stream->size > KAFKA_STREAM_WINDOW + 2 * stream->max_pending) {
        struct piece *piece = list_first(list_first(&run->kept) != NULL ? &run->kept : &run->pending);
        if (piece != NULL) {
            discard_piece(piece);
        } else {
            run = next_run(run);
        }
    }
    while (stream->pool->size > stream->pool->limit) {
        discard_piece(oldest_piece(stream->pool));
    }
}

/* Converts a sequence number to the position nearest to the latest segment. */
static int64_t position_of(const struct kafka_stream *stream, uint32_t sequence)
{
    return stream->position + (int32_t)(sequence - (uint32_t)stream->position);
}

void kafka_stream_add(struct kafka_stream *stream, const struct kafka_stream_segment *segment, kafka_framer *framer,
                      void *context)
{
    int64_t start = position_of(stream, segment->sequence);
    struct kafka_stream_run *run = list_item(&stream->runs, stream->runs.previous);
    const struct framer current = {framer, context};
    struct piece rest = {.stream = stream,
                         .at = segment->at,
                         .serial = ++stream->serial,
                         .start = start,
                         .end = start + segment->length,
                         .captured_end = start + segment->captured,
                         .bytes = segment->data,
                         .is_isolated = segment->is_isolated};

    if (segment->captured == 0) {
        return;
    }
    stream->position = start;
    while (run != NULL && run->start > start) {
        run = list_item(&stream->runs, run->in_stream.previous);
    }
    if (run == NULL || run->end < start) {
        run = add_run(stream, run, start, segment);
    }
    /* Stop keeping decoded bytes once the gap is acknowledged: the capture has almost certainly dropped its data. */
    if (start - segment->in_flight > run->start) {
        run->decoded_quota = 0;
    }
    while (run->end < rest.captured_end) {
        struct kafka_stream_run *right = next_run(run);
        trim_piece(&rest, run->end);
        extend(run, copy_piece(rest, right != NULL ? MIN(rest.end, right->start) : rest.end), &current);
        if (right != NULL && run->end == right->start) {
            join(run, right, &current);
        }
    }
    enforce_limits(stream);
}

void kafka_stream_abandon(struct kafka_stream *stream, uint32_t sequence)
{
    struct kafka_stream_run *run = list_item(&stream->runs, stream->runs.previous);

    if (run != NULL && run->end <= position_of(stream, sequence)) {
        consume(run, run->end, false);
    }
}

static void free_pieces(struct link *list)
{
    struct piece *piece;

    while ((piece = list_first(list)) != NULL) {
        free_piece(piece);
    }
}

void kafka_stream_truncate(struct kafka_stream *stream, uint32_t sequence)
{
    int64_t end = position_of(stream, sequence);
    struct kafka_stream_run *run;

    while ((run = list_item(&stream->runs, stream->runs.previous)) != NULL && run->start > end) {
        free_pieces(&run->kept);
        free_pieces(&run->pending);
        remove_run(run);
    }
}

const void *kafka_stream_last_state(const struct kafka_stream *stream)
{
    const struct kafka_stream_run *run = list_item(&stream->runs, stream->runs.previous);

    return run != NULL ? run->state : NULL;
}

bool kafka_stream_has_discarded(const struct kafka_stream *stream, uint32_t sequence, struct kafka_tcp_span span)
{
    if (stream == NULL) {
        return false;
    }
    int64_t base = position_of(stream, sequence);
    return kafka_ranges_overlap(&stream->discarded, (struct kafka_tcp_span){base + span.start, base + span.end}) > 0;
}

struct kafka_stream *kafka_stream_new(struct kafka_stream_pool *pool)
{
    struct kafka_stream *stream = wmem_new0(pool->scope, struct kafka_stream);

    stream->pool = pool;
    list_init(&stream->runs);
    return stream;
}

struct kafka_stream_pool *kafka_stream_pool_new(wmem_allocator_t *scope, size_t limit, size_t state_size)
{
    struct kafka_stream_pool *pool = wmem_new(scope, struct kafka_stream_pool);

    *pool = (struct kafka_stream_pool){.scope = scope, .limit = limit, .state_size = state_size};
    list_init(&pool->pieces);
    return pool;
}

void kafka_stream_pool_clear(struct kafka_stream_pool *pool)
{
    while (pool->size > 0) {
        free_piece(oldest_piece(pool));
    }
}

size_t kafka_stream_pool_size(const struct kafka_stream_pool *pool)
{
    return pool->size;
}
