#!/usr/bin/env bash
# artifacts.sh <suite> <folder>: on a fresh Debian of this suite, uses the SDK and the package
# eventlog-full that `./dev release` has written to the folder.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/fresh_debian.sh"
make_system "$1"
trap remove_system EXIT
cp "$2"/eventlog-sdk-*-"$(uname -m)".tar.gz "$2"/eventlog-full_*.deb "$root/root"

in_system bash -euo pipefail <<'END'
cd /root
add() { DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends "$@" >/dev/null </dev/null; }
# prints <text> <command>...: fails unless the command's output ends with the text.
prints() {
  local output
  output=$("${@:2}" </dev/null)
  [[ $output == *"$1" ]] || { echo "$2 printed '$output' instead of '$1'" >&2 && exit 1; }
}

echo "the SDK with CMake"
add g++ cmake make
tar -xf eventlog-sdk-*.tar.gz && mv eventlog-sdk-*/ sdk
cmake -S sdk/examples -B build -DCMAKE_PREFIX_PATH="$PWD/sdk" >/dev/null
cmake --build build --parallel 2 --target quickstart shop >/dev/null
prints "order-1: placed" build/quickstart
prints "3 orders, 3 debits" build/shop events

echo "the SDK with pkg-config"
add pkgconf
flags=$(PKG_CONFIG_PATH=sdk/lib/pkgconfig pkg-config --cflags --libs eventlog_event_store)
g++ -std=c++20 sdk/examples/shop.cc $flags -o shop-program
prints "3 orders, 3 debits" ./shop-program more-events

echo "eventlog-full: from an SQLite outbox through a log to a Kafka server"
add ./eventlog-full_*.deb sqlite3
sqlite3 shop.db 'PRAGMA journal_mode=WAL' >/dev/null
printf '[shop]\nfrom = "sqlite:shop.db"\n' >pipeline.toml
cat >relay.sh <<'SCRIPT'
until sqlite3 shop.db "INSERT INTO eventlog_outbox(topic, value) VALUES ('orders', 'paid')" 2>/dev/null
do sleep 0.1; done
until [ "$(eventlog consume log orders 2>/dev/null)" = paid ]; do sleep 0.1; done
SCRIPT
cat >mirror.sh <<'SCRIPT'
eventlog mirror log --to "$KAFKA_BOOTSTRAP_SERVERS" >/dev/null &
until [ "$(eventlog consume cluster orders 2>/dev/null)" = paid ]; do sleep 0.1; done
kill $!
SCRIPT
timeout 60 eventlog serve log --connect pipeline.toml -- sh relay.sh </dev/null
timeout 60 eventlog serve cluster -- sh mirror.sh </dev/null
prints paid eventlog consume cluster orders
END
