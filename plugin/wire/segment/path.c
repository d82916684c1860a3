/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/segment/path.h"

#include <string.h>

#include "wire/schema/limits.h"

/* Widths of the offset and of a snapshot's leader epoch in a file name. */
#define OFFSET_DIGITS 20
#define EPOCH_DIGITS  10

/* Topic and segment IDs are UUIDs in URL-safe base64. */
#define ID_LENGTH     22
#define ID_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* Parses `length` decimal digits. Returns -1 if the text is empty, not a number, or above `limit`. */
static int64_t read_digits(const char *text, size_t length, int64_t limit)
{
    int64_t number = 0;

    for (size_t i = 0; i < length; i++) {
        int digit = text[i] - '0';
        if (digit < 0 || digit > 9 || number > (limit - digit) / 10) {
            return -1;
        }
        number = number * 10 + digit;
    }
    return length > 0 ? number : -1;
}

/* Returns the length of the name without a suffix such as ".0123456789abcdef-delete". */
static size_t strip_suffix(const char *directory)
{
    static const char *const suffixes[] = {"-delete", "-future", "-stray"};
    size_t length = strlen(directory);
    const char *dot = strrchr(directory, '.');

    for (size_t i = 0; dot != NULL && i < sizeof suffixes / sizeof suffixes[0]; i++) {
        size_t end = strlen(suffixes[i]);
        if (length > end && strcmp(directory + length - end, suffixes[i]) == 0) {
            return (size_t)(dot - directory);
        }
    }
    return length;
}

/* Returns `length` and stores the partition if both the topic name and the number are valid. Otherwise returns 0. */
static size_t accept_partition(const char *topic, size_t length, int64_t number, int32_t *partition)
{
    if (number < 0 || length == 0 || length > KAFKA_TOPIC_NAME_MAX || strspn(topic, ID_CHARACTERS ".") < length) {
        return 0;
    }
    *partition = (int32_t)number;
    return length;
}

/* Parses the first `end` characters as "topic-partition". */
static size_t parse_partition(const char *directory, size_t end, int32_t *partition)
{
    size_t dash = end > 0 ? end - 1 : 0;

    /* Search from the end, because topic names can contain dashes. */
    while (dash > 0 && directory[dash] != '-') {
        dash--;
    }
    int64_t number = dash > 0 ? read_digits(directory + dash + 1, end - dash - 1, INT32_MAX) : -1;
    return accept_partition(directory, dash, number, partition);
}

size_t kafka_parse_directory_name(const char *directory, int32_t *partition)
{
    return parse_partition(directory, strip_suffix(directory), partition);
}

static bool starts_with_id(const char *text)
{
    return text[0] == '-' && strspn(text + 1, ID_CHARACTERS) == ID_LENGTH;
}

/* Returns the length of the name without its final "-ID", or 0 if it has none. */
static size_t strip_id(const char *name)
{
    size_t length = strlen(name);

    return length > ID_LENGTH && starts_with_id(name + length - ID_LENGTH - 1) ? length - ID_LENGTH - 1 : 0;
}

size_t kafka_parse_tiered_path(const char *parent, const char *directory, const char *file, const char **topic,
                               int32_t *partition)
{
    if (strspn(file, "0123456789") != OFFSET_DIGITS || !starts_with_id(file + OFFSET_DIGITS)) {
        return 0;
    }
    int64_t number = read_digits(directory, strlen(directory), INT32_MAX);
    *topic = number >= 0 ? parent : directory;
    return number >= 0 ? accept_partition(parent, strip_id(parent), number, partition)
                       : parse_partition(directory, strip_id(directory), partition);
}

/* Returns whether `text` is the extension, optionally with a suffix that brokers add to files in transition. */
static bool is_extension(const char *text, const char *extension)
{
    static const char *const suffixes[] = {"", ".deleted", ".cleaned", ".swap", ".part"};
    size_t length = strlen(extension);

    for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++) {
        if (strncmp(text, extension, length) == 0 && strcmp(text + length, suffixes[i]) == 0) {
            return true;
        }
    }
    return false;
}

bool kafka_parse_segment_name(const char *file, int64_t *base_offset)
{
    size_t digits = strspn(file, "0123456789");
    bool is_snapshot = false;
    const char *rest = file + digits;

    if (digits != OFFSET_DIGITS) {
        return false;
    }
    if (starts_with_id(rest)) {
        rest += 1 + ID_LENGTH;
    } else if (*rest == '-' && strspn(rest + 1, "0123456789") == EPOCH_DIGITS) {
        rest += 1 + EPOCH_DIGITS;
        is_snapshot = true;
    }
    int64_t number = read_digits(file, OFFSET_DIGITS, INT64_MAX);
    if (number < 0 || !is_extension(rest, is_snapshot ? ".checkpoint" : ".log")) {
        return false;
    }
    *base_offset = is_snapshot ? KAFKA_BASE_OFFSET_SNAPSHOT : number;
    return true;
}
