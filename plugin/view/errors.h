/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Expert infos for error codes: description, cause, and a severity that depends on the API. */
#ifndef KAFKA_VIEW_ERRORS_H
#define KAFKA_VIEW_ERRORS_H

#include "view/show.h"

/* Returns whether the expert infos or generated fields for error codes are wanted. */
bool kafka_wants_errors(const struct kafka_show *show);

/* Adds the expert info and generated fields for an error code other than NONE. */
kafka_annotate_cb kafka_errors_explain;

/* Registers the expert infos and fields for error codes. Call once. */
void kafka_errors_register(int proto);

#endif
