# shellcheck shell=bash
# Part of ./dev, which sources it: builds and tests the ports in build-ports/. The cross compiler is
# zig, which is clang with the headers and libraries of each system.
ports=$PWD/build-ports platforms=$PWD/tests/system/platforms

need_cross_compiler() {
  # shellcheck disable=SC2086
  need $build_tools dpkg-dev python3-pip
  mkdir -p "$ports"
  [ -d "$ports/zig" ] || quietly python3 -m pip install --target "$ports/zig" ziglang==0.17.1
  [ ! -d "$ports/libraries" ] || return 0
  packages/debian_libraries "$ports/libraries" "libfmt-dev libxxhash-dev catch2" "abseil lz4"
  # Debian adds libatomic with options that only GNU ld has.
  sed -i /--push-state/d "$ports/libraries/abseil/absl/copts/AbseilConfigureCopts.cmake"
}

# zig_tool <path> <argument>...: writes a script that runs zig with these arguments.
zig_tool() {
  [ -x "$1" ] && return
  printf '#!/bin/sh\nexec "%s" %s "$@"\n' "$ports/zig/ziglang/zig" "${*:2}" >"$1"
  chmod +x "$1"
}

# configure_port <target of zig> <CMAKE_SYSTEM_NAME> [<argument of cmake>...]
configure_port() {
  local folder=$ports/$1 tool
  need_cross_compiler
  mkdir -p "$folder"
  for tool in ar ranlib; do zig_tool "$folder/$tool" $tool; done
  for tool in cc c++; do
    zig_tool "$folder/$tool" $tool -target "$1" -g0 -fno-sanitize=undefined -w
  done
  quietly cmake --preset core -B "$folder" -DTOOLS="$ports" \
    -DCMAKE_SYSTEM_NAME="$2" -DCMAKE_SYSTEM_PROCESSOR="${1%%-*}" \
    -DCMAKE_C_COMPILER="$folder/cc" -DCMAKE_CXX_COMPILER="$folder/c++" \
    -DCMAKE_AR="$folder/ar" -DCMAKE_RANLIB="$folder/ranlib" -DEVENTLOG_CCACHE=OFF \
    -DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG \
    -DEVENTLOG_PRECOMPILE=OFF -DCMAKE_PROJECT_eventlog_INCLUDE="$platforms/cross.cmake" \
    -DCatch2_DIR="$ports/libraries/usr/lib/cmake/Catch2" "${@:3}"
}

build_port() { cmake --build "$1" --parallel "$jobs" --target "${@:2}"; }

# exchange_logs <self-test of a port>: it and the native one each verify the other's logs.
exchange_logs() {
  build_preset release selftest
  rm -rf "$1".{own,native}
  "$1" run "$1.own"
  build/bin/selftest verify "$1.own"
  build/bin/selftest run "$1.native"
  "$1" verify "$1.native"
}

test_musl() {
  local target
  target=$(uname -m)-linux-musl
  configure_port "$target" Linux
  build_port "$ports/$target" core_tests selftest eventlog_{connect,replication,streams}
  run_ctest "$ports/$target"
  exchange_logs "$ports/$target/bin/selftest"
}

# check_imports <Mach-O file>...: fails if one imports a symbol that macos_imports.txt does not list.
check_imports() {
  local imports
  imports=$(llvm-nm-19 --undefined-only --just-symbol-name "$@" | grep '^_' | grep -v '^__*Py' |
    sed 's/^_//; s/\$.*//' | sort -u)
  grep -vxFf <(grep -v '^#' "$platforms/macos_imports.txt" | tr ' ' '\n') <<<"$imports" || return 0
  echo "dev: check these symbols against Apple's documentation, and add them to macos_imports.txt" >&2
  return 1
}

# link_macos <machine>
link_macos() {
  local folder=$ports/$1-macos.14.4
  need llvm-19 python3-pip
  [ -d "$ports/python/include" ] ||
    quietly micromamba create -y --no-pyc -c conda-forge -p "$ports/python" --platform osx-arm64 python=3.11
  [ -d "$ports/nanobind" ] ||
    quietly python3 -m pip install --target "$ports/nanobind" -r packages/python-library/requirements.txt
  configure_port "${folder##*/}" Darwin -DCMAKE_INSTALL_NAME_TOOL=true
  build_port "$folder" selftest module eventlog_{connect,replication,streams}
  check_imports "$folder/bin/selftest" "$folder/_core.so"
}

simulate_macos() {
  local program excluded status=0
  need_base
  build_preset release simulated_macos
  mapfile -t excluded < <(sed '/^#/d; s/,/\\,/g; s/.*/~"&"/' "$platforms/linux_only_tests.txt")
  for program in build/simulated_macos/*_tests; do
    echo "$program"
    "$program" "${excluded[*]} ~[.]" || status=1
  done
  exchange_logs build/simulated_macos/macos_selftest
  return $status
}

test_macos() {
  link_macos aarch64
  link_macos x86_64
  simulate_macos
}

# Compiles only the platform layer, against the headers of each system.
test_layers() {
  need_cross_compiler
  local libraries=$ports/libraries target folders folder
  while read -r target folders; do
    for folder in $folders; do printf '#include "%s"\n' "$PWD/src/os/$folder"/*.cc; done >"$ports/layer.cc"
    "$ports/zig/ziglang/zig" c++ -target "$target" -std=c++20 -g0 -Wall -Wextra -Wconversion -Werror \
      -Wno-nullability-completeness -DFMT_HEADER_ONLY -Iinclude -Isrc -isystem "$libraries/abseil" \
      -isystem "$libraries/usr/include" -c "$ports/layer.cc" -o "$ports/layer.o"
  done <<EOF
x86_64-linux-musl posix linux
aarch64-macos.14.4 posix darwin fallback
x86_64-macos.14.4 posix darwin fallback
EOF
}
