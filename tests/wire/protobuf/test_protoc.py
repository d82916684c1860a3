# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the decoder with Google's. KAFKA_PROTOBUF_CORPUS names another corpus written by regenerate.py."""

import gzip
import json
import os
from base64 import b64decode
from pathlib import Path
from typing import Any

import pytest

from tests.wire.protobuf.dump import dump, wrap

CORPUS = Path(os.environ.get("KAFKA_PROTOBUF_CORPUS", Path(__file__).with_name("corpus.json.gz")))


def sources(case: dict[str, Any], form: str) -> list[bytes]:
    if form in case:
        return [text.encode() for text in case[form]]
    files = [b64decode(text) for text in case["base64"]]
    return files if form == "binary" else [b"".join(map(wrap, reversed(files)))]


@pytest.mark.parametrize("form", ["text", "base64", "binary", "set"])
def test_random_schemas(form: str) -> None:
    values = [(case, value) for case in json.loads(gzip.decompress(CORPUS.read_bytes())) for value in case["values"]]
    assert values
    lines = dump([(value["type"], bytes.fromhex(value["data"]), sources(case, form)) for case, value in values])
    for (case, value), line in zip(values, lines, strict=True):
        assert line.startswith("{"), case["text"]
        # ProtoJSON quotes 64-bit integers.
        assert json.loads(line, parse_int=str) == json.loads(json.dumps(value["json"]), parse_int=str), case["text"]
