# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of the thresholds and exemptions of the checks of reads and groups. Times are in milliseconds."""

import subprocess
from pathlib import Path

from tests.analyzer.findings.sides import absent, expect, found
from tests.common.cases import case
from tests.common.messages import FETCH, compact, compact_array, int8, int16, int32, int64
from tests.common.tables import table
from tests.common.traffic import CONSUMER_GROUP_HEARTBEAT, Client, Topic, Traffic, join, structs

SHARE_FETCH = 78
NOT_COORDINATOR, UNKNOWN_MEMBER, REBALANCE, INVALID_RECORD_STATE = 16, 25, 27, 121


def idle(client: Client, duration: float, error: int = 0, position: int | None = None) -> None:
    """Sends heartbeats at the start, at the end and in between, and also fetches at a `position` at the log end."""
    client.heartbeat(error)
    for _ in range(8):
        client.traffic.wait(duration / 8)
        client.heartbeat(error)
        if position is not None:
            client.fetch(position, watermark=position)


@expect(
    "consumer-stalled",
    found().having("3 Fetch responses", severity="error", offset=5),
    absent(duration=9998),
    absent(responses=2),
    absent(watermark=5),
    absent(recovers=True),
)
def test_empty_responses(t: Traffic, duration=10000, responses=3, watermark=6, recovers=False):
    consumer = Client(t)
    for i in range(responses):
        t.wait(duration / (responses - 1) * (i > 0))
        consumer.fetch(5, watermark=watermark)
    if recovers:
        consumer.fetch(5, t.batch(1, 5), watermark)


@expect(
    "consumer-stalled",
    found().having("went back 3 times", severity="warning", offset=5),
    absent(rewinds=2),
    absent(duration=9998),
    absent(moves_on=True),
)
def test_same_records(t: Traffic, rewinds=3, duration=10000, moves_on=False):
    consumer, batch = Client(t), t.batch(2, 5)
    consumer.commit(5)
    for i in range(rewinds + 1):
        t.wait(duration / (rewinds - 1) * (i > 1))
        consumer.fetch(5, batch, 7)
    if moves_on:
        consumer.commit(7)


@expect(
    "consumer-stalled",
    found().having("without committing them", severity="note", group="group"),
    absent(duration=39992),
    absent(records=1),
    found(interval=5000, duration=20000),
    absent(interval=5000, duration=19992),
    absent(interval=10000, duration=29992),
    found(interval=5000, duration=30000, resumes=True).having("committed only after that time"),
    absent(interval=5000, duration=29992, resumes=True),
)
def test_commit_stands_still(t: Traffic, duration=40000, records=2, interval=0, resumes=False):
    consumer = Client(t)
    consumer.commit(0)
    consumer.fetch(0, t.batch(5), 5)
    t.wait(interval)
    consumer.commit(5)
    consumer.fetch(5, t.batch(records, 5), 5 + records)
    idle(consumer, duration, position=5 + records)
    if resumes:
        consumer.commit(5 + records)


@expect(
    "consumer-stalled",
    found().having("no longer fetches", offset=5, partition=0),
    absent(duration=20496),
    found(is_written=False).having("no longer fetches"),
    absent(is_written=False, leaves=True),
    found(leaves=True).having("no consumer in the capture took over"),
    absent(leaves=True, lifetime=29992),
    absent(rebalances=True),
)
def test_fetching_ends(t: Traffic, duration=20500, is_written=True, leaves=False, lifetime=30000, rebalances=False):
    consumer, producer = Client(t), Client(t, "producer")
    consumer.fetch(5, watermark=5)
    idle(consumer, lifetime)
    consumer.fetch(5, watermark=5)
    if is_written:
        producer.produce(t.batch(), 5)
    if rebalances:
        join(consumer, 1, assigned=["other"], topics=["other"])
    if leaves:
        consumer.leave()
        t.wait(duration)
        producer.metadata()
    else:
        idle(consumer, duration)


