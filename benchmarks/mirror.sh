#!/bin/bash
# Measures how fast a log is copied to an Apache Kafka cluster: by `eventlog mirror`, and by Kafka's
# MirrorMaker 2, which reads the log from `eventlog serve`. Prints the seconds between the arrival of
# the first and the last record, and the records per second.
# usage: benchmarks/mirror.sh [RECORDS], after ./dev build and ./dev setup servers
set -euo pipefail
cd "$(dirname "$0")/.."
records=${1:-1000000}
partitions=4
tool=$PWD/build/bin/eventlog
cache=$HOME/.cache/eventlog
maker=$cache/mirror-maker-4.1.0
work=$(mktemp -d)
port=$((20000 + $$ % 10000))
started=()
trap 'kill "${started[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT

if [ ! -d "$maker" ]; then
  cat >"$work/pom.xml" <<EOF
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>eventlog</groupId><artifactId>mirror-maker</artifactId><version>1</version>
  <dependencies><dependency>
    <groupId>org.apache.kafka</groupId><artifactId>connect-mirror</artifactId>
    <version>4.1.0</version>
  </dependency></dependencies>
</project>
EOF
  mvn -q -f "$work/pom.xml" dependency:copy-dependencies "-DoutputDirectory=$maker" >&2
fi

cat >"$work/broker.properties" <<EOF
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:$((port + 10000))
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 10000))
controller.listener.names=CONTROLLER
log.dirs=$work/data
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
EOF
kafka=(java -Xmx1g -cp "$cache/kafka-4.4.0/libs/*")
"${kafka[@]}" kafka.tools.StorageTool format -t AAAAAAAAQACAAAAAAAAAAA \
  -c "$work/broker.properties" >"$work/broker.log" 2>&1
"${kafka[@]}" kafka.Kafka "$work/broker.properties" >"$work/broker.log" 2>&1 &
started+=($!)
until (: >"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do sleep 0.2; done

# Keys of 8 bytes and values of 100.
"$tool" topic create "$work/shop" orders --partitions $partitions
seq "$records" | awk '{ printf "%08d:%0100d\n", $1 % 10000, $1 }' |
  "$tool" produce "$work/shop" orders --key-delimiter :

# count <topic>: sums the topic's end offsets in the cluster. A transaction adds one per partition.
count() {
  local partition sum=0 end
  for ((partition = 0; partition < partitions; ++partition)); do
    end=$(kcat -Q -b "127.0.0.1:$port" -t "$1:$partition:-1" 2>/dev/null | grep -o '[0-9]*$') || end=0
    sum=$((sum + end))
  done
  echo "$sum"
}

# measure <name> <topic>: times the arrival of the records, from the first to the last.
measure() {
  local begin
  until [ "$(count "$2")" -gt 0 ]; do sleep 0.05; done
  begin=$(date +%s%N)
  until [ "$(count "$2")" -ge "$records" ]; do sleep 0.05; done
  awk -v name="$1" -v n="$records" -v s="$((($(date +%s%N) - begin) / 1000000))" \
    'BEGIN { printf "%-36s %7.1f s %9d/s\n", name, s / 1000, n * 1000 / s }'
}

"$tool" mirror "$work/shop" --to "127.0.0.1:$port" --until end >"$work/mirror.log" 2>&1 &
mirror=$!
measure "eventlog mirror" orders
wait $mirror

"$tool" serve "$work/shop" --listen "127.0.0.1:$((port + 1))" >"$work/serve.log" 2>&1 &
started+=($!)
for exactly_once in enabled disabled; do
  cat >"$work/maker.properties" <<EOF
clusters=$exactly_once,big
$exactly_once.bootstrap.servers=127.0.0.1:$((port + 1))
big.bootstrap.servers=127.0.0.1:$port
$exactly_once->big.enabled=true
big->$exactly_once.enabled=false
topics=orders
tasks.max=$partitions
replication.factor=1
offset-syncs.topic.location=target
offset-syncs.topic.replication.factor=1
checkpoints.topic.replication.factor=1
heartbeats.topic.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
config.storage.replication.factor=1
emit.heartbeats.enabled=false
exactly.once.source.support=$exactly_once
dedicated.mode.enable.internal.rest=true
listeners=http://127.0.0.1:$((port + 2))
EOF
  java -Xmx3g -cp "$maker/*" org.apache.kafka.connect.mirror.MirrorMaker \
    "$work/maker.properties" >"$work/maker-$exactly_once.log" 2>&1 &
  maker_process=$!
  started+=($maker_process)
  measure "MirrorMaker 2, exactly once $exactly_once" $exactly_once.orders
  kill $maker_process
  wait $maker_process || true
done
