/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the search for an encoder's mistake. The input is tried as a request with its length prefix, as a response to
 * the API and version in that request's header, and as a record set. Whatever is named must make the bytes valid.
 */
#include "fuzz.h"

#include <string.h>

#include "wire/header.h"
#include "wire/mistakes/batch.h"
#include "wire/mistakes/body.h"
#include "wire/mistakes/length.h"
#include "wire/mistakes/nested.h"
#include "wire/mistakes/problem.h"

/* The trials of the largest schema pass each byte less often than this. */
#define MAX_PASSES 2000

static void check_readings(const struct kafka_cursor *bytes, struct kafka_message_type type)
{
    uint64_t examined = kafka_bytes_examined;
    const struct kafka_readings readings = kafka_find_readings(bytes, type, NULL);

    REQUIRE(kafka_bytes_examined - examined <= MAX_PASSES * (uint64_t)bytes->captured);
    REQUIRE((readings.count == 0) == kafka_clause_is_empty(&readings.mistake));
    if (readings.count > 0) {
        struct kafka_cursor body = *bytes;
        body.offset = readings.first.header.end;
        touch_span(bytes->data, &readings.first.header.client_id, bytes->limit);
        REQUIRE(kafka_check_fit(&body, &readings.first.layout, readings.first.version) == KAFKA_WALK_COMPLETE);
    }
}

static void check_length(const struct kafka_cursor *bytes, size_t length, bool is_request)
{
    struct kafka_cursor message = *bytes;

    if (length == 0) {
        return;
    }
    message.limit = bytes->offset + length;
    REQUIRE(message.limit <= bytes->captured);
    const struct kafka_clause mistake = kafka_name_length_mistake(&message, KAFKA_RESPONSE_FIXED_SIZE, is_request);
    REQUIRE(!kafka_clause_is_empty(&mistake));
}

static void check_message(const struct kafka_cursor *bytes)
{
    struct kafka_cursor rest = *bytes;
    struct kafka_request_header header;
    struct kafka_body body;

    check_length(bytes, kafka_measure_request(bytes), true);
    if (kafka_read_request_header(&rest, &header) != KAFKA_OK || header.api == NULL) {
        return;
    }
    check_readings(bytes, (struct kafka_message_type){header.api, header.api_version, .is_request = true});
    if (kafka_find_request_body(bytes, &body)) {
        fuzz_sink = kafka_find_defect(&body).kind;
        fuzz_sink = kafka_find_body_readings(&body, true).count;
        fuzz_sink = kafka_may_have_other_client_id(bytes);
        fuzz_sink = (unsigned)kafka_name_nested_mistake(&body, "consumer").text[0];
    }
    /* The response starts at the correlation ID. */
    rest.offset = bytes->offset + 2 * sizeof(int16_t);
    check_length(&rest, kafka_measure_response(&rest, header.api_key, header.api_version), false);
    check_readings(&rest, (struct kafka_message_type){header.api, header.api_version, .may_lack_header = false});
    check_readings(&rest, (struct kafka_message_type){header.api, header.api_version, .may_lack_header = true});
}

static void check_record_set(struct kafka_cursor cursor, bool may_be_partial)
{
    struct kafka_record_set_entry entry;
    size_t searched = 0;
    bool is_valid;

    while (kafka_record_set_next_corrected(&cursor, may_be_partial, &searched, &entry) != KAFKA_ITEM_END) {
        REQUIRE(entry.present > 0 && cursor.offset == entry.offset + entry.present && cursor.offset <= cursor.limit);
        if (!kafka_entry_verify_crc(&entry, cursor.data, &is_valid)) {
            continue;
        }
        if (kafka_entry_has_wrong_length(&entry)) {
            const struct kafka_clause mistake = kafka_name_batch_length_mistake(&entry.batch);
            REQUIRE(is_valid && !kafka_clause_is_empty(&mistake));
        } else if (!is_valid) {
            fuzz_sink =
                (unsigned)kafka_name_checksum_mistake(cursor.data + entry.offset, entry.size, &searched).text[0];
        }
        if (entry.kind == KAFKA_ENTRY_BATCH) {
            const struct kafka_cursor records = kafka_batch_data(&entry.batch, cursor.data);
            fuzz_sink = kafka_name_records_mistake(&entry.batch, records, may_be_partial) != NULL;
        }
    }
    REQUIRE(searched <= KAFKA_FIND_MAX_BYTES);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kafka_cursor input;

    if (!open_input(data, size, &input) || input.captured < KAFKA_LENGTH_SIZE) {
        return 0;
    }
    /* An exact copy lets the sanitizer see a read past the captured bytes. */
    uint8_t *copy = malloc(input.captured);
    REQUIRE(copy != NULL);
    memcpy(copy, input.data, input.captured);
    input.data = copy;
    check_record_set(input, false);
    check_record_set(input, true);
    input.offset = KAFKA_LENGTH_SIZE;
    check_message(&input);
    free(copy);
    return 0;
}
