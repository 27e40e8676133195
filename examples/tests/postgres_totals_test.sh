#!/usr/bin/env bash
# postgres_totals_test.sh PROGRAM SERVER_PROGRAMS: checks that the totals match the orders across a
# kill, using a private PostgreSQL server.
set -euo pipefail
program=$1 bin=$2
directory=$(mktemp -d)
as_server=()
if [[ $EUID -eq 0 ]]; then  # PostgreSQL does not run as root
  as_server=(setpriv --reuid=postgres --regid=postgres --clear-groups)
  chown postgres "$directory"
fi
cd /
trap '"${as_server[@]}" "$bin/pg_ctl" -D "$directory/data" -m immediate stop >/dev/null
      rm -rf "$directory"' EXIT
"${as_server[@]}" "$bin/initdb" -D "$directory/data" -U postgres -A trust --no-sync >/dev/null
"${as_server[@]}" "$bin/pg_ctl" -D "$directory/data" -l "$directory/messages" -w \
  -o "-c listen_addresses= -c fsync=off -k $directory" start >/dev/null

connection="host=$directory user=postgres dbname=postgres"
ask() { "$bin/psql" -XqAt -v ON_ERROR_STOP=1 "$connection" -c "$1"; }
order() {
  ask "BEGIN; INSERT INTO placed VALUES ('$1', $2);
       INSERT INTO eventlog_outbox(topic, key, value)
         VALUES ('orders', '$1', jsonb_build_object('amount', $2)); ${3:-COMMIT}"
}
ask "CREATE TABLE placed(customer text, amount numeric);
     CREATE TABLE total(customer text PRIMARY KEY, amount numeric)"
"$program" "$connection" "$directory/log" </dev/null >/dev/null
order ann 5
order ben 7.5
order ann 100 ROLLBACK
mkfifo "$directory/input"
"$program" "$connection" "$directory/log" <>"$directory/input" >/dev/null &
running=$!
for amount in $(seq 20); do order ann "$amount"; done
kill -KILL $running
wait $running 2>/dev/null || true
order ben 1
"$program" "$connection" "$directory/log" </dev/null
ask "SELECT * FROM total ORDER BY customer" | diff - <(printf 'ann|215\nben|8.5\n')
