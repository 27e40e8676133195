#!/usr/bin/env bash
# wheels.sh WINE WHEELS PYTHON...: installs the wheel with each Python for Windows, which is a folder. Then runs the
# example of the package's README twice, and the self-test.
set -euo pipefail
wine=$1 wheels=$(realpath "$2")
readme=$(dirname "$(readlink -f "$0")")/../../../../packages/python-library/README.md
expected=$'ann two apples\ninviting ann@example.org'
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for folder in "${@:3}"; do
  cd "$(mktemp -d "$work/XXXXXX")"
  # Python under Wine needs pipes as its standard streams.
  python() { : | PYTHONPATH=packages PYTHONDONTWRITEBYTECODE=1 "$wine" "$folder/python.exe" "$@" 2>&1 | tr -d '\r'; }
  version=$(python -c 'import sys; print(*sys.version_info[:2], sep=".")')
  python3 -m pip install -q --root-user-action ignore --no-compile --no-index --find-links "$wheels" \
    --platform win_amd64 --python-version "$version" --only-binary :all: --target packages eventlog-db
  awk '/^```$/ && found { exit } found; /^```python$/ { found = 1 }' "$readme" >example.py
  printed=$(python example.py && python example.py)
  [ "$printed" = "$expected"$'\n'"$expected" ] || { echo "the README's example printed: $printed" && exit 1; }
  python -m eventlog.selftest
done
