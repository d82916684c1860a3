/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "analyzer/report/tables/tables.h"

#include "model/topic_ids.h"
#include "wire/text/uuid.h"

enum { COLUMN_FRAME, COLUMN_TOPIC_ID, COLUMN_TOPIC, COLUMN_INFERRED, COLUMN_COUNT };

static const struct kafka_column columns[COLUMN_COUNT] = {
    [COLUMN_FRAME] = {"frame", KAFKA_CELL_INTEGER,
                      "Frame that revealed the name; null if it is configured or precedes a state reset",
                      .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TOPIC_ID] = {"topic_id", KAFKA_CELL_STRING, "Topic ID", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_TOPIC] = {"topic", KAFKA_CELL_STRING, "Topic name", .text = KAFKA_SHOW_ALWAYS},
    [COLUMN_INFERRED] = {"inferred", KAFKA_CELL_BOOLEAN, "The name was inferred from the traffic",
                         .text = KAFKA_SHOW_IF_NOTABLE},
};

static void on_message(struct kafka_table_run *run _U_, const struct kafka_tapped *message _U_)
{
    /* The history collects the names. */
}

static void add_row(void *id, void *run)
{
    const struct kafka_topic_name *topic = kafka_topic_ids_find(kafka_table_history()->model->topic_ids, id);
    char text[KAFKA_UUID_TEXT_SIZE];

    kafka_uuid_to_text(id, text);
    const struct kafka_cell row[COLUMN_COUNT] = {
        [COLUMN_FRAME] = kafka_cell_if(topic->frame != 0, kafka_cell_integer(topic->frame)),
        [COLUMN_TOPIC_ID] = kafka_cell_string(text),
        [COLUMN_TOPIC] = kafka_cell_string(topic->name),
        [COLUMN_INFERRED] = kafka_cell_boolean(topic->is_inferred),
    };
    kafka_run_add_row(run, row);
}

static void finish(struct kafka_table_run *run)
{
    const struct kafka_history *history = kafka_table_history();
    GSList *ids = history != NULL ? kafka_topic_ids_list(history->model->topic_ids) : NULL;

    g_slist_foreach(ids, add_row, run);
    g_slist_free(ids);
}

const struct kafka_table kafka_topic_ids_table = {
    .name = "kafka,topic_ids",
    .title = "Topic IDs",
    .columns = columns,
    .column_count = array_length(columns),
    .on_message = on_message,
    .finish = finish,
};
