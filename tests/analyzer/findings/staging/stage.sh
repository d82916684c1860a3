#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# stage.sh SCENARIO...: stages the scenarios concurrently, each on a host of its own, into SCENARIO.pcapng. See README.md.
here=$(dirname "$0")
export seed=10.30.0.1:9092 NODE_PATH=node_modules id=admin

create() { export topic=${1%%:*}; ./client create "$@"; sleep 3; }
# away LIBRARY-MODE CLIENT_ID OPTION=VALUE...: starts an application that is not captured.
# Producers send n records, then pause for `every` ms; consumers take `work` ms.
away() {
    local command=(./client "$1")
    case $1 in
        js-*) command=(node "$here/client.js" "${1#*-}") ;;
        aio-*) command=(venv/bin/python "$here/client.py" "${1#*-}") ;;
    esac
    "${enter[@]}" env "id=$2" "${@:3}" "${command[@]}" >>"$scenario.$2.log" 2>&1 &
}
# Like away, on the captured host.
app() { local enter=(ip netns exec "staging-$host"); away "$@"; }
fill() { away franz-produce loader n=100 every=30 "count=$1"; wait $!; }
# record SECONDS
record() {
    dumpcap -q -i "port$host" -f tcp -a "duration:$1" -w - >"$scenario.pcapng" 2>"$scenario.dumpcap" &
    capture=$!
    sleep 3
}

retry-duplicates() {
    create sms:1
    app sarama-produce sms-api n=7 every=700 timeout=2000
    app sarama-consume sms-sender group=sms
    sleep 5; record 45
    for _ in 1 2; do # Responses are lost.
        sleep 8; ip route add blackhole "10.30.0.$host"; sleep 4; ip route del blackhole "10.30.0.$host"
    done
}
offset-reset() {
    create meters:2; fill 130
    away sarama-consume earlier group=metering
    until grep -qs 'got 0 129' "$scenario.earlier.log"; do sleep 1; done
    kill $!; wait $!
    fill 500; count=417 ./client trim
    away franz-produce meter n=5 every=1000
    record 35; app sarama-consume meter-reader group=metering
}
lag-growing() {
    create images:1:2:3
    away sarama-produce uploader n=40 every=1000
    app franz-consume resizer group=thumbnails work=60
    sleep 12; record 45
}
restart-loop() {
    create tickets:3
    away franz-produce booking-api n=4 every=1000
    record 55; app js-consume confirmer group=ticketing bad=57
}
poll-interval() {
    create reports:1
    away franz-produce scheduler n=1 every=1000
    app aio-consume reporter group=reporting interval=5000 work=9000 limit=10
    sleep 10; record 48
}
open-transaction() {
    create transfers:2
    away franz-produce teller n=3 every=1000
    app franz-consume clearer group=clearing
    record 55; sleep 5; app js-abandon transfer-tx n=3
}
advertised-unreachable() {
    create prices:1:2:3
    record 35; app franz-produce price-feed n=10 every=1000 hot=1 seed=10.30.0.1:9094
}
producer-per-message() { create hooks:1:2; app js-produce webhook n=1 every=500 fresh=1; sleep 15; record 30; }
commit-per-record() {
    create clicks:1
    away franz-produce tracker n=25 every=1000
    app sarama-consume counter group=counting commit=1
    sleep 25; record 30
}
hot-partition() { create visits:1:2:3:1:2:3; record 40; app franz-produce visit-api n=80 every=1000 hot=8; }
broker-down() {
    create trips:21:12
    app js-produce trip-api n=6 every=700
    app aio-consume dispatcher group=dispatch work=500
    sleep 6; record 35; sleep 5; date; kill -KILL "$(cat broker-2.pid)"
}

healthy-seeks() {
    create archive:3; fill 3000
    away franz-produce historian n=5 every=1000
    record 50; app aio-consume replayer group=replaying seek=1 limit=80 work=600
    sleep 5; app franz-consume backfiller group=backfilling work=8
}
healthy-sawtooth() { # franz-go's default partitioner is sticky.
    create actions:1:2:3
    app franz-produce event-api n=60 every=1000
    app aio-consume warehouse group=warehousing work=9000
    record 60
}
healthy-exactly-once() {
    create trades:1 trades-out:2
    app sarama-produce trader n=1 every=800
    app franz-transform enricher group=enrichment
    app js-consume viewer group=viewing topic=trades-out
    sleep 15; record 42
}
healthy-rolling-restart() { # The topic is idle, so each instance resumes at the same offset.
    create stock:1:2; fill 20
    record 55; app sarama-consume stock group=stock
    for _ in 1 2 3 4 5; do
        local old=$!
        sleep 6; app sarama-consume stock group=stock; sleep 3; kill $old
    done
}
healthy-controlled-shutdown() {
    create carts:31:13:32
    app franz-produce cart-api n=6 every=700 hot=1
    app sarama-consume cart-sync group=carts
    app js-consume cart-mail group=reminders
    sleep 5; record 30; sleep 5; date; kill "$(cat broker-3.pid)"
}

host=${FIRST_HOST:-10}
for scenario; do
    host=$((host + 1))
    (
        ip netns add "staging-$host"
        ip link add "port$host" type veth peer name eth0 netns "staging-$host"
        ip link set "port$host" master br0 up
        ip -n "staging-$host" addr add "10.30.0.$host/24" dev eth0
        ip -n "staging-$host" link set eth0 up
        "$scenario"
        wait "$capture"
        jobs -p | xargs -r kill -KILL
        ip link del "port$host"
        ip netns del "staging-$host"
    ) 2>"$scenario.errors" &
done
wait
