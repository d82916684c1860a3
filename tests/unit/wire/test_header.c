/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests parsing request and response headers. */
#include "builder.h"

#include "wire/header.h"
#include "wire/walk.h"

#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

#define NEVER 99

/* Newest version and first flexible version (KIP-482) of each API by key, from the Kafka protocol guide. */
static const struct {
    int newest;
    int flexible;
} apis[] = {
    {13, 9},    /* Produce */
    {18, 12},   /* Fetch */
    {11, 6},    /* ListOffsets */
    {13, 9},    /* Metadata */
    {7, 4},     /* LeaderAndIsr */
    {4, 2},     /* StopReplica */
    {8, 6},     /* UpdateMetadata */
    {3, 3},     /* ControlledShutdown */
    {10, 8},    /* OffsetCommit */
    {10, 6},    /* OffsetFetch */
    {6, 3},     /* FindCoordinator */
    {9, 6},     /* JoinGroup */
    {4, 4},     /* Heartbeat */
    {5, 4},     /* LeaveGroup */
    {5, 4},     /* SyncGroup */
    {6, 5},     /* DescribeGroups */
    {5, 3},     /* ListGroups */
    {1, NEVER}, /* SaslHandshake */
    {5, 3},     /* ApiVersions */
    {7, 5},     /* CreateTopics */
    {6, 4},     /* DeleteTopics */
    {2, 2},     /* DeleteRecords */
    {6, 2},     /* InitProducerId */
    {4, 4},     /* OffsetForLeaderEpoch */
    {5, 3},     /* AddPartitionsToTxn */
    {4, 3},     /* AddOffsetsToTxn */
    {5, 3},     /* EndTxn */
    {2, 1},     /* WriteTxnMarkers */
    {6, 3},     /* TxnOffsetCommit */
    {3, 2},     /* DescribeAcls */
    {3, 2},     /* CreateAcls */
    {3, 2},     /* DeleteAcls */
    {4, 4},     /* DescribeConfigs */
    {2, 2},     /* AlterConfigs */
    {2, 2},     /* AlterReplicaLogDirs */
    {5, 2},     /* DescribeLogDirs */
    {2, 2},     /* SaslAuthenticate */
    {3, 2},     /* CreatePartitions */
    {3, 2},     /* CreateDelegationToken */
    {2, 2},     /* RenewDelegationToken */
    {2, 2},     /* ExpireDelegationToken */
    {3, 2},     /* DescribeDelegationToken */
    {3, 2},     /* DeleteGroups */
    {2, 2},     /* ElectLeaders */
    {1, 1},     /* IncrementalAlterConfigs */
    {1, 0},     /* AlterPartitionReassignments */
    {0, 0},     /* ListPartitionReassignments */
    {0, NEVER}, /* OffsetDelete */
    {1, 1},     /* DescribeClientQuotas */
    {1, 1},     /* AlterClientQuotas */
    {0, 0},     /* DescribeUserScramCredentials */
    {0, 0},     /* AlterUserScramCredentials */
    {2, 0},     /* Vote */
    {1, 1},     /* BeginQuorumEpoch */
    {1, 1},     /* EndQuorumEpoch */
    {2, 0},     /* DescribeQuorum */
    {3, 0},     /* AlterPartition */
    {2, 0},     /* UpdateFeatures */
    {0, 0},     /* Envelope */
    {1, 0},     /* FetchSnapshot */
    {2, 0},     /* DescribeCluster */
    {0, 0},     /* DescribeProducers */
    {4, 0},     /* BrokerRegistration */
    {2, 0},     /* BrokerHeartbeat */
    {0, 0},     /* UnregisterBroker */
    {0, 0},     /* DescribeTransactions */
    {2, 0},     /* ListTransactions */
    {0, 0},     /* AllocateProducerIds */
    {1, 0},     /* ConsumerGroupHeartbeat */
    {1, 0},     /* ConsumerGroupDescribe */
    {0, 0},     /* ControllerRegistration */
    {0, 0},     /* GetTelemetrySubscriptions */
    {0, 0},     /* PushTelemetry */
    {0, 0},     /* AssignReplicasToDirs */
    {1, 0},     /* ListConfigResources */
    {0, 0},     /* DescribeTopicPartitions */
    {1, 0},     /* ShareGroupHeartbeat */
    {1, 0},     /* ShareGroupDescribe */
    {2, 0},     /* ShareFetch */
    {2, 0},     /* ShareAcknowledge */
    {1, 0},     /* AddRaftVoter */
    {0, 0},     /* RemoveRaftVoter */
    {0, 0},     /* UpdateRaftVoter */
    {0, 0},     /* InitializeShareGroupState */
    {0, 0},     /* ReadShareGroupState */
    {1, 0},     /* WriteShareGroupState */
    {0, 0},     /* DeleteShareGroupState */
    {1, 0},     /* ReadShareGroupStateSummary */
    {1, 0},     /* StreamsGroupHeartbeat */
    {1, 0},     /* StreamsGroupDescribe */
    {1, 0},     /* DescribeShareGroupOffsets */
    {0, 0},     /* AlterShareGroupOffsets */
    {0, 0},     /* DeleteShareGroupOffsets */
    {0, 0},     /* StreamsGroupTopologyDescriptionUpdate */
    {0, 0},     /* UnregisterController */
};

