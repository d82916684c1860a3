/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "compat.h"

#include "view/sasl/credentials.h"

#include <epan/strutil.h>
#include <epan/tap.h>

#include <string.h>

#include "view/packet.h"

static int tap = -1;
static unsigned hf_user;

void kafka_credentials_register(void)
{
    tap = register_tap("credentials");
    hf_user = (unsigned)proto_registrar_get_id_byname("kafka.sasl_user");
}

/* Returns whether a PDU of an authentication carries a client token, which SaslHandshake does not. */
static bool has_token(const struct kafka_pdu *pdu, bool to_broker)
{
    return to_broker && (pdu->exchange == NULL || pdu->exchange->api_key == KAFKA_API_SASL_AUTHENTICATE);
}

void kafka_credentials_queue(packet_info *pinfo, const struct kafka_pdu *pdu, bool to_broker)
{
    if (pdu->authentication == 0 || !have_tap_listener(tap) || !has_token(pdu, to_broker)) {
        return;
    }
    const struct kafka_authentication *authentication = kafka_get_authentication(kafka_connection_get(pinfo), pdu);
    if (authentication == NULL || authentication->user_frame != pinfo->num) {
        return;
    }
    const char *mechanism = authentication->mechanism != NULL ? authentication->mechanism : "SASL";
    /* Use file scope: tshark prints the strings at the end, and some versions do not copy them. */
    struct kafka_credential *credential = wmem_new(wmem_file_scope(), struct kafka_credential);
    *credential = (struct kafka_credential){
        .frame = pinfo->num,
        .user_frame = pinfo->num,
        .hf = hf_user,
        .user = format_text(wmem_file_scope(), (const void *)authentication->user.bytes, authentication->user.length),
        .protocol = "Kafka",
        .info = format_text(wmem_file_scope(), (const void *)mechanism, strlen(mechanism)),
    };
    tap_queue_packet(tap, pinfo, credential);
}
