#!/bin/bash
# Runs three replicas in separate network namespaces, with etcd as the coordinator. Repeatedly
# kills, stops or isolates the leader, then checks that no order was lost or duplicated.
# Arguments: the order_taker and etcd executables. EVENTLOG_ROUNDS (default 3) sets the number of
# rounds. Requires root.
set -euo pipefail
program=$1 etcd=$2
rounds=${EVENTLOG_ROUNDS:-3}
[ "$(id -u)" = 0 ] && command -v ip >/dev/null && ip netns list >/dev/null 2>&1 || exit 77
directory=$(mktemp -d)
name=el$$
declare -A processes
clean_up() {
  kill -9 "${processes[@]}" 2>/dev/null || true
  for number in 1 2 3; do ip netns delete "$name-$number" 2>/dev/null || true; done
  ip link delete "$name" 2>/dev/null || true
  rm -rf "$directory"
}
trap clean_up EXIT
cd "$directory"

# Create a private network in 198.18.0.0/15, which is reserved for tests. The host has address 1.
ip link add "$name" type bridge || exit 77
ip address add 198.18.7.1/24 dev "$name"
ip link set "$name" up
for number in 1 2 3; do
  ip netns add "$name-$number"
  ip link add "$name.$number" type veth peer name eth0 netns "$name-$number"
  ip link set "$name.$number" master "$name" up
  ip -n "$name-$number" address add "198.18.7.1$number/24" dev eth0
  ip -n "$name-$number" link set eth0 up
  ip -n "$name-$number" link set lo up
done
"$etcd" --data-dir=etcd --listen-client-urls=http://198.18.7.1:2379 \
  --advertise-client-urls=http://198.18.7.1:2379 --listen-peer-urls=http://198.18.7.1:2380 \
  --initial-advertise-peer-urls=http://198.18.7.1:2380 \
  --initial-cluster=default=http://198.18.7.1:2380 >etcd.txt 2>&1 &
processes[etcd]=$!

start() { # <number>
  ip netns exec "$name-$1" "$program" http://198.18.7.1:2379 "log$1" "198.18.7.1$1:7000" \
    >>"$1.txt" 2>&1 &
  processes[$1]=$!
}
orders() { cat ?.txt | sed -n 's/^taken //p'; }
await() { # <number of orders>
  for ((i = 0; i < 600; ++i)); do
    [ "$(orders | wc -l)" -lt "$1" ] || return 0
    sleep 0.1
  done
  for number in 1 2 3; do tail -n 3 $number.txt >&2; done
  echo "timed out waiting for $1 orders" >&2
  exit 1
}

for number in 1 2 3; do start $number; done
await 20
for ((round = 0; round < rounds; ++round)); do
  count=$(orders | wc -l)
  last=$(orders | sort -n | tail -n 1)
  leader=$(grep -lx "taken $last" ?.txt | head -n 1 | tr -dc 0-9)
  case $((round % 3)) in
    0) kill -9 "${processes[$leader]}" ;;
    1) ip link set "$name.$leader" down ;;
    2) kill -STOP "${processes[$leader]}" ;;
  esac
  await $((count + 50))
  case $((round % 3)) in
    0) wait "${processes[$leader]}" 2>/dev/null || true && start "$leader" ;;
    1) ip link set "$name.$leader" up ;;
    2) kill -CONT "${processes[$leader]}" ;;
  esac
  sleep 2  # let the replica catch up and rejoin the ISR
done
if [ -n "$(orders | sort | uniq -d)" ]; then
  echo "an acknowledged order was lost: $(orders | sort -n | uniq -d | head -n 3)" >&2
  exit 1
fi
echo "$(orders | wc -l) orders, $rounds leaders killed, cut off or stopped"
