# shellcheck shell=bash
# Part of ./dev, which sources it: builds the program for each processor, and the packages.

# Debian's cross compiler, and its libraries for ARM64 in a folder: the machine's own packages stay
# as they are.
need_arm64() {
  need g++-aarch64-linux-gnu qemu-user-static
  [ ! -d build-arm64/sysroot ] || return 0
  local apt=$PWD/build-arm64/apt name
  rm -rf "$apt"
  mkdir -p "$apt"/{state,cache,sysroot}
  for name in libc6 libc6-dev libgcc-s1 libstdc++6; do  # the compiler brings them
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

# Builds the program for ARM64 and tries in an emulator what depends on the processor.
build_arm64() {
  need_arm64
  local emulator=(qemu-aarch64-static -L /usr/aarch64-linux-gnu
    -E "LD_LIBRARY_PATH=$PWD/build-arm64/sysroot/usr/lib/aarch64-linux-gnu") folder
  build_preset arm64 eventlog_static {base,format,journal,partition}_tests
  for folder in base format journal partition; do
    echo "ARM64: tests/$folder"
    # The emulator's clone(2) does not wipe the page that tells a child.
    quietly "${emulator[@]}" "build-arm64/tests/${folder}_tests" \
      '~a fork that runs no handlers is noticed'
  done
  qemu-aarch64-static build-arm64/static/eventlog serve --memory --topic orders:4 -- \
    examples/clients/billing_test.sh
}

# The wheels of the library for Python, which are then tried as their users have them.
release_python_library() {
  if [ "$(uname -m)" != x86_64 ] || ! command -v micromamba >/dev/null; then
    echo "dev: packages/python-library is left out, because it needs micromamba on x86-64"
    return
  fi
  need dpkg-dev python3-pip
  echo "dev: compiling the wheels of packages/python-library"
  JOBS=$jobs quietly packages/python-library/manylinux/build build-wheels
  packages/python-library/build build-wheels "$1" release
  tests/python/wheels.sh build-wheels release
}

release() {
  need_base
  need python3 zip
  local programs=build/programs version kind missing
  local -A needed=([java]=mvn [javascript]=npm)
  build_preset release eventlog_static
  install -D build/static/eventlog "$programs/$(uname -m)/eventlog"
  if [ "$(uname -m)" = x86_64 ]; then
    build_arm64
    install -D build-arm64/static/eventlog "$programs/aarch64/eventlog"
  fi
  wasm
  version=$(build/static/eventlog --version)
  rm -rf release
  for kind in java javascript linux python; do
    if command -v "${needed[$kind]:-true}" >/dev/null; then
      quietly "packages/$kind/build" "$programs" "${version#eventlog }" release
    else
      echo "dev: packages/$kind is left out, because there is no ${needed[$kind]}"
    fi
  done
  release_python_library "${version#eventlog }"
  missing=$(packages/owner)
  if [ -n "$missing" ]; then
    echo "dev: packages/owner.conf does not say ${missing//$'\n'/, }. The packages work without that,"
    echo "dev: but Maven Central wants all of it, so there is no maven-central.zip"
  elif command -v mvn >/dev/null; then
    need gpg gpg-agent
    packages/java/bundle "${version#eventlog }" release
  fi
  (cd release && sha256sum -- * >SHA256SUMS)
  passed="passed, the files are in $PWD/release"
}
