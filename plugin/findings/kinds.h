/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kinds of findings and their detectors. docs/findings.md describes each kind. */
#ifndef KAFKA_FINDINGS_KINDS_H
#define KAFKA_FINDINGS_KINDS_H

/*
 * KIND(constant, stable name, usual severity, settings to check), followed by DETECTOR(x) for
 * each kafka_x_detector that reports it. A cause precedes its symptoms (fold.c), and findings of equal severity are
 * listed in this order. To add a kind, write its detector (detector.h) and add a row.
 */
/* clang-format off */
#define KAFKA_FINDING_LIST(KIND, DETECTOR)                                                                             \
    KIND(ACKED_RECORDS_LOST, "acked-records-lost", ERROR, "acks, min.insync.replicas, unclean.leader.election.enable") \
        DETECTOR(lost_writes) DETECTOR(lost_reads)                                                                     \
    KIND(OFFSET_RESET, "offset-reset", ERROR, "auto.offset.reset, retention.ms, retention.bytes")                      \
        DETECTOR(offset_reset)                                                                                         \
    KIND(RETRY_DUPLICATES, "retry-duplicates", ERROR, "enable.idempotence, request.timeout.ms")                        \
        DETECTOR(retry_duplicates)                                                                                     \
    KIND(CORRUPT_BATCH, "corrupt-batch", ERROR, "check.crcs")                                                          \
        DETECTOR(corrupt_batch)                                                                                        \
    KIND(POISON_PILL, "poison-pill", ERROR, "value.serializer, value.deserializer")                                    \
        DETECTOR(poison_pill)                                                                                          \
    KIND(ABORTED_RECORDS_DELIVERED, "aborted-records-delivered", ERROR, "isolation.level")                             \
        DETECTOR(aborted_records)                                                                                      \
    KIND(KEY_SPLIT, "key-split", WARNING, "partitioner.class, partitioner.ignore.keys")                                \
        DETECTOR(split_keys)                                                                                           \
    KIND(IMPLAUSIBLE_TIMESTAMP, "implausible-timestamp", WARNING, "message.timestamp.type, retention.ms")              \
        DETECTOR(timestamps)                                                                                           \
    KIND(PROTOCOL_VIOLATION, "protocol-violation", WARNING, NULL)                                                      \
        DETECTOR(violations)                                                                                           \
    KIND(BROKER_DOWN, "broker-down", ERROR, "broker.session.timeout.ms, controlled.shutdown.enable")                   \
        DETECTOR(outage) DETECTOR(journal)                                                                             \
    KIND(ADVERTISED_UNREACHABLE, "advertised-unreachable", ERROR, "advertised.listeners")                              \
        /* found by the outage detector */                                                                             \
    KIND(ADVERTISED_SHARED, "advertised-shared", ERROR, "advertised.listeners")                                        \
        DETECTOR(advertised)                                                                                           \
    KIND(UNSUPPORTED_VERSION, "unsupported-version", ERROR, NULL)                                                      \
        /* found by the closes detector */                                                                             \
    KIND(CONNECTION_FAILING, "connection-failing", ERROR, "listeners, bootstrap.servers")                              \
        DETECTOR(attempts)                                                                                             \
    KIND(MTU_BLACK_HOLE, "mtu-black-hole", ERROR, NULL)                                                                \
        DETECTOR(path)                                                                                                 \
    KIND(AUTHENTICATION_FAILING, "authentication-failing", ERROR,                                                      \
         "security.protocol, sasl.mechanism, sasl.jaas.config")                                                        \
        DETECTOR(authentication)                                                                                       \
    KIND(PACKET_LOSS, "packet-loss", WARNING, NULL)                                                                    \
        /* found by the path detector, like the next two */                                                            \
    KIND(NETWORK_DELAY, "network-delay", WARNING, NULL)                                                                \
    KIND(ZERO_WINDOW, "zero-window", WARNING, NULL)                                                                    \
    KIND(SLOW_TRANSFER, "slow-transfer", WARNING, "receive.buffer.bytes, socket.send.buffer.bytes")                    \
        DETECTOR(slow_transfer)                                                                                        \
    KIND(CONNECTION_DROPPED, "connection-dropped", ERROR, NULL)                                                        \
        DETECTOR(closes)                                                                                               \
    KIND(BROKER_FROZEN, "broker-frozen", ERROR, NULL)                                                                  \
        DETECTOR(stalls) DETECTOR(encrypted_stalls)                                                                    \
    KIND(FOLLOWER_STALLED, "follower-stalled", WARNING, "replica.lag.time.max.ms, num.replica.fetchers")               \
    KIND(PARTITION_OFFLINE, "partition-offline", ERROR, "default.replication.factor, log.dirs")                        \
    KIND(NOT_ENOUGH_REPLICAS, "not-enough-replicas", ERROR, "min.insync.replicas, default.replication.factor")         \
        DETECTOR(not_enough_replicas)                                                                                  \
    KIND(OPEN_TRANSACTION, "open-transaction", ERROR, "transaction.timeout.ms, transaction.max.timeout.ms")            \
        DETECTOR(open_transaction)                                                                                     \
    KIND(RESTART_LOOP, "restart-loop", ERROR, "value.deserializer, enable.auto.commit")                                \
        DETECTOR(restart_loop)                                                                                         \
    KIND(CLUSTER_MISMATCH, "cluster-mismatch", ERROR, "bootstrap.servers, advertised.listeners")                       \
        DETECTOR(cluster_mismatch)                                                                                     \
    KIND(THROTTLED, "throttled", WARNING, "producer_byte_rate, consumer_byte_rate, request_percentage")                \
        DETECTOR(throttled)                                                                                            \
    KIND(REQUEST_STALLED, "request-stalled", WARNING, "request.timeout.ms")                                            \
    KIND(COORDINATOR_MOVING, "coordinator-moving", WARNING, "auto.leader.rebalance.enable, broker.session.timeout.ms") \
        DETECTOR(coordinator_moving)                                                                                   \
    KIND(PERSISTENT_ERROR, "persistent-error", ERROR, NULL)                                                            \
        DETECTOR(persistent_error)                                                                                     \
    KIND(COMMIT_REWOUND, "commit-rewound", WARNING, "enable.auto.commit")                                              \
        /* found by the reads detector */                                                                              \
    KIND(TRANSACTIONS_ABORTING, "transactions-aborting", WARNING, "transaction.timeout.ms")                            \
        DETECTOR(aborting)                                                                                             \
    KIND(POLL_INTERVAL, "poll-interval", WARNING, "max.poll.interval.ms, max.poll.records")                            \
        DETECTOR(poll_interval)                                                                                        \
    KIND(MEMBER_EVICTED, "member-evicted", WARNING, "session.timeout.ms, heartbeat.interval.ms, max.poll.interval.ms") \
        DETECTOR(member_evicted)                                                                                       \
    KIND(REBALANCE_STORM, "rebalance-storm", WARNING, "group.instance.id, session.timeout.ms")                         \
        DETECTOR(rebalance_storm)                                                                                      \
    KIND(REBALANCE_STALLED, "rebalance-stalled", WARNING, "max.poll.interval.ms, session.timeout.ms, group.instance.id") \
        DETECTOR(rebalance_stalled)                                                                                    \
    KIND(UNASSIGNED_PARTITIONS, "unassigned-partitions", WARNING, "group.id, partition.assignment.strategy")           \
        DETECTOR(assignments) DETECTOR(streams_status)                                                                 \
    KIND(RECORDS_REREAD, "records-reread", WARNING, "enable.auto.commit, auto.offset.reset")                           \
        DETECTOR(share_groups) DETECTOR(record_loops) /* and the reads detector */                                     \
    KIND(CONSUMER_STALLED, "consumer-stalled", WARNING, "max.poll.interval.ms, enable.auto.commit")                    \
        DETECTOR(reads) DETECTOR(no_fetches)                                                                           \
    KIND(LAG_GROWING, "lag-growing", WARNING, "max.poll.records, num.partitions")                                      \
        DETECTOR(lag_growing)                                                                                          \
    KIND(LATE_WRITES, "late-writes", NOTE, "linger.ms, batch.size, max.in.flight.requests.per.connection")             \
        DETECTOR(held_records)                                                                                         \
    KIND(PRODUCER_PER_MESSAGE, "producer-per-message", NOTE, NULL)                                                     \
        DETECTOR(producer_per_message) DETECTOR(unused_producers)                                                      \
    KIND(CONNECTION_LEAK, "connection-leak", NOTE, "connections.max.idle.ms")                                          \
        DETECTOR(connection_use)                                                                                       \
    KIND(RECONNECT_STORM, "reconnect-storm", NOTE, "reconnect.backoff.ms")                                             \
        /* found by the connection_use detector, like the next */                                                      \
    KIND(OTHER_PROTOCOL, "other-protocol", NOTE, NULL)                                                                 \
    KIND(UNBATCHED, "unbatched", NOTE, "linger.ms, batch.size")                                                        \
        DETECTOR(unbatched)                                                                                            \
    KIND(COMMIT_PER_RECORD, "commit-per-record", NOTE, "enable.auto.commit, auto.commit.interval.ms")                  \
        DETECTOR(commit_per_record)                                                                                    \
    KIND(METADATA_STORM, "metadata-storm", NOTE, "metadata.max.age.ms, retry.backoff.ms")                              \
        DETECTOR(metadata_storm)                                                                                       \
    KIND(BUSY_POLLING, "busy-polling", NOTE, "fetch.max.wait.ms, fetch.min.bytes")                                     \
        DETECTOR(busy_polling)                                                                                         \
    KIND(IDLE_MEMBERS, "idle-members", NOTE, "num.partitions, partition.assignment.strategy")                          \
        /* found by the assignments detector */                                                                        \
    KIND(HOT_PARTITION, "hot-partition", NOTE, "partitioner.class")                                                    \
        DETECTOR(hot_partition)                                                                                        \
    KIND(CROSS_RACK_FETCH, "cross-rack-fetch", NOTE, "client.rack, replica.selector.class")                            \
        DETECTOR(cross_rack_fetch)
/* clang-format on */

/* Skips the kinds or the detectors of that list. */
#define KAFKA_SKIP(...)

#define KAFKA_KIND_CONSTANT(constant, ...) KAFKA_FINDING_##constant,
enum kafka_finding_kind { KAFKA_FINDING_LIST(KAFKA_KIND_CONSTANT, KAFKA_SKIP) KAFKA_FINDING_KINDS };

/* An error or a warning needs evidence of harm, or of a limit that the client itself set being exceeded. */
enum kafka_finding_severity {
    KAFKA_FINDING_ERROR,
    KAFKA_FINDING_WARNING,
    KAFKA_FINDING_NOTE,
    KAFKA_FINDING_SEVERITIES
};

/* Returns "error", "warning" or "note". */
const char *kafka_finding_severity_name(enum kafka_finding_severity severity);

struct kafka_finding_type {
    const char *name; /* stable identifier */
    enum kafka_finding_severity severity;
    const char *settings; /* Kafka settings to check, separated by ", "; or NULL */
};

extern const struct kafka_finding_type kafka_finding_types[KAFKA_FINDING_KINDS];

#endif
