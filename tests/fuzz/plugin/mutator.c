/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mutates a script segment by segment. libFuzzer's own mutations would shift the bytes of all later segments. */
#include <stdbool.h>
#include <string.h>

#include "script.h"
#include "wire/cursor.h"

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed);
size_t LLVMFuzzerCustomCrossOver(const uint8_t *first, size_t first_size, const uint8_t *second, size_t second_size,
                                 uint8_t *out, size_t max_size, unsigned seed);

struct editor {
    GRand *random;
    struct settings settings;
    GPtrArray *segments; /* of GByteArray, each with a struct segment and its payload */
    unsigned current;    /* the index of the segment to edit */
};

/* Returns a random number below `count`. */
static unsigned pick(struct editor *editor, size_t count)
{
    return g_rand_int(editor->random) % (unsigned)count;
}

static bool one_in(struct editor *editor, unsigned count)
{
    return pick(editor, count) == 0;
}

static GByteArray *bytes_at(const struct editor *editor, unsigned index)
{
    return g_ptr_array_index(editor->segments, index);
}

static struct segment *header_of(const GByteArray *bytes)
{
    return (struct segment *)bytes->data;
}

static uint8_t *payload_of(const GByteArray *bytes)
{
    return bytes->data + sizeof(struct segment);
}

static unsigned length_of(const GByteArray *bytes)
{
    return bytes->len - (unsigned)sizeof(struct segment);
}

static void set_length(GByteArray *bytes, size_t length)
{
    g_byte_array_set_size(bytes, (unsigned)(sizeof(struct segment) + length));
}

static GByteArray *insert_copy(struct editor *editor, unsigned from, unsigned to)
{
    const GByteArray *original = bytes_at(editor, from);
    GByteArray *copy = g_byte_array_append(g_byte_array_new(), original->data, original->len);

    g_ptr_array_insert(editor->segments, (int)to, copy);
    return copy;
}

static void flip_bit(struct editor *editor, uint8_t *bytes, size_t count)
{
    unsigned index = pick(editor, count);

    bytes[index] ^= (uint8_t)(1U << pick(editor, 8));
}

static void change_settings(struct editor *editor)
{
    flip_bit(editor, (uint8_t *)&editor->settings, sizeof editor->settings);
}

static void change_header(struct editor *editor)
{
    size_t end = one_in(editor, 2) ? offsetof(struct segment, delay) : offsetof(struct segment, length);

    flip_bit(editor, bytes_at(editor, editor->current)->data, end);
}

static void remove_segment(struct editor *editor)
{
    g_ptr_array_remove_index(editor->segments, editor->current);
}

/* Sends the same sequence numbers again, sometimes with other bytes. */
static void retransmit(struct editor *editor)
{
    GByteArray *copy = insert_copy(editor, editor->current, editor->current + 1);

    header_of(copy)->jump = (int16_t)-length_of(copy);
    if (length_of(copy) > 0 && one_in(editor, 3)) {
        flip_bit(editor, payload_of(copy), length_of(copy));
    }
}

/* Sends the payload again at any time, possibly on another connection. */
static void repeat(struct editor *editor)
{
    GByteArray *copy = insert_copy(editor, editor->current, pick(editor, editor->segments->len + 1));

    if (one_in(editor, 2)) {
        header_of(copy)->bits ^= (uint8_t)pick(editor, SEGMENT_CONNECTION + 1);
    }
}

/* Repeats a few segments several times, with a pause before each repetition. */
static void repeat_exchange(struct editor *editor)
{
    unsigned wanted = 2 + pick(editor, 3);
    unsigned count = MIN(wanted, editor->segments->len - editor->current);
    unsigned copies = count * (1 + pick(editor, 6));

    header_of(bytes_at(editor, editor->current))->delay = (uint8_t)pick(editor, 256);
    for (unsigned i = 0; i < copies; i++) {
        insert_copy(editor, editor->current + i, editor->current + count + i);
    }
}

/* Splits a segment, often within the message's header. The second part may be lost or reordered. */
static void split(struct editor *editor)
{
    static const uint8_t fates[] = {0, 0, SEGMENT_DROPPED, SEGMENT_OVERTAKES};
    GByteArray *first = bytes_at(editor, editor->current);
    GByteArray *second = insert_copy(editor, editor->current, editor->current + 1);
    unsigned kept = pick(editor, length_of(first) + 1);

    if (one_in(editor, 2)) {
        kept %= 24;
    }
    set_length(first, kept);
    g_byte_array_remove_range(second, sizeof(struct segment), kept);
    header_of(second)->jump = 0;
    header_of(second)->bits |= fates[pick(editor, G_N_ELEMENTS(fates))];
}

/* Joins a segment with the next one from the same sender. */
static void join(struct editor *editor)
{
    GByteArray *first = bytes_at(editor, editor->current);

    for (unsigned i = editor->current + 1; i < editor->segments->len; i++) {
        const GByteArray *other = bytes_at(editor, i);
        unsigned differences = header_of(first)->bits ^ header_of(other)->bits;
        if ((differences & (SEGMENT_CONNECTION | SEGMENT_FROM_BROKER)) == 0) {
            g_byte_array_append(first, payload_of(other), length_of(other));
            g_ptr_array_remove_index(editor->segments, i);
            return;
        }
    }
}

