/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "history/fetch/share.h"

#include "containers/hash.h"
#include "containers/list.h"
#include "history/exchange_state.h"
#include "model/progress.h"
#include "wire/record/batch.h"

enum acknowledge_type { RELEASE = 2, REJECT = 3 };

/* The acknowledgments for one partition, which take effect if the response accepts them. */
struct acknowledgments {
    const struct kafka_partition *partition;
    int64_t counts[REJECT + 1]; /* by type */
};

/* Returns 0 for an invalid range. */
static int64_t length_of(const struct kafka_share_range *range)
{
    bool is_valid = range->first >= 0 && range->last >= range->first && range->last < INT64_MAX;

    return is_valid ? range->last - range->first + 1 : 0;
}

static void count_range(struct acknowledgments *sum, const struct kafka_share_range *range)
{
    int64_t length = length_of(range);
    int64_t step = range->type_count == 1 ? length : 1;

    for (uint32_t i = 0; i < range->type_count && i < length; i++) {
        uint8_t type = range->types[i];
        if (type <= REJECT) {
            sum->counts[type] = kafka_add64(sum->counts[type], step);
        }
    }
}

void kafka_share_track_request(const struct kafka_decoded *request)
{
    struct kafka_history *history = request->history;

    if (request->sender->group == NULL) {
        return;
    }
    KAFKA_FOR_EACH_ITEM (item, request) {
        struct acknowledgments sum = {.partition = item->partition};
        if (item->ranges == NULL || !kafka_events_are_wanted(history->model)) {
            continue;
        }
        for (uint32_t i = 0; i < kafka_list_count(item->ranges); i++) {
            count_range(&sum, wmem_array_index(item->ranges, i));
        }
        kafka_list_add(&request->exchange->pending, history->scope, &sum, sizeof sum);
    }
}

static void apply(const struct kafka_decoded *response, const struct acknowledgments *sum)
{
    struct kafka_progress *progress =
        kafka_progress_ensure(response->history->model, response->sender->group, sum->partition);

    progress->released = kafka_add64(progress->released, sum->counts[RELEASE]);
    progress->rejected = kafka_add64(progress->rejected, sum->counts[REJECT]);
    kafka_decoded_publish(response,
                          (struct kafka_event){KAFKA_EVENT_SHARE_ACKNOWLEDGED, .partition = sum->partition,
                                               .acknowledgment = {sum->counts[RELEASE], sum->counts[REJECT]}});
}

static void track_acquired(const struct kafka_decoded *response, const struct kafka_item *item)
{
    for (uint32_t i = 0; i < kafka_list_count(item->ranges); i++) {
        const struct kafka_share_range *range = wmem_array_index(item->ranges, i);
        if (length_of(range) > 0) {
            struct kafka_progress *progress =
                kafka_progress_ensure(response->history->model, response->sender->group, item->partition);
            progress->acquired = kafka_add64(progress->acquired, length_of(range));
        }
    }
}

void kafka_share_track_response(const struct kafka_decoded *response)
{
    bool is_fetch = response->info.api_key == KAFKA_API_SHARE_FETCH;

    if (response->sender->group == NULL || !kafka_events_are_wanted(response->history->model)) {
        return;
    }
    wmem_array_t *pending = g_steal_pointer(&response->exchange->pending);
    wmem_map_t *by_partition = wmem_map_new(response->pool, kafka_direct_hash, g_direct_equal);
    for (uint32_t i = 0; i < kafka_list_count(pending); i++) {
        struct acknowledgments *sum = wmem_array_index(pending, i);
        wmem_map_insert(by_partition, sum->partition, sum);
    }
    KAFKA_FOR_EACH_ITEM (item, response) {
        const struct acknowledgments *sum = wmem_map_remove(by_partition, item->partition);
        bool is_accepted =
            is_fetch ? item->has_records && item->acknowledge_error == 0 : item->has_error && item->error == 0;
        if (sum != NULL && is_accepted && kafka_contents(response)->error == 0) {
            apply(response, sum);
        }
        if (item->has_error && item->error == 0) {
            response->sender->group->type = KAFKA_GROUP_SHARE;
        }
        track_acquired(response, item);
    }
    if (pending != NULL) {
        wmem_destroy_array(pending);
    }
}