static const int16_t produce = 0;
static const int16_t metadata = 3;
static const int16_t controlled_shutdown = 7;
static const int16_t heartbeat = 12;
static const int16_t api_versions = 18;

static void test_header_versions(void **state)
{
    size_t pairs = 0;

    (void)state;
    for (int key = 0; key < (int)COUNT_OF(apis); key++) {
        const struct kafka_api *api = kafka_api_find(key);
        assert_non_null(api);
        for (int version = 0; version <= apis[key].newest; version++, pairs++) {
            int request = version >= apis[key].flexible ? 2 : 1;
            int response = version >= apis[key].flexible ? 1 : 0;
            if (key == controlled_shutdown && version == 0) {
                request = 0;
            }
            if (key == api_versions) {
                response = 0;
            }
            assert_int_equal(kafka_request_header_version(api, (int16_t)version), request);
            assert_int_equal(kafka_response_header_version(api, (int16_t)version), response);
        }
    }
    assert_int_equal(pairs, 368);
}

static void test_api_find(void **state)
{
    (void)state;
    assert_int_equal(kafka_api_count, COUNT_OF(apis));
    assert_null(kafka_api_find(-1));
    assert_null(kafka_api_find(INT16_MIN));
    assert_null(kafka_api_find((int)COUNT_OF(apis)));
    assert_null(kafka_api_find(INT16_MAX));
    assert_string_equal(kafka_api_find(KAFKA_API_PRODUCE)->name, "Produce");
    assert_string_equal(kafka_api_find(KAFKA_API_CONTROLLED_SHUTDOWN)->name, "ControlledShutdown");
    assert_string_equal(kafka_api_find(KAFKA_API_SASL_HANDSHAKE)->name, "SaslHandshake");
    assert_string_equal(kafka_api_find(KAFKA_API_API_VERSIONS)->name, "ApiVersions");
}

static void test_known_version(void **state)
{
    static const struct kafka_message message = {.versions = {2, 5}};

    (void)state;
    assert_int_equal(kafka_clamp_version(&message, INT16_MIN), 2);
    assert_int_equal(kafka_clamp_version(&message, -1), 2);
    assert_int_equal(kafka_clamp_version(&message, 1), 2);
    assert_int_equal(kafka_clamp_version(&message, 2), 2);
    assert_int_equal(kafka_clamp_version(&message, 3), 3);
    assert_int_equal(kafka_clamp_version(&message, 5), 5);
    assert_int_equal(kafka_clamp_version(&message, 6), 5);
    assert_int_equal(kafka_clamp_version(&message, INT16_MAX), 5);
}

/* Appends the fixed part of a request header and the client ID, which may be NULL. */
static void put_request(struct builder *builder, int key, int version, int64_t correlation_id, const char *client_id)
{
    put16(builder, key);
    put16(builder, version);
    put32(builder, correlation_id);
    put16(builder, client_id == NULL ? -1 : (int)strlen(client_id));
    if (client_id != NULL) {
        put_text(builder, client_id);
    }
}

