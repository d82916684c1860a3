/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Quoting of names in the Info column. */
#ifndef KAFKA_VIEW_SUMMARY_QUOTE_H
#define KAFKA_VIEW_SUMMARY_QUOTE_H

#include "wire/text/builder.h"

/*
 * Appends a name of `length` bytes of valid UTF-8. It is quoted and escaped if it contains separators, white space or
 * unprintable characters. `is_truncated` adds an ellipsis.
 */
void kafka_text_name(struct kafka_text *line, const char *name, size_t length, bool is_truncated);

#endif
