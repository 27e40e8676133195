#!/bin/sh
# tutorial.sh SOURCE BUILD OUTPUT: installs BUILD as described in docs/howto/build.md, and follows
# docs/tutorial.md in a separate home directory.
set -eu
rm -rf "$3"
mkdir -p "$3"
if command -v ccache >/dev/null; then
  CCACHE_DIR=$(ccache --get-config cache_dir)
  export CCACHE_DIR CMAKE_CXX_COMPILER_LAUNCHER=ccache
fi
export HOME="$3" EVENTLOG_BUILD="$2"
awk -f "$1/tests/checks/docs/tutorial.awk" "$1/docs/howto/build.md" "$1/docs/tutorial.md" >"$3/tutorial.sh"
sh "$3/tutorial.sh"
rm -rf "$3"
