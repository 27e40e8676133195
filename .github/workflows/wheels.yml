# Runs the self-test of each wheel of a GitHub release on a real system. See docs/reference/limits.md.
name: Wheels
on:
  release:
    types: [published]
  workflow_dispatch:
    inputs:
      tag:
        description: The tag of a release to which the files of `./dev release` are attached
        required: true
permissions:
  contents: read
jobs:
  selftest:
    name: ${{ matrix.image || matrix.runner }}, Python ${{ matrix.python }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel, windows-2025]
        python: ["3.14", "3.15"]
        image: [""]
        include:
          - {runner: ubuntu-24.04, python: "3.15", image: "python:3.15-alpine"}
    env:
      SELFTEST: >-
        python -m pip install --no-index --only-binary :all: --find-links wheels eventlog-db &&
        python -m eventlog.selftest
    steps:
      - name: Download the wheels
        run: gh release download "$TAG" --pattern 'eventlog_db-*.whl' --dir wheels
        env:
          TAG: ${{ inputs.tag || github.event.release.tag_name }}
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
      - uses: actions/setup-python@v7
        if: ${{ !matrix.image }}
        with:
          python-version: ${{ matrix.python }}
      - name: Test the wheel
        if: ${{ !matrix.image }}
        run: sh -c "$SELFTEST"
      - name: Test the wheel in a container
        if: ${{ matrix.image }}
        run: docker run --rm --volume "$PWD/wheels:/wheels" ${{ matrix.image }} sh -c "$SELFTEST"
