/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state, callbacks and cells of the tables that present a meter (measure/). */
#ifndef KAFKA_ANALYZER_REPORT_METERING_H
#define KAFKA_ANALYZER_REPORT_METERING_H

#include "analyzer/measure/measurements.h"
#include "analyzer/measure/meter.h"
#include "analyzer/report/table.h"

/* clang-format off */
#define KAFKA_GROUP_OPTION {"group", KAFKA_OPTION_STRING, .description = "Only the consumers of this group"}
/* clang-format on */

/* The state of such a table. */
struct kafka_metering {
    struct kafka_meter_options options;
    struct kafka_meter *meter;               /* NULL before the first message */
    const struct kafka_measurements *result; /* NULL until it is read */
    uint64_t without_group;                  /* rows that group= skipped because their group is unknown */
};

void kafka_metering_init(struct kafka_table_run *run, struct kafka_meter_options options);

void kafka_metering_on_message(struct kafka_table_run *run, const struct kafka_tapped *message);
void kafka_metering_clear(struct kafka_table_run *run);

/* Returns the numbers of a run or part; never NULL. Call after the last packet. */
const struct kafka_measurements *kafka_metering_read(const struct kafka_table_run *run);

/* Returns whether a row passes topic= and group=, and counts it if that is unknown. `group` may be NULL. */
bool kafka_metering_selects(struct kafka_table_run *run, const struct kafka_topic *topic,
                            const struct kafka_group *group);

/* Warns about those rows. */
void kafka_metering_warn(struct kafka_table_run *run);

/* These return a list that must be freed with kafka_elements_clear(). */
struct kafka_elements kafka_list_codecs(const struct kafka_totals *totals);
struct kafka_elements kafka_list_errors(const struct kafka_totals *totals);

/* These return the age of a row's records in seconds, or null. */
struct kafka_cell kafka_cell_median_age(const struct kafka_topic_row *row);
struct kafka_cell kafka_cell_maximum_age(const struct kafka_topic_row *row);

/* Returns `cell` if all requests had the same value in a setting, otherwise null. */
static inline struct kafka_cell kafka_cell_if_uniform(struct kafka_setting setting, struct kafka_cell cell)
{
    return kafka_cell_if(setting.is_known && setting.lowest == setting.highest, cell);
}

#endif
