# shellcheck shell=bash
# Part of ./dev, which sources it: builds the executable for each architecture, and the packages.
. tests/system/platforms/ports.sh

# Installs Debian's cross compiler, and unpacks the ARM64 libraries into a folder, so that the
# machine's own packages are unchanged.
need_arm64() {
  need g++-aarch64-linux-gnu qemu-user-static
  [ ! -d build-arm64/sysroot ] || return 0
  local apt=$PWD/build-arm64/apt name
  rm -rf "$apt"
  mkdir -p "$apt"/{state,cache,sysroot}
  for name in libc6 libc6-dev libgcc-s1 libstdc++6; do  # provided by the cross compiler
    printf 'Package: %s\nVersion: 999\nArchitecture: arm64\nMulti-Arch: same\n' "$name"
    printf 'Status: install ok installed\nMaintainer: -\nDescription: -\n\n'
  done >"$apt/status"
  local get=(apt-get -y -o APT::Architecture=arm64 -o APT::Architectures=arm64
    -o Dir::State="$apt/state" -o Dir::State::status="$apt/status" -o Dir::Cache="$apt/cache")
  quietly "${get[@]}" update
  # shellcheck disable=SC2086
  quietly "${get[@]}" install --no-install-recommends --download-only $tool_packages
  for name in "$apt"/cache/archives/*.deb; do dpkg -x "$name" "$apt/sysroot"; done
  mv "$apt/sysroot" build-arm64
  rm -r "$apt"
}

# Builds the executable for ARM64, and runs the architecture-dependent tests in an emulator.
build_arm64() {
  need_arm64
  local emulator=(qemu-aarch64-static -L /usr/aarch64-linux-gnu
    -E "LD_LIBRARY_PATH=$PWD/build-arm64/sysroot/usr/lib/aarch64-linux-gnu") folder
  quietly packages/static_curl build-curl/source build-arm64/sysroot/usr --toolchain "$PWD/cmake/arm64.cmake"
  quietly cmake --preset arm64 -DEVENTLOG_STATIC_CURL="$PWD/build-arm64/sysroot/usr/lib/libcurl.a"
  build_preset arm64 eventlog_static {base,format,journal,partition}_tests
  for folder in base format journal partition; do
    echo "ARM64: tests/core/$folder"
    # The emulator's clone(2) does not wipe the page that is used to detect a fork.
    quietly "${emulator[@]}" "build-arm64/tests/${folder}_tests" \
      '~ForkGuard detects a raw clone that runs no fork handlers'
  done
  qemu-aarch64-static build-arm64/static/eventlog serve --memory --topic orders:4 -- \
    examples/clients/billing_test.sh
}

# build_cross_modules <folder> <target of zig> <CMAKE_SYSTEM_NAME>
build_cross_modules() {
  local folder=build-wheels/$1 zig=$ports/zig/ziglang/lib
  need_foreign_python "$3" 3.14
  cross_configure "$2" "$3" -G Ninja -S packages/python-library/cross -B "$folder"
  quietly cmake --build "$folder" --parallel "$jobs"
  {
    packages/python-library/licenses "$ports"
    printf '\n=== libc++, libc++abi and libunwind\n\n' && cat "$zig/libcxx/LICENSE.TXT"
    [ "$3" != Windows ] || { printf '\n=== MinGW-w64\n\n' && cat "$zig/libc/mingw/COPYING"; }
  } >"$folder/LICENSE"
}

# Builds the sdist and the wheels of the Python library, and tests them as installed packages.
release_python_library() {
  if ! need_python; then
    echo "dev: packages/python-library is skipped, because it needs Python 3.14 or later, and PyPI packages"
    return
  fi
  quietly build-python/bin/python -c 'import scikit_build_core.build as b; b.build_sdist("release")'
  echo "dev: installing the sdist of packages/python-library"
  JOBS=$jobs tests/system/python/from_source.sh "$PWD/release/eventlog_db-$1.tar.gz"
  if [ "$(uname -m)" != x86_64 ] || ! command -v micromamba >/dev/null; then
    echo "dev: the wheels of packages/python-library are skipped, because they need micromamba on x86-64"
    return
  fi
  need dpkg-dev python3-pip
  echo "dev: compiling the wheels of packages/python-library"
  JOBS=$jobs quietly packages/python-library/manylinux/build build-wheels
  build_cross_modules musl x86_64-linux-musl Linux
  build_cross_modules macos-arm64 aarch64-macos.14.4 Darwin
  build_cross_modules macos-x86_64 x86_64-macos.14.4 Darwin
  build_cross_modules windows x86_64-windows-gnu Windows
  packages/python-library/build build-wheels "$1" release
  tests/system/python/wheels.sh build-wheels release
  test_wheels release
}

# can_build <folder in packages/>
can_build() {
  local has=tests/support/has_version.sh
  case $1 in
    java) $has 25 javac --version && $has 3.10 mvn --version ;;
    javascript) $has 26 node --version && command -v npm >/dev/null ;;
  esac
}

release() {
  need_base
  need python3 zip dpkg-dev
  local programs=build/programs version kind machine missing
  local -A needed=([java]="Java 25 and Maven 3.10" [javascript]="Node 26 and npm")
  quietly packages/static_curl build-curl/source build-curl
  quietly cmake --preset release -DEVENTLOG_STATIC_CURL="$PWD/build-curl/lib/libcurl.a"
  build_preset release eventlog_static eventlog_full
  install -Dt "$programs/$(uname -m)" build/static/eventlog{,-full}
  if [ "$(uname -m)" = x86_64 ]; then
    build_arm64
    install -D build-arm64/static/eventlog "$programs/aarch64/eventlog"
  fi
  wasm
  version=$(build/static/eventlog --version)
  rm -rf release
  for kind in cli java javascript linux pytest; do
    if can_build "$kind"; then
      quietly "packages/$kind/build" "$programs" "${version#eventlog }" release
    else
      echo "dev: packages/$kind is skipped, because it needs ${needed[$kind]}"
    fi
  done
  for machine in "$programs"/*; do
    echo "dev: compiling the SDK for ${machine##*/}"
    JOBS=$jobs quietly packages/sdk build-sdk "${machine##*/}" "${version#eventlog }" release
  done
  release_python_library "${version#eventlog }"
  missing=$(packages/owner)
  if [ -n "$missing" ]; then
    echo "dev: packages/owner.conf does not set ${missing//$'\n'/, }. The packages work without that,"
    echo "dev: but Maven Central requires all settings, so maven-central.zip was not built"
  elif can_build java; then
    need gpg gpg-agent
    packages/java/bundle "${version#eventlog }" release
  fi
  (cd release && sha256sum -- * >SHA256SUMS)
  passed="passed, the files are in $PWD/release"
}
