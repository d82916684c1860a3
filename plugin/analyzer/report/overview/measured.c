/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/overview/measured.h"

#include "analyzer/findings/findings.h"
#include "analyzer/findings/lru.h"
#include "analyzer/findings/timeline/timeline.h"
#include "model/partitions.h"
#include "analyzer/report/coverage.h"
#include "analyzer/report/names.h"
#include "analyzer/report/output/cell.h"
#include "analyzer/report/overview/paths.h"
#include "wire/text/escape.h"

#define LINE_WIDTH  100
#define LABEL_WIDTH 13

/* A member's pause in fetching is mentioned from this length on, beyond its maximum wait. */
#define MIN_PAUSE (5000 * KAFKA_MILLISECOND)

/* A smaller lag, in offsets, is not mentioned. */
#define MIN_LAG 10

/* Healthy clients look up a topic once or twice before they use it. */
#define MIN_LOOKUPS 3

/* A healthy client receives a few routine errors when it starts. A finding about them needs this many. */
#define MIN_ROUTINE_ERRORS 5

/* A producer with records for a leader connects to it, or asks for Metadata again, well within this time. */
#define CONTACT_TIME (10000 * KAFKA_MILLISECOND)

/* Limits the partitions whose leaders are checked, over all producers. */
#define MAX_LEADER_CHECKS 1000000

/* A second path is mentioned for its round trip if that may be longer by this much. */
#define MIN_EXCESS_TIME (10 * KAFKA_MILLISECOND)

/* Fewer turns may all be from the start of a connection, so the totals are shown instead. */
#define MIN_TURNS 10

/* A sum, and the subject with the largest term. */
struct standout {
    int64_t total;
    int64_t largest;
    const char *name; /* NULL until a term is positive */
};

struct context {
    const struct kafka_finding_report *report;
    const struct kafka_measurements *measured;
    struct kafka_links links;
    wmem_array_t *paths;              /* struct kafka_tcp_path * */
    int64_t encrypted;                /* connections with TLS data that was not decrypted */
    int64_t length;                   /* of the capture, in nanoseconds */
    struct kafka_lru *hosts;          /* client ID → the number of its addresses */
    struct kafka_lru *names;          /* client → its name in the lines */
    bool has_gap;                     /* some messages could not be measured */
    struct kafka_measured_line *line; /* receives the values */
};

static void add(struct standout *standout, int64_t term, const char *name)
{
    standout->total = kafka_add64(standout->total, MAX(term, 0));
    if (term > standout->largest) {
        standout->largest = term;
        standout->name = name;
    }
}

/* Adds a term to a subject's sum in `sums`, and keeps the subject with the largest sum. Names are compared by address.
 */
static void add_to(struct standout *standout, struct kafka_lru *sums, int64_t term, const char *name)
{
    if (term > 0) {
        int64_t *sum = kafka_lru_get(sums, &(struct kafka_key){.name = name, .object = standout});
        int64_t total = kafka_add64(standout->total, term);
        *sum = kafka_add64(*sum, term);
        add(standout, *sum, name);
        standout->total = total;
    }
}

static struct kafka_lru *new_sums(const struct context *context)
{
    return kafka_lru_new_totals(context->report->scope, sizeof(int64_t));
}

/* Returns the client ID, with the address if other hosts use the same ID. The result is the same for each call. */
static const char *name_of(const struct context *context, const struct kafka_client *client)
{
    const int64_t *hosts = kafka_lru_find(context->hosts, &(struct kafka_key){.name = client->id});
    const char **name = kafka_lru_get(context->names, &(struct kafka_key){.client = client});

    if (*name != NULL) {
        return *name;
    }
    bool is_id_shared = hosts != NULL && *hosts > 1;
    if (client->id == NULL && client->address != NULL) {
        *name = client->address;
    } else if (client->id == NULL || is_id_shared) {
        *name = kafka_describe_client(context->report, client);
    } else {
        *name = client->id;
    }
    return *name;
}

static const char *group_or_client(const struct context *context, const struct kafka_topic_row *row)
{
    return row->group != NULL ? row->group->id : name_of(context, row->key.client);
}

static const char *duration(const struct context *context, int64_t nanoseconds)
{
    return wmem_strdup_printf(context->report->scope, "%s%s", nanoseconds < 0 ? "-" : "",
                              kafka_describe_duration(context->report, ABS(nanoseconds)));
}

static void put(const struct context *context, struct kafka_measured_value value)
{
    const void *copy = wmem_memdup(context->report->scope, &value, sizeof value);

    kafka_list_add(&context->line->values, context->report->scope, (const void *)&copy, sizeof copy);
}

static void put_count(const struct context *context, const char *name, int64_t count)
{
    put(context, (struct kafka_measured_value){name, .value = kafka_cell_integer(count)});
}

static void put_sum(const struct context *context, const char *name, const struct standout *sum)
{
    put(context, (struct kafka_measured_value){name, kafka_cell_integer(sum->total), sum->name,
                                               kafka_cell_integer(sum->largest)});
}

/* Adds the value of one client or group, or null if `owner` is NULL. */
static void put_own(const struct context *context, const char *name, struct kafka_cell value, const char *owner)
{
    put(context, (struct kafka_measured_value){name, kafka_cell_if(owner != NULL, value), owner, value});
}

/* Appends " (checkout)", or " (checkout: 3)" if that is only a part of the total. */
static void append_standout(wmem_strbuf_t *line, const struct standout *count)
{
    wmem_strbuf_append_printf(line, " (%s", count->name);
    if (count->largest < count->total) {
        wmem_strbuf_append_printf(line, ": %" PRId64, count->largest);
    }
    wmem_strbuf_append_c(line, ')');
}

/* Appends ", 5 failed (checkout: 3)", unless the total is 0. */
static void append_count(wmem_strbuf_t *line, const struct standout *count, const char *label)
{
    if (count->name != NULL) {
        wmem_strbuf_append_printf(line, ", %" PRId64 " %s", count->total, label);
        append_standout(line, count);
    }
}

