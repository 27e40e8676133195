#!/usr/bin/env bash
# python_from_source.sh SOURCE: installs the pytest plugin as docs/guides/pytest.md does, and
# runs a test with the `eventlog` on the PATH.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -m venv venv
venv/bin/pip install --quiet "$1/packages/pytest"
cat >test_orders.py <<'END'
def test_an_order_is_stored(kafka):
    kafka.append("orders", "order-1")
    assert [record.value for record in kafka.records("orders")] == [b"order-1"]
END
venv/bin/pytest -q

without_cli=$(PATH=$work/venv/bin pytest -q) && exit 1
grep -q 'needs the `eventlog` CLI' <<<"$without_cli"
