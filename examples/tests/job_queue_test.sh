#!/usr/bin/env bash
# job_queue_test.sh PROGRAM DIRECTORY: kills the program at random moments until it has finished its jobs,
# and checks that each completed exactly once. Repeats until EVENTLOG_KILLS (10) kills have hit a running
# process. EVENTLOG_SEED replays the timing as far as the machine allows.
set -euo pipefail
program=$1 directory=$2
kills=${EVENTLOG_KILLS:-10}
seed=${EVENTLOG_SEED:-$((SRANDOM % 32768))}
RANDOM=$seed
trap '[[ $? -eq 0 ]] || echo "failed with EVENTLOG_SEED=$seed"' EXIT

rm -rf "$directory"
mkdir -p "$directory"
for ((i = 1; i <= 30 * kills; ++i)); do
  ((i % 7)) && echo "guest-$i@example.com" || echo "guest-$i"
done >"$directory/input"
sed '/@/s/^/invited /; /@/!s/$/: there is no such address/' "$directory/input" | sort >"$directory/expected"

killed=0
while ((killed < kills)); do
  rm -rf "$directory/log"
  finished=false
  while ((killed < kills)) && ! $finished; do
    code=0
    exec 3< <(exec "$program" "$directory/log" "$directory/input")
    pid=$!
    if ((RANDOM % 4 > 0)); then read -r _ <&3 || true; fi  # wait for startup, or else kill during recovery
    sleep "0.0$((RANDOM % 60 + 10))"
    kill -KILL "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || code=$?
    exec 3<&-
    case $code in
      137) killed=$((killed + 1)) ;;
      0) finished=true ;;
      *) echo "exited with $code" >&2; exit 1 ;;
    esac
  done
  "$program" "$directory/log" "$directory/input" | grep -v '^at work$' | sort >"$directory/output"
  cmp "$directory/expected" "$directory/output"
done
echo "$killed kills; $(wc -l <"$directory/output") jobs, each ended once"
rm -rf "$directory"
