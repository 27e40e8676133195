#!/usr/bin/env bash
# python_tests.sh PYTHON MODULE [<argument of pytest>...]: tests the package with this module, which has the
# simulated platform layer of macOS.
set -euo pipefail
python=$1 module=$(realpath "$2")
cd "$(dirname "$(readlink -f "$0")")/../../python"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r ../../../packages/python-library/eventlog "$work"
cp "$module" "$work/eventlog"

export PYTHONPATH=$work PYTHONDONTWRITEBYTECODE=1
"$python" -m eventlog.selftest
"$python" -m pytest -q "${@:3}" test_{asyncio,consumers,guards,jobs,processes,tasks,topics,worker_processes,workers}.py