static void test_read_request_header(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_request_header header;

    (void)state;
    put8(&builder, 0);
    put_request(&builder, metadata, 12, -5, NULL);
    struct kafka_cursor cursor = open_truncated(&builder, builder.size);
    cursor.offset = 1;
    assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_OK);
    assert_int_equal(header.api_key, metadata);
    assert_int_equal(header.api_version, 12);
    assert_int_equal(header.correlation_id, -5);
    assert_ptr_equal(header.api, kafka_api_find(metadata));
    assert_int_equal(header.known_version, 12);
    assert_int_equal(header.version, 2);
    assert_true(header.client_id.is_null);
    assert_int_equal(cursor.offset, 11);
    close_cursor(&cursor);
}

static void test_read_unknown_request_header(void **state)
{
    struct builder newer = {.size = 0};
    struct builder unknown = {.size = 0};
    struct kafka_request_header header;

    (void)state;
    put_request(&newer, metadata, 1000, 1, NULL);
    struct kafka_cursor cursor = open_truncated(&newer, newer.size);
    assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_OK);
    assert_int_equal(header.api_version, 1000);
    assert_int_equal(header.known_version, apis[metadata].newest);
    close_cursor(&cursor);

    put_request(&unknown, -2, 7, 1, NULL);
    cursor = open_truncated(&unknown, unknown.size);
    assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_OK);
    assert_int_equal(header.api_key, -2);
    assert_null(header.api);
    assert_int_equal(header.known_version, 7);
    close_cursor(&cursor);
}

static void test_read_truncated_request_header(void **state)
{
    struct builder builder = {.size = 0};
    struct kafka_request_header header;

    (void)state;
    put_request(&builder, metadata, 12, 1, "client");
    const size_t text = KAFKA_REQUEST_FIXED_SIZE + 2;
    for (size_t size = KAFKA_REQUEST_FIXED_SIZE; size <= builder.size; size++) {
        struct kafka_cursor cursor = open_truncated(&builder, size);
        bool is_complete = size == builder.size;
        assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_OK);
        assert_int_equal(header.client_id_status, is_complete ? KAFKA_OK : KAFKA_TRUNCATED);
        assert_int_equal(header.client_id.length, size >= text ? strlen("client") : 0);
        assert_int_equal(cursor.offset, is_complete ? size : KAFKA_REQUEST_FIXED_SIZE);
        cursor.offset = 0;
        cursor.limit = size;
        assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_OK);
        assert_int_equal(header.client_id_status, is_complete   ? KAFKA_OK
                                                  : size < text ? KAFKA_SHORT
                                                                : KAFKA_BAD_LENGTH);
        close_cursor(&cursor);
    }
    for (size_t size = 0; size < KAFKA_REQUEST_FIXED_SIZE; size++) {
        struct kafka_cursor cursor = open_truncated(&builder, size);
        assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_TRUNCATED);
        assert_int_equal(cursor.offset, 0);
        cursor.limit = size;
        assert_int_equal(kafka_read_request_header(&cursor, &header), KAFKA_SHORT);
        assert_int_equal(cursor.offset, 0);
        close_cursor(&cursor);
    }
}

/* Returns whether the first `captured` bytes (-1 for all) are a plausible request. */
static bool is_plausible(const struct builder *builder, int captured)
{
    struct kafka_cursor cursor = open_truncated(builder, captured < 0 ? builder->size : (size_t)captured);
    bool result = kafka_is_plausible_request(&cursor);

    assert_int_equal(cursor.offset, 0);
    close_cursor(&cursor);
    return result;
}

static bool is_plausible_request(int key, int version, int64_t correlation_id, const char *client_id)
{
    struct builder builder = {.size = 0};

    put_request(&builder, key, version, correlation_id, client_id);
    return is_plausible(&builder, -1);
}

static void test_plausible_requests(void **state)
{
    (void)state;
    for (int key = 0; key < (int)COUNT_OF(apis); key++) {
        for (int version = 0; version <= apis[key].newest; version++) {
            assert_true(is_plausible_request(key, version, 0, NULL));
            assert_true(is_plausible_request(key, version, INT32_MAX, "consumer-1"));
            assert_true(is_plausible_request(key, version, 7, ""));
        }
        /* The client may be newer than the schema. */
        assert_true(is_plausible_request(key, apis[key].newest + 1, 7, "rdkafka"));
    }
    /* Correlation IDs can wrap around. */
    assert_true(is_plausible_request(metadata, 1, INT32_MIN, "a"));
    assert_true(is_plausible_request(metadata, 1, 1, "M\xc3\xbcller \xe2\x82\xac"));
}

