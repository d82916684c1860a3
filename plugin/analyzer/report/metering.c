/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/metering.h"

#include "analyzer/report/names.h"

void kafka_metering_init(struct kafka_table_run *run, struct kafka_meter_options options)
{
    struct kafka_metering *metering = run->state;

    metering->options = options;
}

static void on_entry(void *meter, struct kafka_entries *entries)
{
    kafka_meter_add_entry(meter, entries);
}

void kafka_metering_on_message(struct kafka_table_run *run, const struct kafka_tapped *message)
{
    struct kafka_metering *metering = run->state;
    wmem_array_t *sets = kafka_scan_sets(message);

    if (metering->meter == NULL) {
        metering->meter = kafka_meter_new(run->scope, message->history, metering->options);
    }
    kafka_meter_add_message(metering->meter, message->decoded);
    for (uint32_t i = 0; i < kafka_list_count(sets); i++) {
        const struct kafka_record_set *set = wmem_array_index(sets, i);
        if (kafka_meter_add_set(metering->meter, message->decoded, set)) {
            kafka_scan_entries(&run->scan, message, set, on_entry, metering->meter);
        }
    }
}

void kafka_metering_clear(struct kafka_table_run *run)
{
    struct kafka_metering *metering = run->state;

    if (metering->meter != NULL) {
        kafka_meter_clear(metering->meter);
    }
}

const struct kafka_measurements *kafka_metering_read(const struct kafka_table_run *run)
{
    static const struct kafka_measurements none;
    struct kafka_metering *metering = run->state;

    if (metering->result == NULL) {
        metering->result = metering->meter != NULL ? kafka_meter_read(metering->meter, run->scope) : &none;
    }
    return metering->result;
}

bool kafka_metering_selects(struct kafka_table_run *run, const struct kafka_topic *topic,
                            const struct kafka_group *group)
{
    struct kafka_metering *metering = run->state;
    bool is_unknown = run->group != NULL && group == NULL;

    if ((group != NULL && !kafka_run_selects_group(run, group->id)) ||
        !kafka_topic_selection_includes_row(&run->topic, topic)) {
        return false;
    }
    metering->without_group += is_unknown;
    return !is_unknown;
}

void kafka_metering_warn(struct kafka_table_run *run)
{
    const struct kafka_metering *metering = run->state;

    KAFKA_WARN(&run->warnings, "no-group", "group= skipped {count} row{|s} of consumers whose group is unknown",
               "omit it to see them", .count = metering->without_group, .unit = "rows");
}

struct kafka_elements kafka_list_codecs(const struct kafka_totals *totals)
{
    struct kafka_elements codecs = {0};

    for (int codec = -1; (codec = g_bit_nth_lsf(totals->codecs, codec)) >= 0;) {
        kafka_elements_add(&codecs, NULL, "%s", kafka_codec_name((enum kafka_codec)codec));
    }
    return codecs;
}

struct kafka_elements kafka_list_errors(const struct kafka_totals *totals)
{
    struct kafka_elements errors = {0};

    for (uint32_t i = 0; i < kafka_list_count(totals->errors); i++) {
        const struct kafka_error_count *error = wmem_array_index(totals->errors, i);
        kafka_elements_add(&errors, NULL, "%s %" PRId64, kafka_error_text(error->code), error->count);
    }
    return errors;
}

struct kafka_cell kafka_cell_median_age(const struct kafka_topic_row *row)
{
    const struct kafka_histogram *ages = &row->activity.ages;

    return kafka_cell_if(ages->count > 0, kafka_cell_milliseconds(kafka_histogram_median(ages)));
}

struct kafka_cell kafka_cell_maximum_age(const struct kafka_topic_row *row)
{
    return kafka_cell_if(row->activity.ages.count > 0, kafka_cell_milliseconds(row->activity.ages.maximum));
}
