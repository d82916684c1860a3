/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The semantic role of a field, independent of the message that contains it. schema/meanings.tsv assigns meanings to
 * fields, using these names in lowercase.
 */
#ifndef KAFKA_WIRE_SCHEMA_MEANING_H
#define KAFKA_WIRE_SCHEMA_MEANING_H

#define KAFKA_MEANINGS(X)                                                                                              \
    X(NONE)                                                                                                            \
    /* Names and identifiers */                                                                                        \
    X(TOPIC_NAME)                                                                                                      \
    X(TOPIC_ID)                                                                                                        \
    X(PARTITION)                                                                                                       \
    X(BROKER_ID)       /* broker, node, replica, leader or voter; -1 and -2 are special */                             \
    X(SUBJECT_BROKER)  /* BROKER_ID that the message as a whole refers to */                                           \
    X(IN_SYNC_REPLICA) /* BROKER_ID of an ISR member */                                                                \
    X(HOST)                                                                                                            \
    X(PORT)                                                                                                            \
    X(RACK)                                                                                                            \
    X(GROUP_ID)                                                                                                        \
    X(GROUP_INSTANCE_ID)                                                                                               \
    X(MEMBER_ID)                                                                                                       \
    X(GROUP_LEADER) /* MEMBER_ID of the group leader, not necessarily the message's subject */                         \
    X(TRANSACTIONAL_ID)                                                                                                \
    X(PRODUCER_ID)                                                                                                     \
    X(PRODUCER_EPOCH)                                                                                                  \
    X(COORDINATOR_KEY)                                                                                                 \
    X(RESOURCE_NAME)                                                                                                   \
    X(CONFIG_NAME)                                                                                                     \
    X(PRINCIPAL)                                                                                                       \
    X(DIRECTORY_ID) /* log directory UUID; some values are reserved (KIP-858) */                                       \
    X(SOFTWARE_NAME)                                                                                                   \
    X(SOFTWARE_VERSION)                                                                                                \
    X(SASL_MECHANISM)                                                                                                  \
    X(PROTOCOL_TYPE) /* group protocol type: "consumer", "connect" */                                                  \
    X(PROTOCOL_NAME) /* negotiated group protocol, such as an assignor name */                                         \
    X(REASON)        /* why a member joins or leaves a group */                                                        \
    X(FEATURE_NAME)                                                                                                    \
    X(UPDATED_FEATURE)   /* FEATURE_NAME whose level is being changed */                                               \
    X(SUBJECT_NAME)      /* name that identifies a struct and has no more specific meaning */                          \
    X(QUOTA_ENTITY_TYPE) /* "user", "client-id", "ip" */                                                               \
    X(QUOTA_ENTITY_NAME) /* null for the default entity of its type */                                                 \
    X(SUBTOPOLOGY)       /* Kafka Streams; identifies a task together with a partition */                              \
    X(REVOKED)           /* array of assignments revoked from a member */                                              \
    X(FORGOTTEN)         /* array of partitions to remove from a fetch session */                                      \
    X(ACTION)            /* array whose name is the operation on its elements, such as Deletions */                    \
    X(NULL_FOR_ALL)      /* array for which null means "all" */                                                        \
    X(BROKERS)           /* array of the cluster's brokers; never expected to be empty */                              \
    X(VALIDATE_ONLY)     /* dry run: validate the request without applying it */                                       \
    /* Numbers */                                                                                                      \
    X(ERROR_CODE)                                                                                                      \
    X(ERROR_MESSAGE)                                                                                                   \
    X(API_KEY)                                                                                                         \
    X(API_VERSION)                                                                                                     \
    X(OFFSET)                                                                                                          \
    X(POSITION)        /* OFFSET at which a partition is read, written or committed */                                 \
    X(EPOCH)           /* leader, controller, group, session or other epoch */                                         \
    X(MEMBER_EPOCH)    /* negative when the member leaves its group (KIP-848) */                                       \
    X(PARTITION_COUNT) /* requested number of partitions */                                                            \
    X(REPLICATION_FACTOR)                                                                                              \
    X(FEATURE_LEVEL)                                                                                                   \
    X(QUOTA_VALUE)                                                                                                     \
    X(QUOTA_REMOVAL) /* flag that removes the preceding quota */                                                       \
    X(GENERATION)                                                                                                      \
    X(TIMESTAMP)              /* milliseconds since the Unix epoch, shown as FT_ABSOLUTE_TIME */                       \
    X(TIMESTAMP_MS)           /* TIMESTAMP that is an integer in the built-in dissector; shown both ways */            \
    X(LIST_OFFSETS_TIMESTAMP) /* TIMESTAMP_MS with special negative values */                                          \
    X(DURATION_MS)                                                                                                     \
    X(SESSION_LIFETIME) /* DURATION_MS within which the client must reauthenticate (KIP-368) */                        \
    X(THROTTLE_TIME)    /* DURATION_MS for which the client is throttled (KIP-219) */                                  \
    X(SIZE_BYTES)                                                                                                      \
    X(AUTHORIZED_OPERATIONS) /* bitmask of ACL_OPERATION values; INT32_MIN if not requested */                         \
    /* Enumerations */                                                                                                 \
    X(ACKS)                                                                                                            \
    X(ISOLATION_LEVEL)                                                                                                 \
    X(RESOURCE_TYPE)                                                                                                   \
    X(CONFIG_RESOURCE_TYPE)                                                                                            \
    X(ACL_OPERATION)                                                                                                   \
    X(ACL_PERMISSION)                                                                                                  \
    X(PATTERN_TYPE)                                                                                                    \
    X(CONFIG_SOURCE)                                                                                                   \
    X(CONFIG_TYPE)                                                                                                     \
    X(CONFIG_OPERATION)                                                                                                \
    X(COORDINATOR_TYPE)                                                                                                \
    X(ELECTION_TYPE)                                                                                                   \
    X(SCRAM_MECHANISM)                                                                                                 \
    X(QUOTA_MATCH_TYPE)                                                                                                \
    X(SECURITY_PROTOCOL)                                                                                               \
    X(ENDPOINT_TYPE)                                                                                                   \
    X(LEADER_RECOVERY_STATE)                                                                                           \
    X(FEATURE_UPGRADE_TYPE)                                                                                            \
    X(ACKNOWLEDGE_TYPE)                                                                                                \
    X(SHARE_ACQUIRE_MODE)                                                                                              \
    X(DELIVERY_STATE)                                                                                                  \
    X(STREAMS_STATUS)                                                                                                  \
    X(TRANSACTION_RESULT)                                                                                              \
    X(LEADER_AND_ISR_TYPE)                                                                                             \
    X(MEMBER_TYPE)                                                                                                     \
    X(COMPRESSION_TYPE) /* telemetry payload codec */                                                                  \
    X(TOPOLOGY_NODE_TYPE)                                                                                              \
    X(TOPOLOGY_DESCRIPTION_STATUS)                                                                                     \
    X(CONTROL_RECORD_TYPE)                                                                                             \
    X(STREAMS_ERROR)     /* Kafka Streams assignor error */                                                            \
    X(CONNECT_ERROR)     /* Kafka Connect assignor error */                                                            \
    X(TRANSACTION_STATE) /* state in the transaction log */                                                            \
    X(MEMBER_STATE)      /* consumer or share group member state in the coordinator's log */                           \
    X(STREAMS_MEMBER_STATE)                                                                                            \
    X(REMOTE_SEGMENT_STATE)                                                                                            \
    X(REMOTE_PARTITION_STATE)                                                                                          \
    X(FENCING_CHANGE)                                                                                                  \
    X(SHUTDOWN_CHANGE)                                                                                                 \
    X(ZK_MIGRATION_STATE)                                                                                              \
    /* Embedded payloads */                                                                                            \
    X(RECORDS)                                                                                                         \
    X(CONSUMER_METADATA)   /* JoinGroup member subscription; format depends on the protocol type */                    \
    X(CONSUMER_ASSIGNMENT) /* SyncGroup member assignment */                                                           \
    X(CONSUMER_USER_DATA)  /* assignor-specific data; format depends on the protocol name */                           \
    X(CONNECT_ALLOCATION)  /* a worker's assignment at the time it joined (KIP-415) */                                 \
    X(TEXT_BYTES)          /* text encoded as a bytes field */                                                         \
    X(SASL_BYTES)                                                                                                      \
    X(ENVELOPE_REQUEST)                                                                                                \
    X(ENVELOPE_RESPONSE)                                                                                               \
    X(ENVELOPE_PRINCIPAL) /* by default, an int16 version followed by DefaultPrincipalData */                          \
    X(CLIENT_ADDRESS)     /* IPv4 or IPv6 address (4 or 16 bytes) */                                                   \
    /* Secrets: masked by default, and never shown in the Info column */                                               \
    X(SECRET)                                                                                                          \
    X(CONFIG_VALUE)           /* secret depending on the preceding CONFIG_NAME */                                      \
    X(DESCRIBED_CONFIG_VALUE) /* CONFIG_VALUE that is also secret if IsSensitive, two bytes later, is set */

enum kafka_meaning {
#define KAFKA_MEANING_ENUM(name) KAFKA_MEANING_##name,
    KAFKA_MEANINGS(KAFKA_MEANING_ENUM)
#undef KAFKA_MEANING_ENUM
        KAFKA_MEANING_COUNT
};

#endif
