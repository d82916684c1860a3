/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * poison-pill: a key or value does not fit its schema, or lacks the framing of its topic. Resolving the records also
 * collects the baseline (payload/baseline.h) by which later passes classify them. Up to LEADING_RECORDS unframed
 * records at the start of a topic are saved, and classified once framed ones follow. Unknown schema IDs are exempt. So
 * is missing framing if the client mixes formats (MIN_MIXED_SHARE), or if the final baseline does not expect framing.
 * Each partition gets at most one finding.
 */
#include "analyzer/findings/detector.h"
#include "payload/baseline.h"
#include "payload/resolve.h"

/* After this many keys or values with neither a schema ID nor a rule, only those that look framed are resolved. */
#define SAMPLE_SIZE 256

/* Up to this many unframed records are reclassified when framed ones follow. More are the topic's earlier format. */
#define LEADING_RECORDS 32

/* A sender mixes formats on purpose if each makes up more than this fraction (1/n) of its records. */
#define MIN_MIXED_SHARE 6
#define MIN_MIXED_COUNT 4

/* Counts of one client's keys or values in a topic, with and without a schema ID, since the first that had none. */
struct mix {
    uint64_t framed;
    uint64_t unframed;
};

struct sample {
    wmem_array_t *leading; /* struct suspect, or NULL */
    unsigned unstored;     /* suspects that did not fit in `leading` */
    uint64_t resolved[KAFKA_PART_VALUE + 1];
    uint64_t unframed[KAFKA_PART_VALUE + 1];
    bool has_format[KAFKA_PART_VALUE + 1];
};

/* The poison pills of a partition that were either produced or read. */
struct pills {
    /* These members describe the first poison pill. */
    struct kafka_occurrence record;
    int64_t offset; /* if produced, relative to the acknowledged one */
    enum kafka_payload_part part;
    enum kafka_payload_problem problem;
    const struct kafka_payload_schema *schema; /* or NULL */
    const void *format;                        /* identifies the schema, or else the topic's keys or values */
    bool is_unconfirmed;                       /* as in struct kafka_payload */
    const struct kafka_payload_baseline *baseline;
    enum kafka_payload_shape shape;
    /* The number of distinct poison pills. */
    int64_t count;
};

/* A key or value that is a poison pill, or may turn out to be one. */
struct suspect {
    struct pills pill;
    int64_t identity; /* negative if produced, otherwise the offset */
};

struct partition {
    struct pills produced;
    struct pills read;
    struct pills mismatch; /* the first one that does not fit; `problem` is KAFKA_PAYLOAD_OK if there is none */
    struct kafka_evidence evidence;
};

struct state {
    struct kafka_backlog *backlog; /* struct suspect, for confirmed poison pills */
    struct kafka_lru *samples;
    struct kafka_lru *partitions;
    struct kafka_lru *counted; /* set of offsets, because clients fetch a poison pill again */
    struct kafka_lru *fitting; /* set of each pills.format that some record fits */
    struct kafka_lru *mixes;   /* by topic, client and part */
    struct sample *sample;     /* of the current entry */
    struct kafka_account account;
    unsigned leading_count;
};

static void count_pill(void *context, const void *input)
{
    const struct state *state = context;
    const struct suspect *suspect = input;
    struct kafka_key key = {.partition = suspect->pill.record.partition};
    struct partition *partition = kafka_lru_get(state->partitions, &key);
    struct pills *pills = suspect->identity < 0 ? &partition->produced : &partition->read;

    if (pills->count == 0) {
        *pills = suspect->pill;
    }
    key.number = suspect->identity;
    if (kafka_lru_add(state->counted, &key)) {
        pills->count++;
    }
    if (suspect->pill.problem == KAFKA_PAYLOAD_MISMATCH && partition->mismatch.problem == KAFKA_PAYLOAD_OK) {
        partition->mismatch = suspect->pill;
    }
    kafka_evidence_add(&partition->evidence, &suspect->pill.record.at);
}

