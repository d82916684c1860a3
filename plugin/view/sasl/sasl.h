/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shows SASL authentication: tokens (bare or in SaslAuthenticate), failures and session lifetime. Unless the
 * show_passwords preference is set, passwords, proofs, signatures and unparsable tokens are masked: they appear in
 * neither the value nor the byte range of any item.
 */
#ifndef KAFKA_VIEW_SASL_SASL_H
#define KAFKA_VIEW_SASL_SASL_H

#include "wire/walk.h"
#include "view/show.h"

/* Registers fields and expert infos. Call once, after kafka_fields_register(). */
void kafka_sasl_register(int proto);

/* Looks up the GSSAPI dissector. Call once, during handoff. */
void kafka_sasl_handoff(void);

/*
 * Returns whether the PDU belongs to a GSSAPI authentication. The subdissector's fields may be wanted even if no Kafka
 * field is. `pdu` may be NULL.
 */
bool kafka_sasl_uses_subdissector(packet_info *pinfo, const struct kafka_pdu *pdu);

/* Shows the token at `value` in the PDU, which may be truncated. */
void kafka_sasl_show(struct kafka_show *show, proto_tree *tree, const struct kafka_span *value);

/*
 * These annotate a handshake's mechanism (re-authentication), an error message (authentication failure) and a session
 * lifetime (expiry time). `item` is the field's item, or NULL.
 */
void kafka_sasl_explain_mechanism(struct kafka_show *show, proto_item *item);
void kafka_sasl_explain_error(struct kafka_show *show, proto_item *item, struct kafka_span message);
void kafka_sasl_explain_lifetime(struct kafka_show *show, proto_item *item, const struct kafka_leaf *leaf);

/* Reports an error code in a SaslHandshake response as an authentication failure. `item` may be NULL. */
void kafka_sasl_explain_error_code(struct kafka_show *show, proto_item *item, int64_t code);

#endif
