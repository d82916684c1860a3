#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs three brokers (10.30.0.1 to 3) on a bridge in the current network namespace, until broker 1 ends.
# Broker 1 is also the controller. See README.md.
set -eu
java=(java -Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true -cp 'libs/*')
ip link set lo up
ip link add br0 address 02:00:00:00:00:01 type bridge
ip link set br0 up
for id in 1 2 3; do
    address=10.30.0.$id roles=broker controller='' outside=10.30.0.$id
    [ $id != 1 ] || roles=broker,controller controller=,CONTROLLER://$address:9093
    [ $id != 2 ] || outside=10.30.0.4 # Nothing listens there.
    ip addr add "$address/24" dev br0
    cat >$id.properties <<END
node.id=$id
process.roles=$roles
controller.quorum.voters=1@10.30.0.1:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
listeners=PLAINTEXT://$address:9092,OUTSIDE://$address:9094$controller
advertised.listeners=PLAINTEXT://$address:9092,OUTSIDE://$outside:9094
log.dirs=data/$id
offsets.topic.num.partitions=3
transaction.state.log.num.partitions=1
group.initial.rebalance.delay.ms=500
log.cleaner.dedupe.buffer.size=8000000
auto.create.topics.enable=false
END
    (
        "${java[@]}" kafka.tools.StorageTool format -t c3RhZ2UtY2x1c3Rlci0wMQ -c $id.properties
        exec "${java[@]}" kafka.Kafka $id.properties
    ) >broker-$id.log 2>&1 &
    echo $! >broker-$id.pid
done
ip addr add 10.30.0.4/24 dev br0
wait "$(cat broker-1.pid)"