/* Appends the highest median age of the records, and the first client that mostly uses one partition. */
static void append_records(const struct context *context, wmem_strbuf_t *line, wmem_array_t *rows)
{
    const char *oldest = NULL;
    const char *skewed = NULL;
    int64_t age = 0;
    int64_t share = 0;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, rows) {
        int64_t median = kafka_histogram_median(&row->activity.ages);
        if (row->activity.ages.count > 0 && (oldest == NULL || median > age)) {
            oldest = name_of(context, row->key.client);
            age = median;
        }
        if (skewed == NULL && kafka_is_skewed(row->top_records, row->records, row->used)) {
            skewed = name_of(context, row->key.client);
            share = kafka_top_share(row);
        }
    }
    put_own(context, "max_median_age", kafka_cell_milliseconds(age), oldest);
    put_own(context, "skew_percent", kafka_cell_integer(share), skewed);
    if (oldest != NULL) {
        age = CLAMP(age, INT64_MIN / 2 / KAFKA_MILLISECOND, INT64_MAX / 2 / KAFKA_MILLISECOND);
        wmem_strbuf_append_printf(line, "; median age up to %s (%s)", duration(context, age * KAFKA_MILLISECOND),
                                  oldest);
    }
    if (skewed != NULL) {
        wmem_strbuf_append_printf(line, "; %" PRId64 " %% in one partition (%s)", share, skewed);
    }
}

/* Ends a line about messages. If it is empty, that means `absence` only if all messages were read. */
static void end_line(const struct context *context, wmem_strbuf_t *line, const char *absence)
{
    if (wmem_strbuf_get_len(line) == 0) {
        context->line->is_unknown = context->has_gap;
        wmem_strbuf_append(line, context->has_gap ? "unknown" : absence);
    }
    context->line->is_partial |= context->has_gap;
}

static const char *address_of(const struct context *context, const struct kafka_tcp_flow *flow)
{
    const char *text = kafka_format_address(context->report->scope, &flow->sender);

    return kafka_strings_intern(context->report->history->model->strings, text, false)->text;
}

static const char *host_of(const struct context *context, const struct kafka_link *link)
{
    return link->sender != NULL ? name_of(context, link->sender) : address_of(context, link->client);
}

static void describe_connections(const struct context *context, wmem_strbuf_t *line)
{
    struct kafka_lru *sums = new_sums(context);
    struct standout failed = {0};
    struct standout closed = {0};
    int64_t seen = 0;
    int64_t opened = 0;
    int64_t one_way = 0;

    for (const struct kafka_link *link = context->links.begin; link < context->links.end; link++) {
        bool has_failed = kafka_link_has_failed(link);
        add_to(&failed, sums, has_failed, host_of(context, link));
        add_to(&closed, sums,
               !has_failed && link->closed.frame != 0 && !link->closed.by_client && link->client->last.frame != 0,
               host_of(context, link));
        seen += !kafka_link_is_stray(link);
        opened += link->client->syn.frame != 0 || link->server->syn.frame != 0;
        one_way += kafka_link_is_one_way(link);
    }
    put_count(context, "seen", seen);
    put_count(context, "new", opened);
    put_sum(context, "failed", &failed);
    put_sum(context, "closed_by_broker", &closed);
    put_count(context, "one_direction", one_way);
    context->line->is_partial = !context->report->history->tcp->has_empty_segments;
    if (seen == 0) {
        wmem_strbuf_append(line, "none seen");
        return;
    }
    wmem_strbuf_append_printf(line, "%" PRId64 " seen", seen);
    if (context->line->is_partial) {
        wmem_strbuf_append(line, "; no handshakes or closes captured");
        return;
    }
    wmem_strbuf_append_printf(line, ", %" PRId64 " new", opened);
    append_count(line, &failed, "failed");
    append_count(line, &closed, "closed by the broker's side");
    if (one_way > 0) {
        wmem_strbuf_append_printf(line, "; %" PRId64 " with packets in one direction only", one_way);
    }
}

/* Appends the client that requested a topic's Metadata most often without using it, if at least MIN_LOOKUPS times. */
static void append_lookups(const struct context *context, wmem_strbuf_t *line)
{
    wmem_array_t *lists[] = {context->measured->producers, context->measured->consumers};
    const struct kafka_topic_row *unused = NULL;

    for (size_t i = 0; i < array_length(lists); i++) {
        KAFKA_FOR_EACH (const struct kafka_topic_row, row, lists[i]) {
            int64_t count = row->is_idle && row->records == 0 ? row->activity.lookups.count : 0;
            if (count >= MIN_LOOKUPS && (unused == NULL || count > unused->activity.lookups.count)) {
                unused = row;
            }
        }
    }
    put_own(context, "unused_topic_lookups", kafka_cell_integer(unused != NULL ? unused->activity.lookups.count : 0),
            unused != NULL ? name_of(context, unused->key.client) : NULL);
    if (unused != NULL) {
        wmem_strbuf_append_printf(line, "; %s looked up %" PRId64 " times but not seen in use (%s)",
                                  kafka_describe_topic(context->report, unused->key.topic),
                                  unused->activity.lookups.count, name_of(context, unused->key.client));
    }
}

/*
 * Writes the overview line on requests: counts, errors and the longest processing time. The put functions record the
 * same numbers as named values.
 */
static void describe_requests(const struct context *context, wmem_strbuf_t *line)
{
    const struct kafka_client_row *slowest = NULL;
    int64_t max_time = 0;
    struct standout errors = {0};
    struct standout routine = {0};
    int64_t requests = 0;
    int64_t responses = 0;
    int64_t without_acks = 0;

    KAFKA_FOR_EACH (const struct kafka_client_row, row, context->measured->clients) {
        requests += row->requests;
        responses += row->responses;
        without_acks += row->without_acks;
        add(&routine, row->routine, name_of(context, row->key.client));
        add(&errors, row->errors, name_of(context, row->key.client));
        if (row->slowest > max_time) {
            max_time = row->slowest;
            slowest = row;
        }
    }
    put_count(context, "sent", requests);
    put_count(context, "answered", responses);
    put_count(context, "without_acks", without_acks);
    put_sum(context, "routine_errors", &routine);
    put_sum(context, "errors", &errors);
    put_own(context, "max_processing_time", kafka_cell_nanoseconds(max_time),
            slowest != NULL ? name_of(context, slowest->key.client) : NULL);
    int64_t round_trip = slowest != NULL ? slowest->slowest_round_trip : -1;
    put_own(context, "excluded_round_trip", kafka_cell_nanoseconds(round_trip),
            round_trip >= 0 ? name_of(context, slowest->key.client) : NULL);
    if (requests > 0) {
        wmem_strbuf_append_printf(line, "%" PRId64 " sent, %" PRId64 " answered", requests, responses);
        if (without_acks > 0) {
            wmem_strbuf_append_printf(line, ", %" PRId64 " with acks=0", without_acks);
        }
        append_count(line, &errors, errors.total == 1 ? "error" : "errors");
        if (routine.largest >= MIN_ROUTINE_ERRORS) {
            append_count(line, &routine, "retriable errors");
        }
    }
    if (slowest != NULL) {
        wmem_strbuf_append_printf(line, "; %s time up to %s (%s from %s)",
                                  slowest->slowest_includes_network ? "broker and network" : "processing",
                                  duration(context, slowest->slowest), kafka_api_text(slowest->slowest_api),
                                  name_of(context, slowest->key.client));
    }
    append_lookups(context, line);
    end_line(context, line, "none seen");
}