static void test_implausible_requests(void **state)
{
    (void)state;
    assert_false(is_plausible_request(-1, 0, 0, "a"));
    assert_false(is_plausible_request((int)COUNT_OF(apis), 0, 0, "a"));
    assert_false(is_plausible_request(0x4745, 0x5420, 0x2f204854, "a")); /* "GET / HT" */
    assert_false(is_plausible_request(metadata, -1, 0, "a"));
    assert_false(is_plausible_request(metadata, 1000, 0, "a"));
    assert_false(is_plausible_request(metadata, INT16_MAX, 0, "a"));
    assert_false(is_plausible_request(metadata, 1, 1, "a\nb"));
    assert_false(is_plausible_request(metadata, 1, 1, "\x1f"));
    assert_false(is_plausible_request(metadata, 1, 1, "a\x7f"));
}

static void test_client_id_that_does_not_fit(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put_request(&builder, metadata, 1, 1, "abc");
    assert_true(is_plausible(&builder, -1));
    set_big_endian(&builder, 8, 4, 2);
    assert_false(is_plausible(&builder, -1));
    set_big_endian(&builder, 8, 0xfffe, 2);
    assert_false(is_plausible(&builder, -1));
    set_big_endian(&builder, 8, 3, 2);
    builder.size = 9;
    assert_false(is_plausible(&builder, -1));
    builder.size = 7;
    assert_false(is_plausible(&builder, -1));
}

/* An unrealistically long client ID is implausible. */
static void test_oversized_client_id(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put_request(&builder, metadata, 1, 1, NULL);
    set_big_endian(&builder, 8, 20000, 2);
    for (int i = 0; i < 20000; i++) {
        put8(&builder, 'a');
    }
    assert_false(is_plausible(&builder, -1));
}

/* Only the captured part of the client ID is checked. */
static void test_plausible_when_truncated(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put_request(&builder, metadata, 1, 1, "abc\n");
    for (int captured = 10; captured < 14; captured++) {
        assert_true(is_plausible(&builder, captured));
    }
    assert_false(is_plausible(&builder, 14));
    for (int captured = 0; captured < KAFKA_REQUEST_FIXED_SIZE; captured++) {
        assert_false(is_plausible(&builder, captured));
    }
}

static bool may_begin_request(const struct builder *builder, size_t captured)
{
    struct kafka_cursor cursor = open_truncated(builder, captured);
    bool result = kafka_may_begin_request(&cursor);

    assert_int_equal(cursor.offset, 0);
    close_cursor(&cursor);
    return result;
}

static void test_may_begin_request(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put_request(&builder, metadata, 1, 1, "abc");
    for (size_t captured = 0; captured <= builder.size; captured++) {
        assert_true(may_begin_request(&builder, captured));
    }
    /* A message this short cannot be a request, even if more bytes were captured after it. */
    for (size_t size = 0; size < KAFKA_REQUEST_FIXED_SIZE + 2; size++) {
        struct kafka_cursor cursor = open_truncated(&builder, builder.size);
        cursor.limit = size;
        assert_false(kafka_may_begin_request(&cursor));
        close_cursor(&cursor);
    }
}

static bool can_be_request(const struct builder *builder, size_t captured)
{
    struct kafka_cursor cursor = open_truncated(builder, captured);
    bool result = kafka_can_be_request(&cursor);

    assert_int_equal(cursor.offset, 0);
    close_cursor(&cursor);
    return result;
}

/* At a known message boundary, the client ID may have any length and content. */
static void test_can_be_request(void **state)
{
    struct builder builder = {.size = 0};
    char client_id[3000];

    (void)state;
    memset(client_id, '\n', sizeof client_id - 1);
    client_id[sizeof client_id - 1] = '\0';
    put_request(&builder, metadata, 1, 1, client_id);
    for (size_t captured = 0; captured <= builder.size; captured++) {
        assert_true(can_be_request(&builder, captured));
    }
    assert_false(may_begin_request(&builder, builder.size));
    /* The client ID must still fit in the message, and the API key must be known. */
    struct kafka_cursor cursor = open_truncated(&builder, builder.size);
    cursor.limit = 100;
    assert_false(kafka_can_be_request(&cursor));
    close_cursor(&cursor);
    builder.data[0] = 0x7f;
    for (size_t captured = 2; captured <= builder.size; captured++) {
        assert_false(can_be_request(&builder, captured));
    }
}

