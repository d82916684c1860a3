/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kinds of findings and their detectors. docs/findings.md describes each kind. */
#ifndef KAFKA_FINDINGS_KINDS_H
#define KAFKA_FINDINGS_KINDS_H

/*
 * KIND(constant, stable name, usual severity, the check that it fails, settings to check), followed by DETECTOR(x) for
 * each kafka_x_detector that reports it. A cause precedes its symptoms (fold.c), and findings of equal severity are
 * listed in this order. To add a kind, write its detector (detector.h) and add a row.
 */
/* clang-format off */
#define KAFKA_FINDING_LIST(KIND, DETECTOR)                                                                             \
    KIND(ACKED_RECORDS_LOST, "acked-records-lost", ERROR, WRITES,                                                      \
         "acks, min.insync.replicas, unclean.leader.election.enable")                                                  \
        DETECTOR(lost_writes) DETECTOR(lost_reads)                                                                     \
    KIND(OFFSET_RESET, "offset-reset", ERROR, READS, "auto.offset.reset, retention.ms, retention.bytes")               \
        DETECTOR(offset_reset)                                                                                         \
    KIND(RETRY_DUPLICATES, "retry-duplicates", ERROR, WRITES, "enable.idempotence, request.timeout.ms")                \
        DETECTOR(retry_duplicates)                                                                                     \
    KIND(CORRUPT_BATCH, "corrupt-batch", ERROR, NONE, "check.crcs")                                                    \
        DETECTOR(corrupt_batch)                                                                                        \
    KIND(POISON_PILL, "poison-pill", ERROR, NONE, "value.serializer, value.deserializer")                              \
        DETECTOR(poison_pill)                                                                                          \
    KIND(ABORTED_RECORDS_DELIVERED, "aborted-records-delivered", ERROR, NONE, "isolation.level")                       \
        DETECTOR(aborted_records)                                                                                      \
    KIND(KEY_SPLIT, "key-split", WARNING, NONE, "partitioner.class, partitioner.ignore.keys")                          \
        DETECTOR(split_keys)                                                                                           \
    KIND(IMPLAUSIBLE_TIMESTAMP, "implausible-timestamp", WARNING, NONE, "message.timestamp.type, retention.ms")        \
        DETECTOR(timestamps)                                                                                           \
    KIND(PROTOCOL_VIOLATION, "protocol-violation", WARNING, NONE, NULL)                                                \
        DETECTOR(violations)                                                                                           \
    KIND(BROKER_DOWN, "broker-down", ERROR, CONNECTIONS, "broker.session.timeout.ms, controlled.shutdown.enable")      \
        DETECTOR(outage) DETECTOR(journal)                                                                             \
    KIND(ADVERTISED_UNREACHABLE, "advertised-unreachable", ERROR, CONNECTIONS, "advertised.listeners")                 \
        /* found by the outage detector */                                                                             \
    KIND(ADVERTISED_SHARED, "advertised-shared", ERROR, CONNECTIONS, "advertised.listeners")                           \
        DETECTOR(advertised)                                                                                           \
    KIND(UNSUPPORTED_VERSION, "unsupported-version", ERROR, CONNECTIONS, NULL)                                         \
        /* found by the closes detector */                                                                             \
    KIND(CONNECTION_FAILING, "connection-failing", ERROR, CONNECTIONS, "listeners, bootstrap.servers")                 \
        DETECTOR(attempts)                                                                                             \
    KIND(MTU_BLACK_HOLE, "mtu-black-hole", ERROR, PATH, NULL)                                                          \
        DETECTOR(path)                                                                                                 \
    KIND(AUTHENTICATION_FAILING, "authentication-failing", ERROR, CONNECTIONS,                                         \
         "security.protocol, sasl.mechanism, sasl.jaas.config")                                                        \
        DETECTOR(authentication)                                                                                       \
    KIND(PACKET_LOSS, "packet-loss", WARNING, PATH, NULL)                                                              \
        /* found by the path detector, like the next two */                                                            \
    KIND(NETWORK_DELAY, "network-delay", WARNING, PATH, NULL)                                                          \
    KIND(ZERO_WINDOW, "zero-window", WARNING, PATH, NULL)                                                              \
    KIND(SLOW_TRANSFER, "slow-transfer", WARNING, PATH, "receive.buffer.bytes, socket.send.buffer.bytes")              \
        DETECTOR(slow_transfer)                                                                                        \
    KIND(CONNECTION_DROPPED, "connection-dropped", ERROR, CONNECTIONS, NULL)                                           \
        DETECTOR(closes)                                                                                               \
    KIND(BROKER_FROZEN, "broker-frozen", ERROR, REQUESTS, NULL)                                                        \
        DETECTOR(stalls) DETECTOR(encrypted_stalls)                                                                    \
    KIND(FOLLOWER_STALLED, "follower-stalled", WARNING, WRITES, "replica.lag.time.max.ms, num.replica.fetchers")       \
    KIND(PARTITION_OFFLINE, "partition-offline", ERROR, REQUESTS, "default.replication.factor, log.dirs")              \
    KIND(NOT_ENOUGH_REPLICAS, "not-enough-replicas", ERROR, WRITES, "min.insync.replicas, default.replication.factor") \
        DETECTOR(not_enough_replicas)                                                                                  \
    KIND(OPEN_TRANSACTION, "open-transaction", ERROR, READS, "transaction.timeout.ms, transaction.max.timeout.ms")     \
        DETECTOR(open_transaction)                                                                                     \
    KIND(RESTART_LOOP, "restart-loop", ERROR, READS, "value.deserializer, enable.auto.commit")                         \
        DETECTOR(restart_loop)                                                                                         \
    KIND(CLUSTER_MISMATCH, "cluster-mismatch", ERROR, CONNECTIONS, "bootstrap.servers, advertised.listeners")          \
        DETECTOR(cluster_mismatch)                                                                                     \
    KIND(THROTTLED, "throttled", WARNING, REQUESTS, "producer_byte_rate, consumer_byte_rate, request_percentage")      \
        DETECTOR(throttled)                                                                                            \
    KIND(REQUEST_STALLED, "request-stalled", WARNING, REQUESTS, "request.timeout.ms")                                  \
    KIND(COORDINATOR_MOVING, "coordinator-moving", WARNING, GROUPS, "auto.leader.rebalance.enable, broker.session.timeout.ms") \
        DETECTOR(coordinator_moving)                                                                                   \
    KIND(PERSISTENT_ERROR, "persistent-error", ERROR, REQUESTS, NULL)                                                  \
        DETECTOR(persistent_error)                                                                                     \
    KIND(COMMIT_REWOUND, "commit-rewound", WARNING, READS, "enable.auto.commit")                                       \
        /* found by the reads detector */                                                                              \
    KIND(TRANSACTIONS_ABORTING, "transactions-aborting", WARNING, WRITES, "transaction.timeout.ms")                    \
        DETECTOR(aborting)                                                                                             \
    KIND(POLL_INTERVAL, "poll-interval", WARNING, GROUPS, "max.poll.interval.ms, max.poll.records")                    \
        DETECTOR(poll_interval)                                                                                        \
    KIND(MEMBER_EVICTED, "member-evicted", WARNING, GROUPS, "session.timeout.ms, heartbeat.interval.ms, max.poll.interval.ms") \
        DETECTOR(member_evicted)                                                                                       \
    KIND(REBALANCE_STORM, "rebalance-storm", WARNING, GROUPS, "group.instance.id, session.timeout.ms")                 \
        DETECTOR(rebalance_storm)                                                                                      \
    KIND(REBALANCE_STALLED, "rebalance-stalled", WARNING, GROUPS, "max.poll.interval.ms, session.timeout.ms, group.instance.id") \
        DETECTOR(rebalance_stalled)                                                                                    \
    KIND(UNASSIGNED_PARTITIONS, "unassigned-partitions", WARNING, READS, "group.id, partition.assignment.strategy")    \
        DETECTOR(assignments) DETECTOR(streams_status)                                                                 \
    KIND(RECORDS_REREAD, "records-reread", WARNING, READS, "enable.auto.commit, auto.offset.reset")                    \
        DETECTOR(share_groups) DETECTOR(record_loops) /* and the reads detector */                                     \
    KIND(CONSUMER_STALLED, "consumer-stalled", WARNING, READS, "max.poll.interval.ms, enable.auto.commit")             \
        DETECTOR(reads) DETECTOR(no_fetches)                                                                           \
    KIND(LAG_GROWING, "lag-growing", WARNING, READS, "max.poll.records, num.partitions")                               \
        DETECTOR(lag_growing)                                                                                          \
    KIND(LATE_WRITES, "late-writes", NOTE, WRITES, "linger.ms, batch.size, max.in.flight.requests.per.connection")     \
    KIND(PRODUCER_PER_MESSAGE, "producer-per-message", NOTE, NONE, NULL)                                               \
        DETECTOR(producer_per_message) DETECTOR(unused_producers)                                                      \
    KIND(CONNECTION_LEAK, "connection-leak", NOTE, NONE, "connections.max.idle.ms")                                    \
        DETECTOR(connection_use)                                                                                       \
    KIND(RECONNECT_STORM, "reconnect-storm", NOTE, NONE, "reconnect.backoff.ms")                                       \
        /* found by the connection_use detector, like the next */                                                      \
    KIND(OTHER_PROTOCOL, "other-protocol", NOTE, NONE, NULL)                                                           \
    KIND(UNBATCHED, "unbatched", NOTE, NONE, "linger.ms, batch.size")                                                  \
        DETECTOR(unbatched)                                                                                            \
    KIND(COMMIT_PER_RECORD, "commit-per-record", NOTE, NONE, "enable.auto.commit, auto.commit.interval.ms")            \
        DETECTOR(commit_per_record)                                                                                    \
    KIND(METADATA_STORM, "metadata-storm", NOTE, NONE, "metadata.max.age.ms, retry.backoff.ms")                        \
        DETECTOR(metadata_storm)                                                                                       \
    KIND(BUSY_POLLING, "busy-polling", NOTE, NONE, "fetch.max.wait.ms, fetch.min.bytes")                               \
        DETECTOR(busy_polling)                                                                                         \
    KIND(IDLE_MEMBERS, "idle-members", NOTE, NONE, "num.partitions, partition.assignment.strategy")                    \
        /* found by the assignments detector */                                                                        \
    KIND(HOT_PARTITION, "hot-partition", NOTE, NONE, "partitioner.class")                                              \
        DETECTOR(hot_partition)                                                                                        \
    KIND(CROSS_RACK_FETCH, "cross-rack-fetch", NOTE, NONE, "client.rack, replica.selector.class")                      \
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

/* The checks that work is getting done, which need no knowledge of the cause. */
enum kafka_check {
    KAFKA_CHECK_CONNECTIONS,
    KAFKA_CHECK_REQUESTS,
    KAFKA_CHECK_WRITES,
    KAFKA_CHECK_READS,
    KAFKA_CHECK_GROUPS,
    KAFKA_CHECK_PATH,
    KAFKA_CHECKS,
    KAFKA_CHECK_NONE = KAFKA_CHECKS,
};

struct kafka_finding_type {
    const char *name; /* stable identifier */
    enum kafka_finding_severity severity;
    enum kafka_check check;
    const char *settings; /* Kafka settings to check, separated by ", "; or NULL */
};

extern const struct kafka_finding_type kafka_finding_types[KAFKA_FINDING_KINDS];

#endif