static void add_contact(const struct context *context, struct kafka_lru *all, const struct kafka_tcp_flow *client,
                        int32_t broker, uint32_t frame)
{
    uint32_t *last = kafka_lru_get(all, &(struct kafka_key){.address = address_of(context, client), .number = broker});

    *last = MAX(*last, frame);
}

/* Maps a host and a broker ID, or -1, to the frame of the last request. That is UINT32_MAX if it is unknown. */
static struct kafka_lru *collect_contacts(const struct context *context)
{
    struct kafka_lru *all = kafka_lru_new_totals(context->report->scope, sizeof(uint32_t));

    for (const struct kafka_link *link = context->links.begin; link < context->links.end; link++) {
        add_contact(context, all, link->client, MAX(link->broker.node.id, -1),
                    link->connection != NULL ? link->connection->last_request->request_frame : UINT32_MAX);
    }
    /* A failed attempt at an unusual port is not among the links. */
    for (const struct kafka_tcp *tcp = context->report->history->tcp->newest; tcp != NULL; tcp = tcp->previous) {
        if (tcp->client != NULL && tcp->talker == NULL && !kafka_tcp_peer(tcp->client)->has_origin) {
            const struct kafka_broker_peer peer = kafka_peer_of(kafka_tcp_peer(tcp->client));
            if (kafka_finding_broker_id(context->report, &peer) >= 0) {
                add_contact(context, all, tcp->client, -1, UINT32_MAX);
            }
        }
    }
    return all;
}

/* Returns whether a producer wrote to a topic for at least CONTACT_TIME, and kept requesting its metadata meanwhile. */
static bool keeps_looking_up(const struct kafka_activity *activity)
{
    const struct kafka_occurrences *writes = &activity->requests;
    int64_t length = kafka_time_between(&writes->first.time, &writes->last.time);

    if (length < CONTACT_TIME || activity->lookups.count < MIN_LOOKUPS + length / CONTACT_TIME) {
        return false;
    }
    return kafka_time_between(&writes->first.time, &activity->lookups.last.time) >= CONTACT_TIME / 2;
}

/* Counts the partitions whose leaders a producer did not contact, and sets `first` unless the result is 0. */
static int64_t count_uncontacted(const struct context *context, const struct kafka_lru *contacts,
                                 const struct kafka_topic_row *row, const struct kafka_partition **first)
{
    const struct kafka_occurrences *writes = &row->activity.requests;
    struct kafka_key key = {.address = row->key.client->address, .number = -1};
    const uint32_t *unidentified = kafka_lru_find(contacts, &key); /* frame of a contact with an unknown broker */
    int32_t contacted = -1;
    bool has_several = false; /* contacted leaders, so the capture was not taken at one broker */
    int64_t count = 0;

    /* Only the repeated lookups distinguish a missing leader from a capture filter. */
    if (!keeps_looking_up(&row->activity)) {
        return 0;
    }
    /* An unidentified broker may be the missing leader. Before the writes, such a contact is only bootstrapping. */
    if (unidentified != NULL && *unidentified >= writes->first.frame) {
        return 0;
    }
    for (int32_t i = 0; i < row->partitions; i++) {
        const struct kafka_partition *partition =
            kafka_partition_get(context->report->history->model->topics, row->key.topic, i);
        const struct kafka_leadership *led = kafka_partition_leadership(partition);
        if (led->leader < 0) {
            continue;
        }
        key.number = led->leader;
        if (kafka_lru_find(contacts, &key) != NULL) {
            has_several |= contacted >= 0 && contacted != led->leader;
            contacted = led->leader;
        } else if (!led->is_disputed && kafka_time_between(&led->named.time, &writes->last.time) >= CONTACT_TIME) {
            if (count == 0) {
                *first = partition;
            }
            count++;
        }
    }
    return has_several ? count : 0;
}

/* Appends the busiest producer that writes to some leaders of a topic, but never contacts another. */
static void append_uncontacted(const struct context *context, wmem_strbuf_t *line)
{
    const struct kafka_lru *contacts = collect_contacts(context);
    const struct kafka_partition *first = NULL;
    const char *name = NULL;
    int64_t checks = 0;
    int64_t count = 0;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->producers) {
        if (count == 0 && row->used > 0 && row->partitions > 0 && checks < MAX_LEADER_CHECKS) {
            checks += row->partitions;
            count = count_uncontacted(context, contacts, row, &first);
            name = count > 0 ? name_of(context, row->key.client) : NULL;
        }
    }
    put_own(context, "uncontacted_partitions", kafka_cell_integer(count), name);
    if (count > 0) {
        wmem_strbuf_append_printf(line, "; no connection seen to broker %d, leader of %s (%s)",
                                  kafka_partition_leadership(first)->leader,
                                  kafka_describe_partition(context->report, first), name);
    }
}

/*
 * Writes the overview line on produced records by outcome, naming the client with the largest share of each problem.
 * The put functions record the same numbers as named values.
 */
