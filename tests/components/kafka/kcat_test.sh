#!/bin/sh
# kcat, which uses librdkafka, against `eventlog serve`. Arguments: eventlog and kcat.
set -eu
if [ $# -eq 2 ]; then
  # The CLI can read batches that clients have compressed.
  log=$(mktemp -d)
  trap 'rm -rf "$log"' EXIT
  timeout 50 "$1" serve "$log/log" -- sh -c \
    'seq 1 3 | "$0" -b "$KAFKA_BOOTSTRAP_SERVERS" -P -t lines -z zstd' "$2"
  [ "$("$1" consume "$log/log" lines | wc -l)" = 3 ]
  "$1" verify "$log/log"
  rm -rf "$log"
  trap - EXIT
  exec timeout 100 "$1" serve --memory --topic shared:4 --brokers 3 -- "$0" "$2"
fi
kcat=$1
broker=$KAFKA_BOOTSTRAP_SERVERS

expect() {
  [ "$2" = "$3" ] || { echo "$1: '$2' is not '$3'" >&2 && exit 1; }
}

for codec in none gzip snappy lz4 zstd; do
  seq 1 1000 | "$kcat" -b "$broker" -P -t "in-$codec" -z "$codec" -X enable.idempotence=true
  sum=$("$kcat" -b "$broker" -C -t "in-$codec" -e -q | awk '{ sum += $1 } END { print NR, sum }')
  expect "$codec" "$sum" "1000 500500"
done

echo 'key:value' | "$kcat" -b "$broker" -P -t keys -K: -H color=blue
expect "key, value and headers" \
  "$("$kcat" -b "$broker" -C -t keys -e -q -f '%k %s %h %p %o')" "key value color=blue 0 0"

# A group resumes from its committed offsets.
seq 1 400 | "$kcat" -b "$broker" -P -t shared
group() { "$kcat" -b "$broker" -G readers -X auto.offset.reset=earliest "$@" -q shared; }
expect "the group's first run" "$(group -e | wc -l)" 400
seq 1 5 | "$kcat" -b "$broker" -P -t shared
expect "the group's second run" "$(group -e | wc -l)" 5
