#!/usr/bin/env bash
# Builds and runs the examples and the CMake projects of the last release, unchanged, with the
# library in build/.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."
release=7572fd20  # 0.2.0
work=$PWD/build/systems/released
mkdir -p "$work"
cmake --install build --prefix "$work/prefix" >/dev/null
export CMAKE_PREFIX_PATH=$work/prefix CMAKE_GENERATOR=Ninja

rm -rf "$work/source" && mkdir -p "$work/source/projects"
git archive $release README.md examples | tar -xC "$work/source"
git archive $release:tests/system/cmake_package | tar -xC "$work/source/projects"
cp tests/system/platforms/released_examples.cmake "$work/source/CMakeLists.txt"

# check <folder of a project> <its EVENTLOG_SOURCE>
check() {
  local build=$work/build-${1##*/}
  {
    cmake -S "$1" -B "$build" -DEVENTLOG_SOURCE="$2" --no-warn-unused-cli &&
      cmake --build "$build" --parallel "${JOBS:-$(nproc)}" &&
      # The excluded tests examine how that commit's library was built.
      ctest --test-dir "$build" --output-on-failure --no-tests=error -j4 -E '^(flags|only_linked)$'
  } >"$build.log" 2>&1 || { tail -n 60 "$build.log" >&2 && exit 1; }
  echo "  ${1#"$work/"}: $(grep 'tests passed' "$build.log")"
}

check "$work/source" ""
for project in find_package no_exceptions shared_library; do
  rm -rf "$work/build-$project"/*-log
  check "$work/source/projects/$project" "$work/source"
done
rm -rf "$work/build-fetch_content"/*-log
check "$work/source/projects/fetch_content" "$PWD"
