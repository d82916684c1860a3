/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "analyzer/findings/report.h"
#include "model/dns.h"
#include "wire/text/builder.h"

struct kafka_finding *kafka_finding_add(struct kafka_finding_report *report, enum kafka_finding_kind kind,
                                        const struct kafka_key *subject, const struct kafka_evidence *evidence,
                                        const char *format, ...)
{
    struct kafka_finding *finding = wmem_new(report->scope, struct kafka_finding);
    const struct kafka_key key = subject != NULL ? *subject : (struct kafka_key){0};
    va_list arguments;

    va_start(arguments, format);
    *finding = (struct kafka_finding){
        .kind = kind,
        .severity = kafka_finding_types[kind].severity,
        .advice = kafka_finding_types[kind].advice,
        .error = key.error,
        .title = wmem_strdup_vprintf(report->scope, format, arguments),
        .topic = kafka_key_topic(&key) != NULL ? kafka_describe_topic(report, kafka_key_topic(&key)) : NULL,
        .partition = key.partition != NULL ? key.partition->index : -1,
        .broker = -1,
        .group = key.group != NULL ? key.group->id : NULL,
        .client_id = key.client != NULL ? key.client->id : NULL,
        .host = key.client != NULL ? key.client->address : NULL,
        .cluster = kafka_clusters_join(key.client != NULL ? key.client->cluster : NULL,
                                       key.group != NULL ? key.group->cluster : NULL),
        .offset = -1,
        .count = -1,
        .delay = -1,
        .evidence = *evidence,
        .subject = key,
    };
    va_end(arguments);
    wmem_array_append(report->findings, (const void *)&finding, 1);
    return finding;
}

G_GNUC_PRINTF(3, 0)
static void append_sentence(wmem_allocator_t *scope, const char **text, const char *format, va_list arguments)
{
    const char *sentence = wmem_strdup_vprintf(scope, format, arguments);

    *text = wmem_strdup_printf(scope, "%s%s%s.", *text != NULL ? *text : "", *text != NULL ? " " : "", sentence);
}

void kafka_finding_observe(const struct kafka_finding_report *report, struct kafka_finding *finding, const char *format,
                           ...)
{
    va_list arguments;

    va_start(arguments, format);
    append_sentence(report->scope, &finding->observed, format, arguments);
    va_end(arguments);
}

void kafka_finding_explain(const struct kafka_finding_report *report, struct kafka_finding *finding, const char *format,
                           ...)
{
    va_list arguments;

    va_start(arguments, format);
    append_sentence(report->scope, &finding->cause, format, arguments);
    va_end(arguments);
}

void kafka_finding_quote(const struct kafka_finding_report *report, struct kafka_finding *finding, const char *message)
{
    if (message != NULL && !report->omits_contents) {
        kafka_finding_observe(report, finding, "The broker's message is \"%.*s\"",
                              (int)strlen(message) - g_str_has_suffix(message, "."), message);
    }
}

void kafka_finding_add_icmp(const struct kafka_finding_report *report, struct kafka_finding *finding,
                            const struct kafka_icmp *error)
{
    if (error != NULL) {
        kafka_finding_observe(report, finding, "%s", kafka_icmp_describe(report->scope, error));
        struct kafka_evidence evidence = {0};
        kafka_evidence_add_frame(&evidence, error->at.frame);
        kafka_evidence_merge(&evidence, &finding->evidence);
        finding->evidence = evidence;
    }
}

void kafka_finding_suggest_dns(const struct kafka_finding_report *report, struct kafka_finding *finding)
{
    if (report->history->model->dns->lookups == NULL) {
        finding->remedy = wmem_strdup_printf(
            report->scope, "%s To see the client's lookups, also capture UDP port 53, or use kafka-pcap record --dns.",
            kafka_advice[finding->advice].remedy);
    }
}

bool kafka_finding_report_has_kind(const struct kafka_finding_report *report, enum kafka_finding_kind kind)
{
    for (unsigned i = 0; i < wmem_array_get_count(report->findings); i++) {
        if (kafka_finding_at(report->findings, i)->kind == kind) {
            return true;
        }
    }
    return false;
}

int32_t kafka_finding_broker_id(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer)
{
    return kafka_broker_of(report->history->model, peer).node.id;
}

