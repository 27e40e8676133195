# shellcheck shell=bash
# Part of ./dev, which sources it: the tools for other systems, in build-ports/. The cross compiler is
# zig, which is clang with the headers and libraries of each system.
ports=$PWD/build-ports wine=$PWD/build-ports/wine/wine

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

# cross_configure <target of zig> <CMAKE_SYSTEM_NAME> <argument of cmake>...
cross_configure() {
  local folder=$ports/$1 tool
  need_cross_compiler
  mkdir -p "$folder"
  for tool in ar ranlib; do zig_tool "$folder/$tool" $tool; done
  for tool in cc c++; do
    zig_tool "$folder/$tool" $tool -target "$1" -g0 -fno-sanitize=undefined -w
  done
  quietly cmake "${@:3}" -DTOOLS="$ports" -DCMAKE_INSTALL_NAME_TOOL=true \
    -DCMAKE_SYSTEM_NAME="$2" -DCMAKE_SYSTEM_PROCESSOR="${1%%-*}" \
    -DCMAKE_C_COMPILER="$folder/cc" -DCMAKE_CXX_COMPILER="$folder/c++" \
    -DCMAKE_AR="$folder/ar" -DCMAKE_RANLIB="$folder/ranlib"
}

need_nanobind() {
  need python3-pip
  [ -d "$ports/nanobind" ] ||
    quietly python3 -m pip install --target "$ports/nanobind" -r packages/python-library/requirements.txt
}

# need_foreign_python <CMAKE_SYSTEM_NAME> <version>. Its headers serve for both architectures of
# macOS, and those for glibc also for musl.
need_foreign_python() {
  local -A platforms=([Darwin]=osx-arm64 [Linux]=linux-64 [Windows]=win-64)
  local folder=$ports/python-$1-$2
  need_nanobind
  [ -d "$folder/include" ] ||
    CONDA_OVERRIDE_OSX=14.4 quietly micromamba create -y --no-pyc -c conda-forge -p "$folder" \
      --platform "${platforms[$1]}" "python=$2=*_cp${2/./}"
}

# need_musl_python <Debian release> <version>: sets $musl_python. Returns 77 if the source is unavailable.
need_musl_python() {
  need dpkg-dev make musl-tools
  musl_python=$ports/python-musl-$2/bin/python3
  [ -x "$musl_python" ] || JOBS=$jobs quietly tests/system/platforms/musl/python.sh "${musl_python%/bin/*}" "$@"
}

need_wine() {
  need patchelf
  [ -x "$wine" ] || quietly tests/system/platforms/wine10.sh "$ports/wine"
}
