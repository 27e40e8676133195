#!/bin/bash
# Checks the addresses that `eventlog serve` advertises to kcat, in a private network namespace. Arguments:
# eventlog and kcat.
set -eu
if [ $# -eq 2 ]; then
  unshare -rnm true 2>/dev/null && command -v ip >/dev/null ||
    { echo "skipped: cannot create a network namespace" && exit $((${EVENTLOG_NO_SKIPS:-0} ? 1 : 77)); }
  exec timeout 50 unshare -rnm "$0" "$1" "$2" inside
fi
eventlog=$1
kcat=$2
ip link set lo up
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
printf '127.0.0.1 localhost\n::1 localhost\n127.0.0.1 localhost\n' >"$work/hosts"
mount --bind "$work/hosts" /etc/hosts

# Prints the advertised address from kcat's "broker 1 at HOST:PORT".
told() {
  "$kcat" -b "$1" -L | sed -n 's/^ *broker 1 at \([^ ]*\).*/\1/p'
}
expect() {
  [ "$2" = "$3" ] || { echo "$1: '$2' is not '$3'" >&2 && exit 1; }
}
export -f told expect
export kcat

"$eventlog" serve --memory --listen localhost:9092 -- bash -euc '
  expect "the bootstrap address" "$KAFKA_BOOTSTRAP_SERVERS" 127.0.0.1:9092
  expect "the IPv4 address of localhost" "$(told 127.0.0.1:9092)" 127.0.0.1:9092
  expect "the IPv6 address of localhost" "$(told "[::1]:9092")" ::1:9092'
"$eventlog" serve --memory --listen localhost:0 -- bash -euc '
  expect "the same ephemeral port on IPv6" "$(told "[::1]:${KAFKA_BOOTSTRAP_SERVERS#*:}")" "::1:${KAFKA_BOOTSTRAP_SERVERS#*:}"'
"$eventlog" serve --memory --listen 127.0.0.1:9092 --advertise host.example:19092 \
  --listen 127.0.0.1:29092 --brokers 2 -- bash -euc '
  expect "the first listener" "$(told 127.0.0.1:9092)" host.example:19092
  expect "the second listener" "$(told 127.0.0.1:29092)" 127.0.0.1:29092
  expect "the second listener of broker 2" "$("$kcat" -b 127.0.0.1:29093 -L | grep -c "at 127.0.0.1:2909[23]")" 2'
# Broker 1 has its own port, so that the bootstrap address works while it is stopped.
"$eventlog" serve --memory --listen 127.0.0.1:9092 --brokers 2 -- bash -euc '
  expect "the fixed ports of brokers" "$("$kcat" -b 127.0.0.1:9092 -L | grep -o "at 127.0.0.1:909.\b")" "at 127.0.0.1:9093"'
