#!/usr/bin/env bash
# gcc.sh FOLDER WINE: builds the library in FOLDER as a user of MSYS2 does: with plain CMake, MinGW-w64's GCC, and the
# newest Abseil as DLLs. Then runs the self-test, installs the library, and runs a program that uses find_package.
# Needs dpkg-dev, and micromamba for the compiler.
set -euo pipefail
mkdir -p "$1"
folder=$(realpath "$1") wine=$2
cd "$(dirname "$(readlink -f "$0")")/../../../.."
prefix=$folder/prefix triple=x86_64-w64-mingw32
export CMAKE_BUILD_PARALLEL_LEVEL=${JOBS:-$(nproc)}
export WINEPATH="$prefix/bin;$folder/compiler/$triple/lib;$folder/runtime/Library/bin"

[ -d "$folder/compiler/bin" ] || micromamba create -y -q -c conda-forge -p "$folder/compiler" gxx_impl_win-64
[ -d "$folder/runtime/Library" ] ||
  micromamba create -y -q -c conda-forge -p "$folder/runtime" --platform win-64 --no-deps libwinpthread
[ -d "$folder/newest" ] || packages/debian_libraries "$folder/newest" "" abseil sid
[ -d "$folder/stable" ] || packages/debian_libraries "$folder/stable" "" "fmtlib lz4 xxhash" trixie

# build NAME SOURCE [<argument of cmake>...]
build() {
  cmake -G Ninja -B "$folder/$1" -S "${@:2}" --no-warn-unused-cli -DCMAKE_SYSTEM_NAME=Windows \
    -DCMAKE_{C_COMPILER="$folder/compiler/bin/$triple-gcc",CXX_COMPILER="$folder/compiler/bin/$triple-g++"} \
    -DCMAKE_RC_COMPILER="$folder/compiler/bin/$triple-windres" \
    -DCMAKE_{INSTALL_PREFIX,FIND_ROOT_PATH}="$prefix" -DCMAKE_FIND_ROOT_PATH_MODE_{INCLUDE,LIBRARY,PACKAGE}=ONLY \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS_RELEASE="-O1 -DNDEBUG" >/dev/null
  cmake --build "$folder/$1"
  cmake --install "$folder/$1" >/dev/null
}

build abseil "$folder/newest/abseil" -DBUILD_SHARED_LIBS=ON -DCMAKE_CXX_STANDARD=17
build fmt "$folder/stable/fmtlib" -DFMT_DOC=OFF -DFMT_TEST=OFF
build xxhash "$folder/stable/xxhash/cmake_unofficial" -DXXHASH_BUILD_XXHSUM=OFF
# Debian's LZ4 uses that xxHash instead of its own copy.
build lz4 "$folder/stable/lz4/build/cmake" -DLZ4_BUILD_CLI=OFF -DCMAKE_C_FLAGS="-I$prefix/include -L$prefix/lib"
build eventlog .
build user tests/system/cmake_package/no_exceptions

rm -rf "$folder/logs"
"$wine" "$folder/eventlog/bin/selftest.exe" run "$folder/logs"
"$wine" "$folder/user/app.exe" "$folder/logs/app"
"$wine" "$folder/user/clock.exe"
