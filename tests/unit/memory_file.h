/* SPDX-License-Identifier: GPL-2.0-or-later */
/* In-memory file for sequential reading that simulates short reads. */
#ifndef KAFKA_TESTS_UNIT_MEMORY_FILE_H
#define KAFKA_TESTS_UNIT_MEMORY_FILE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct memory_file {
    const uint8_t *data;
    size_t size;
    size_t position;
    size_t max_read; /* maximum number of bytes per read */
};

/* Read callback for a struct memory_file. Returns the number of bytes copied, or 0 at the end of the file. */
static inline size_t memory_file_read(void *file, uint8_t *buffer, size_t size)
{
    struct memory_file *memory = file;
    size_t remaining = memory->size - memory->position;
    size_t count = remaining < size ? remaining : size;

    count = count < memory->max_read ? count : memory->max_read;
    if (count > 0) {
        memcpy(buffer, memory->data + memory->position, count);
    }
    memory->position += count;
    return count;
}

#endif
