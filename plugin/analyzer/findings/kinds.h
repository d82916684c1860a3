/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kinds of findings and their detectors. advice.ini describes each kind. */
#ifndef KAFKA_ANALYZER_FINDINGS_KINDS_H
#define KAFKA_ANALYZER_FINDINGS_KINDS_H

#include "analyzer/findings/advice.h"

/*
 * KIND(constant, stable name, usual severity), followed by DETECTOR(x) for each kafka_x_detector that reports it.
 * Findings of equal severity are listed in this order. To add a kind, write its detector (detector.h), and add a row
 * here and a section to advice.ini. The journal is listed like a detector, but adds only events to the timeline.
 */
/* clang-format off */
#define KAFKA_FINDING_LIST(KIND, DETECTOR)                                                                             \
    KIND(ACKED_RECORDS_LOST, "acked-records-lost", ERROR) DETECTOR(lost_writes) DETECTOR(lost_reads)                   \
    KIND(OFFSET_RESET, "offset-reset", ERROR) DETECTOR(offset_reset)                                                   \
    KIND(RETRY_DUPLICATES, "retry-duplicates", ERROR) DETECTOR(retry_duplicates)                                       \
    KIND(CORRUPT_BATCH, "corrupt-batch", ERROR) DETECTOR(corrupt_batch)                                                \
    KIND(POISON_PILL, "poison-pill", ERROR) DETECTOR(poison_pill)                                                      \
    KIND(ABORTED_RECORDS_DELIVERED, "aborted-records-delivered", ERROR) DETECTOR(aborted_records)                      \
    KIND(KEY_SPLIT, "key-split", WARNING) DETECTOR(split_keys)                                                         \
    KIND(IMPLAUSIBLE_TIMESTAMP, "implausible-timestamp", WARNING) DETECTOR(timestamps)                                 \
    KIND(PROTOCOL_VIOLATION, "protocol-violation", WARNING) DETECTOR(violations)                                       \
    KIND(NAME_RESOLUTION, "name-resolution", ERROR) DETECTOR(resolution)                                               \
    KIND(BROKER_DOWN, "broker-down", ERROR) DETECTOR(outage) DETECTOR(departures) DETECTOR(journal)                    \
    KIND(BROKER_FROZEN, "broker-frozen", ERROR) DETECTOR(stalls) DETECTOR(encrypted_stalls)                            \
    KIND(ADVERTISED_UNREACHABLE, "advertised-unreachable", ERROR) /* found by the outage detector */                   \
    KIND(ADVERTISED_SHARED, "advertised-shared", ERROR) DETECTOR(advertised)                                           \
    KIND(UNSUPPORTED_VERSION, "unsupported-version", ERROR) /* found by the closes detector */                         \
    KIND(CONNECTION_FAILING, "connection-failing", ERROR) DETECTOR(attempts)                                           \
    KIND(MTU_BLACK_HOLE, "mtu-black-hole", ERROR) DETECTOR(path)                                                       \
    KIND(AUTHENTICATION_FAILING, "authentication-failing", ERROR) DETECTOR(authentication)                             \
    KIND(PACKET_LOSS, "packet-loss", WARNING) /* found by the path detector, like the next two */                      \
    KIND(NETWORK_DELAY, "network-delay", WARNING)                                                                      \
    KIND(ZERO_WINDOW, "zero-window", WARNING)                                                                          \
    KIND(SLOW_TRANSFER, "slow-transfer", WARNING) DETECTOR(slow_transfer)                                              \
    KIND(CONNECTION_DROPPED, "connection-dropped", ERROR) DETECTOR(closes)                                             \
    KIND(FOLLOWER_STALLED, "follower-stalled", WARNING)                                                                \
    KIND(PARTITION_OFFLINE, "partition-offline", ERROR)                                                                \
    KIND(NOT_ENOUGH_REPLICAS, "not-enough-replicas", ERROR) DETECTOR(not_enough_replicas)                              \
    KIND(OPEN_TRANSACTION, "open-transaction", ERROR) DETECTOR(open_transaction)                                       \
    KIND(RESTART_LOOP, "restart-loop", ERROR) DETECTOR(restart_loop)                                                   \
    KIND(CLUSTER_MISMATCH, "cluster-mismatch", ERROR) DETECTOR(cluster_mismatch)                                       \
    KIND(THROTTLED, "throttled", WARNING) DETECTOR(throttled)                                                          \
    KIND(REQUEST_STALLED, "request-stalled", WARNING)                                                                  \
    KIND(COORDINATOR_MOVING, "coordinator-moving", WARNING) DETECTOR(coordinator_moving)                               \
    KIND(PERSISTENT_ERROR, "persistent-error", ERROR) DETECTOR(persistent_error)                                       \
    KIND(COMMIT_REWOUND, "commit-rewound", WARNING) /* found by the reads detector */                                  \
    KIND(TRANSACTIONS_ABORTING, "transactions-aborting", WARNING) DETECTOR(aborting)                                   \
    KIND(POLL_INTERVAL, "poll-interval", WARNING) DETECTOR(poll_interval)                                              \
    KIND(MEMBER_EVICTED, "member-evicted", WARNING) DETECTOR(member_evicted)                                           \
    KIND(REBALANCE_STORM, "rebalance-storm", WARNING) DETECTOR(rebalance_storm)                                        \
    KIND(REBALANCE_STALLED, "rebalance-stalled", WARNING) DETECTOR(rebalance_stalled)                                  \
    KIND(UNASSIGNED_PARTITIONS, "unassigned-partitions", WARNING) DETECTOR(assignments) DETECTOR(streams_status)       \
    KIND(RECORDS_REREAD, "records-reread", WARNING) DETECTOR(share_groups) DETECTOR(record_loops) \
    KIND(CONSUMER_STALLED, "consumer-stalled", WARNING) DETECTOR(reads) DETECTOR(no_fetches)                           \
    KIND(LAG_GROWING, "lag-growing", WARNING) DETECTOR(lag_growing)                                                    \
    KIND(LATE_WRITES, "late-writes", NOTE) DETECTOR(held_records)                                                      \
    KIND(PRODUCER_PER_MESSAGE, "producer-per-message", NOTE) DETECTOR(producer_per_message) DETECTOR(unused_producers) \
    KIND(CONNECTION_LEAK, "connection-leak", NOTE) DETECTOR(connection_use)                                            \
    KIND(RECONNECT_STORM, "reconnect-storm", NOTE) /* found by the connection_use detector, like the next */           \
    KIND(OTHER_PROTOCOL, "other-protocol", NOTE)                                                                       \
    KIND(UNBATCHED, "unbatched", NOTE) DETECTOR(unbatched)                                                             \
    KIND(COMMIT_PER_RECORD, "commit-per-record", NOTE) DETECTOR(commit_per_record)                                     \
    KIND(METADATA_STORM, "metadata-storm", NOTE) DETECTOR(metadata_storm)                                              \
    KIND(BUSY_POLLING, "busy-polling", NOTE) DETECTOR(busy_polling)                                                    \
    KIND(IDLE_MEMBERS, "idle-members", NOTE) /* found by the assignments detector */                                   \
    KIND(HOT_PARTITION, "hot-partition", NOTE) DETECTOR(hot_partition)                                                 \
    KIND(CROSS_RACK_FETCH, "cross-rack-fetch", NOTE) DETECTOR(cross_rack_fetch)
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
    enum kafka_advice_id advice; /* unless the detector has a more specific one */
};

extern const struct kafka_finding_type kafka_finding_types[KAFKA_FINDING_KINDS];

#endif
