// SPDX-License-Identifier: GPL-2.0-or-later
package conformance;

import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;

/** Protocol rules that the definitions do not express: field values that affect the subsequent bytes. */
final class Rules {
    private static final short UNSUPPORTED_VERSION = 35;
    private static final short NONE = 0;

    private Rules() {
    }

    /** Sets acks on a Produce request. With acks=0 the broker sends no response. */
    static void setAcks(Object request, boolean acknowledged) {
        if (request instanceof ProduceRequestData produce) {
            short acks = produce.acks();
            produce.setAcks((short) (!acknowledged ? 0 : acks == 0 ? 1 : acks < 0 ? -1 : 1));
        }
    }

    /** Avoids UNSUPPORTED_VERSION in an ApiVersions response, because that error implies a version 0 body. */
    static void avoidFallback(Object response) {
        if (response instanceof ApiVersionsResponseData versions && versions.errorCode() == UNSUPPORTED_VERSION) {
            versions.setErrorCode(NONE);
        }
    }

    /** Whether this must be the last exchange on its connection because raw SASL tokens would follow. */
    static boolean endsConnection(ApiMessageType api, int version) {
        return api == ApiMessageType.SASL_HANDSHAKE && version == 0;
    }
}
