/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "findings/kinds.h"

#include <stddef.h>

#define TYPE(constant, name, severity, settings) {name, KAFKA_FINDING_##severity, settings},

const struct kafka_finding_type kafka_finding_types[KAFKA_FINDING_KINDS] = {KAFKA_FINDING_LIST(TYPE, KAFKA_SKIP)};
