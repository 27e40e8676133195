#!/usr/bin/env bash
# Builds everything with conda-forge's newest compiler and libraries, and runs the tests. This
# covers distributions that are newer than Debian. Needs micromamba. The build is incremental, in
# build-newest/; `./dev clean` removes it with its compiler.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."

environment=$PWD/build-newest/environment
if [ ! -d "$environment/conda-meta" ]; then
  command -v micromamba >/dev/null || { echo "newest: micromamba is not installed" >&2 && exit 1; }
  micromamba create -y -q -p "$environment" -c conda-forge gxx_linux-64 cmake ninja \
    catch2 cli11 fmt libabseil libcurl libpq librdkafka lz4-c mariadb-connector-c nlohmann_json \
    openssl pugixml re2 snappy sqlite tomlplusplus utfcpp xxhash zlib zstd asio
fi
# Keep Debian's own libraries out of the search path. Its clang cannot compile the newest Abseil.
cmake=(env PATH="$environment/bin:/usr/bin:/bin" LD_LIBRARY_PATH= cmake)
"${cmake[@]}" --preset release -B build-newest/build -DCMAKE_PREFIX_PATH="$environment" \
  -DCMAKE_CXX_COMPILER=x86_64-conda-linux-gnu-g++ -DCMAKE_FIND_USE_CMAKE_SYSTEM_PATH=OFF \
  -DEVENTLOG_GCC="$environment/bin/x86_64-conda-linux-gnu-g++" -DEVENTLOG_CLANG=OFF \
  >build-newest/configure.log
"${cmake[@]}" --build build-newest/build --parallel "${JOBS:-$(nproc)}"
# Skip the tests that depend on Debian's own programs.
ctest --test-dir build-newest/build --output-on-failure -j6 --no-tests=error \
  -LE 'package|docs|clients'
