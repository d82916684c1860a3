/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints a Markdown table of checksum throughput, with a plain memory read as the baseline. The small buffer models a
 * typical batch, which is in the CPU cache when it is verified; the large one models a whole capture.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "wire/crc.h"

#define RUNS      5
#define READ_SIZE ((size_t)4 << 30) /* total bytes per measurement */

/* Returns CPU time, which excludes other processes. */
static double cpu_seconds(void)
{
    return (double)clock() / CLOCKS_PER_SEC;
}

/* Uses four independent sums so that memory bandwidth is the bottleneck. */
static uint64_t read_memory(const uint8_t *data, size_t size)
{
    uint64_t sums[4] = {0};

    for (size_t i = 0; i + sizeof sums <= size; i += sizeof sums) {
        uint64_t words[4];
        memcpy(words, data + i, sizeof words);
        for (size_t k = 0; k < 4; k++) {
            sums[k] += words[k];
        }
    }
    return sums[0] ^ sums[1] ^ sums[2] ^ sums[3];
}

static uint64_t crc32(const uint8_t *data, size_t size)
{
    return kafka_crc(KAFKA_CRC32, data, size);
}

static uint64_t crc32c(const uint8_t *data, size_t size)
{
    return kafka_crc(KAFKA_CRC32C, data, size);
}

/* Returns the best throughput of RUNS runs, in GB/s. */
static double measure_throughput(uint64_t (*work)(const uint8_t *, size_t), const uint8_t *data, size_t size)
{
    double best = 0;
    volatile uint64_t result = 0;

    for (int run = 0; run < RUNS; run++) {
        double start = cpu_seconds();
        size_t done = 0;
        for (; done < READ_SIZE / RUNS; done += size) {
            result ^= work(data, size);
        }
        double rate = (double)done / (cpu_seconds() - start) / 1e9;
        best = rate > best ? rate : best;
    }
    return best;
}

int main(void)
{
    static const struct {
        const char *name;
        size_t size;
    } buffers[] = {{"16 KiB, in cache", (size_t)16 << 10}, {"512 MiB, in memory", (size_t)512 << 20}};
    size_t largest = buffers[1].size;
    uint8_t *data = malloc(largest);

    if (data == NULL) {
        fputs("not enough memory\n", stderr);
        return 1;
    }
    for (size_t i = 0; i < largest; i++) {
        data[i] = (uint8_t)(i * 2654435761U >> 13);
    }
    puts("| GB/s | plain read | CRC-32C | CRC-32 |\n|---|--:|--:|--:|");
    for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++) {
        printf("| %s | %.1f | %.1f | %.1f |\n", buffers[i].name, measure_throughput(read_memory, data, buffers[i].size),
               measure_throughput(crc32c, data, buffers[i].size), measure_throughput(crc32, data, buffers[i].size));
    }
    free(data);
    return 0;
}
