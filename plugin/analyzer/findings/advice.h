/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of a finding that do not depend on the capture. tools/advice.py generates them from advice.ini. */
#ifndef KAFKA_ANALYZER_FINDINGS_ADVICE_H
#define KAFKA_ANALYZER_FINDINGS_ADVICE_H

#include <stdint.h>

/* The section [broker-down] is KAFKA_ADVICE_BROKER_DOWN, and [key-split.moved] is KAFKA_ADVICE_KEY_SPLIT_MOVED. */
enum kafka_advice_id {
#include <advice_ids.h>
};

/* Each text is one or more sentences. */
struct kafka_advice {
    const char *cause;                  /* or NULL */
    const char *const *possible_causes; /* ends with NULL */
    const char *remedy;
};

extern const struct kafka_advice kafka_advice[]; /* by enum kafka_advice_id */

/* Returns the advice for a persistent error. */
enum kafka_advice_id kafka_advice_for_error(int16_t code);

#endif
