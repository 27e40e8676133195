#!/usr/bin/env bash
# python_tests.sh WINE PYTHON MODULE [<argument of pytest>...]: tests the package with this module and a Python for
# Windows, which is a folder.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")") wine=$1 folder=$2 packages=$2/Lib/site-packages
cd "$here/../../python"
[ -d "$packages/pytest" ] ||
  python3 -m pip install -q --root-user-action ignore --no-warn-conflicts --no-compile --platform win_amd64 --only-binary :all: \
    --python-version 3.14 --target "$packages" "$(grep ^pytest requirements.txt)" colorama cronsim freezegun tzdata
rm -rf "$packages/eventlog"
cp -r ../../../packages/python-library/eventlog "$packages"
cp "$3" "$packages/eventlog"

# Python under Wine needs pipes as its standard streams.
python() { : | PYTHONDONTWRITEBYTECODE=1 PYTHONUTF8=1 "$wine" "$folder/python.exe" "$@" 2>&1 | cat; }
python -m eventlog.selftest
mapfile -t skipped < <(sed '/^#/d; s/^/--deselect=/' "$here/skipped_python_tests.txt")
python -m pytest -q "${skipped[@]}" "${@:4}" test_{asyncio,consumers,job_refs,jobs,schedules,tasks,topics,windows}.py
