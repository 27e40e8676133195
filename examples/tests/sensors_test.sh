#!/usr/bin/env bash
# sensors_test.sh PROGRAM POSTGRES_PROGRAMS MOSQUITTO: checks that all values reach the table across
# a kill, using a private MQTT broker and PostgreSQL server.
set -euo pipefail
program=$1 bin=$2 mosquitto=$3
directory=$(mktemp -d)
as_server=()
if [[ $EUID -eq 0 ]]; then  # PostgreSQL does not run as root
  as_server=(setpriv --reuid=postgres --regid=postgres --clear-groups)
  chown postgres "$directory"
fi
cd /
trap 'kill $(jobs -p)
      "${as_server[@]}" "$bin/pg_ctl" -D "$directory/data" -m immediate stop >/dev/null
      rm -rf "$directory"' EXIT
for port in $(shuf -i 20000-30000 -n 10); do  # find a free port
  printf 'user root\nlog_dest none\nallow_anonymous true\nlistener %s 127.0.0.1\n' "$port" \
    >"$directory/conf"
  "$mosquitto" -c "$directory/conf" 2>/dev/null &
  broker=$!
  sleep 0.2
  kill -0 $broker 2>/dev/null && break
done
"${as_server[@]}" "$bin/initdb" -D "$directory/data" -U postgres -A trust --no-sync >/dev/null
"${as_server[@]}" "$bin/pg_ctl" -D "$directory/data" -l "$directory/messages" -w \
  -o "-c listen_addresses= -c fsync=off -k $directory" start >/dev/null

server=mqtt://127.0.0.1:$port
connection="host=$directory user=postgres dbname=postgres"
ask() { "$bin/psql" -XqAt -v ON_ERROR_STOP=1 "$connection" -c "$1"; }
measure() { mosquitto_pub -p "$port" -q 1 -t "sensors/$1/temperature" -m "{\"celsius\": $2}"; }
sensors() { "$program" "$server" "$directory/log" "$@"; }
ask "CREATE TABLE temperature(sensor text, at timestamptz, celsius float8)"
sensors </dev/null
measure kiln 840.5
mkfifo "$directory/input"
"$program" "$server" "$directory/log" "$connection" <>"$directory/input" >/dev/null &
running=$!
for celsius in $(seq 20); do measure hall "$celsius"; done
kill -KILL $running
wait $running 2>/dev/null || true
measure kiln '"hot"'
measure kiln 841
sensors "$connection" </dev/null
ask "SELECT DISTINCT sensor, celsius FROM temperature ORDER BY sensor, celsius" |
  diff - <(printf 'hall|%s\n' $(seq 20); printf 'kiln|840.5\nkiln|841\n')
