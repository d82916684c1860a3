/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/tls.h"

const char *kafka_tls_alert_name(uint8_t code)
{
    static const char *const names[UINT8_MAX + 1] = {
        [10] = "TLS_UNEXPECTED_MESSAGE",
        [20] = "TLS_BAD_RECORD_MAC",
        [22] = "TLS_RECORD_OVERFLOW",
        [40] = "TLS_HANDSHAKE_FAILURE",
        [42] = "TLS_BAD_CERTIFICATE",
        [43] = "TLS_UNSUPPORTED_CERTIFICATE",
        [44] = "TLS_CERTIFICATE_REVOKED",
        [45] = "TLS_CERTIFICATE_EXPIRED",
        [46] = "TLS_CERTIFICATE_UNKNOWN",
        [47] = "TLS_ILLEGAL_PARAMETER",
        [48] = "TLS_UNKNOWN_CA",
        [49] = "TLS_ACCESS_DENIED",
        [50] = "TLS_DECODE_ERROR",
        [51] = "TLS_DECRYPT_ERROR",
        [70] = "TLS_PROTOCOL_VERSION",
        [71] = "TLS_INSUFFICIENT_SECURITY",
        [80] = "TLS_INTERNAL_ERROR",
        [86] = "TLS_INAPPROPRIATE_FALLBACK",
        [109] = "TLS_MISSING_EXTENSION",
        [110] = "TLS_UNSUPPORTED_EXTENSION",
        [112] = "TLS_UNRECOGNIZED_NAME",
        [113] = "TLS_BAD_CERTIFICATE_STATUS_RESPONSE",
        [115] = "TLS_UNKNOWN_PSK_IDENTITY",
        [116] = "TLS_CERTIFICATE_REQUIRED",
        [120] = "TLS_NO_APPLICATION_PROTOCOL",
    };

    return names[code];
}
