/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds the client's identity (client, group, member and transactional ID, user) to messages that do not contain it. */
#ifndef KAFKA_VIEW_ANALYSIS_IDENTITY_H
#define KAFKA_VIEW_ANALYSIS_IDENTITY_H

#include "model/identity.h"
#include "view/show.h"

/* Looks up the field IDs. Call once, during handoff. */
void kafka_identity_handoff(void);

/* Records that the message itself contains this part of the identity, so that it is not added twice. */
static inline void kafka_identity_mark_shown(struct kafka_show *show, enum kafka_identity_kind kind)
{
    show->identity_in_message |= 1U << kind;
}

/* Calls kafka_identity_mark_shown() if `value`, a group, member or transactional ID, matches the client's identity. */
void kafka_identity_on_value(const struct kafka_value *value);

/*
 * Adds the parts of the identity not yet shown as generated items. They are inserted after `last`, the last item before
 * the body, or appended if it is NULL.
 */
void kafka_identity_show(struct kafka_show *show, proto_item *last);

#endif
