# Runs the self-tests on real systems. See docs/reference/limits.md.
name: Platforms
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  selftest:
    name: ${{ matrix.container || matrix.runner }}
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - runner: ubuntu-24.04
            container: python:3.15-alpine
            install: apk add g++ cmake samurai linux-headers abseil-cpp-dev fmt-dev xxhash-dev lz4-dev catch2-3
          - runner: ubuntu-24.04-arm
            install: sudo apt-get update && sudo apt-get install -y ninja-build ccache libabsl-dev libfmt-dev libxxhash-dev liblz4-dev catch2
            target: all  # emulators hide faults of memory ordering, so run all tests of the core
            labels: .
          - runner: macos-15
            install: brew install ninja abseil fmt xxhash lz4
          - runner: macos-15-intel
            install: brew install ninja abseil fmt xxhash lz4
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        if: ${{ !matrix.container }}
        with:
          python-version: "3.15"
      - name: Install the dependencies
        run: ${{ matrix.install }}
      - name: Test the library
        run: |
          cmake --preset core
          cmake --build build-core --target ${{ matrix.target || 'selftest' }}
          ctest --test-dir build-core -L ${{ matrix.labels || 'selftest' }} --output-on-failure --no-tests=error
      - name: Test the Python module
        if: ${{ !cancelled() }}
        run: |
          python3 -m venv build-python
          build-python/bin/pip install .
          build-python/bin/python -m eventlog.selftest
  windows:
    runs-on: windows-2025
    timeout-minutes: 60
    defaults:
      run:
        shell: msys2 {0}
    steps:
      - uses: actions/checkout@v7
      - uses: msys2/setup-msys2@v2
        with:
          msystem: UCRT64
          pacboy: gcc:p cmake:p ninja:p abseil-cpp:p fmt:p xxhash:p lz4:p python:p python-pip:p
      - name: Test the library
        run: |
          cmake --preset core
          cmake --build build-core --target selftest
          ctest --test-dir build-core -L selftest --output-on-failure --no-tests=error
      - name: Test the Python module
        if: ${{ !cancelled() }}
        run: |
          python -m venv build-python
          build-python/bin/pip install .
          build-python/bin/python -m eventlog.selftest
