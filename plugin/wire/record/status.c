/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "wire/record/status.h"

const char *const kafka_record_status_names[KAFKA_STATUS_COUNT] = {
    [KAFKA_STATUS_DELIVERED] = "delivered",
    [KAFKA_STATUS_ABORTED] = "aborted",
    [KAFKA_STATUS_BEFORE_FETCH_OFFSET] = "before_fetch_offset",
    [KAFKA_STATUS_NOT_ACQUIRED] = "not_acquired",
    [KAFKA_STATUS_ACKNOWLEDGED] = "acknowledged",
    [KAFKA_STATUS_DUPLICATE] = "duplicate",
    [KAFKA_STATUS_FAILED] = "failed",
    [KAFKA_STATUS_UNACKNOWLEDGED] = "unacknowledged",
    [KAFKA_STATUS_STORED] = "stored",
};
