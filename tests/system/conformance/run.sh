#!/usr/bin/env bash
# run.sh TOOL WASM WORK [CLIENT...]: runs conformance.py and outages.py with these Kafka clients, or with all, against
# the executable TOOL and the WebAssembly broker WASM. WORK keeps the downloads and the logs.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
tool=$(readlink -f "$1") wasm=$(readlink -f "$2") work=$(readlink -m "$3")
shift 3
[ $# -gt 0 ] || set -- franz-go sarama kafka-go kafkajs kafka-ts platformatic kafka-python aiokafka confluent-kafka \
  confluent-kafka-kip848 java java-kip848

mkdir -p "$work"
[ -x "$work/python/bin/pip" ] || python3 -m venv "$work/python"
"$work/python/bin/pip" install -q -r "$here/python/requirements.txt"
python=$work/python/bin/python
rm -rf "$work/pytest_eventlog"
cp -r "$here/../../../packages/pytest/pytest_eventlog" "$work"
cp "$wasm" "$work/pytest_eventlog/broker.wasm"

# Each prepare_ function installs a client, and sets `application` to the command that runs it.
prepare_go() {
  (cd "$here/go" && go build -buildvcs=false -o "$work/$1" "./$1")
  application=("$work/$1")
}

prepare_javascript() {
  cp -r "$here/javascript" "$work"
  (cd "$work/javascript" && npm install --silent --ignore-scripts)
  application=(node "$work/javascript/application.mjs" "$1")
}

prepare_java() {
  [ "$work/jars" -nt "$here/java/pom.xml" ] ||
    mvn -q -B -f "$here/java/pom.xml" dependency:copy-dependencies -DoutputDirectory="$work/jars"
  application=(java -cp "$work/jars/*" "$here/java/Application.java" "$1")
}

prepare() {
  local protocol=classic
  [[ $1 != *-kip848 ]] || protocol=consumer
  case ${1%-kip848} in
    franz-go) prepare_go franz ;;
    sarama) prepare_go sarama ;;
    kafka-go) prepare_go kafkago ;;
    kafkajs | kafka-ts | platformatic) prepare_javascript "$1" ;;
    kafka-python | aiokafka) application=("$python" "$here/python/application.py" "$1") ;;
    confluent-kafka) application=("$python" "$here/python/application.py" confluent-kafka $protocol) ;;
    java) prepare_java $protocol ;;
    *) echo "unknown client: $1" >&2 && exit 2 ;;
  esac
}

# run NAME SCRIPT PROGRAM BROKERS: without a PROGRAM, the package starts the WebAssembly broker.
run() {
  if EVENTLOG_PROGRAM=$3 PYTHONPATH=$work "$python" -B "$here/$2.py" "$4" "${application[@]}" \
    >"$work/$1.log" 2>&1; then
    echo "$1: passed"
  else
    tail -n 5 "$work/$1.log" && echo "$1: FAILED, see $work/$1.log" && return 1
  fi
}

# The runs mostly wait for heartbeats and auto-commits, so they overlap. Each needs up to 1 GB of memory.
failed=0
start() {
  while [ "$(jobs -rp | wc -l)" -ge "${JOBS:-6}" ]; do sleep 0.1; done
  run "$@" &
  runs+=($!)
}
runs=()
for client; do
  prepare "$client"
  start "$client" conformance "$tool" 1
  start "$client.3-brokers" conformance "$tool" 3
  start "$client.wasm" conformance "" 1
  start "$client.outages" outages "$tool" 3
  start "$client.wasm-outages" outages "" 3
done
for each in "${runs[@]}"; do wait "$each" || failed=1; done
exit $failed
