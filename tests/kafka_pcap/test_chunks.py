# SPDX-License-Identifier: GPL-2.0-or-later
"""Finding, indexing and dividing captures."""

import gzip
import random
import struct
from pathlib import Path

import pytest

from kafka_pcap.captures import CODECS, discover, index
from kafka_pcap.chunks import Chunk, plan
from kafka_pcap.rings import check_files
from tests.common.tshark import REPO

SIZE, OVERLAP = 20_000, 5_000
PACKET = 216  # Bytes, including the record header.
PCAPNG = REPO / "captures" / "hard-mss1448.pcapng"


def pcap(times, order: str = "<") -> bytes:
    return struct.pack(order + "IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1) + b"".join(
        struct.pack(order + "IIII", time, 0, 200, 200) + random.Random(time).randbytes(200) for time in times
    )


def divide(folder: Path, files: dict[str, bytes], size: int = SIZE, keylog: bool = False):
    """Returns the chunks, warnings followed by notes other than those that name rings, and errors."""
    for name, content in files.items():
        (folder / name).write_bytes(content)
    captures = [index(folder / name, folder / "scratch", size, OVERLAP) for name in sorted(files)]
    chunks, notes = plan(captures, size, OVERLAP, keylog)
    warnings = [each.message for each in check_files(captures)]
    notes = [note for note in notes if "as one capture" not in note]
    return chunks, warnings + notes, [capture.problem.problem for capture in captures if capture.error]


def content(chunk: Chunk) -> bytes:
    return b"".join(chunk.read())


def packets(chunks: list[Chunk]) -> bytes:
    return b"".join(content(chunk)[24 + chunk.overlap_frames * PACKET :] for chunk in chunks)


@pytest.mark.parametrize("order", "<>")
def test_chunks_cover_a_ring_and_lead_back_to_its_frames(tmp_path, order):
    chunks, notes, errors = divide(tmp_path, {"a.pcap": pcap(range(20), order), "a.pcap1": pcap(range(20, 40), order)})
    assert notes == errors == []
    assert list(map(content, chunks)) == [pcap(range(*ends), order) for ends in ((0, 17), (12, 34), (29, 40))]
    assert [chunk.overlap_frames for chunk in chunks] == [0, 5, 5]
    assert chunks[1].frame_map == [(1, tmp_path / "a.pcap", 13), (9, tmp_path / "a.pcap1", 1)]


@pytest.mark.parametrize("codec", CODECS.values(), ids=lambda codec: codec.__name__)
def test_compressed(tmp_path, codec):
    data = pcap(range(300))
    compressed = codec.compress(data[:1000]) + codec.compress(data[1000:])
    chunks, _, errors = divide(tmp_path, {"a": compressed})
    assert (packets(chunks), errors) == (data[24:], [])
    assert all(span.copy for span in chunks[-1].body)

    chunks, _, (error,) = divide(tmp_path, {"a": compressed[:-2000]})
    assert error == f"truncated after frame {len(packets(chunks)) // PACKET}"
    assert packets(chunks) and data[24:].startswith(packets(chunks))


@pytest.mark.parametrize(
    "rings",
    [
        [{"a.pcap": 0, "a.pcap1": 10, "a.pcap2.gz": 20, "a.pcap10": 30}],
        [{"a.pcap2": 0, "a.pcap0": 10, "a.pcap1": 20}],
        [{"a_00001_20260101235959.pcap": 0, "a_00002_20260102000009.pcap": 10}],
        [{"broker1.pcap": 0}, {"broker2.pcap": 1}],
        [{"b1.pcap0": 0, "b1.pcap1": 11}, {"b2.pcap0": 1, "b2.pcap1": 10}],
        [{"09-59-10.0.0.1": 0, "10-00-10.0.0.1": 10}, {"09-59-10.0.0.2": 0, "10-00-10.0.0.2": 10}],
        [{"day1.pcap": 0}, {"day2.pcap": 86400}],
        [{"test-1.pcap": 0}, {"test-2.pcap": 40}],
        [{"a.pcap": 0, "a.pcap1": 40}],
        [{"a_00001_20260101235959.pcap": 0, "a_00002_20260102000039.pcap": 40}],
    ],
    ids=lambda rings: next(iter(rings[0])),
)
def test_rings(tmp_path, rings):
    files = {name: pcap(range(start, start + 10)) for ring in rings for name, start in ring.items()}
    chunks, _, _ = divide(tmp_path, files, 1 << 20)
    assert sorted([path.name for path in chunk.files] for chunk in chunks) == [list(ring) for ring in rings]


