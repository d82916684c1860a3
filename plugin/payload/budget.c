/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "payload/budget.h"

#include "containers/hash.h"

/* Keeps sums of units, and their conversion to bytes, from overflowing. */
#define MAX_UNITS (SIZE_MAX / KAFKA_BYTES_PER_UNIT / 4)

uint64_t kafka_units_spent;

void kafka_budget_init(struct kafka_budget *budget, const struct kafka_options *options)
{
    *budget = (struct kafka_budget){.options = *options,
                                    .loans = g_hash_table_new_full(kafka_direct_hash, g_direct_equal, NULL, g_free)};
}

void kafka_budget_clear(struct kafka_budget *budget)
{
    g_hash_table_destroy(budget->loans);
}

static gboolean is_frame(void *frame, void *loan G_GNUC_UNUSED, void *context G_GNUC_UNUSED)
{
    return GPOINTER_TO_UINT(frame) != 0;
}

void kafka_budget_forget_frames(struct kafka_budget *budget)
{
    g_hash_table_foreach_remove(budget->loans, is_frame, NULL);
}

static uint64_t worth(const struct kafka_budget *budget, uint64_t bytes)
{
    guint64 units;

    return g_uint64_checked_mul(&units, bytes, budget->options.max_payload_work) ? MIN(units, MAX_UNITS) : MAX_UNITS;
}

static uint64_t *find_loan(const struct kafka_budget *budget, const struct kafka_account *account)
{
    return budget->lent > 0 ? g_hash_table_lookup(budget->loans, GUINT_TO_POINTER(account->frame)) : NULL;
}

/* Returns the total that the account can spend without a further loan. */
static uint64_t funds(const struct kafka_budget *budget, const struct kafka_account *account)
{
    const uint64_t *loan = find_loan(budget, account);

    return worth(budget, account->captured) + (loan != NULL ? *loan : 0);
}

size_t kafka_budget_available(const struct kafka_budget *budget, const struct kafka_account *account)
{
    uint64_t total = funds(budget, account) + MAX(worth(budget, KAFKA_RESERVE_BYTES), budget->lent) - budget->lent;

    return (size_t)(MAX(total, account->spent) - account->spent);
}

struct kafka_options kafka_budget_options(const struct kafka_budget *budget, const struct kafka_account *account)
{
    struct kafka_options options = budget->options;
    size_t affordable = kafka_budget_available(budget, account) * KAFKA_BYTES_PER_UNIT;

    options.max_decompressed_batch = (uint32_t)MIN(options.max_decompressed_batch, affordable);
    return options;
}

void kafka_budget_charge(struct kafka_budget *budget, struct kafka_account *account, size_t units)
{
    uint64_t own = funds(budget, account);

    kafka_units_spent += units;
    if (account->spent + units > own) {
        size_t available = kafka_budget_available(budget, account);
        units = MIN(units, available);
    }
    account->spent += units;
    if (units > 0 && account->spent > own) {
        uint64_t *loan = find_loan(budget, account);
        if (loan == NULL) {
            loan = g_new0(uint64_t, 1);
            g_hash_table_insert(budget->loans, GUINT_TO_POINTER(account->frame), loan);
        }
        *loan += account->spent - own;
        budget->lent += account->spent - own;
    }
}

bool kafka_budget_spend(struct kafka_budget *budget, struct kafka_account *account, size_t units)
{
    if (units > kafka_budget_available(budget, account)) {
        account->shortfalls++;
        return false;
    }
    kafka_budget_charge(budget, account, units);
    return true;
}
