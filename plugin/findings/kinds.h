/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kinds of findings and their detectors. docs/findings.md describes each kind. */
#ifndef KAFKA_FINDINGS_KINDS_H
#define KAFKA_FINDINGS_KINDS_H

/*
 * In order of rank: KIND(constant, stable name, severity, settings to check), followed by DETECTOR(x) for each
 * kafka_x_detector that reports it. To add a kind, write its detector (detector.h) and add a row.
 */
/* clang-format off */
#define KAFKA_FINDING_LIST(KIND, DETECTOR)                                                                             \
    KIND(ACKED_RECORDS_LOST, "acked-records-lost", ERROR,                                                              \
         "acks, min.insync.replicas, unclean.leader.election.enable")                                                  \
        DETECTOR(lost_writes) DETECTOR(lost_reads)                                                                     \
    KIND(OFFSET_RESET, "offset-reset", ERROR, "auto.offset.reset, retention.ms, retention.bytes")                      \
        DETECTOR(offset_reset)                                                                                         \
    KIND(RETRY_DUPLICATES, "retry-duplicates", ERROR, "enable.idempotence, request.timeout.ms")                        \
        DETECTOR(retry_duplicates)                                                                                     \
    KIND(CORRUPT_BATCH, "corrupt-batch", ERROR, "check.crcs")                                                          \
        DETECTOR(corrupt_batch)                                                                                        \
    KIND(POISON_PILL, "poison-pill", ERROR, "value.serializer, value.deserializer")                                    \
        DETECTOR(poison_pill)                                                                                          \
    KIND(BROKER_DOWN, "broker-down", ERROR, "broker.session.timeout.ms, controlled.shutdown.enable")                   \
        DETECTOR(outage)                                                                                               \
    KIND(ADVERTISED_UNREACHABLE, "advertised-unreachable", ERROR, "advertised.listeners")                              \
        /* found by the outage detector */                                                                             \
    KIND(AUTHENTICATION_FAILING, "authentication-failing", ERROR,                                                      \
         "security.protocol, sasl.mechanism, sasl.jaas.config")                                                        \
        DETECTOR(authentication) DETECTOR(missing_sasl)                                                                \
    KIND(NOT_ENOUGH_REPLICAS, "not-enough-replicas", ERROR, "min.insync.replicas, default.replication.factor")         \
        DETECTOR(not_enough_replicas)                                                                                  \
    KIND(OPEN_TRANSACTION, "open-transaction", ERROR, "transaction.timeout.ms, transaction.max.timeout.ms")            \
        DETECTOR(open_transaction)                                                                                     \
    KIND(RESTART_LOOP, "restart-loop", ERROR, "value.deserializer, enable.auto.commit")                                \
        DETECTOR(restart_loop)                                                                                         \
    KIND(CLUSTER_MISMATCH, "cluster-mismatch", ERROR, "bootstrap.servers, advertised.listeners")                       \
        DETECTOR(cluster_mismatch)                                                                                     \
    KIND(PERSISTENT_ERROR, "persistent-error", ERROR, NULL)                                                            \
        DETECTOR(persistent_error)                                                                                     \
    KIND(POLL_INTERVAL, "poll-interval", WARNING, "max.poll.interval.ms, max.poll.records")                            \
        DETECTOR(poll_interval)                                                                                        \
    KIND(LAG_GROWING, "lag-growing", WARNING, "max.poll.records, num.partitions")                                      \
        DETECTOR(lag_growing)                                                                                          \
    KIND(FOLLOWER_STALLED, "follower-stalled", WARNING, "replica.lag.time.max.ms")                                     \
        DETECTOR(follower_stalled)                                                                                     \
    KIND(THROTTLED, "throttled", WARNING, "producer_byte_rate, consumer_byte_rate, request_percentage")                \
        DETECTOR(throttled)                                                                                            \
    KIND(PRODUCER_PER_MESSAGE, "producer-per-message", NOTE, NULL)                                                     \
        DETECTOR(producer_per_message)                                                                                 \
    KIND(UNBATCHED, "unbatched", NOTE, "linger.ms, batch.size")                                                        \
        DETECTOR(unbatched)                                                                                            \
    KIND(COMMIT_PER_RECORD, "commit-per-record", NOTE, "enable.auto.commit, auto.commit.interval.ms")                  \
        DETECTOR(commit_per_record)                                                                                    \
    KIND(METADATA_STORM, "metadata-storm", NOTE, "metadata.max.age.ms, retry.backoff.ms")                              \
        DETECTOR(metadata_storm)                                                                                       \
    KIND(HOT_PARTITION, "hot-partition", NOTE, "partitioner.class")                                                    \
        DETECTOR(hot_partition)                                                                                        \
    KIND(CROSS_RACK_FETCH, "cross-rack-fetch", NOTE, "client.rack, replica.selector.class")                            \
        DETECTOR(cross_rack_fetch)
/* clang-format on */

/* Skips the kinds or the detectors of that list. */
#define KAFKA_SKIP(...)

#define KAFKA_KIND_CONSTANT(constant, ...) KAFKA_FINDING_##constant,
enum kafka_finding_kind { KAFKA_FINDING_LIST(KAFKA_KIND_CONSTANT, KAFKA_SKIP) KAFKA_FINDING_KINDS };

enum kafka_finding_severity { KAFKA_FINDING_ERROR, KAFKA_FINDING_WARNING, KAFKA_FINDING_NOTE };

struct kafka_finding_type {
    const char *name; /* stable identifier */
    enum kafka_finding_severity severity;
    const char *settings; /* Kafka settings to check, separated by ", "; or NULL */
};

extern const struct kafka_finding_type kafka_finding_types[KAFKA_FINDING_KINDS];

#endif
