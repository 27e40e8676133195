#!/usr/bin/env bash
# measure.sh EVENTLOG [RECORDS]: runs the topologies of `./dev bench streams` with Kafka Streams, on
# a log that the CLI EVENTLOG serves. Prints millions of records per second. Needs Java 25 and
# Maven.
set -euo pipefail
eventlog=$(readlink -f "$1")
records=${2:-2000000}
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp -r pom.xml src "$scratch"
mvn -q -f "$scratch/pom.xml" compile dependency:build-classpath \
  -Dmdep.outputFile="$scratch/classpath"
fill() {
  seq "$2" |
    awk -v value="$(printf 'v%.0s' {1..100})" '{ print ($1 * 7919) % 10000 "\t" value }' |
    "$eventlog" produce "$scratch/log" "$1" --key-delimiter '\t' --config durability=process
}
fill records "$records"
fill table 10000
fill results 1
for program in count count_repartitioned left_join global_join put_and_scan; do
  "$eventlog" serve "$scratch/log" -- java "-Djava.io.tmpdir=$scratch" \
    -cp "$scratch/target/classes:$(cat "$scratch/classpath")" Programs "$records" "$program"
done