static void describe_writes(const struct context *context, wmem_strbuf_t *line)
{
    struct kafka_lru *sums = new_sums(context);
    const struct kafka_topic_row *failing = NULL; /* none of its records was acknowledged */
    struct standout sent = {0};
    struct standout failed = {0};
    struct standout unanswered = {0};
    struct standout without_acks = {0};
    struct standout duplicates = {0};
    int64_t acknowledged = 0;
    bool is_incomplete = false;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->producers) {
        const struct kafka_totals *totals = &row->totals;
        const char *name = name_of(context, row->key.client);
        add_to(&sent, sums, kafka_totals_all_records(totals) - totals->retried, name);
        add_to(&failed, sums, totals->records[KAFKA_STATUS_FAILED], name);
        add_to(&unanswered, sums, totals->records[KAFKA_STATUS_UNACKNOWLEDGED], name);
        add_to(&without_acks, sums, totals->without_acks, name);
        add_to(&duplicates, sums, totals->records[KAFKA_STATUS_DUPLICATE], name);
        acknowledged += totals->records[KAFKA_STATUS_ACKNOWLEDGED];
        is_incomplete |= row->activity.lacks_records;
        if (failing == NULL && row->records == 0 && totals->records[KAFKA_STATUS_FAILED] > 0) {
            failing = row;
        }
    }
    put_sum(context, "sent", &sent);
    put_count(context, "acknowledged", acknowledged);
    put_sum(context, "without_acks", &without_acks);
    put_sum(context, "already_stored", &duplicates);
    put_sum(context, "failed", &failed);
    put_sum(context, "unanswered", &unanswered);
    context->line->is_partial = is_incomplete;
    const char *bound = is_incomplete ? "at least " : "";
    if (sent.name != NULL && acknowledged == 0 && without_acks.total == 0 && duplicates.total == 0) {
        wmem_strbuf_append_printf(
            line, "%s%" PRId64 " record%s sent, %s (%s)", bound, sent.total, kafka_plural(sent.total),
            unanswered.total == 0 || !context->has_gap ? "none acknowledged" : "outcome unknown", sent.name);
    } else if (sent.name != NULL && sent.total == without_acks.total) {
        wmem_strbuf_append_printf(line, "%s%" PRId64 " record%s sent with acks=0", bound, sent.total,
                                  kafka_plural(sent.total));
    } else if (sent.name != NULL) {
        wmem_strbuf_append_printf(line, "%s%" PRId64 " record%s acknowledged", bound, acknowledged,
                                  kafka_plural(acknowledged));
        append_count(line, &without_acks, "sent with acks=0");
        append_count(line, &duplicates, "already stored");
        append_count(line, &failed, "failed");
        append_count(line, &unanswered, !context->has_gap ? "unanswered" : "with unknown outcome");
        if (failing != NULL) {
            wmem_strbuf_append_printf(line, "; none acknowledged for %s (%s)",
                                      kafka_describe_topic(context->report, failing->key.topic),
                                      name_of(context, failing->key.client));
        }
    }
    append_uncontacted(context, line);
    append_records(context, line, context->measured->producers);
    end_line(context, line, "no records seen");
}

/* The member that has gone longest without a Fetch request, although it may have partitions. */
static void append_pause(const struct context *context, wmem_strbuf_t *line)
{
    const struct kafka_tcp_connections *tcp = context->report->history->tcp;
    struct standout pause = {0};
    struct standout silent = {0};

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->consumers) {
        const struct kafka_occurrences *fetches = &row->activity.requests;
        if (row->is_member && row->assigned != 0 && row->fetches > 0) {
            int64_t length = kafka_time_between(&fetches->last.time, &tcp->last_time);
            bool is_long = length >= MIN_PAUSE + MAX(row->activity.max_wait.highest, 0) * KAFKA_MILLISECOND;
            add(&pause, is_long ? length : 0, name_of(context, row->key.client));
        }
        add(&silent, row->is_member && row->assigned != 0 && row->fetches == 0, name_of(context, row->key.client));
    }
    put_own(context, "fetch_pause", kafka_cell_nanoseconds(pause.largest), pause.name);
    if (pause.name != NULL) {
        wmem_strbuf_append_printf(line, "; no Fetch in the last %s (%s)", duration(context, pause.largest), pause.name);
    }
    if (silent.name != NULL) {
        wmem_strbuf_append_printf(line, "; no Fetch seen (%s)", silent.name);
    }
}

/* Appends the group that was not seen to read the most written partitions of a topic that it fetches. */
static void append_unread(const struct context *context, wmem_strbuf_t *line)
{
    struct kafka_subscription_row worst = {0};

    KAFKA_FOR_EACH (const struct kafka_subscription_row, row, context->measured->subscriptions) {
        if (row->key.group != NULL && row->partitions > 0 && row->written - row->read > worst.written - worst.read) {
            worst = *row;
        }
    }
    const char *name = worst.key.group != NULL ? worst.key.group->id : NULL;
    put_own(context, "read_partitions", kafka_cell_integer(worst.read), name);
    put_own(context, "written_partitions", kafka_cell_integer(worst.written), name);
    if (name != NULL) {
        wmem_strbuf_append_printf(line, "; seen to read %" PRId64 " of %" PRId64 " written partitions of %s (%s)",
                                  worst.read, worst.written, kafka_describe_topic(context->report, worst.key.topic),
                                  name);
    }
}

/* Returns the set of topics from which some consumer has received records. */
static struct kafka_lru *collect_read_topics(const struct context *context)
{
    struct kafka_lru *topics = kafka_lru_new_totals(context->report->scope, 0);

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->consumers) {
        if (kafka_totals_records(&row->totals) > 0) {
            (void)kafka_lru_add(topics, &(struct kafka_key){.topic = row->key.topic});
        }
    }
    return topics;
}

/* Appends a consumer that waits on a topic that its own lookup created, as happens if the name is misspelled. */
static void append_created(const struct context *context, wmem_strbuf_t *line)
{
    const struct kafka_lru *read = collect_read_topics(context);
    const struct kafka_topic_row *first = NULL;
    struct kafka_lru *sums = new_sums(context);
    struct standout created = {0};

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->consumers) {
        bool is_waiting = row->activity.has_created && !row->is_idle && row->records == 0;
        if (is_waiting && kafka_lru_find(read, &(struct kafka_key){.topic = row->key.topic}) == NULL) {
            add_to(&created, sums, 1, name_of(context, row->key.client));
            if (first == NULL) {
                first = row;
            }
        }
    }
    put_sum(context, "empty_created_topics", &created);
    if (first == NULL) {
        return;
    }
    wmem_strbuf_append_printf(line, "; %s created topic %s by looking it up and received nothing",
                              name_of(context, first->key.client),
                              kafka_describe_topic(context->report, first->key.topic));
    if (created.total > 1) {
        wmem_strbuf_append_printf(line, " (and %" PRId64 " similar)", created.total - 1);
    }
}

