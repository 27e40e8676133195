#!/usr/bin/env bash
# Builds and runs the examples and the CMake projects of each released commit, unchanged, with the
# library in build/. All commits use the same folders, so only the files that differ are compiled.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."
work=$PWD/build/systems/released
mkdir -p "$work"
cmake --install build --prefix "$work/prefix" >/dev/null
export CMAKE_PREFIX_PATH=$work/prefix CMAKE_GENERATOR=Ninja

# unpack <commit>: keeps the modification time of each file that is the same as in the last commit.
unpack() {
  local projects=tests/package
  git cat-file -e "$1:$projects" 2>/dev/null || projects=tests/system/cmake_package
  rm -rf "$work/unpacked" && mkdir -p "$work/unpacked/projects"
  git archive "$1" README.md examples | tar -xC "$work/unpacked"
  git archive "$1:$projects" | tar -xC "$work/unpacked/projects"
  # The oldest tests detect the library by Log::Open, which has since become inline.
  sed -i 's/Log::Open(/Log::OpenToWrite(/' "$work/unpacked/projects/shared_library/exports.sh"
  cp tests/system/platforms/released_examples.cmake "$work/unpacked/CMakeLists.txt"
  rsync --recursive --checksum --executability --delete "$work/unpacked/" "$work/source"
}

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

for commit in a8da38e 3832aef 022beb8 4c7c82a 0381d7a; do
  echo $commit
  unpack $commit
  check "$work/source" ""
  for project in find_package no_exceptions shared_library; do
    rm -rf "$work/build-$project"/*-log
    check "$work/source/projects/$project" "$work/source"
  done
  rm -rf "$work/build-fetch_content"/*-log
  check "$work/source/projects/fetch_content" "$PWD"
done
