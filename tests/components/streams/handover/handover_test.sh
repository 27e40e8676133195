#!/usr/bin/env bash
# handover_test.sh PROGRAM TOOL WORK [RECORDS]: migrates an application back and forth between Kafka
# Streams and eventlog::streams. The results must equal those of eventlog::streams alone.
set -euo pipefail
program=$1 tool=$2 work=$3 records=${4:-400}
"$(dirname "$0")/../judge/compile.sh" "$work" -o
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

with_java() {
  # Delete the local state, so that Kafka Streams must restore what eventlog has stored.
  rm -rf "$scratch/java"
  mkdir "$scratch/java"
  "$tool" serve "$1" -- java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xverify:none \
    "-Djava.io.tmpdir=$scratch/java" -cp "$(cat "$work/classpath")" Handover "$scratch/java" \
    >"$work/java.log" 2>&1 || { tail "$work/java.log" && exit 1; }
}

from=0
for turn in java eventlog java eventlog; do
  for log in alone shared; do
    "$program" append "$scratch/$log" "$from" $((from + records))
  done
  from=$((from + records))
  "$program" run "$scratch/alone"
  if [ $turn = java ]; then with_java "$scratch/shared"; else "$program" run "$scratch/shared"; fi
  for log in alone shared; do "$program" print "$scratch/$log" $from >"$work/$log"; done
  if ! diff "$work/alone" "$work/shared" >"$work/differences"; then
    echo "results differ after $from records ($turn ran last): < eventlog, > with Kafka Streams"
    head -n 20 "$work/differences"
    exit 1
  fi
done
echo "$(wc -l <"$work/shared") results are the same"
