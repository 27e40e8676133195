#!/bin/sh
# api_reference.sh SOURCE OUTPUT: builds the API reference into OUTPUT, like `./dev docs`. Exits
# with 77, which ctest counts as skipped, if doxygen is missing.
set -eu
if ! command -v doxygen >/dev/null; then
  echo "skipped: doxygen is not installed"
  exit $((${EVENTLOG_NO_SKIPS:-0} ? 1 : 77))
fi
mkdir -p "$2"
cd "$1"
(cat docs/Doxyfile && echo "OUTPUT_DIRECTORY = \"$2\"") | doxygen -
# If a header comment appears in the output, the input filter works.
grep -q "Sends records to the topics of one log" "$2/html/classeventlog_1_1Producer.html"

# Every public declaration has a comment, except special members, operators, accessors, the
# specializations of Serde, the parts of macros and the fields that every record has.
exempt='Member (operator|~|[a-z_0-9]+\(\) const|\w+\((const )?\w+ &&?\w*\)|\w+\(\)(=default)? .function. of class)'
exempt="$exempt|eventlog::Serde<|Member EVENTLOG_\w+_\(|_type .typedef|streams_internal|Member Tell"
exempt="$exempt|Member (group|headers|key|name|offset|partition|topic|value) .variable"
undocumented=$( (cat docs/Doxyfile && printf '%s\n' "OUTPUT_DIRECTORY = \"$2\"" WARN_IF_UNDOCUMENTED=YES \
  'EXCLUDE_PATTERNS = */internal/*' 'EXCLUDE_SYMBOLS += *_internal*') | doxygen - 2>&1 |
  grep -vE "$exempt" || true)
echo "$undocumented"
[ -z "$undocumented" ]
