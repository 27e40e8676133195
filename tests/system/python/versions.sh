# shellcheck shell=bash
# Part of ./dev, which sources it: tests the Python package with the oldest and the newest version of
# Python, SQLite and each library, and with each version of Django. Needs micromamba.

# prepare_versions <name> <python> <sqlite> <pip's arguments>
prepare_versions() {
  local folder=$PWD/build-versions/$1 tests=tests/system/python
  [ -d "$folder/python" ] || quietly micromamba create -y -p "$folder/python" -c conda-forge "$2" pip
  [ -d "$folder/sqlite" ] || quietly micromamba create -y -p "$folder/sqlite" -c conda-forge "$3"
  # The requirements, without the pins and markers that keep ordinary test runs stable.
  sed -E '/^(-r|#)/d; /^(pytest|mypy)==/!s/(==|;).*//' $tests/requirements.txt >"$folder/all.txt"
  quietly "$folder/python/bin/python" -m pip install -r "$folder/all.txt" \
    -r packages/python-library/requirements.txt "${@:4}"
}

# test_versions_of <name> <name of the SQLite> <pytest's arguments>
test_versions_of() (
  local folder=$PWD/build-versions/$1
  local python=$folder/python/bin/python
  # Python does not load without a few functions that only the second library has.
  export LD_PRELOAD=$PWD/build-versions/$2/sqlite/lib/libsqlite3.so.0:$folder/python/lib/libsqlite3.so.0
  export PYTHONPATH=$PWD/build/python PYTHONPYCACHEPREFIX=$folder/bytecode EVENTLOG_CLI=$PWD/build/bin/eventlog
  cd tests/system/python
  "$python" -m pip freeze | grep -iE "^($(sed -n 's/==.*//p' oldest.txt | paste -sd'|'))==" | paste -sd' '
  "$python" -c 'import sqlite3, sys; print(sys.version, "SQLite", sqlite3.sqlite_version)'
  "$python" -m pytest -q --deselect test_outbox.py::test_the_module_loads_no_database_library "${@:3}"
)

test_versions() {
  local files
  mapfile -t files < <(cd tests/system/python &&
    ls contract_*.py test_{applications,deployments,django*,event*,inbox,outbox,pages,schedules,task_values,views}.py)
  local newest=$PWD/build-versions/newest/python/bin/python django
  setup servers
  prepare_versions oldest python=3.14 sqlite=3.26.0 -c tests/system/python/oldest.txt  # as in RHEL 8
  prepare_versions newest python=3.15 sqlite --upgrade 'eventsourcing>=10.0.0a0'
  quietly cmake --preset release -DEVENTLOG_PYTHON="$newest;$PWD/build-versions/oldest/python/bin/python"
  build_preset release eventlog_python eventlog_tool
  test_versions_of oldest oldest "${files[@]}" -k 'not django'
  test_versions_of oldest newest "${files[@]}" -k django  # Django itself needs SQLite 3.31
  test_versions_of newest newest "${files[@]}"
  quietly "$newest" -m pip uninstall -y django-tasks
  for django in 6.0 6.1; do
    quietly "$newest" -m pip install "django==$django.*"
    test_versions_of newest newest test_django{,_outboxes}.py
  done
}
