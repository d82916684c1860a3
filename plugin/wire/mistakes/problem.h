/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes what the walker found wrong with a body, for the tree and the findings alike. */
#ifndef KAFKA_WIRE_MISTAKES_PROBLEM_H
#define KAFKA_WIRE_MISTAKES_PROBLEM_H

#include "wire/body.h"
#include "wire/mistakes/mistake.h"

/*
 * Describes a problem in a body of the given version. For KAFKA_PROBLEM_TRUNCATED, it only names the field. With
 * `may_be_secret`, a large length or count is masked.
 */
struct kafka_clause kafka_describe_problem(const struct kafka_problem *problem, int16_t version, bool may_be_secret);

/* Describes a tag whose `misplaced` is set, in a body of the given version. */
struct kafka_clause kafka_describe_misplaced_tag(const struct kafka_tag *tag, int16_t version);

enum kafka_defect_kind {
    KAFKA_DEFECT_NONE,
    KAFKA_DEFECT_TRAILING_BYTES,
    KAFKA_DEFECT_VALUE,  /* a null or a tag that the version does not allow, in a body that is otherwise readable */
    KAFKA_DEFECT_LAYOUT, /* anything else; it may be only the symptom of an earlier mistake */
};

/* What makes a body invalid. Kafka's own parser accepts any boolean, presence byte and order of tags, so this does too.
 */
struct kafka_defect {
    enum kafka_defect_kind kind;
    struct kafka_clause description;
    unsigned problem_count;       /* of all kinds */
    struct kafka_problem problem; /* the first; zeroed if there is none, or only a misplaced tag */
};

/* Walks a body to find its defect. */
struct kafka_defect kafka_find_defect(const struct kafka_body *body);

#endif
