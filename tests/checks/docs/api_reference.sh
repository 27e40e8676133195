#!/bin/sh
# api_reference.sh SOURCE OUTPUT: builds the API reference into OUTPUT, like `./dev docs`. Exits
# with 77, which ctest counts as skipped, if doxygen is missing.
set -eu
if ! command -v doxygen >/dev/null; then
  echo "skipped: doxygen is not installed"
  exit 77
fi
mkdir -p "$2"
cd "$1"
(cat docs/Doxyfile && echo "OUTPUT_DIRECTORY = \"$2\"") | doxygen -
# If a header comment appears in the output, the input filter works.
grep -q "Sends records to the topics of one log" "$2/html/classeventlog_1_1Producer.html"