/* Asserts that the first `captured` bytes may start a request and that every longer prefix is rejected. */
static void check_rejected_from(const struct builder *builder, size_t captured)
{
    assert_true(may_begin_request(builder, captured));
    for (size_t length = captured + 1; length <= builder->size; length++) {
        assert_false(may_begin_request(builder, length));
    }
}

/* A prefix is rejected as soon as it contains an invalid field. */
static void test_may_not_begin_request(void **state)
{
    struct builder http = {.size = 0};
    struct builder unknown = {.size = 0};
    struct builder version = {.size = 0};
    struct builder negative = {.size = 0};
    struct builder client_id = {.size = 0};

    (void)state;
    put_text(&http, "GET / HTTP/1.1");
    check_rejected_from(&http, 0);
    put_request(&unknown, (int)COUNT_OF(apis), 0, 1, "abc");
    check_rejected_from(&unknown, 1);
    put_request(&version, metadata, 1000, 1, "abc");
    check_rejected_from(&version, 3);
    put_request(&negative, metadata, -1, 1, "abc");
    check_rejected_from(&negative, 3);
    put_request(&client_id, metadata, 1, 1, "ab\n");
    check_rejected_from(&client_id, 12);
}

static bool has_shape(int key, int version, int64_t correlation_id, const char *client_id)
{
    struct builder builder = {.size = 0};

    put_request(&builder, key, version, correlation_id, client_id);
    struct kafka_cursor cursor = open_truncated(&builder, builder.size);
    bool result = kafka_has_request_shape(&cursor);
    assert_int_equal(cursor.offset, 0);
    close_cursor(&cursor);
    return result;
}

/* Requests for unknown APIs must pass stricter checks. */
static void test_request_shape(void **state)
{
    (void)state;
    assert_true(has_shape(1000, 0, 0, "a"));
    assert_true(has_shape(-1, 3, INT32_MAX, "consumer-1"));
    assert_true(has_shape(metadata, 12, 1, "a"));
    assert_false(has_shape(1000, -1, 0, "a"));
    assert_false(has_shape(1000, 1000, 0, "a"));
    assert_false(has_shape(1000, 0, -1, "a"));
    assert_false(has_shape(1000, 0, 0, NULL));
    assert_false(has_shape(1000, 0, 0, ""));
    assert_false(has_shape(1000, 0, 0, "a\tb"));
    assert_false(has_shape(0x4745, 0x5420, 0x2f204854, "a"));

    struct builder partial = {.size = 0};
    put_request(&partial, 1000, 0, 0, "abc");
    for (size_t captured = 0; captured < 10; captured++) {
        struct kafka_cursor cursor = open_truncated(&partial, captured);
        assert_false(kafka_has_request_shape(&cursor));
        close_cursor(&cursor);
    }
    struct kafka_cursor cursor = open_truncated(&partial, 11);
    assert_true(kafka_has_request_shape(&cursor));
    cursor.limit = 12;
    assert_false(kafka_has_request_shape(&cursor));
    close_cursor(&cursor);
}

/* ControlledShutdown v0 has no client ID, so the start of its body must not be read as a length. */
static void test_plausible_without_client_id(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put16(&builder, controlled_shutdown);
    put16(&builder, 0);
    put32(&builder, 1);
    put32(&builder, 0x7fffffff);
    assert_true(is_plausible(&builder, -1));
    set_big_endian(&builder, 2, 1, 2);
    assert_false(is_plausible(&builder, -1));
}

/* Appends the start of a Produce request body. The transactional ID exists since v3. */
static void put_produce(struct builder *builder, int version, const char *transactional_id, int acks)
{
    if (version >= 9) {
        put_uvarint(builder, transactional_id == NULL ? 0 : strlen(transactional_id) + 1);
    } else if (version >= 3) {
        put16(builder, transactional_id == NULL ? -1 : (int)strlen(transactional_id));
    }
    if (version >= 3 && transactional_id != NULL) {
        put_text(builder, transactional_id);
    }
    put16(builder, acks);
    put32(builder, 30000);
}

static int read_acks(const struct builder *builder, size_t captured, int version)
{
    struct kafka_cursor cursor = open_truncated(builder, captured);
    int acks = kafka_produce_acks(&cursor, (int16_t)version);

    assert_int_equal(cursor.offset, 0);
    close_cursor(&cursor);
    return acks;
}