static void *create(struct kafka_history *history)
{
    struct state *state = wmem_new0(history->scope, struct state);

    state->backlog = kafka_backlog_new(history, sizeof(struct suspect), count_pill, state);
    state->samples = kafka_lru_new_window(history, sizeof(struct sample), KAFKA_LRU_LIMIT);
    state->partitions = kafka_lru_new(history, sizeof(struct partition), KAFKA_LRU_LIMIT);
    state->counted = kafka_lru_new(history, 0, KAFKA_LRU_LIMIT);
    state->fitting = kafka_lru_new(history, 0, KAFKA_LRU_LIMIT);
    state->mixes = kafka_lru_new_window(history, sizeof(struct mix), KAFKA_LRU_LIMIT);
    return state;
}

static void on_set(void *context, const struct kafka_decoded *message, const struct kafka_record_set *set)
{
    struct state *state = context;

    if (state->account.frame != message->info.at.frame) {
        state->account = (struct kafka_account){.frame = message->info.at.frame};
    }
    state->account.captured += kafka_captured_remaining(&set->records);
}

static bool on_entry(void *context, const struct kafka_decoded *message, const struct kafka_entries *entries)
{
    struct state *state = context;

    state->sample = kafka_lru_get(state->samples, &(struct kafka_key){.topic = entries->set->partition->topic});
    return !message->history->is_redacted;
}

/* Returns whether the key or value was resolved, and if so sets the suspect's problem, baseline and shape. */
static bool examine(struct state *state, const struct kafka_decoded *message, const struct kafka_record_set *set,
                    const struct kafka_data_record *record, struct suspect *suspect)
{
    enum kafka_payload_part part = suspect->pill.part;
    const struct kafka_span *span = part == KAFKA_PART_KEY ? &record->key : &record->value;
    struct kafka_payload payload;

    if (span->is_null) {
        return false;
    }
    const struct kafka_payload_input input = {
        .history = message->history,
        .scope = message->pool,
        .account = &state->account,
        .topic = set->ref.topic,
        .part = part,
        .bytes = part == KAFKA_PART_KEY ? record->data + span->offset : record->value_bytes,
        .size = span->length,
        .record = record->v2,
        .data = record->data,
    };
    if (state->sample->resolved[part] >= SAMPLE_SIZE && !state->sample->has_format[part] &&
        kafka_payload_find_framing(&input).kind == KAFKA_FRAMING_NONE) {
        return false;
    }
    kafka_payload_resolve(&input, &payload);
    bool has_format = payload.is_from_rule || payload.framing.kind != KAFKA_FRAMING_NONE;
    state->sample->resolved[part]++;
    state->sample->has_format[part] |= has_format;
    /* Do not count plain JSON as unchecked, because it has no schema to violate. */
    if (has_format || payload.format != KAFKA_PAYLOAD_JSON) {
        kafka_payload_count_unchecked(&input, &payload, &message->history->findings_unchecked);
    }
    /* Ignore an unknown schema ID, because the schema may be in the registry. */
    if (kafka_payload_is_poison(payload.problem) && payload.problem != KAFKA_PAYLOAD_UNKNOWN_ID) {
        suspect->pill.problem = payload.problem;
    }
    suspect->pill.schema = payload.schema;
    suspect->pill.is_unconfirmed = payload.is_unconfirmed;
    suspect->pill.format = payload.schema != NULL ? (const void *)payload.schema : &state->sample->has_format[part];
    if (has_format && payload.is_decodable) {
        (void)kafka_lru_get(state->fitting, &(struct kafka_key){.object = suspect->pill.format});
    }
    suspect->pill.baseline = payload.baseline;
    suspect->pill.shape = payload.shape;
    return true;
}

static void classify_leading(struct state *state)
{
    for (unsigned i = 0; i < kafka_list_count(state->sample->leading); i++) {
        struct suspect *suspect = wmem_array_index(state->sample->leading, i);
        if (suspect->pill.problem == KAFKA_PAYLOAD_OK &&
            kafka_baseline_classify(suspect->pill.baseline, suspect->pill.shape) == KAFKA_PAYLOAD_UNFRAMED) {
            suspect->pill.problem = KAFKA_PAYLOAD_UNFRAMED;
            kafka_backlog_add(state->backlog, suspect);
        }
    }
}