/*
 * Writes the overview line on consumers: records consumed, redelivered and skipped, and the largest committed lag. The
 * put functions record the same numbers as named values.
 */
static void describe_reads(const struct context *context, wmem_strbuf_t *line)
{
    struct kafka_lru *sums = new_sums(context);
    struct standout redelivered = {0};
    struct standout skipped = {0};
    struct standout lag = {0};
    int64_t delivered = 0;
    bool has_lag = false;
    bool may_have_skipped = false;
    bool has_consumer = false;
    bool is_incomplete = false;

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->consumers) {
        delivered += kafka_totals_records(&row->totals);
        has_consumer |= !row->is_idle;
        is_incomplete |= row->records < 0;
        add_to(&redelivered, sums, row->redelivered, group_or_client(context, row));
        add_to(&skipped, sums, row->skipped, group_or_client(context, row));
        add_to(&lag, sums, row->end_lag, group_or_client(context, row));
        may_have_skipped |= row->may_have_skipped;
        has_lag |= row->end_lag >= 0;
    }
    put_count(context, "consumed", delivered);
    put_sum(context, "redelivered", &redelivered);
    const struct kafka_cell total =
        kafka_cell_if(skipped.total > 0 || !may_have_skipped, kafka_cell_integer(skipped.total));
    put(context, (struct kafka_measured_value){"skipped", total, skipped.name, kafka_cell_integer(skipped.largest)});
    put(context,
        (struct kafka_measured_value){"max_committed_lag", kafka_cell_if(has_lag, kafka_cell_integer(lag.largest)),
                                      lag.name, kafka_cell_integer(lag.largest)});
    context->line->is_partial = is_incomplete;
    if (delivered == 0 && (is_incomplete || context->has_gap)) {
        wmem_strbuf_append(line, "deliveries unknown");
    } else {
        wmem_strbuf_append_printf(line, "%s%" PRId64 " consumed", is_incomplete ? "at least " : "", delivered);
    }
    append_count(line, &redelivered, "redelivered");
    append_count(line, &skipped, "skipped");
    append_records(context, line, context->measured->consumers);
    if (lag.largest >= MIN_LAG) {
        wmem_strbuf_append_printf(line, "; committed lag of at least %" PRId64 " (%s)", lag.largest, lag.name);
    }
    append_created(context, line);
    append_unread(context, line);
    append_pause(context, line);
    if (!has_consumer) {
        wmem_strbuf_truncate(line, 0);
    }
    end_line(context, line, "no consumer seen");
}

/* Appends the group with the highest lag whose last member in the capture has left. */
static void append_departed(const struct context *context, wmem_strbuf_t *line)
{
    struct kafka_lru *lags = new_sums(context);
    struct standout worst = {0};

    KAFKA_FOR_EACH (const struct kafka_topic_row, row, context->measured->consumers) {
        kafka_add_known(kafka_lru_get(lags, &(struct kafka_key){.group = row->group}),
                        MAX(row->end_lag >= 0 ? row->end_lag : row->fetch_lag, 0));
    }
    KAFKA_FOR_EACH (const struct kafka_group_row, row, context->measured->groups) {
        const int64_t *lag = kafka_lru_get(lags, &(struct kafka_key){.group = row->key.group});
        add(&worst, row->has_left && *lag >= MIN_LAG ? *lag : 0, row->key.group->id);
    }
    put_own(context, "lag_after_leaving", kafka_cell_integer(worst.largest), worst.name);
    if (worst.name != NULL) {
        wmem_strbuf_append_printf(line, "; last visible member left, lag of at least %" PRId64 " (%s)", worst.largest,
                                  worst.name);
    }
}

/*
 * Writes the overview line on groups: members, those without partitions or commits, and rebalances. The put functions
 * record the same numbers as named values.
 */
static void describe_groups(const struct context *context, wmem_strbuf_t *line)
{
    const struct kafka_finding_report *report = context->report;
    wmem_array_t *events =
        kafka_findings_timeline(report->history->findings, report->scope, (struct kafka_findings_request){0}).events;
    const struct kafka_group_row *silent = NULL;
    struct kafka_lru *sums = new_sums(context);
    struct standout rebalances = {0};
    struct standout idle = {0};
    int64_t members = 0;

    KAFKA_FOR_EACH (const struct kafka_timeline_event, event, events) {
        if (event->kind == KAFKA_TIMELINE_REBALANCE) {
            add_to(&rebalances, sums, 1, event->group->id);
        }
    }
    KAFKA_FOR_EACH (const struct kafka_group_row, row, context->measured->groups) {
        if (kafka_group_is_shared(row->key.group)) {
            context->line->is_partial = true;
            wmem_strbuf_append(line, "unknown, because several clusters share a group");
            return;
        }
        members += row->members;
        add(&idle, row->idle, row->key.group->id);
        if (silent == NULL && kafka_has_silent_members(row)) {
            silent = row;
        }
    }
    put_count(context, "members", members);
    put_sum(context, "without_partitions", &idle);
    put_sum(context, "rebalances", &rebalances);
    put_own(context, "committing_members", kafka_cell_integer(silent != NULL ? silent->committing : 0),
            silent != NULL ? silent->key.group->id : NULL);
    if (kafka_list_count(context->measured->groups) > 0) {
        wmem_strbuf_append_printf(line, "%" PRId64 " member%s at the end", members, kafka_plural(members));
        append_count(line, &idle, "without partitions");
        append_count(line, &rebalances, rebalances.total == 1 ? "rebalance" : "rebalances");
    }
    if (silent != NULL) {
        wmem_strbuf_append_printf(line, "; %" PRId64 " of %" PRId64 " members committed in the last %s (%s)",
                                  silent->committing, silent->members, duration(context, silent->stable),
                                  silent->key.group->id);
    }
    append_departed(context, line);
    end_line(context, line, "no members seen");
}

static const char *size(const struct context *context, int64_t bytes)
{
    const struct kafka_cell cell = kafka_cell_integer(bytes);
    GString *text = g_string_new(NULL);

    (void)kafka_cell_append_with_unit(text, &cell, KAFKA_UNIT_BYTES, false);
    const char *result = wmem_strdup(context->report->scope, text->str);
    g_string_free(text, TRUE);
    return result;
}

