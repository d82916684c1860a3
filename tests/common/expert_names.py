# SPDX-License-Identifier: GPL-2.0-or-later
"""Filter names of the expert infos used in tests."""

BAD_LENGTH = "kafka.bad_length"
WRONG_LENGTH = "kafka.wrong_length"
OTHER_PROTOCOL = "kafka.other_protocol"
TRUNCATED = "kafka.truncated"
SHORT = "kafka.message_short"
TRAILING_BYTES = "kafka.pdu_length_mismatch"
BAD_VARINT = "kafka.bad_varint"
BAD_STRING_LENGTH = "kafka.bad_string_length"
BAD_BYTES_LENGTH = "kafka.bad_bytes_length"
BAD_ARRAY_LENGTH = "kafka.bad_array_length"
UNEXPECTED_NULL = "kafka.unexpected_null"
BAD_PRESENCE = "kafka.bad_presence"
BAD_BOOLEAN = "kafka.bad_boolean"
BAD_UTF8 = "kafka.bad_utf8"
NUL_IN_STRING = "kafka.nul_in_string"
BAD_TAG_ORDER = "kafka.bad_tag_order"
BAD_TAG_SIZE = "kafka.bad_tag_size"
UNKNOWN_API_KEY = "kafka.unknown_api_key"
UNSUPPORTED_VERSION = "kafka.unsupported_api_version"
OTHER_BODY_VERSION = "kafka.other_body_version"
STRAY_BYTES = "kafka.stray_bytes"
REQUEST_MISSING = "kafka.request_missing"
RESPONSE_ASSUMED = "kafka.response.assumed.expert"
ERROR = "kafka.error."  # prefix of the per-error filters
ERROR_UNKNOWN = "kafka.error.unknown"
SASL_FAILED = "kafka.sasl_failed"
SASL_WRONG_NONCE = "kafka.sasl_wrong_nonce"
SASL_MALFORMED = "kafka.sasl_malformed"
SASL_REAUTHENTICATION = "kafka.sasl_reauthentication"
NESTED_UNDECODED = "kafka.nested_undecoded"
PRODUCER_FENCED = "kafka.producer.fenced"


def error(name: str) -> str:
    """Returns the expert info filter for a Kafka error name such as UNKNOWN_MEMBER_ID."""
    return ERROR + name.lower()