/*
 * Checks a record's key or value, and queues it if it is a poison pill. "Framed" means that it has a schema ID. The
 * first unframed ones seen are saved in `leading`, because only later framed ones show that they are wrong.
 */
static void check_part(struct state *state, const struct kafka_decoded *message, const struct kafka_entries *entries,
                       const struct kafka_data_record *record, enum kafka_payload_part part)
{
    const struct kafka_record_set *set = entries->set;
    struct sample *sample = state->sample;
    struct suspect suspect = {.pill.part = part};
    bool is_produced = set->origin == KAFKA_SET_PRODUCE;

    if (!examine(state, message, set, record, &suspect)) {
        return;
    }
    bool is_framed = suspect.pill.shape >= KAFKA_SHAPE_UNKNOWN_ID;
    if (!is_framed) {
        sample->unframed[part]++;
    }
    if (sample->unframed[part] > 0 && sample->has_format[part]) {
        struct mix *mix = kafka_lru_get(
            state->mixes,
            &(struct kafka_key){.topic = set->partition->topic, .client = message->sender->client, .category = part});
        if (!is_framed) {
            mix->unframed++;
        } else if (mix->unframed > 0) {
            mix->framed++;
        }
    }
    bool is_early = sample->unframed[part] <= LEADING_RECORDS && sample->resolved[part] <= SAMPLE_SIZE;
    if (is_framed && is_early) {
        classify_leading(state);
        message->history->findings_dropped += sample->unstored;
        sample->unstored = 0;
    }
    bool is_pill = suspect.pill.problem != KAFKA_PAYLOAD_OK;
    bool is_leading = !is_framed && is_early;
    if (is_leading && !is_pill && state->leading_count == KAFKA_LRU_LIMIT) {
        sample->unstored++;
        return;
    }
    if ((!is_pill && !is_leading) ||
        (!is_produced && !kafka_status_is_normal(kafka_record_status(set, record->offset).status))) {
        return;
    }
    suspect.pill.record = kafka_occurrence_in(message, set->partition);
    suspect.pill.offset = is_produced ? record->index : record->offset;
    /* Identify a produced record by its index and its batch's checksum, so that a retry counts once. */
    uint32_t batch = record->v2 != NULL ? entries->entry.batch.crc : entries->entry.legacy_record.crc;
    /* The complement makes that identity negative, which distinguishes it from the offset of a record that was read. */
    suspect.identity = is_produced ? ~((record->index & INT32_MAX) << 32 | batch) : record->offset & INT64_MAX;
    if (is_pill) {
        kafka_backlog_add(state->backlog, &suspect);
        return;
    }
    if (sample->leading == NULL) {
        sample->leading = wmem_array_new(message->history->scope, sizeof suspect);
    }
    wmem_array_append_one(sample->leading, suspect);
    state->leading_count++;
}

static void on_record(void *state, const struct kafka_decoded *message, const struct kafka_entries *entries,
                      const struct kafka_data_record *record)
{
    check_part(state, message, entries, record, KAFKA_PART_KEY);
    check_part(state, message, entries, record, KAFKA_PART_VALUE);
}

/* Points out that the schema or rule may be the wrong one, if it is unconfirmed or no record fits it. */
static void check_schema(const struct state *state, const struct kafka_finding_report *report,
                         const struct pills *mismatch, struct kafka_finding *finding)
{
    const struct kafka_payload_schema *schema = mismatch->schema;

    if (mismatch->is_unconfirmed) {
        kafka_finding_observe(report, finding, "%s", kafka_capitalize(report, KAFKA_UNCONFIRMED_SCHEMA));
        finding->advice = KAFKA_ADVICE_POISON_PILL_SCHEMA;
    } else if ((schema == NULL || schema->source.frame == 0) &&
               kafka_lru_find(state->fitting, &(struct kafka_key){.object = mismatch->format}) == NULL) {
        kafka_finding_observe(report, finding, "No record fits %s%s",
                              schema != NULL ? "the schema from " : "that format",
                              schema != NULL ? schema->source.name : "");
        finding->advice = KAFKA_ADVICE_POISON_PILL_SCHEMA;
    }
}

