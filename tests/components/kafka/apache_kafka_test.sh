#!/bin/bash
# Runs the tests tagged [as-kafka] against Apache Kafka, to verify that their expectations match a
# real broker. Arguments: kafka_tests, and a directory for the broker.
set -eu
skip() {
  echo "skipped: $1"
  exit 77
}
tests=$1
work=$2
command -v java >/dev/null || skip "java is not installed"
libs=${KAFKA_HOME:-$HOME/.cache/eventlog/kafka-4.4.0}/libs
[ -d "$libs" ] || skip "Apache Kafka not found: run ./dev setup servers, or set KAFKA_HOME"

# Stay below the kernel's ephemeral port range.
port=$((20000 + $$ % 6000))
controller=$((port + 6000))
rm -rf "$work/data"
mkdir -p "$work/data"
cat >"$work/server.properties" <<EOF
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:$controller
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$controller
controller.listener.names=CONTROLLER
log.dirs=$work/data
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
share.coordinator.state.topic.num.partitions=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.consumer.min.heartbeat.interval.ms=100
group.consumer.heartbeat.interval.ms=100
group.consumer.assignment.interval.ms=0
EOF
kafka() {
  exec java -Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xverify:none -cp "$libs/*" "$@"
}
(kafka kafka.tools.StorageTool format -t AAAAAAAAQACAAAAAAAAAAA -c "$work/server.properties") \
  >"$work/broker.log" 2>&1
kafka kafka.Kafka "$work/server.properties" >"$work/broker.log" 2>&1 &
broker=$!
trap 'kill $broker 2>/dev/null; wait $broker || true' EXIT
until (: >"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do
  kill -0 "$broker" 2>/dev/null || { tail "$work/broker.log" && exit 1; }
  sleep 0.2
done
EVENTLOG_KAFKA_ADDRESS=127.0.0.1:$port "$tests" "[as-kafka]"
