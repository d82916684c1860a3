/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Redacts SASL tokens. Their syntax and the user's name remain, so that logins can still be followed. */
#ifndef KAFKA_ANALYZER_REDACT_SASL_H
#define KAFKA_ANALYZER_REDACT_SASL_H

#include "history/authentications.h"
#include "analyzer/redact/serials.h"

/*
 * Redacts the token at the cursor, which must point into copy->data and may be truncated. `authentication` must have
 * tracked the token.
 */
void kafka_redact_sasl(struct kafka_serials *serials, struct kafka_copy *copy, const struct kafka_cursor *token,
                       const struct kafka_authentication *authentication, bool is_request);

#endif