void kafka_finding_set_broker(struct kafka_finding *finding, const struct kafka_broker *broker)
{
    finding->broker = broker->node.id;
    finding->address = broker->host;
    if (broker->node.cluster != NULL) {
        finding->cluster = broker->node.cluster;
    }
}

const char *kafka_name_broker(const struct kafka_finding_report *report, const struct kafka_broker *broker)
{
    if (broker->node.id >= 0) {
        return wmem_strdup_printf(report->scope, "broker %d", broker->node.id);
    }
    if (broker->address != NULL) {
        return wmem_strdup_printf(report->scope, "broker %s", broker->address);
    }
    return "a broker";
}

const char *kafka_describe_broker(const struct kafka_finding_report *report, const struct kafka_broker_peer *peer)
{
    const struct kafka_broker broker = kafka_broker_of(report->history->model, peer);

    return kafka_name_broker(report, &broker);
}

const char *kafka_describe_client(const struct kafka_finding_report *report, const struct kafka_client *client)
{
    const char *name = client->id != NULL ? client->id : "a client";

    return client->address != NULL ? wmem_strdup_printf(report->scope, "%s at %s", name, client->address) : name;
}

const char *kafka_name_client(const struct kafka_client *client)
{
    if (client->id != NULL) {
        return client->id;
    }
    return client->address != NULL ? client->address : "a client";
}

const char *kafka_capitalize(const struct kafka_finding_report *report, const char *text)
{
    char *copy = wmem_strdup(report->scope, text);

    *copy = g_ascii_toupper(*copy);
    return copy;
}

const char *kafka_describe_count(const struct kafka_finding_report *report, int64_t count, const char *noun)
{
    return wmem_strdup_printf(report->scope, "%" PRId64 " %s%s", count, noun, kafka_plural(count));
}

const char *kafka_describe_times(const struct kafka_finding_report *report, int64_t count)
{
    switch (count) {
    case 1:
        return "once";
    case 2:
        return "twice";
    default:
        return kafka_describe_count(report, count, "time");
    }
}

const char *kafka_describe_topic(const struct kafka_finding_report *report, const struct kafka_topic *topic)
{
    const struct kafka_topic *named = kafka_topic_named(topic);

    if (named == NULL) {
        return "an unknown topic";
    }
    return named->ref.is_id ? wmem_strdup_printf(report->scope, "topic ID %s", named->text) : named->text;
}

const char *kafka_describe_partition(const struct kafka_finding_report *report, const struct kafka_partition *partition)
{
    const struct kafka_topic *named = kafka_topic_named(partition->topic);
    const char *text = kafka_describe_topic(report, named);

    if (partition->index < 0) {
        return text;
    }
    if (named == NULL || named->ref.is_id) {
        return wmem_strdup_printf(report->scope, "partition %d of %s", partition->index, text);
    }
    return wmem_strdup_printf(report->scope, "%s-%d", text, partition->index);
}

const char *kafka_describe_duration(const struct kafka_finding_report *report, int64_t duration)
{
    return kafka_format_duration(wmem_alloc(report->scope, KAFKA_DURATION_SIZE), duration / 1000);
}

const char *kafka_describe_silence(enum kafka_silence_kind silence)
{
    return silence == KAFKA_SILENT_PROCESS
               ? "The broker sent nothing on any connection, although its host or a proxy acknowledged packets"
               : "The broker sent nothing on any captured connection";
}

static bool have_different_names(const struct kafka_topic *one, const struct kafka_topic *other)
{
    return one != NULL && other != NULL && one != other && kafka_topic_named(one) != kafka_topic_named(other);
}

void kafka_sole_topic_add(struct kafka_sole_topic *sole, const struct kafka_topic *topic)
{
    if (topic != NULL) {
        const struct kafka_topic **same_form = topic->ref.is_id ? &sole->id : &sole->name;
        sole->has_several |= have_different_names(*same_form, topic);
        *same_form = topic;
    }
}

const struct kafka_topic *kafka_sole_topic_get(const struct kafka_sole_topic *sole)
{
    if (sole->has_several || have_different_names(sole->id, sole->name)) {
        return NULL;
    }
    return sole->id != NULL ? sole->id : sole->name;
}