/* Writes an integer of 2, 4 or 8 bytes that is near an extreme, where a small or negative one seems to start. */
static void put_extreme_integer(struct editor *editor)
{
    static const struct {
        uint8_t first;
        uint8_t others;
    } extremes[] = {{0x7f, 0xff}, {0x80, 0}, {0xff, 0xff}, {0, 0}};
    const GByteArray *bytes = bytes_at(editor, editor->current);
    uint8_t *end = payload_of(bytes) + length_of(bytes);
    uint8_t *integer = payload_of(bytes) + pick(editor, length_of(bytes) + 1);
    size_t width = 2U << pick(editor, 3);
    unsigned extreme = pick(editor, G_N_ELEMENTS(extremes));

    while (integer < end && *integer != 0 && *integer != 0xff) {
        integer++;
    }
    if (width > (size_t)(end - integer)) {
        return;
    }
    memset(integer, extremes[extreme].others, width);
    integer[0] = extremes[extreme].first;
    if (one_in(editor, 2)) {
        integer[width - 1] ^= (uint8_t)pick(editor, 128);
    }
}

/* Lets libFuzzer change the payload. If it is one message, its length prefix usually stays right. */
static void change_payload(struct editor *editor)
{
    GByteArray *bytes = bytes_at(editor, editor->current);
    size_t length = length_of(bytes);
    bool is_one_message = length >= 4 && kafka_load32(payload_of(bytes)) == length - 4;
    size_t capacity = length == 0 || one_in(editor, 3) ? length + 32 : length;

    set_length(bytes, capacity);
    size_t new_length = LLVMFuzzerMutate(payload_of(bytes), length, capacity);
    set_length(bytes, new_length);
    if (is_one_message && new_length != length && new_length >= 4 && !one_in(editor, 8)) {
        kafka_store(payload_of(bytes), new_length - 4, 4);
    }
}

static void edit_once(struct editor *editor)
{
    /* The weights add up to 20. */
    static const struct {
        void (*apply)(struct editor *);
        unsigned weight;
    } edits[] = {
        {change_payload, 6}, {put_extreme_integer, 4}, {change_header, 2}, {split, 2}, {change_settings, 1},
        {remove_segment, 1}, {retransmit, 1},          {repeat, 1},        {join, 1},  {repeat_exchange, 1},
    };
    unsigned choice = pick(editor, 20);
    size_t i = 0;

    while (choice >= edits[i].weight) {
        choice -= edits[i].weight;
        i++;
    }
    editor->current = pick(editor, editor->segments->len);
    edits[i].apply(editor);
}

/* Chooses how the capture is read. Trees are slow, so most runs have none. */
static uint8_t pick_mode(struct editor *editor)
{
    unsigned mode = editor->settings.mode & (MODE_OTHER_PORT | MODE_DECRYPTED | MODE_IPV6);

    if (one_in(editor, 3)) {
        return (uint8_t)(mode | pick(editor, MODE_ONE_PASS));
    }
    if (!one_in(editor, 4)) {
        mode |= MODE_FINDINGS;
    }
    return (uint8_t)(mode | MODE_ONE_PASS);
}

/* Appends the segments of a script. */
static void add_segments(struct editor *editor, const uint8_t *script, size_t size)
{
    g_autofree uint8_t *copy = g_memdup2(script, size);
    const struct script_index index = script_index(copy, size);

    for (unsigned i = 0; i < index.count; i++) {
        unsigned segment_size = (unsigned)(index.offsets[i + 1] - index.offsets[i]);
        g_ptr_array_add(editor->segments,
                        g_byte_array_append(g_byte_array_new(), copy + index.offsets[i], segment_size));
    }
}

static struct editor open_editor(const uint8_t *script, size_t size, unsigned seed)
{
    struct editor editor = {
        .random = g_rand_new_with_seed(seed),
        .segments = g_ptr_array_new_with_free_func((GDestroyNotify)g_byte_array_unref),
    };

    memcpy(&editor.settings, script, MIN(size, sizeof editor.settings));
    add_segments(&editor, script, size);
    return editor;
}

/* Makes a few edits, writes the script to `out`, and frees the editor. A run is too slow to spend on a single edit. */
static size_t finish_editing(struct editor *editor, uint8_t *out, size_t max_size)
{
    g_autoptr(GByteArray) script = g_byte_array_new();

    editor->settings.mode = pick_mode(editor);
    for (unsigned edits = 1 + pick(editor, 5); edits > 0 && editor->segments->len > 0; edits--) {
        edit_once(editor);
    }
    g_byte_array_append(script, (const uint8_t *)&editor->settings, sizeof editor->settings);
    for (unsigned i = 0; i < editor->segments->len; i++) {
        const GByteArray *bytes = bytes_at(editor, i);
        header_of(bytes)->length = (uint16_t)length_of(bytes);
        g_byte_array_append(script, bytes->data, bytes->len);
    }
    size_t size = MIN(script->len, max_size);
    memcpy(out, script->data, size);
    g_ptr_array_unref(editor->segments);
    g_rand_free(editor->random);
    return size;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed)
{
    struct editor editor = open_editor(data, size, seed);

    return finish_editing(&editor, data, max_size);
}

/* Continues the start of one script with the end of another. */
size_t LLVMFuzzerCustomCrossOver(const uint8_t *first, size_t first_size, const uint8_t *second, size_t second_size,
                                 uint8_t *out, size_t max_size, unsigned seed)
{
    struct editor editor = open_editor(first, first_size, seed);
    unsigned kept = pick(&editor, editor.segments->len + 1);

    g_ptr_array_set_size(editor.segments, (int)kept);
    add_segments(&editor, second, second_size);
    unsigned skipped = pick(&editor, editor.segments->len - kept + 1);
    g_ptr_array_remove_range(editor.segments, kept, skipped);
    return finish_editing(&editor, out, max_size);
}