@expect(
    "consumer-stalled",
    found().having("high watermark does not advance", severity="warning"),
    absent(duration=19992),
    absent(is_written=False),
)
def test_writes_do_not_become_readable(t: Traffic, duration=20000, is_written=True):
    consumer = Client(t)
    consumer.fetch(5, watermark=5)
    t.wait(4000)
    if is_written:
        Client(t, "producer").produce(t.batch(), 5)
    idle(consumer, duration, position=5)


@expect(
    "offset-reset",
    found().having("new group ID, new", severity="warning", count=4),
    found(group="group").having("The offset expired"),
    found(resumes_at=0).having(severity="note"),
    absent(resumes_at=5),
    absent(old_continues=True),
)
def test_a_lost_commit(t: Traffic, group="new", resumes_at=9, old_continues=False):
    old = Client(t)
    old.commit(5)
    new = Client(t, group=group)
    new.resume(-1)
    new.fetch(resumes_at, watermark=9)
    if old_continues:
        old.commit(6)


@expect(
    "offset-reset",
    found().having("New group new started 30 offsets before the position of group group", severity="note", group="new"),
    found(starts_at=40).having("started 10 offsets after the position", severity="note", count=10),
    absent(starts_at=30),
    found(gap=120000).having("120.0 s earlier"),
    absent(gap=120001),
    found(gap=-120000).having("120.0 s later").beside("consumer-stalled"),
    absent(gap=-120001).beside("consumer-stalled"),
    absent(gap=-1000, survival=4999),
    found(end="crash"),
    absent(end=None),
    absent(old_commits=False),
    absent(has_other_reader=True),
    absent(new_leaves=True),
)
def test_a_new_group_replaces_the_last_reader(
    t: Traffic,
    starts_at=0,
    gap=5000,
    survival=5000,
    end="leave",
    old_commits=True,
    has_other_reader=False,
    new_leaves=False,
):
    def start(client: Client, offset: int) -> Client:
        join(client, 1)
        client.resume(-1)
        client.fetch(offset, watermark=offset)
        return client

    def stop(client: Client) -> None:
        if end == "leave":
            client.leave()
        else:
            client.heartbeat()
        if end is not None:
            client.tcp.close()

    if has_other_reader:
        start(Client(t, "audit", address="10.0.0.3", group="audit"), 30)
    old, new = start(Client(t, "old-pod"), 30), Client(t, "new-pod", address="10.0.0.2", group="new")
    if old_commits:
        old.commit(30)
    if gap >= 0:
        stop(old)
        t.wait(gap)
    start(new, starts_at)
    if gap < 0:
        t.wait(-gap)
        stop(old)
    t.wait(survival)
    new.heartbeat()
    if new_leaves:
        new.leave()