/* Returns "10.0.0.5 to broker 2", or the same with the broker's address. */
static const char *path_name(const struct context *context, const struct kafka_tcp_path *path)
{
    const struct kafka_broker *broker = &path->broker;

    return wmem_strdup_printf(context->report->scope, "%s to %s", address_of(context, path->first->client),
                              broker->node.id >= 0 ? kafka_name_broker(context->report, broker) : broker->target);
}

static void append_turns(const struct context *context, wmem_strbuf_t *line, const struct kafka_tcp_path *path)
{
    const struct kafka_turns *turns = &path->turns;
    int64_t wait = kafka_turns_median_wait(turns);

    wmem_strbuf_append_printf(line, "%s%s: ", wmem_strbuf_get_len(line) > 0 ? "; " : "", path_name(context, path));
    if (turns->sent.count < MIN_TURNS) {
        wmem_strbuf_append_printf(line, "%s sent, %s received", size(context, path->bytes_sent),
                                  size(context, path->bytes_received));
        return;
    }
    wmem_strbuf_append_printf(line, "%" PRId64 " turns, median %s sent, ", turns->sent.count,
                              size(context, kafka_histogram_median(&turns->sent)));
    if (wait >= 0) {
        wmem_strbuf_append_printf(line, "%s wait, ", duration(context, wait));
    }
    wmem_strbuf_append_printf(line, "%s received", size(context, kafka_histogram_median(&turns->received)));
}

/*
 * Shows the encrypted client-to-broker paths with the most turns (client data, then the reply), the most bytes and the
 * longest round trip. Empty if there are none. The paths are sorted by bytes, so the first is the largest.
 */
static void describe_encrypted(const struct context *context, wmem_strbuf_t *line)
{
    const struct kafka_tcp_path *busiest = NULL;
    const struct kafka_tcp_path *largest = NULL;
    const struct kafka_tcp_path *longest = NULL;
    struct standout turns = {0};
    int64_t others = 0;

    KAFKA_FOR_EACH (const struct kafka_tcp_path, path, context->paths) {
        if (!path->first->is_encrypted || context->encrypted == 0) {
            continue;
        }
        others++;
        if (largest == NULL) {
            largest = path;
        }
        if (path->turns.sent.count > turns.largest) {
            busiest = path;
        }
        if (longest == NULL || path->round_trip.time > longest->round_trip.time + MIN_EXCESS_TIME) {
            longest = path;
        }
        add(&turns, path->turns.sent.count, path_name(context, path));
    }
    put_count(context, "connections", context->encrypted);
    put_sum(context, "turns", &turns);
    KAFKA_FOR_EACH (const struct kafka_tcp_path, path, context->paths) {
        if (path == busiest || path == largest || path == longest) {
            append_turns(context, line, path);
            others--;
        }
    }
    if (others > 0) {
        wmem_strbuf_append_printf(line, ", and %s", kafka_describe_count(context->report, others, "more path"));
    }
}

/* Appends "base round trip 70 ms (10.0.0.5 to broker 1); ". No path stands out below a millisecond. */
static void append_time(const struct context *context, wmem_strbuf_t *line, const char *label,
                        const struct standout *time)
{
    wmem_strbuf_append_printf(line, "%s %s", label, duration(context, time->largest));
    if (time->largest >= KAFKA_MILLISECOND) {
        wmem_strbuf_append_printf(line, " (%s)", time->name);
    }
    wmem_strbuf_append(line, "; ");
}

/* Appends the longest round trip, and the highest upper bound if that path may be much longer. */
static void append_round_trip(const struct context *context, wmem_strbuf_t *line)
{
    struct standout longest = {.largest = -1};
    struct standout bound = {0};

    KAFKA_FOR_EACH (const struct kafka_tcp_path, path, context->paths) {
        const struct kafka_round_trip each = path->round_trip;
        add(each.quality == KAFKA_ROUND_TRIP_MEASURED ? &longest : &bound, each.time, path_name(context, path));
    }
    put_own(context, "max_rtt", kafka_cell_nanoseconds(longest.largest), longest.name);
    put_own(context, "max_rtt_at_most", kafka_cell_nanoseconds(bound.largest), bound.name);
    if (longest.name != NULL) {
        append_time(context, line, "base round trip", &longest);
    }
    if (bound.name != NULL && (longest.name == NULL || bound.largest > longest.largest + MIN_EXCESS_TIME)) {
        append_time(context, line, "base round trip at most", &bound);
    }
}

/* Appends "12 kB/s sent (10.0.0.5: 80 %)". Names a host if it is one of several, and has most of the bytes. */
static void append_throughput(const struct context *context, wmem_strbuf_t *line, const struct standout *bytes,
                              const char *direction)
{
    double seconds = (double)context->length / 1e9;

    wmem_strbuf_append_printf(
        line, "%s%s %s",
        size(context, seconds >= 1 ? (int64_t)MIN((double)bytes->total / seconds + 0.5, 1e18) : bytes->total),
        seconds >= 1 ? "/s" : "", direction);
    if (bytes->largest < bytes->total && bytes->largest > bytes->total / 2) {
        wmem_strbuf_append_printf(line, " (%s: %d %%)", bytes->name,
                                  (int)(100.0 * (double)bytes->largest / (double)bytes->total));
    }
}

static void append_traffic(const struct context *context, wmem_strbuf_t *line, int64_t segments)
{
    struct kafka_lru *sums = new_sums(context);
    struct standout sent = {0};
    struct standout received = {0};
    struct standout repeated = {0};
    bool is_incomplete = false;

    KAFKA_FOR_EACH (const struct kafka_tcp_path, path, context->paths) {
        const char *host = address_of(context, path->first->client);
        add_to(&sent, sums, path->bytes_sent, host);
        add_to(&received, sums, path->bytes_received, host);
        add(&repeated, path->retransmissions, path_name(context, path));
        is_incomplete |= path->retransmissions < 0;
    }
    put_count(context, "segments", segments);
    put_sum(context, "bytes_sent", &sent);
    put_sum(context, "bytes_received", &received);
    put(context, (struct kafka_measured_value){"retransmissions",
                                               kafka_cell_if(!is_incomplete, kafka_cell_integer(repeated.total)),
                                               repeated.name, kafka_cell_integer(repeated.largest)});
    if (segments == 0) {
        wmem_strbuf_append(line, "no data seen");
        return;
    }
    append_throughput(context, line, &sent, "sent");
    wmem_strbuf_append(line, ", ");
    append_throughput(context, line, &received, "received");
    if (repeated.total > 0) {
        wmem_strbuf_append_printf(line, "; %s%s in %s", is_incomplete ? "at least " : "",
                                  kafka_describe_count(context->report, repeated.total, "retransmission"),
                                  kafka_describe_count(context->report, segments, "segment"));
        append_standout(line, &repeated);
    } else {
        wmem_strbuf_append(line, is_incomplete ? "; retransmissions not counted" : "; 0 retransmissions");
    }
}

