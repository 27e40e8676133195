#!/usr/bin/env bash
# wheels.sh TOOLS WHEELS: installs the eventlog-db wheels as users do, and runs tests with each supported Python: with
# glibc 2.28, and on ARM64 in an emulator. TOOLS is the folder of manylinux/build.
set -euo pipefail
tools=$(realpath "$1") wheels=$(realpath "$2")
cd "$(dirname "$(readlink -f "$0")")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export PYTHONDONTWRITEBYTECODE=1 PIP_ROOT_USER_ACTION=ignore PIP_DISABLE_PIP_VERSION_CHECK=1
unset PYTHONPATH

[ -d "$tools/pytest/cronsim" ] ||
  python3 -m pip install -q --upgrade --no-warn-conflicts --target "$tools/pytest" \
    "$(grep ^pytest requirements.txt)" pip cronsim freezegun
[ -d "$tools/checks" ] || python3 -m pip install -q --no-warn-conflicts --target "$tools/checks" abi3audit auditwheel twine
check() { PYTHONPATH=$tools/checks python3 -m "$@"; }
check twine check --strict "$wheels"/eventlog_db-*
check abi3audit --strict "$wheels"/eventlog_db-*-abi3-*.whl
for wheel in "$wheels"/eventlog_db-*manylinux*.whl; do
  check auditwheel show "$wheel" | tr '\n' ' ' | grep -Eq 'platform +tag: +"manylinux_2_(1.|2[0-8])_' ||
    { echo "$wheel is not compatible with manylinux_2_28" && exit 1; }
done

# try MACHINE PYTHON TESTS...
try() {
  local machine=$1 folder=$tools/$1/python-$2 here=$work/$1-$2 emulator=
  local glibc=$tools/compilers/$machine-conda-linux-gnu/sysroot/lib64
  [ "$machine" = x86_64 ] || emulator=qemu-$machine-static
  # Start Python, and the processes that tests start, through the old glibc's loader.
  mkdir "$here"
  cat >"$here/python" <<EOF
#!/bin/sh
export PYTHONHOME="$folder" PYTHONEXECUTABLE="$here/python" PYTHONPATH="$here/packages:$tools/pytest"
exec $emulator "$glibc/ld-2.28.so" --library-path "$glibc:$folder/lib" "$folder/bin/python" "\$@"
EOF
  chmod +x "$here/python"
  "$here/python" -m pip install -q --no-compile --no-index --find-links "$wheels" --target "$here/packages" eventlog-db
  "$here/python" -c '
import os, platform, sys, eventlog
assert os.confstr("CS_GNU_LIBC_VERSION") == "glibc 2.28"
assert "t" not in sys.abiflags or not sys._is_gil_enabled()
print(platform.machine(), platform.python_version() + sys.abiflags, os.path.basename(eventlog._core.__file__))'
  grep -q "=== nanobind" "$here"/packages/eventlog_db-*/licenses/LICENSE
  "$here/python" -m pytest -q --basetemp "$here/tests" "${@:3}"
}

# start MACHINE PYTHON TESTS...: the runs are concurrent, because they spend half of their time waiting.
declare -A runs
start() {
  [ -d "$tools/$1/python-$2" ] || micromamba create -y -q -p "$tools/$1/python-$2" -c conda-forge "python=$2"
  # A background job would ignore SIGINT, which some tests send to their subprocesses.
  (trap - INT && try "$@") >"$work/$1-$2.log" 2>&1 &
  runs[$1-$2]=$!
}

for version in 3.14 3.15 3.14t; do start x86_64 $version .; done
for version in 3.14 3.14t; do start aarch64 $version test_examples.py test_guards.py test_jobs.py; done
status=0
for name in "${!runs[@]}"; do
  wait "${runs[$name]}" || status=1
  cat "$work/$name.log"
done
exit $status