static bool is_mixed(const struct state *state, const struct pills *pills)
{
    const struct mix *mix = kafka_lru_find(state->mixes, &(struct kafka_key){.topic = pills->record.wire->topic,
                                                                             .client = pills->record.client,
                                                                             .category = pills->part});

    return mix != NULL &&
           MIN(mix->framed, mix->unframed) >= MAX(MIN_MIXED_COUNT, (mix->framed + mix->unframed) / MIN_MIXED_SHARE);
}

/* Describes the first poison pill. `offset` is negative if it is unknown. */
static void describe_pill(const struct kafka_finding_report *report, struct kafka_finding *finding,
                          const struct pills *pills, int64_t offset, bool is_produced)
{
    wmem_strbuf_t *subject = wmem_strbuf_new(report->scope, pills->part == KAFKA_PART_KEY ? "key" : "value");
    const char *problem = pills->problem == KAFKA_PAYLOAD_MISMATCH ? "does not fit its schema or format"
                                                                   : "has no schema ID, unlike others in the topic";

    if (offset >= 0) {
        wmem_strbuf_append_printf(subject, " at offset %" PRId64, offset);
    }
    if (is_produced) {
        wmem_strbuf_append_printf(subject, " from %s", kafka_describe_client(report, pills->record.client));
    }
    kafka_finding_observe(report, finding, "The %s %s", wmem_strbuf_get_str(subject), problem);
}

/*
 * Reports a partition's poison pills: the produced ones, unless more were read. The offset of a produced one is its
 * index plus the acknowledged base offset, or -1 if that is unknown.
 */
static void report_partition(const struct state *state, struct kafka_finding_report *report,
                             const struct partition *partition)
{
    const struct kafka_key *key = kafka_lru_key(partition);
    bool is_produced = partition->produced.count > 0 && partition->produced.count >= partition->read.count;
    const struct pills *pills = is_produced ? &partition->produced : &partition->read;
    int64_t offset = pills->offset;

    /* Skip unframed records if the client mixes formats, or if the final baseline does not expect framing. */
    if (partition->mismatch.problem == KAFKA_PAYLOAD_OK &&
        (is_mixed(state, pills) || kafka_baseline_classify(pills->baseline, pills->shape) != KAFKA_PAYLOAD_UNFRAMED)) {
        return;
    }
    if (is_produced) {
        int64_t base = kafka_outcome_find(report->history, pills->record.exchange, pills->record.wire).base_offset;
        offset = base >= 0 ? kafka_add64(base, offset) : -1;
    }
    struct kafka_finding *finding =
        kafka_finding_add(report, KAFKA_FINDING_POISON_PILL, key, &partition->evidence, "%s of %s %s the wrong format",
                          kafka_describe_count(report, pills->count, "record"),
                          kafka_describe_partition(report, key->partition), pills->count == 1 ? "has" : "have");
    describe_pill(report, finding, pills, offset, is_produced);
    finding->offset = MAX(offset, -1);
    finding->count = pills->count;
    finding->client_id = is_produced ? pills->record.client->id : NULL;
    if (partition->mismatch.problem == KAFKA_PAYLOAD_MISMATCH) {
        check_schema(state, report, &partition->mismatch, finding);
    }
}

static void report_pills(const void *context, struct kafka_finding_report *report)
{
    const struct state *state = context;

    for (const struct partition *partition = NULL;
         (partition = kafka_lru_next(state->partitions, partition)) != NULL;) {
        report_partition(state, report, partition);
    }
}

const struct kafka_detector kafka_poison_pill_detector = {.create = create,
                                                          .on_set = on_set,
                                                          .on_entry = on_entry,
                                                          .on_record = on_record,
                                                          .report = report_pills,
                                                          .reads_logs = true};