@expect("lag-growing", found().having("fell at least 20.0 s behind", severity="note"), absent(steps=9), absent(rate=2))
def test_a_small_lag_that_is_long(t: Traffic, steps=10, rate=4):
    consumer = Client(t)
    for i in range(steps):
        consumer.fetch(rate * i, watermark=rate * i)
        consumer.commit(3 * i // 2)
        t.wait(4000)


def test_lag_of_a_consumer_that_drains_one_partition_at_a_time():
    """A librdkafka consumer handles 6.6 of 24 records per second, so each partition waits for over a minute."""
    rows = table(case("consumer-drains-one-partition"), "findings")
    assert (rows[0]["kind"], rows[0]["severity"], rows[0]["group"]) == ("lag-growing", "warning", "analytics")


@expect("consumer-stalled", found().having("not seen to fetch"), absent(duration=19999), absent(step=1))
def test_only_commits(t: Traffic, duration=20000, step=0):
    consumer = Client(t)
    consumer.commit(5)
    Client(t, "producer").produce(t.batch(5), 5)
    t.wait(duration)
    consumer.commit(5 + step)


@expect(
    "consumer-stalled",
    found().having("but no Fetch request"),
    absent(duration=29992),
    found(broker=1),
    absent(broker=1, address="10.0.0.2"),
    absent(member="connect-1"),
)
def test_only_heartbeats(t: Traffic, duration=30000, broker=2, address="10.0.0.1", member="member"):
    Client(t, broker=broker, address=address).metadata()
    idle(Client(t, member=member), duration)


@expect("lag-growing", found().having("fell behind by 120", group=None), absent(step=33), absent(replica=2))
def test_lag_without_commits(t: Traffic, step=40, replica=-1):
    consumer = Client(t)
    for i in range(5):
        consumer.fetch(i, t.batch(1, i), 2 + i + step * i, replica=replica)
        t.wait(5000)


@expect(
    "records-reread",
    found().having(count=20, severity="note"),
    found(restarts=2).having(severity="warning"),
    absent(records=19),
    absent(commits=True),
)
def test_restart_without_commits(t: Traffic, records=20, restarts=1, commits=False):
    consumer, batch = Client(t), t.batch(records)
    for i in range(restarts + 1):
        join(consumer, i + 1)
        consumer.fetch(0, batch, records)
        if commits:
            consumer.commit(1)


@expect("records-reread", found().having("offset of the last record"), absent(commits=False))
def test_a_restart_repeats_the_last_records(t: Traffic, commits=True):
    for run in range(2):
        consumer = Client(t)
        consumer.join()
        start = 99 if commits and run == 0 else 100
        consumer.resume(*[start] * 4)
        for partition in range(4):
            consumer.fetch(start, t.batch(101 - start, start), 101, partition)
        if commits:
            consumer.commit(*[100] * 4)
        consumer.tcp.close()


@expect("consumer-stalled", found().having("no longer fetches"), absent(broker=1))
def test_a_partition_is_dropped_at_a_leader_change(t: Traffic, broker=2):
    consumer, other = Client(t), Client(t, broker=broker, topic=Topic("other"))
    consumer.metadata([1, 2], [[1, 2]])
    consumer.fetch(100, t.batch(10, 100), 500)
    consumer.commit(110)
    consumer.metadata([1, 2], [[2, 1]])
    for _ in range(20):
        consumer.heartbeat()
        other.fetch(5, watermark=5)
        t.wait(3000)


@expect("offset-reset", found().having("did not start at its committed offset"), absent(keeps_fetching=True))
def test_a_member_is_ahead_of_its_commit(t: Traffic, keeps_fetching=False):
    consumer = Client(t)
    consumer.fetch(100, t.batch(10, 100), 110)
    consumer.commit(110)
    consumer.fetch(110, t.batch(10, 110), 120)
    join(consumer, 1)
    if keeps_fetching:
        consumer.fetch(120, t.batch(10, 120), 130)
    Client(t, broker=2).fetch(130, t.batch(10, 130), 140)


@expect(
    "commit-rewound",
    found().having("from 9 to 4", severity="warning"),
    found(by="tool").having(severity="note"),
    found(by="lookup").having(severity="note"),
    absent(by="seek"),
    absent(by="other cluster"),
)
def test_commit_rewound(t: Traffic, by="member"):
    consumer = Client(t)
    consumer.fetch(0, t.batch(9), 9)
    consumer.commit(9)
    if by == "seek":
        consumer.fetch(2, t.batch(7, 2), 9)
    if by == "lookup":
        consumer.resume(4)
    else:
        others = {"tool": Client(t, "admin", member=""), "other cluster": Client(t, broker=2)}
        others.get(by, consumer).commit(4)


@expect(
    "unassigned-partitions",
    found().having("1 new partition", count=3, severity="note"),
    found(duration=40000).having(severity="warning"),
    absent(duration=19992),
    absent(head_start=4999),
    absent(offset=1),
)
def test_new_partition(t: Traffic, duration=20000, head_start=5000, offset=0):
    consumer = Client(t)
    consumer.fetch(5, watermark=5)
    t.wait(head_start)
    Client(t, "producer").produce(t.batch(3), offset, partition=1)
    idle(consumer, duration)
    consumer.fetch(5, watermark=5)


@expect(
    "unassigned-partitions",
    found(assigned=["other"]).having("does not subscribe", severity="warning"),
    found(topics=["orders", "typo"]).having("assigned topic typo to no member", severity="note"),
    absent(topics=["orders", "typo"], roster=["member", "elsewhere"]),
    absent(topics=["orders", "typo"], duration=9992),
    absent(),
    absent(assigned=[], roster=[]).beside("idle-members"),
    absent(assigned=[], roster=[], duration=9992),
)
def test_assignments(t: Traffic, duration=10000, roster=("member",), **lists):
    consumer = Client(t)
    join(consumer, 1, roster=roster, **lists)
    idle(consumer, duration)


@expect(
    "rebalance-storm",
    found(cause="crash", rounds=4).having("had vanished 3 times", severity="warning"),
    absent(cause="crash", rounds=3),
    found(cause="subscription", rounds=4).having("changed its subscription 3 times"),
    found(cause="remote", rounds=4).having("joined with a new member ID 3 times", client_id="other"),
    absent(cause="remote", rounds=3),
    absent(cause="deployment", rounds=8),
    found(cause="job", rounds=7).having(severity="note"),
    absent(cause="job", rounds=6),
    found(rounds=6).having(severity="note"),
    found(rounds=6, delay=2000).having(severity="warning"),
    absent(rounds=5),
    absent(rounds=6, pause=3999),
    absent(rounds=6, pause=120001).beside("consumer-stalled"),
)
def test_rebalance_storm(t: Traffic, rounds: int, cause="", pause=5000, delay=0):
    consumer = Client(t)
    for i in range(rounds):
        if cause in ("crash", "job", "deployment"):
            if cause != "crash" and i > 0:
                consumer.leave()
            consumer.tcp.close()
            consumer = Client(t, f"app-{i * (cause == 'deployment')}", member=f"member-{i}")
        roster = ["member", f"other-{i:036}"] * (cause == "remote")
        join(consumer, i + 1, ["orders", f"topic-{i * (cause == 'subscription')}"], roster=roster, delay=delay)
        t.wait(pause)


@expect(
    "rebalance-stalled",
    found().having("took 15.0 s. app at 10.0.0.1 waited", severity="note"),
    absent(wait=14999),
    absent(generation=1),
    found(generation=None).having("was not seen to receive one"),
    found(wait=65001).having(severity="warning"),
    found(wait=65000).having(severity="note"),
    found(other="dead").having("of old at 10.0.0.1, neither left nor rejoined", severity="warning"),
    found(other="left").having(severity="note"),
    found(other="busy", generation=None, wait=0).having(
        client_id="old", cause="old at 10.0.0.1 sent heartbeats for 15.0 s without rejoining."
    ),
)
def test_rebalance_stalled(t: Traffic, wait=15000, generation=2, other=""):
    old = Client(t, "old", member="old")
    if other:
        old.heartbeat()
    if other == "left":
        old.leave()
    join(Client(t), generation, delay=wait)
    if other == "busy":
        idle(old, 15000, REBALANCE)
    old.metadata()


@expect(
    "rebalance-stalled",
    found().having("for 15.0 s without releasing its partitions", client_id="old"),
    absent(duration=14999),
    absent(epochs=(1, 2)),
    absent(epochs=(2, 2)),
)
def test_member_that_keeps_its_partitions(t: Traffic, duration=15000, epochs=(1, 1)):
    old, new = Client(t, "old", member="old"), Client(t, "new", member="new", topic=Topic("other"))
    for epoch in epochs:
        new.consumer_heartbeat(2)
        old.consumer_heartbeat(epoch)
        t.wait(duration)


@expect("rebalance-stalled", found().having("without releasing its partitions", client_id="old"))
def test_surplus_member_does_not_hide_a_stall(t: Traffic):
    old, new, surplus = (Client(t, name, member=name, topic=Topic(name)) for name in ("old", "new", "surplus"))
    surplus.consumer_heartbeat(0, granted=2, is_assigned=False)
    for epoch in 1, 1, 2, 2:
        new.consumer_heartbeat(2)
        old.consumer_heartbeat(epoch)
        surplus.consumer_heartbeat(2, is_assigned=False)
        t.wait(15000)


@expect("idle-members", found(), absent(duration=9999))
def test_member_without_a_first_assignment(t: Traffic, duration=10000):
    consumer = Client(t)
    for epoch in (0, 1):
        t.wait(duration * epoch)
        body = compact("group") + compact("member") + int32(epoch) + bytes(2) + int32(10000) + bytes(4)
        answer = bytes(7) + compact("member") + int32(1) + int32(5000) + b"\xff"
        consumer.exchange(CONSUMER_GROUP_HEARTBEAT, 1, body, answer)


def test_truncated_assignment_is_not_empty(scratch: Path):
    consumer = Client(Traffic())
    for epoch in 0, 1:
        consumer.consumer_heartbeat(epoch)
        consumer.traffic.wait(20000)
    whole, truncated = consumer.traffic.write(scratch / "whole.pcap"), scratch / "truncated.pcap"
    subprocess.run(["editcap", "-s", "107", whole, truncated], check=True)
    assert table(truncated, "groups", check_stderr=False)[-1]["partitions"] is None
    assert table(truncated, "findings", check_stderr=False) == []


@expect(
    "member-evicted",
    found().having("no heartbeat from it for 6.0 s", severity="warning"),
    found(silence=5999).having(severity="note"),
)
def test_eviction(t: Traffic, silence=6000):
    consumer = Client(t)
    consumer.heartbeat()
    t.wait(silence)
    consumer.heartbeat(UNKNOWN_MEMBER)


@expect("coordinator-moving", found().having(count=5), absent(moves=4), absent(pause=60001))
def test_coordinator_moving(t: Traffic, moves=5, pause=1000):
    connections = [Client(t, broker=1), Client(t, broker=2)]
    connections[0].fetch(0, watermark=0)
    for i in range(moves):
        connections[i % 2].heartbeat(NOT_COORDINATOR)
        connections[1 - i % 2].heartbeat()
        t.wait(pause)
    connections[0].fetch(0, watermark=0)


@expect(
    "records-reread",
    found(deliveries=4).having("delivered 4 times", severity="warning"),
    absent(deliveries=3),
    found(deliveries=2, records=10),
    absent(deliveries=2, records=9),
    found(error=INVALID_RECORD_STATE).having("lock had expired", severity="warning"),
    absent(held=30001).beside("consumer-stalled"),
    absent(held=30000),
)
def test_share_group(t: Traffic, deliveries=1, records=1, error=0, held=0):
    consumer = Client(t)
    body = compact("group") + compact("member") + int32(0) + 5 * int32(500) + structs() + structs()
    found = int32(0) + int16(0) + compact(None) + int16(error) + compact(None) + int32(1) + int32(0) + b"\0"
    found += compact(bytes(t.batch(records))) + structs(int64(0) + int64(records - 1) + int16(deliveries))
    answer = int32(0) + int16(0) + compact(None) + int32(30000) + structs(consumer.topic.id + structs(found))
    consumer.exchange(SHARE_FETCH, 1, body, answer + compact_array([]))
    t.wait(held)
    consumer.metadata()


@expect("busy-polling", found(), absent(max_wait=51), found(max_wait=500, min_bytes=0), absent(pause=26))
def test_busy_polling(t: Traffic, max_wait=50, min_bytes=1, pause=20):
    consumer = Client(t)
    body = int32(-1) + int32(max_wait) + int32(min_bytes) + int32(10**6) + int8(0) + int32(0) + int32(-1)
    for _ in range(450):
        consumer.exchange(FETCH, 12, body + structs() + structs() + compact(""), bytes(10) + structs(), pause)


@expect(
    "open-transaction",
    # Nothing shows that the producer has stopped, or what its timeout is.
    found().having(severity="note", cause=None),
    found(duration=60000).having(severity="note", cause=None),
    found(written=0).having(severity="note", cause=None),
)
def test_transaction_of_an_unknown_producer(t: Traffic, duration=59999, written=1):
    consumer = Client(t)
    consumer.fetch(100, watermark=101, stable=100)
    t.wait(duration)
    consumer.fetch(100, watermark=101 + written, stable=100)
