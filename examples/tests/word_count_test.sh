#!/usr/bin/env bash
# word_count_test.sh PROGRAM DIRECTORY: checks that the second run continues the first run's counts.
set -euo pipefail
rm -rf "$2"
mkdir -p "$2"
"$1" "$2/log" to be or not to be >"$2/first"
printf 'be: 2\nnot: 1\nor: 1\nto: 2\n' | diff - "$2/first"
"$1" "$2/log" be quick >"$2/second"
printf 'be: 3\nquick: 1\n' | diff - "$2/second"
rm -rf "$2"
