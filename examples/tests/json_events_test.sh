#!/usr/bin/env bash
# json_events_test.sh PROGRAM DIRECTORY: checks that two events are read back, and that the
# malformed one between them is reported. The text of nlohmann's error is not compared.
set -euo pipefail
rm -rf "$2"
mkdir -p "$2"
"$1" "$2/log" | sed 's/\(at offset [0-9]*: \).*/\1.../' | diff - <(cat <<'END'
Ann placed o-1 of 2500 cents
passed over: orders at offset 1: ...
o-1 is with a pigeon
END
)
rm -rf "$2"