static void describe_path(const struct context *context, wmem_strbuf_t *line)
{
    static const struct {
        const char *label;
        const char *count_name;
        const char *longest_name;
    } kinds[KAFKA_TCP_DELAY_KINDS] = {
        [KAFKA_TCP_DELAY_LOSS] = {"retransmission delay", "retransmission_delays", "max_retransmission_delay"},
        [KAFKA_TCP_DELAY_LATE_ACK] = {"late ACK", "late_acks", "max_late_ack"},
        [KAFKA_TCP_DELAY_ZERO_WINDOW] = {"zero window", "zero_windows", "max_zero_window"},
    };
    bool has_acks = context->report->history->tcp->has_empty_segments;
    struct standout longest[KAFKA_TCP_DELAY_KINDS] = {0};
    int64_t counts[KAFKA_TCP_DELAY_KINDS] = {0};
    struct standout stuck = {0};
    int64_t segments = 0;

    for (const struct kafka_link *link = context->links.begin; link < context->links.end; link++) {
        for (const struct kafka_tcp_flow *flow = link->tcp->flows; flow < link->tcp->flows + 2; flow++) {
            segments += flow->segments;
            add(&stuck, has_acks ? kafka_flow_stuck_time(flow) : 0, host_of(context, link));
            for (enum kafka_tcp_delay_kind kind = 0; has_acks && kind < KAFKA_TCP_DELAY_KINDS; kind++) {
                const struct kafka_tcp_delays delays = kafka_flow_delays(flow, kind);
                counts[kind] += delays.count;
                bool is_brokers = kind == KAFKA_TCP_DELAY_ZERO_WINDOW && flow == link->client && delays.count > 0;
                add(&longest[kind], delays.longest,
                    is_brokers ? kafka_name_broker(context->report, &link->broker) : host_of(context, link));
            }
        }
    }
    append_round_trip(context, line);
    append_traffic(context, line, segments);
    context->line->is_partial = !has_acks;
    if (segments > 0 && !has_acks) {
        wmem_strbuf_append(line, "; delays unknown without the ACKs");
    }
    for (enum kafka_tcp_delay_kind kind = 0; kind < KAFKA_TCP_DELAY_KINDS; kind++) {
        put_count(context, kinds[kind].count_name, counts[kind]);
        put_own(context, kinds[kind].longest_name, kafka_cell_nanoseconds(longest[kind].largest), longest[kind].name);
        if (longest[kind].name != NULL) {
            wmem_strbuf_append_printf(line, "; %" PRId64 " %s%s, up to %s (%s)", counts[kind], kinds[kind].label,
                                      kafka_plural(counts[kind]), duration(context, longest[kind].largest),
                                      longest[kind].name);
        }
    }
    put_own(context, "max_undelivered_time", kafka_cell_nanoseconds(stuck.largest), stuck.name);
    if (stuck.name != NULL) {
        wmem_strbuf_append_printf(line, "; data not delivered for %s (%s)", duration(context, stuck.largest),
                                  stuck.name);
    }
}

/*
 * Returns what keeps messages from being measured, or NULL. It names encrypted connections only if no request was read.
 * Otherwise the line "encrypted" is enough.
 */
static const char *describe_gap(const struct context *context)
{
    const struct kafka_coverage coverage = kafka_coverage_counts(KAFKA_SINCE_RESET);
    uint64_t unread =
        kafka_coverage_total(&coverage, KAFKA_GAP_UNREAD_MESSAGES) + coverage.omitted[KAFKA_OMITTED_EARLY].count;
    wmem_strbuf_t *text = wmem_strbuf_new(context->report->scope, "");
    int64_t expected = 0;
    int64_t responses = 0;

    KAFKA_FOR_EACH (const struct kafka_client_row, row, context->measured->clients) {
        expected += row->requests - row->without_acks;
        responses += row->responses;
    }
    if (context->encrypted > 0 && kafka_list_count(context->measured->clients) == 0) {
        wmem_strbuf_append_printf(text, ", %" PRId64 " connection%s encrypted", context->encrypted,
                                  kafka_plural(context->encrypted));
    }
    if (coverage.truncated > 0) {
        wmem_strbuf_append_printf(text, ", %" PRIu64 " message%s truncated", coverage.truncated,
                                  kafka_plural((int64_t)coverage.truncated));
    }
    if (unread > 0) {
        wmem_strbuf_append_printf(text, ", %s%" PRIu64 " message%s not read", kafka_unread_qualifier(&coverage), unread,
                                  kafka_plural((int64_t)unread));
    }
    const char *verb = kafka_has_missing_bytes(&coverage) ? "captured" : "read";
    if (expected > 0 && responses == 0) {
        wmem_strbuf_append_printf(text, ", no responses %s", verb);
    } else if (kafka_list_count(context->measured->clients) == 0 && context->measured->unmatched > 0) {
        wmem_strbuf_append_printf(text, ", no requests %s", verb);
    } else if (kafka_list_count(context->measured->clients) == 0 && wmem_strbuf_get_len(text) == 0) {
        wmem_strbuf_append(text, ", no messages read");
    }
    return wmem_strbuf_get_len(text) > 0 ? wmem_strbuf_get_str(text) + strlen(", ") : NULL;
}

/* Leaves the line empty unless the capture is redacted. */
static void describe_contents(const struct context *context, wmem_strbuf_t *line)
{
    int64_t count = (int64_t)context->report->uncompared_records;

    if (!context->report->history->is_redacted) {
        return;
    }
    put_count(context, "uncompared_records", count);
    wmem_strbuf_append(line, "redacted, so poison-pill could not run");
    if (count > 0) {
        wmem_strbuf_append_printf(line, "; %" PRId64 " record%s not compared for duplicates, loops or keys", count,
                                  kafka_plural(count));
    }
}

static void set_title(const struct context *context, bool is_filtered)
{
    context->line->section = "capture";
    context->line->text =
        wmem_strdup_printf(context->report->scope, "Measured in %s%s", duration(context, context->length),
                           is_filtered ? ", without the filter" : "");
    put(context, (struct kafka_measured_value){"duration", .value = kafka_cell_nanoseconds(context->length)});
}

