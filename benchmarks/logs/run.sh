#!/usr/bin/env bash
# run.sh BUILD_DIRECTORY [--quick] [TEXT...]: builds the drivers of the peers in
# BUILD_DIRECTORY/logs, and compares them with BUILD_DIRECTORY/bin/logs_eventlog. See README.md.
set -euo pipefail
if [ ! -x "${1:-}/bin/logs_eventlog" ]; then
  echo "usage: run.sh BUILD_DIRECTORY [--quick] [TEXT...]" >&2
  echo "BUILD_DIRECTORY must contain bin/logs_eventlog, which ./dev bench peers builds" >&2
  exit 2
fi
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
build=$(readlink -f "$1")
peers=$build/logs
shift

# Go and Cargo detect by themselves what is out of date.
build_jetstream() {
  (cd "$here/jetstream" && go build -buildvcs=false -o "$peers/jetstream" .)
}

build_rust_peers() {
  cargo build --quiet --release --locked --manifest-path "$here/rust/Cargo.toml" \
    --target-dir "$peers/cargo"
}

build_chronicle() {
  local sources=$here/chronicle out=$peers/chronicle
  # The copy of pom.xml records which dependencies jars/ contains.
  if ! cmp -s "$sources/pom.xml" "$out/pom.xml"; then
    rm -rf "$out"
    mvn -q -B -f "$sources/pom.xml" dependency:copy-dependencies -DoutputDirectory="$out/jars"
    cp "$sources/pom.xml" "$out/pom.xml"
  fi
  if [ ! -e "$out/compiled" ] || [ -n "$(find "$sources/src" -newer "$out/compiled")" ]; then
    javac -proc:none -cp "$out/jars/*" -d "$out/classes" "$sources"/src/*.java
    touch "$out/compiled"
  fi
}

# build_or_skip FUNCTION "TOOL..." PEER...
skipped=()
build_or_skip() {
  local builder=$1 tools=$2 tool
  shift 2
  for tool in $tools; do
    command -v "$tool" >/dev/null && continue
    echo "$tool is not installed; skipping $*"
    skipped+=("${@/#/--skip=}")
    return
  done
  "$builder"
}

mkdir -p "$peers"
{
  build_or_skip build_chronicle "mvn javac java" chronicle
  build_or_skip build_jetstream go jetstream
  build_or_skip build_rust_peers cargo commitlog okaywal walrus umadb
} >&2  # stdout is for the table
exec python3 -B "$here/compare_logs.py" "$build" "${skipped[@]}" "$@"
