#!/bin/sh
# tutorial.sh SOURCE BUILD OUTPUT: installs BUILD as described in docs/install.md and
# docs/reference/build.md, and follows docs/tutorial-cpp.md in a separate home directory.
set -eu
rm -rf "$3"
mkdir -p "$3"
if command -v ccache >/dev/null; then
  CCACHE_DIR=$(ccache --get-config cache_dir)
  export CCACHE_DIR CMAKE_CXX_COMPILER_LAUNCHER=ccache
fi
export HOME="$3" EVENTLOG_BUILD="$2"
awk -f "$1/tests/checks/docs/tutorial.awk" "$1/docs/install.md" "$1/docs/reference/build.md" \
  "$1/docs/tutorial-cpp.md" >"$3/tutorial.sh"
mkdir "$3/checkout"  # stays empty, because the project finds the installation
(cd "$3/checkout" && sh "$3/tutorial.sh")
"$3/.local/eventlog/bin/eventlog" verify "$3/shop/shop"
rm -rf "$3"