static void test_produce_acks(void **state)
{
    static const char *const transactional_ids[] = {NULL, "", "t", "a transactional id of some length"};
    static const int values[] = {0, 1, -1, 2};

    (void)state;
    for (int version = 0; version <= apis[produce].newest; version++) {
        for (size_t i = 0; i < COUNT_OF(transactional_ids); i++) {
            for (size_t j = 0; j < COUNT_OF(values); j++) {
                struct builder builder = {.size = 0};
                put_produce(&builder, version, transactional_ids[i], values[j]);
                assert_int_equal(read_acks(&builder, builder.size, version), values[j]);
            }
        }
    }
}

/* The compact length of the transactional ID needs two bytes. */
static void test_produce_acks_after_long_id(void **state)
{
    char id[301];
    struct builder builder = {.size = 0};

    (void)state;
    memset(id, 'x', sizeof id - 1);
    id[sizeof id - 1] = '\0';
    put_produce(&builder, 9, id, 0);
    assert_int_equal(read_acks(&builder, builder.size, 9), 0);
}

/* If acks cannot be read it defaults to 1, so that a response is expected. */
static void test_produce_acks_unknown(void **state)
{
    (void)state;
    for (int version = 0; version <= apis[produce].newest; version++) {
        struct builder builder = {.size = 0};
        put_produce(&builder, version, "id", 0);
        size_t end = builder.size - 4;
        for (size_t captured = 0; captured < end; captured++) {
            assert_int_equal(read_acks(&builder, captured, version), 1);
        }
        assert_int_equal(read_acks(&builder, end, version), 0);
        builder.size = end - 1;
        assert_int_equal(read_acks(&builder, builder.size, version), 1);
    }
    struct builder bad = {.size = 0};
    put16(&bad, 0x7fff);
    put32(&bad, 0);
    assert_int_equal(read_acks(&bad, bad.size, 3), 1);
    set_big_endian(&bad, 0, 0x8000, 2);
    assert_int_equal(read_acks(&bad, bad.size, 3), 1);
}

static int detect_body_version(const struct builder *builder, size_t captured, int key, int version)
{
    struct kafka_cursor cursor = open_truncated(builder, captured);
    int found = kafka_response_body_version(&cursor, kafka_api_find(key), (int16_t)version);

    assert_int_equal(cursor.offset, 0);
    close_cursor(&cursor);
    return found;
}

static int detect_complete_body_version(const struct builder *builder, int key, int version)
{
    return detect_body_version(builder, builder->size, key, version);
}

/* A broker that does not support the request version responds with v0 (KIP-511). */
static void test_api_versions_unsupported_version(void **state)
{
    struct builder with_ranges = {.size = 0};
    struct builder without_ranges = {.size = 0};

    (void)state;
    put16(&with_ranges, KAFKA_ERROR_UNSUPPORTED_VERSION);
    put32(&with_ranges, 1);
    put16(&with_ranges, api_versions);
    put16(&with_ranges, 0);
    put16(&with_ranges, 2);
    put16(&without_ranges, KAFKA_ERROR_UNSUPPORTED_VERSION);
    put32(&without_ranges, 0);
    for (int version = 0; version <= apis[api_versions].newest; version++) {
        assert_int_equal(detect_complete_body_version(&with_ranges, api_versions, version), 0);
        assert_int_equal(detect_complete_body_version(&without_ranges, api_versions, version), 0);
    }
    /* A truncated response is detected from its captured part. */
    assert_int_equal(detect_body_version(&with_ranges, 9, api_versions, 3), 0);
    /* The error code is not captured. */
    assert_int_equal(detect_body_version(&with_ranges, 0, api_versions, 3), 3);
    assert_int_equal(detect_body_version(&with_ranges, 1, api_versions, 3), 3);
}

