#!/usr/bin/env bash
# Rehearses a continuous backup and each kind of restore against an S3-compatible server.
#
#   drill.sh EVENTLOG s3://BUCKET/UNUSED-PREFIX [store options, such as --endpoint URL]
#
# The bucket must exist, and the credentials come from the environment. The objects are left behind.
set -euo pipefail
eventlog=$(realpath "$1") store=$2
shift 2
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
cd "$work"
openssl rand -hex 32 >key
head -c 15000000 /dev/urandom | base64 -w 1000 >records

same() { cmp <("$eventlog" consume "$1" orders) <("$eventlog" consume "$2" orders) && "$eventlog" verify "$2" >/dev/null; }

drill() {
  local url=$1
  shift
  rm -rf shop drill earlier expected
  if "$eventlog" restore "$url" shop --if-missing "$@"; then return 1; fi
  "$eventlog" backup-init "$url" "$@"
  "$eventlog" restore "$url" shop --if-missing "$@" | grep -q "is new"
  "$eventlog" produce shop orders <records
  "$eventlog" backup shop "$url" "$@"
  local first
  first=$("$eventlog" backup-status "$url" --json "$@" | grep -oE '"time": ?[0-9]+' | grep -oE '[0-9]+')
  "$eventlog" produce shop orders <records
  "$eventlog" backup shop "$url" "$@" # a point with parts
  "$eventlog" backup shop "$url" --follow --every 100ms "$@" &
  echo last | "$eventlog" produce shop orders
  until "$eventlog" backup-status "$url" --log shop --max-behind 1ms "$@"; do kill -0 $!; done
  kill $!
  wait $!

  "$eventlog" restore "$url" expected "$@"
  same shop expected
  "$eventlog" restore "$url" earlier --at "$first" "$@"
  "$eventlog" consume earlier orders | cmp - records
  "$eventlog" topic delete shop orders
  "$eventlog" backup shop "$url" "$@"
  "$eventlog" restore "$url" shop --topic orders "$@"
  same expected shop
  "$eventlog" backup shop "$url" "$@"

  rm -rf shop
  "$eventlog" restore "$url" shop --if-missing --resume "$@"
  for _ in 1 2 3 4; do # the earlier points expire
    echo later | "$eventlog" produce shop orders
    "$eventlog" backup shop "$url" --keep 1s "$@"
    sleep 1.1
  done
  if "$eventlog" restore "$url" drill --at "$first" "$@"; then return 1; fi
  "$eventlog" restore "$url" drill "$@"
  same shop drill
}

drill "$store/plain" "$@"
drill "$store/encrypted" --key-file key "$@"
echo "the drills passed"
