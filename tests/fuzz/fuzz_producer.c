/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes producer sequence tracking. Every eight bytes describe a batch: epoch, base sequence and sequence delta. */
#include "fuzz.h"
#include "wire/record/batch.h"
#include "wire/record/producer.h"

#define BATCH_INPUT_SIZE 8
#define MAX_BATCHES      4096

struct sent_batch {
    int16_t epoch;
    struct kafka_producer_batch batch;
};

static struct sent_batch sent[MAX_BATCHES];

static const struct sent_batch *find_sent(uint32_t count, int16_t epoch, const struct kafka_producer_batch *batch)
{
    for (uint32_t i = 0; i < count; i++) {
        if (sent[i].epoch == epoch && sent[i].batch.first == batch->first && sent[i].batch.last == batch->last) {
            return &sent[i];
        }
    }
    return NULL;
}

/* Checks the report against all previously sent batches. */
static void check_report(const struct kafka_sequence_result *report, uint32_t sent_count, int16_t epoch,
                         int16_t highest, const struct kafka_producer_batch *batch)
{
    const struct sent_batch *original = find_sent(sent_count, epoch, batch);

    REQUIRE(sent_count == 0 || (report->frame > 0 && report->frame <= sent_count));
    switch (report->status) {
    case KAFKA_PRODUCER_IN_ORDER:
        REQUIRE(sent_count == 0 || (epoch == highest && batch->first == report->expected));
        break;
    case KAFKA_PRODUCER_WRAPPED:
        REQUIRE(epoch == highest && batch->first == report->expected);
        break;
    case KAFKA_PRODUCER_DUPLICATE:
        REQUIRE(epoch == highest && original != NULL);
        break;
    case KAFKA_PRODUCER_GAP:
    case KAFKA_PRODUCER_OUT_OF_ORDER:
        REQUIRE(epoch == highest && batch->first != report->expected);
        REQUIRE(original == NULL || sent_count > KAFKA_PRODUCER_MAX_CACHED);
        break;
    case KAFKA_PRODUCER_NEW_EPOCH:
        REQUIRE(epoch > highest && batch->first == 0);
        break;
    case KAFKA_PRODUCER_NEW_EPOCH_NOT_AT_ZERO:
        REQUIRE(epoch > highest && batch->first != 0);
        break;
    case KAFKA_PRODUCER_FENCED:
        REQUIRE(epoch < highest && report->last_epoch == highest);
        break;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct kafka_producer_batch ring[KAFKA_PRODUCER_MAX_CACHED];
    struct kafka_producer producer = {.cache = ring};
    struct kafka_sequence_result report;
    int16_t highest = 0;
    uint32_t count = 0;

    for (size_t at = 0; at + BATCH_INPUT_SIZE <= size && count < MAX_BATCHES; at += BATCH_INPUT_SIZE) {
        int16_t epoch = (int16_t)kafka_load16(data + at);
        int32_t first = (int32_t)(kafka_load32(data + at + 2) & INT32_MAX);
        int32_t last = kafka_sequence_add(first, (int32_t)kafka_load16(data + at + 6));
        struct kafka_producer_batch batch = {first, last, count + 1, 0, NULL};
        uint32_t capacity = kafka_producer_needed_capacity(&producer);
        REQUIRE(capacity >= producer.cache_capacity && capacity > 0 && capacity <= KAFKA_PRODUCER_MAX_CACHED);
        producer.cache_capacity = capacity;
        kafka_producer_add_batch(&producer, epoch, &batch, &report);
        REQUIRE(producer.cache_count > 0 && producer.cache_count <= capacity && producer.next < capacity);
        check_report(&report, count, epoch, highest, &batch);
        highest = count == 0 || epoch > highest ? epoch : highest;
        sent[count++] = (struct sent_batch){epoch, batch};
    }
    return 0;
}
