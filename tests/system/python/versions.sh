# shellcheck shell=bash
# Part of ./dev, which sources it: tests the Python package with the oldest and the newest version of
# Python, SQLite and each library. Needs micromamba.

# test_versions_with <name> <python> <sqlite> <pip's arguments>
test_versions_with() {
  local folder=$PWD/build-versions/$1 tests=tests/system/python
  [ -d "$folder/python" ] || quietly micromamba create -y -p "$folder/python" -c conda-forge "$2" pip
  [ -d "$folder/sqlite" ] || quietly micromamba create -y -p "$folder/sqlite" -c conda-forge "$3"
  # The requirements, without the pins and markers that keep ordinary test runs stable.
  sed -E '/^(-r|#)/d; /^(pytest|mypy)==/!s/(==|;).*//' $tests/requirements.txt >"$folder/all.txt"
  quietly "$folder/python/bin/python" -m pip install -r "$folder/all.txt" "${@:4}"
  "$folder/python/bin/python" -m pip freeze | grep -iE "^($(sed -n 's/==.*//p' $tests/oldest.txt | paste -sd'|'))=="
  (
    # Python does not load without a few functions that only the second library has.
    export LD_PRELOAD=$folder/sqlite/lib/libsqlite3.so.0:$folder/python/lib/libsqlite3.so.0
    export PYTHONPATH=$PWD/build/python PYTHONPYCACHEPREFIX=$folder/bytecode EVENTLOG_CLI=$PWD/build/bin/eventlog
    cd $tests
    "$folder/python/bin/python" -c 'import sqlite3, sys; print(sys.version, "SQLite", sqlite3.sqlite_version)'
    "$folder/python/bin/python" -m pytest -q contract_*.py \
      test_{applications,deployments,django,event*,inbox,outbox,pages,schedules}.py
  )
}

test_versions() {
  setup servers
  with_pythons release 'build-python*'
  build_preset release eventlog_python eventlog_tool
  test_versions_with oldest python=3.11 sqlite=3.26.0 -c tests/system/python/oldest.txt  # as in RHEL 8
  test_versions_with newest python=3.15 sqlite --upgrade 'eventsourcing>=10.0.0a0'
}
