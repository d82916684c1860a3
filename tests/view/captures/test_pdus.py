# SPDX-License-Identifier: GPL-2.0-or-later
"""Every PDU found by the reference splitter is dissected in its last frame, with the right header and pairing."""

from tests.common.apis import APIS, request_header_version, response_header_version
from tests.common.splitter import REQUEST, Pdu
from tests.view.captures.matching import expected_by_frame, header, match_pdus, shown_header
from tests.view.captures.sample import View


def test_all_shown(view: View) -> None:
    incomplete = {pdu.frame for pdu in view.expected if not pdu.complete or pdu.kind in ("bad length", "foreign")}
    incomplete |= {pdu.first_frame for pdu in view.expected if not pdu.complete}
    incomplete |= {frame for pdu in view.expected if pdu.truncated for frame in range(pdu.first_frame, pdu.frame)}
    missing, unexpected = [], []
    expected = expected_by_frame(view)
    for frame in sorted(expected.keys() | view.shown.keys()):
        want = [header(pdu) for pdu in expected.get(frame, [])]
        got = [shown_header(shown) for shown in view.shown.get(frame, []) if shown.is_message]
        if frame in incomplete:
            if [h for h in got if h in want] != want:
                missing.append((frame, want, got))
        elif want != got:
            (missing if len(want) > len(got) else unexpected).append((frame, want, got))
    assert (missing, unexpected) == ([], [])


def test_truncated_pdus_are_shown(view: View) -> None:
    """A PDU truncated by the snapshot length is shown with its captured header."""
    missing = []
    for pdu in view.expected:
        if not pdu.truncated or pdu.kind != "message" or len(pdu.data) < 8:
            continue
        candidates = [s for frame in range(pdu.first_frame, pdu.frame + 1) for s in view.shown.get(frame, [])]
        want = pdu.length, pdu.correlation_id
        if not any((s.length, s.correlation_id) == want for s in candidates):
            missing.append((pdu.first_frame, pdu.frame, header(pdu)))
    assert missing == []


def test_protocol_item_covers_the_pdu(view: View) -> None:
    failures = [
        (shown.frame, shown.item.size, pdu.length)
        for pdu, shown in match_pdus(view, view.shown)
        if shown.item.size != pdu.length + 4
    ]
    assert failures == []


def test_header_versions(view: View) -> None:
    failures = []
    for pdu, shown in match_pdus(view, view.shown):
        key, version = pdu.api_key, pdu.api_version
        if key not in APIS or not APIS[key].lowest <= version <= APIS[key].highest:
            continue
        if (view.capture.name, pdu.frame) == ("sweep-0.10.2-broker", 573):
            version = 1  # the version that the broker really used; see anomalies.py
        version_of = request_header_version if pdu.direction == REQUEST else response_header_version
        if shown.number("kafka.header_version") != version_of(key, version):
            failures.append((shown.frame, header(pdu), shown.value("kafka.header_version")))
    assert failures == []


def test_client_ids(view: View) -> None:
    failures = []
    for pdu, shown in match_pdus(view, view.shown):
        if pdu.kind == "message" and pdu.direction == REQUEST and (pdu.api_key, pdu.api_version) != (7, 0):
            want = "[ Null ]" if pdu.client_id is None else pdu.client_id.decode()
            if shown.value("kafka.client_id") != want:
                failures.append((shown.frame, want, shown.value("kafka.client_id")))
    assert failures == []


def early_response_frame(view: View, request: Pdu) -> int | None:
    """Returns the frame of a response that was captured before this request, and is therefore not paired with it."""
    if request.direction != REQUEST:
        return None
    unpaired = (pdu for pdu in view.expected if pdu.direction != REQUEST and pdu.pair is None)
    key = request.stream, request.correlation_id
    return next((pdu.frame for pdu in unpaired if (pdu.stream, pdu.correlation_id) == key), None)


def test_request_response_links(view: View) -> None:
    """A single pass links responses to requests; two passes link both ways."""
    failures = []
    for passes, frames in ((1, view.shown), (2, view.shown_two_pass)):
        for pdu, shown in match_pdus(view, frames):
            if pdu.kind != "message":
                continue
            other = pdu.pair if pdu.pair is not None and pdu.pair.complete else None
            link = "kafka.response_frame" if pdu.direction == REQUEST else "kafka.request_frame"
            want = other.frame if other else early_response_frame(view, pdu)
            if pdu.direction == REQUEST and passes == 1:
                want = None
            if shown.number(link) != want and not (other is None and pdu.pair is not None):
                failures.append((passes, shown.frame, header(pdu), link, want, shown.number(link)))
    assert failures == []


def test_response_time(view: View) -> None:
    failures = []
    for pdu, shown in match_pdus(view, view.shown):
        if pdu.kind == "message" and pdu.direction != REQUEST and pdu.pair is not None:
            want = pdu.time_ns - pdu.pair.time_ns
            if shown.elapsed_ns() != want:
                failures.append((shown.frame, header(pdu), want, shown.elapsed_ns()))
    assert failures == []


def test_no_response(view: View) -> None:
    """The second pass flags unanswered requests, except Produce with acks=0, which expects no response."""
    failures = []
    for pdu, shown in match_pdus(view, view.shown_two_pass):
        if pdu.kind != "message" or pdu.direction != REQUEST:
            continue
        want = pdu.pair is None and pdu.expects_response and early_response_frame(view, pdu) is None
        got = any(shown.item.first(name) for name in ("kafka.no_response", "kafka.no_response_yet"))
        if want != got and (pdu.pair is None or pdu.pair.complete):
            failures.append((shown.frame, header(pdu), want, got))
    assert failures == []