/* Says "unknown" only in the first line that has no other content, and names the others there. */
static void merge_unknown(const struct context *context, wmem_array_t *lines)
{
    struct kafka_measured_line *first = NULL;
    wmem_strbuf_t *others = wmem_strbuf_new(context->report->scope, "");

    KAFKA_FOR_EACH (struct kafka_measured_line, line, lines) {
        if (line->is_unknown && first == NULL) {
            first = line;
        } else if (line->is_unknown) {
            bool has_others = wmem_strbuf_get_len(others) > 0;
            first->text = wmem_strdup_printf(context->report->scope, "unknown, as are %s%s%s",
                                             wmem_strbuf_get_str(others), has_others ? " and " : "", line->section);
            wmem_strbuf_append_printf(others, "%s%s", has_others ? ", " : "", line->section);
            line->text = NULL;
        }
    }
}

/* Names the gap once, in the first line about messages. */
static void append_gap(const struct context *context, wmem_array_t *lines, const char *gap)
{
    KAFKA_FOR_EACH (struct kafka_measured_line, line, lines) {
        if (strcmp(line->section, "requests") == 0) {
            line->text = wmem_strdup_printf(context->report->scope, "%s; %s", line->text, gap);
        }
    }
}

/* Returns whether the capture has neither a message nor a connection to a broker. */
static bool is_empty(const struct context *context)
{
    bool has_messages = kafka_list_count(context->measured->clients) > 0 || context->measured->unmatched > 0;

    return !has_messages && context->links.begin == context->links.end;
}

const struct kafka_measured *kafka_measure(const struct kafka_finding_report *report, bool is_filtered)
{
    static const struct {
        const char *label;
        void (*describe)(const struct context *context, wmem_strbuf_t *line);
    } subjects[] = {{"connections", describe_connections},
                    {"requests", describe_requests},
                    {"writes", describe_writes},
                    {"reads", describe_reads},
                    {"groups", describe_groups},
                    {"encrypted", describe_encrypted},
                    {"path", describe_path},
                    {"contents", describe_contents}};
    struct kafka_measured *result = wmem_new0(report->scope, struct kafka_measured);
    struct context context = {report,
                              report->measurements,
                              kafka_links_collect(report),
                              .hosts = kafka_lru_new_totals(report->scope, sizeof(int64_t)),
                              .names = kafka_lru_new_totals(report->scope, sizeof(const char *)),
                              .line = &result->title};

    KAFKA_FOR_EACH (const struct kafka_client_row, row, context.measured->clients) {
        ++*(int64_t *)kafka_lru_get(context.hosts, &(struct kafka_key){.name = row->key.client->id});
    }
    for (const struct kafka_link *link = context.links.begin; link < context.links.end; link++) {
        context.encrypted += link->is_encrypted && link->tcp->has_tls_data;
    }
    context.paths = kafka_tcp_paths_collect(report, context.links);
    context.length = MAX(kafka_time_between(&report->history->tcp->first_time, &report->history->tcp->last_time), 0);
    const char *gap = describe_gap(&context);
    context.has_gap = gap != NULL || context.encrypted > 0;
    set_title(&context, is_filtered);
    /* Any section may lack values if a whole connection or direction is missing. */
    const struct kafka_coverage coverage = kafka_coverage_counts(KAFKA_SINCE_RESET);
    bool lacks_connections = coverage.tunnel_count > 0 ||
                             kafka_coverage_total(&coverage, KAFKA_GAP_UNREAD_CONNECTIONS) > 0 ||
                             kafka_coverage_total(&coverage, KAFKA_GAP_ONE_WAY_CONNECTIONS) > 0;
    for (size_t i = 0; i < array_length(subjects); i++) {
        wmem_strbuf_t *text = wmem_strbuf_new(report->scope, "");
        context.line = wmem_new0(report->scope, struct kafka_measured_line);
        subjects[i].describe(&context, text);
        context.line->is_partial |= lacks_connections;
        context.line->section = subjects[i].label;
        context.line->text = wmem_strbuf_get_str(text);
        if (wmem_strbuf_get_len(text) > 0) {
            kafka_list_add(&result->sections, report->scope, (const void *)&context.line,
                           sizeof(struct kafka_measured_line *));
        }
    }
    merge_unknown(&context, result->sections);
    if (gap != NULL) {
        append_gap(&context, result->sections, gap);
    }
    bool has_nothing = is_empty(&context);
    KAFKA_FOR_EACH (struct kafka_measured_line, line, result->sections) {
        if (has_nothing) {
            line->text = NULL;
        }
        if (line->text != NULL) {
            kafka_list_add(&result->lines, report->scope, (const void *)&line, sizeof(struct kafka_measured_line *));
        }
    }
    return result;
}

/* Returns the length of the first phrase of a text, up to and including its comma or semicolon. */
static size_t phrase_length(const char *text)
{
    size_t length = 1;

    while (text[length] != '\0' && !(text[length] == ' ' && strchr(",;", text[length - 1]) != NULL)) {
        length++;
    }
    return length;
}

/* A long line continues after a comma or semicolon. Each encrypted path starts a line. */
static void write_line(struct kafka_writer *writer, const struct kafka_measured_line *line)
{
    GString *out = writer->line;
    size_t start = out->len;
    bool is_list = strcmp(line->section, "encrypted") == 0;

    g_string_append_printf(out, "  %-*s", LABEL_WIDTH, line->section);
    for (const char *text = line->text; *text != '\0';) {
        size_t length = phrase_length(text);
        if (text > line->text && (out->len - start + length > LINE_WIDTH || (is_list && text[-1] == ';'))) {
            start = out->len + 1;
            g_string_append_printf(out, "\n %*s", LABEL_WIDTH, "");
        }
        kafka_append_escaped(out, text, length, KAFKA_QUOTE_NONE);
        text += length;
    }
    kafka_writer_end_line(writer, "\n");
}

void kafka_measured_write(struct kafka_writer *writer, const struct kafka_measured *measured)
{
    g_string_append(writer->line, measured->title.text);
    kafka_writer_end_line(writer, "\n");
    KAFKA_FOR_EACH (const struct kafka_measured_line, line, measured->lines) {
        write_line(writer, line);
    }
}
