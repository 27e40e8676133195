#!/usr/bin/env bash
# handover_test.sh PROGRAM TOOL WORK [RECORDS]: Kafka Streams and eventlog::streams take a program
# over from each other, again and again. The results have to be those of eventlog::streams alone.
set -euo pipefail
program=$1 tool=$2 work=$3 records=${4:-400}
"$(dirname "$0")/../judge/compile.sh" "$work" -o
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

with_java() {
  # Its state is gone each time, so that it has to restore what the other one has stored.
  rm -rf "$scratch/java"
  mkdir "$scratch/java"
  "$tool" serve "$1" -- java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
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
    echo "after $from records, the last by $turn: < is eventlog alone, > with Kafka Streams"
    head -n 20 "$work/differences"
    exit 1
  fi
done
echo "$(wc -l <"$work/shared") results are the same"
