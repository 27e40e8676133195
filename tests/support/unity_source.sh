#!/usr/bin/env bash
# unity_source.sh <source>...: prints a source file that includes these sources of one folder, so
# that their headers are compiled once. `./dev test core` and `./dev tidy` use it.
set -euo pipefail

# Tests reuse names, so each gets its own copy of the namespace. Headers must be outside those
# copies, so they come first.
for file; do [[ $file != *_test.cc ]] || grep '^#include' "$file"; done | sort -u
number=0
for file; do
  space=
  [[ $file != *_test.cc ]] ||
    space=$(sed -nE '/^namespace eventlog::(inline v1::)?(\w+) \{$/{s//\2/p;q}' "$file")
  if [ -n "$space" ]; then
    number=$((number + 1))
    echo "namespace eventlog::$space {}"
    echo "namespace eventlog::inline v1::${space}_$number { using namespace $space; }"
    echo "#define $space ${space}_$number"
  fi
  echo "#include \"$file\""
  [ -z "$space" ] || echo "#undef $space"
done
