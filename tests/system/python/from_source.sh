#!/usr/bin/env bash
# from_source.sh SOURCE: installs eventlog-db from a git URL or an sdist into a new virtual environment, and runs the
# example of the package's README, first without the extras. It compiles the core library, which takes minutes.
set -euo pipefail
readme=$(dirname "$(readlink -f "$0")")/../../../packages/python-library/README.md
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export PIP_DISABLE_PIP_VERSION_CHECK=1 CMAKE_BUILD_PARALLEL_LEVEL=${JOBS:-$(nproc)}
unset PYTHONPATH
cd "$work"

python3 -m venv venv
venv/bin/pip install -q --no-cache-dir "$1"
# shellcheck disable=SC2016
sed -n '/^```python$/,/^```$/{/^```/!p}' "$readme" >example.py
printed=$(venv/bin/python example.py)
[[ $printed = "ann two apples"* ]] || { echo "the README's example printed: $printed" >&2 && exit 1; }

venv/bin/pip install -q 'eventlog-db[cron,django]'  # already installed, so this adds only the extras
venv/bin/python -c '
import eventlog
from django.conf import settings
settings.configure()
import eventlog.django.management.commands.eventlog_worker
eventlog.memory().queue("jobs").task(name="nightly", cron="0 4 * * *")(lambda: None)'
echo "pip install $1: passed"
