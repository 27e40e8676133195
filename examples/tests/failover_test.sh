#!/bin/bash
# Twice kills and restarts the replica that takes orders. Arguments: the failover executable and a
# directory. Verifies [promise:failover].
set -euo pipefail
program=$1
rm -rf "$2" && mkdir -p "$2" && cd "$2"
first_port=$((RANDOM % 10000 + 20000))  # below the kernel's ephemeral range
declare -A processes
trap 'kill -9 "${processes[@]}" 2>/dev/null || true' EXIT

start() { # <number>
  "$program" record "$1" "127.0.0.1:$((first_port + $1))" >>"$1.txt" 2>&1 &
  processes[$1]=$!
}
orders() { cat ./*.txt 2>/dev/null | grep -o 'taken order .*' | cut -d' ' -f3 || true; }
await() { # <number of orders>
  for ((i = 0; i < 600; ++i)); do
    [ "$(orders | wc -l)" -lt "$1" ] || return 0
    sleep 0.1
  done
  tail -n 5 ./*.txt >&2
  echo "timed out waiting for $1 orders" >&2
  exit 1
}

for number in 1 2 3; do start $number; done
await 20
for _ in 1 2; do
  count=$(orders | wc -l)
  last=$(orders | sort -n | tail -n 1)
  leader=$(grep -l "taken order $last\$" ./*.txt | tr -dc 0-9)
  kill -9 "${processes[$leader]}"
  wait "${processes[$leader]}" 2>/dev/null || true
  await $((count + 20))
  start "$leader"
done
if [ -n "$(orders | sort | uniq -d)" ]; then
  echo "duplicate orders: $(orders | sort -n | uniq -d | head -n 3)" >&2
  exit 1
fi
echo "$(orders | wc -l) orders across two kills"
