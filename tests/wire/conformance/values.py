# SPDX-License-Identifier: GPL-2.0-or-later
"""
Models how Wireshark formats values in the PDML "show" attribute.

In 4.0, 4.4 and 4.6, strings and bytes are never truncated (unlike in "showname"), and control characters other than
tab, LF and CR become hex escapes without a leading zero. Version differences are documented on each function.
"""

import base64
import math
import re
import struct

NULL_TEXT = "[ Null ]"
# Code points that are valid in strings but not in XML. pdml.py replaces them with private-use characters.
XML_SUBSTITUTES = {"\ufffe": "\uf8fe", "\uffff": "\uf8ff"}
# The value of an authorized operations field that the client did not request.
NOT_REQUESTED = -(1 << 31)
FIRST_OPERATION = 3
OPERATIONS = (
    "read write create delete alter describe cluster_action describe_configs alter_configs idempotent_write"
    " create_tokens describe_tokens two_phase_commit"
).split()
MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split()
WIDTHS = {"8": 8, "16": 16, "32": 32, "64": 64}

Version = tuple[int, int, int]


def string(value: str | None) -> str:
    if value is None:
        return NULL_TEXT
    text = value.replace("\0", "\u2400")
    text = text.translate(str.maketrans(XML_SUBSTITUTES))
    return re.sub(r"[\x01-\x08\x0b\x0c\x0e-\x1f\x7f]", lambda match: f"\\x{ord(match.group()):x}", text)


def hex_bytes(digits: str | None) -> str:
    """Null and empty values format identically; only the null marker child distinguishes them."""
    return ":".join(re.findall("..", digits or ""))


def guid(digits: str) -> str:
    return "-".join((digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:]))


def uuid_text(digits: str) -> str:
    """Formats a UUID as Kafka does: URL-safe base64 without padding."""
    return base64.urlsafe_b64encode(bytes.fromhex(digits)).decode("ascii").rstrip("=")


def reserved_name(digits: str, is_directory: bool) -> str | None:
    """Returns the name of a reserved UUID (DirectoryId.java, Uuid.java), or None."""
    reserved = ("MIGRATING", "UNASSIGNED", "LOST") if is_directory else ("ZERO_UUID", "METADATA_TOPIC_ID")
    number = int(digits, 16)
    return reserved[number] if number < len(reserved) else None


def operations(bits: int) -> dict[str, bool]:
    """Decodes an authorized operations bit mask (AclOperation.java)."""
    return {name: bool(bits >> number & 1) for number, name in enumerate(OPERATIONS, FIRST_OPERATION)}


def integer(value: int, kind: str) -> int:
    """Wraps a value to the width and signedness of the given field type."""
    match = re.fullmatch(r"(u?)int(8|16|32|64)", kind)
    if match is None:
        raise ValueError(f"{kind} is not an integer type")
    bits = WIDTHS[match.group(2)]
    value &= (1 << bits) - 1
    signed = not match.group(1)
    return value - (1 << bits) if signed and value >> (bits - 1) else value


def boolean(value: bool) -> str:
    """Formats a boolean as 0 or 1, like Wireshark 4.0. common/tshark.py normalizes later versions to this form."""
    return str(int(value))


def is_double(shown: str, bits: str, version: Version) -> bool:
    """Wireshark up to 4.4 prints 15 significant digits; later versions print the shortest text that round-trips."""
    (value,) = struct.unpack(">d", bytes.fromhex(bits))
    if version < (4, 6):
        return shown == f"{value:.15g}"
    if math.isnan(value):
        return shown == "NaN"
    number = re.fullmatch(r"-?(Infinity|[0-9.]+(e[+-][0-9]+)?)", shown)
    return number is not None and struct.pack(">d", float(shown)).hex() == bits


def _civil(days: int) -> tuple[int, int, int]:
    """Converts days since the epoch to (year, month, day), without datetime's limit of year 9999."""
    # Starting the year in March puts the leap day last. 1970-01-01 is 719468 days after 0000-03-01.
    era, day_of_era = divmod(days + 719468, 146097)
    year_of_era = (day_of_era - day_of_era // 1460 + day_of_era // 36524 - day_of_era // 146096) // 365
    day_of_year = day_of_era - (365 * year_of_era + year_of_era // 4 - year_of_era // 100)
    march_month = (5 * day_of_year + 2) // 153
    day = day_of_year - (153 * march_month + 2) // 5 + 1
    month = march_month + 3 if march_month < 10 else march_month - 9
    return year_of_era + era * 400 + (1 if month <= 2 else 0), month, day


def time(milliseconds: int, version: Version) -> str:
    """Formats a timestamp: ISO 8601 since Wireshark 4.6, and with a month name before that."""
    days, rest = divmod(milliseconds, 86_400_000)
    year, month, day = _civil(days)
    seconds, fraction = divmod(rest, 1000)
    clock = f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}.{fraction:03}000000"
    if version < (4, 6):
        return f"{MONTHS[month - 1]} {day:2}, {year} {clock} UTC"
    return f"{year:04}-{month:02}-{day:02}T{clock}Z"
