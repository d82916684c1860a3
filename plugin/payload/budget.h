/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Bounds all work on payloads and schemas by the bytes captured, however far they expand.
 *
 * A unit of work is about one decoded field; see kafka_value_walk.budget. Each captured byte pays for
 * options.max_payload_work units. Whatever needs more borrows from one reserve, which is never refilled. A loan belongs
 * to its frame, so the tree, the tables and the detectors can each repeat that frame's work with the same result.
 */
#ifndef KAFKA_PAYLOAD_BUDGET_H
#define KAFKA_PAYLOAD_BUDGET_H

#include <glib.h>

#include "wire/record/batch_parser.h"

/* The reserve is worth this many captured bytes. */
#define KAFKA_RESERVE_BYTES 8192

/* Bytes that one unit decompresses, hashes or scans. */
#define KAFKA_BYTES_PER_UNIT 64

#define KAFKA_BUDGET_ERROR "too much to decode for the bytes captured (see kafka.max_payload_work)"

struct kafka_budget {
    struct kafka_options options;
    uint64_t lent;     /* units taken from the reserve */
    GHashTable *loans; /* frame number → uint64_t */
};

/* What the tree, a table or the detectors did for one frame, or the schema store in total. Starts zeroed. */
struct kafka_account {
    uint32_t frame;                /* 0 for the schema store */
    uint64_t captured;             /* bytes that pay for the work; the owner adds them before it starts */
    uint64_t spent;                /* units */
    uint64_t shortfalls;           /* how often work was skipped or stopped for lack of units */
    struct kafka_read_budget read; /* what it decompressed in the current frame */
};

/* Units of work since the process started, whether or not they were available, for tests. */
extern uint64_t kafka_units_spent;

/* Release the budget with kafka_budget_clear(). */
void kafka_budget_init(struct kafka_budget *budget, const struct kafka_options *options);
void kafka_budget_clear(struct kafka_budget *budget);

/* Call when frame numbers start over. The loans are not repaid. */
void kafka_budget_forget_frames(struct kafka_budget *budget);

/* Returns the units that the account can still spend. */
size_t kafka_budget_available(const struct kafka_budget *budget, const struct kafka_account *account);

/* Returns the budget's options, with the size of one decompression limited to what the account can pay for. */
struct kafka_options kafka_budget_options(const struct kafka_budget *budget, const struct kafka_account *account);

/* Spends units for work that has been done, as far as they are available. */
void kafka_budget_charge(struct kafka_budget *budget, struct kafka_account *account, size_t units);

/* Spends `units` and returns true. If fewer are available, spends nothing, counts a shortfall and returns false. */
bool kafka_budget_spend(struct kafka_budget *budget, struct kafka_account *account, size_t units);

#endif