/* The requested version is used if there is no error, or if it is the only version that fits. */
static void test_api_versions_requested_version(void **state)
{
    struct builder flexible = {.size = 0};
    struct builder flexible_rejection = {.size = 0};
    struct builder other_error = {.size = 0};

    (void)state;
    put16(&flexible, 0);
    put_uvarint(&flexible, 2);
    put16(&flexible, api_versions);
    put16(&flexible, 0);
    put16(&flexible, 4);
    put_uvarint(&flexible, 0);
    put32(&flexible, 0);
    put_uvarint(&flexible, 0);
    assert_int_equal(detect_complete_body_version(&flexible, api_versions, 3), 3);
    assert_int_equal(detect_body_version(&flexible, 5, api_versions, 3), 3);

    put16(&flexible_rejection, KAFKA_ERROR_UNSUPPORTED_VERSION);
    put_uvarint(&flexible_rejection, 1);
    put32(&flexible_rejection, 0);
    put_uvarint(&flexible_rejection, 0);
    assert_int_equal(detect_complete_body_version(&flexible_rejection, api_versions, 3), 3);

    put16(&other_error, 42);
    put32(&other_error, 0);
    /* Only older versions fit. */
    assert_int_equal(detect_complete_body_version(&other_error, api_versions, 3), 0);
    assert_int_equal(detect_complete_body_version(&other_error, api_versions, 0), 0);
}

/* UNSUPPORTED_VERSION implies a v0 response only for ApiVersions. */
static void test_unsupported_version_in_other_apis(void **state)
{
    struct builder builder = {.size = 0};

    (void)state;
    put16(&builder, KAFKA_ERROR_UNSUPPORTED_VERSION);
    assert_int_equal(detect_complete_body_version(&builder, heartbeat, 0), 0);
    assert_int_equal(detect_complete_body_version(&builder, heartbeat, 2), 2);
}

/* Some brokers respond to a v1 request with the v0 layout, which has no throttle time. */
static void test_response_without_throttle_time(void **state)
{
    struct builder api_versions_0 = {.size = 0};
    struct builder api_versions_1 = {.size = 0};
    struct builder heartbeat_0 = {.size = 0};
    struct builder heartbeat_1 = {.size = 0};

    (void)state;
    put16(&api_versions_0, 0);
    put32(&api_versions_0, 1);
    put16(&api_versions_0, metadata);
    put16(&api_versions_0, 0);
    put16(&api_versions_0, 5);
    api_versions_1 = api_versions_0;
    put32(&api_versions_1, 100);
    assert_int_equal(detect_complete_body_version(&api_versions_0, api_versions, 1), 0);
    assert_int_equal(detect_complete_body_version(&api_versions_1, api_versions, 1), 1);
    assert_int_equal(detect_complete_body_version(&api_versions_0, api_versions, 2), 0);
    assert_int_equal(detect_complete_body_version(&api_versions_1, api_versions, 3), 2);
    /* The captured part fits both layouts. */
    assert_int_equal(detect_body_version(&api_versions_0, 5, api_versions, 1), 1);

    put16(&heartbeat_0, 27);
    put32(&heartbeat_1, 0);
    put16(&heartbeat_1, 27);
    assert_int_equal(detect_complete_body_version(&heartbeat_0, heartbeat, 1), 0);
    assert_int_equal(detect_complete_body_version(&heartbeat_1, heartbeat, 1), 1);
    assert_int_equal(detect_body_version(&heartbeat_1, 3, heartbeat, 1), 1);
    /* If neither layout fits, the requested version is used. */
    put8(&heartbeat_1, 0);
    assert_int_equal(detect_complete_body_version(&heartbeat_1, heartbeat, 1), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_header_versions),
        cmocka_unit_test(test_api_find),
        cmocka_unit_test(test_known_version),
        cmocka_unit_test(test_read_request_header),
        cmocka_unit_test(test_read_unknown_request_header),
        cmocka_unit_test(test_read_truncated_request_header),
        cmocka_unit_test(test_plausible_requests),
        cmocka_unit_test(test_implausible_requests),
        cmocka_unit_test(test_client_id_that_does_not_fit),
        cmocka_unit_test(test_oversized_client_id),
        cmocka_unit_test(test_plausible_when_truncated),
        cmocka_unit_test(test_may_begin_request),
        cmocka_unit_test(test_can_be_request),
        cmocka_unit_test(test_may_not_begin_request),
        cmocka_unit_test(test_request_shape),
        cmocka_unit_test(test_plausible_without_client_id),
        cmocka_unit_test(test_produce_acks),
        cmocka_unit_test(test_produce_acks_after_long_id),
        cmocka_unit_test(test_produce_acks_unknown),
        cmocka_unit_test(test_api_versions_unsupported_version),
        cmocka_unit_test(test_api_versions_requested_version),
        cmocka_unit_test(test_unsupported_version_in_other_apis),
        cmocka_unit_test(test_response_without_throttle_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
