#!/usr/bin/env bash
# python.sh SOURCE TOOL VERSION: installs each wheel into a new environment, and runs the examples, the documentation's
# examples and the package's own tests in it.
. "$(dirname "$0")/as_user.sh"

EVENTLOG_OWNER=$source/tests/system/language_packages/owner.conf "$source/packages/pytest/build" "$programs" "$version" "$work"
cd "$work"
python3 -m venv environment
PATH=$work/environment/bin:$PATH
pip install -q ./*"$(uname -m)".whl 'confluent-kafka[avro,json,protobuf]' pytest-xdist pytest-run-parallel twine wasmtime
twine check --strict ./*.whl
grep -q OpenSSL environment/lib/*/site-packages/pytest_eventlog-*/licenses/LICENSE ||
  fail "the licenses of libraries are missing"
[ "$(for wheel in ./*.whl; do unzip -p "$wheel" '*/METADATA' | md5sum; done | uniq | wc -l)" = 1 ] ||
  fail "uv and Poetry need the same dependencies in all wheels"

mkdir suite page
cp "$source"/examples/clients/*.py suite
cp "$source"/examples/clients/shop.py "$source"/tests/system/language_packages/*.py page
# Each Python block becomes a file.
awk '
  /^```python$/ { file = "page/test_" ++count ".py"; next }
  /^```$/ { file = "" }
  file { print > file }' "$source/docs/guides/pytest.md"

export PYTEST_ADDOPTS="-p no:cacheprovider -W error::EncodingWarning:pytest_eventlog" PYTHONWARNDEFAULTENCODING=1
export XDG_CACHE_HOME=$work/caches
run_suites() {
  # Configure an unreachable proxy.
  for folder in page suite; do (cd $folder && offline env http_proxy=http://127.0.0.1:1 no_proxy= NO_PROXY= pytest -q -n 2); done
}
run_suites
(
  cd page
  pytest -q test_settings.py
  "$tool" serve --memory -- pytest -q test_settings.py
  "$tool" serve --memory -- pytest -q -n 2 test_settings.py
  EVENTLOG_KEEP_VARIABLES=KAFKA_BOOTSTRAP_SERVERS KAFKA_BOOTSTRAP_SERVERS=kafka.example:9092 pytest test_1.py |
    grep "is kafka.example:9092, except"
)

echo "with WebAssembly:"
pip install -q --force-reinstall --no-deps ./*any.whl
grep -q "=== abseil" environment/lib/*/site-packages/pytest_eventlog-*/licenses/LICENSE ||
  fail "the licenses of libraries are missing"
run_suites