@pytest.mark.parametrize(
    ("tail", "error"), [(b"abc", "truncated"), (bytes(64), "corrupt (invalid length)")], ids=["short", "zeros"]
)
def test_a_ring_continues_after_a_damaged_file(tmp_path, tail, error):
    chunks, _, errors = divide(tmp_path, {"a0": pcap(range(5)) + tail, "a1": pcap(range(5, 9)), "a2": b""})
    assert list(map(content, chunks)) == [pcap(range(9))]
    assert errors == [f"{error} after frame 5"]


def test_damaged_pcapng_raises_nothing(tmp_path):
    original = PCAPNG.read_bytes()[:800]
    for at in range(0, len(original), 2):
        for data in original[:at], original[:at] + b"\xff" + original[at + 1 :]:
            assert all(data.startswith(content(chunk)) for chunk in divide(tmp_path, {"a": data})[0])


def test_pcapng_sections_keep_their_frames(scratch, tshark):
    def frames(data: bytes) -> list:
        (scratch / "input").write_bytes(data)
        return tshark.fields(scratch / "input", ["frame.time_epoch", "tcp.seq_raw"])

    data = PCAPNG.read_bytes() + (REPO / "captures" / "java-4.4-ipv6.pcapng").read_bytes()
    chunks, _, _ = divide(scratch, {"a": data}, 300_000)
    assert len(chunks) > 1
    assert [row for chunk in chunks for row in frames(content(chunk))[chunk.overlap_frames :]] == frames(data)


def test_tls_and_other_formats_stay_whole(tmp_path):
    for data, keylog, reason in (
        ((REPO / "captures" / "go-franz-4.4-tls13-dsb.pcapng").read_bytes(), False, "TLS decryption"),
        (pcap(range(100)), True, "TLS decryption"),
        (b"snoop" + bytes(2 * SIZE), False, "only ordinary pcap"),
    ):
        (chunk,), (note,), _ = divide(tmp_path, {"a": data}, keylog=keylog)
        assert len(content(chunk)) == len(data)
        assert reason in note


def test_ids_follow_the_content(tmp_path):
    old, grown, replaced = (divide(tmp_path, {"a": pcap(times)})[0] for times in (range(40), range(45), range(1, 41)))
    assert [a.id == b.id for a, b in zip(old, grown, strict=True)] == [True, True, False]
    assert not {chunk.id for chunk in old} & {chunk.id for chunk in replaced}
    with pytest.raises(OSError, match="changed while"):
        content(old[0])


def test_discovery(tmp_path):
    files = {"bad.pcap3": b"garbage", "host/dump": gzip.compress(pcap([])), "notes.txt": b"text", "out/a.pcap": b""}
    for name, data in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(data)
    (tmp_path / "host" / "loop").symlink_to(tmp_path)
    found, skipped = discover([tmp_path, tmp_path / "bad.pcap3"], [tmp_path / "out"])
    assert (found, skipped) == ([tmp_path / "bad.pcap3", tmp_path / "host" / "dump"], [tmp_path / "notes.txt"])


def test_a_missing_ring_file_is_named(tmp_path):
    files = {f"host1.pcap{number}": pcap(range(10 * number, 10 * number + 10)) for number in (0, 1, 3)}
    assert divide(tmp_path, files)[1] == [f"files may be missing between {tmp_path}/host1.pcap1 and host1.pcap3"]
