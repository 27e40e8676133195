#!/usr/bin/env bash
# judge_test.sh PROGRAM WORK [SEED [COUNT]]: feeds COUNT random records to the topologies in C++ and
# in Java. Fails if any line of the results differs.
set -euo pipefail
program=$1 work=$2 seed=${3:-$((RANDOM * 32768 + RANDOM))} count=${4:-1000}
"$(dirname "$0")/compile.sh" "$work" -o
echo "to reproduce: $0 $program $work $seed $count"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

"$program" "$work/records" "$work/eventlog" "$seed" "$count"
java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xverify:none "-Djava.io.tmpdir=$scratch" \
  -cp "$(cat "$work/classpath")" Judge "$work/records" "$work/kafka" 2>"$work/java.log" ||
  { tail "$work/java.log" && exit 1; }
if ! diff "$work/kafka" "$work/eventlog" >"$work/differences"; then
  echo "different lines: $(grep -c '^[<>]' "$work/differences"); < is Kafka Streams, > eventlog"
  head -n 20 "$work/differences"
  exit 1
fi
echo "$(wc -l <"$work/kafka") results and names of topics are the same"
