# SPDX-License-Identifier: GPL-2.0-or-later
"""Derives filter names and labels from Kafka's field names (docs/display.md)."""

from __future__ import annotations

import re

# Acronyms and abbreviations that need more than capitalization.
SPELLINGS = {
    "2pc": "2PC",
    "acl": "ACL",
    "acls": "ACLs",
    "api": "API",
    "crc": "CRC",
    "dir": "Directory",
    "dirs": "Directories",
    "elr": "ELR",
    "hmac": "HMAC",
    "hw": "HW",
    "id": "ID",
    "ids": "IDs",
    "isr": "ISR",
    "kraft": "KRaft",
    "len": "Length",
    "num": "Number of",
    "ops": "Operations",
    "pid": "PID",
    "readonly": "Read-Only",
    "sasl": "SASL",
    "scram": "SCRAM",
    "txn": "Transaction",
    "url": "URL",
    "zk": "ZooKeeper",
}
# Labels for filter names that are inherited from the built-in dissector and differ from Kafka's term.
FILTER_LABELS = {"kafka.consumer_group_instance": "Group Instance ID"}
LOWERCASE_WORDS = {"and", "by", "for", "from", "in", "of", "or", "the", "to", "with"}


def snake_case(name: str) -> str:
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", name).lower()


def title(snake: str) -> str:
    """Converts snake_case to Title Case. Drops a trailing "ms", because the unit is shown with the value."""
    words = snake.replace("k_raft", "kraft").split("_")
    if len(words) > 1 and words[-1] == "ms":
        words.pop()
    return " ".join(
        SPELLINGS.get(word) or (word if word in LOWERCASE_WORDS and index else word[:1].upper() + word[1:])
        for index, word in enumerate(words)
    )


def field_label(name: str) -> str:
    return title(snake_case(name))


def filter_word(label: str) -> str:
    """Converts a label to the last component of a filter name."""
    return re.sub(r"\W+", "_", label).lower()


def filter_label(filter_name: str) -> str:
    """Derives a label from the last component of a filter name such as kafka.api_versions.min_version."""
    return FILTER_LABELS.get(filter_name) or title(filter_name.rpartition(".")[2])


def singular(label: str) -> str:
    """Derives the label of an element from the label of its array."""
    if label.endswith(" Data"):
        return singular(label[: -len(" Data")])
    head, space, last = label.rpartition(" ")
    if last.endswith("ies"):
        last = last[:-3] + "y"
    elif last.endswith("ches"):
        last = last[:-2]
    elif last.endswith("s") and not last.endswith(("ss", "us")):
        last = last[:-1]
    return head + space + last


def count_label(label: str, element: str) -> str:
    """Names what the length of an array counts: "Partition Data" has partitions, and "Owned Partitions" has topics."""
    if re.search(r"\b(Data|Responses|Results?|Errors)$", label) and not label.endswith(element + "s"):
        return re.sub(r"(?<=[^aeiou])y$", "ie", element) + "s"
    return re.sub("(Topic )?Partitions", "Topics", label) if element == "Topic" else label
