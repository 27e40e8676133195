# shellcheck shell=bash
# Part of ./dev, which sources it: builds and tests the ports in build-ports/.
. packages/cross.sh
platforms=$PWD/tests/system/platforms

# configure_port <target of zig> <CMAKE_SYSTEM_NAME> [<argument of cmake>...]
configure_port() {
  need_foreign_python "$2" 3.14
  cross_configure "$1" "$2" --preset core -B "$ports/$1" -DEVENTLOG_CCACHE=OFF \
    -DEVENTLOG_PRECOMPILE=OFF -DCMAKE_PROJECT_eventlog_INCLUDE="$platforms/cross.cmake" \
    -DCatch2_DIR="$ports/libraries/usr/lib/cmake/Catch2" "${@:3}"
}

build_port() { cmake --build "$1" --parallel "$jobs" --target "${@:2}"; }

# exchange_logs [<emulator>] <self-test of a port>: it and the native one each verify the other's logs.
exchange_logs() {
  local logs=${*: -1}
  build_preset release selftest
  rm -rf "$logs".{own,native}
  "$@" run "$logs.own"
  build/bin/selftest verify "$logs.own"
  build/bin/selftest run "$logs.native"
  "$@" verify "$logs.native"
}

test_musl() {
  local target
  target=$(uname -m)-linux-musl
  configure_port "$target" Linux
  build_port "$ports/$target" core_tests selftest
  run_ctest "$ports/$target"
  exchange_logs "$ports/$target/bin/selftest"
}

test_armv7() {
  local folder=$ports/armv7 program
  # shellcheck disable=SC2086
  need $build_tools dpkg-dev g++-arm-linux-gnueabihf qemu-user faketime
  packages/dependency_sources build-sdk/sources
  quietly cmake -G Ninja -S "$platforms/armv7" -B "$folder" -C build-sdk/sources/sources.cmake \
    -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=armv7l -DCMAKE_CXX_FLAGS="-O1 -DNDEBUG" \
    -DCMAKE_CXX_COMPILER=arm-linux-gnueabihf-g++ -DCMAKE_DISABLE_FIND_PACKAGE_{absl,fmt,xxHash,LZ4}=ON
  build_port "$folder" selftest time_conversions wide_values
  # The self-test starts copies of itself, so its name must be that of a script that runs qemu.
  for program in selftest/selftest time_conversions wide_values; do
    # shellcheck disable=SC2016
    printf '#!/bin/sh\nexec qemu-arm -L /usr/arm-linux-gnueabihf -0 "$0" "%s" "$@"\n' \
      "$folder/$program" >"$folder/$program.sh"
    chmod +x "$folder/$program.sh"
  done
  "$folder/time_conversions.sh"
  exchange_logs "$folder/selftest/selftest.sh"
  local in_2040=(env DONT_FAKE_MONOTONIC=1 QEMU_UNSET_ENV=LD_PRELOAD faketime 2040-06-01)
  find "$folder/selftest/selftest.sh.native" -exec touch -d 2040-01-01 {} +
  "$folder/selftest/selftest.sh" verify "$folder/selftest/selftest.sh.native"
  rm -rf "$folder/wide" && mkdir "$folder/wide"
  "${in_2040[@]}" "$folder/wide_values.sh" "$folder/wide"
}

# check_imports <Mach-O file>...: fails if one imports a symbol that macos/imports.txt does not list.
check_imports() {
  local imports
  imports=$(llvm-nm-19 --undefined-only --just-symbol-name "$@" | grep '^_' | grep -v '^__*Py' |
    sed 's/^_//; s/\$.*//' | sort -u)
  grep -vxFf <(grep -v '^#' "$platforms/macos/imports.txt" | tr ' ' '\n') <<<"$imports" || return 0
  echo "dev: check these symbols against Apple's documentation, and add them to macos/imports.txt" >&2
  return 1
}

# link_macos <machine>
link_macos() {
  local folder=$ports/$1-macos.14.4
  need llvm-19
  # These programs are never run, so they need no optimization.
  configure_port "${folder##*/}" Darwin -DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG
  build_port "$folder" selftest module eventlog_{connect,replication,streams}
  check_imports "$folder/bin/selftest" "$folder/_core.so"
}

simulate_macos() {
  local program status=0
  need_base
  with_pythons release 'build-python*'
  build_preset release simulated_macos
  for program in build/simulated_macos/*_tests; do
    run_tests "$platforms/macos/skipped_tests.txt" "$program" || status=1
  done
  exchange_logs build/simulated_macos/macos_selftest
  "$platforms/macos/python_tests.sh" "$PWD/build-python/bin/python" build/simulated_macos/_core.so
  return $status
}

test_macos() {
  link_macos aarch64
  link_macos x86_64
  simulate_macos
}

# run_tests <file with the names of skipped tests> <command>...: runs one test executable.
run_tests() {
  local skipped
  mapfile -t skipped < <(sed '/^#/d; s/,/\\,/g; s/.*/~"&"/' "$1")
  echo "${*: -1}"
  "${@:2}" "${skipped[*]} ~[.]"
}

test_windows() {
  local folder=$ports/x86_64-windows-gnu program status=0
  need_wine
  configure_port "${folder##*/}" Windows -DCMAKE_CROSSCOMPILING_EMULATOR="$wine"
  build_port "$folder" core_tests selftest module
  for program in "$folder"/tests/*_tests.exe; do
    run_tests "$platforms/windows/skipped_tests.txt" "$wine" "$program" || status=1
  done
  exchange_logs "$wine" "$folder/bin/selftest.exe"
  "$platforms/windows/python_tests.sh" "$wine" "$ports/python-Windows-3.14" "$folder/_core.pyd"
  return $status
}

test_mingw() {
  # shellcheck disable=SC2086
  need $build_tools dpkg-dev
  need_wine
  JOBS=$jobs "$platforms/windows/gcc.sh" "$ports/mingw" "$wine"
}

# test_wheels <folder>: tests the wheels for musl, macOS and Windows as far as they can run here.
test_wheels() {
  need llvm-19
  check_imports build-wheels/macos-*/modules/*/_core.so
  local status=0
  need_musl_python forky 3.14 || status=$?
  case $status in
    0) "$platforms/musl/wheel.sh" "$musl_python" "$1" ;;
    77) echo "dev: the wheel for musl is NOT TESTED, because the Debian mirror lacks the source of Python 3.14" ;;
    *) return $status ;;
  esac
  need_wine
  "$platforms/windows/wheels.sh" "$wine" "$1" "$ports/python-Windows-3.14"
}

# Compiles only the platform layer, against the headers of each system.
test_layers() {
  need_cross_compiler
  local libraries=$ports/libraries target folders folder
  while read -r target folders; do
    for folder in $folders; do printf '#include "%s"\n' "$PWD/src/os/$folder"/*.cc; done >"$ports/layer.cc"
    "$ports/zig/ziglang/zig" c++ -target "$target" -std=c++23 -g0 -Wall -Wextra -Wconversion -Werror \
      -Wthread-safety -Wno-missing-field-initializers -Wno-nullability-completeness \
      -fno-exceptions -fno-rtti -DFMT_HEADER_ONLY -Iinclude -Isrc -isystem "$libraries/abseil" \
      -isystem "$libraries/usr/include" -c "$ports/layer.cc" -o "$ports/layer.o"
  done <<EOF
x86_64-linux-musl posix linux
aarch64-macos.14.4 posix darwin fallback
x86_64-macos.14.4 posix darwin fallback
x86_64-windows-gnu windows fallback
EOF
}
