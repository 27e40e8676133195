# shellcheck shell=bash
# Sourced by ./dev. Runs clang-tidy on whole folders, and the linters of other languages.

# tidy_folder <sources of one folder>: writes a file that includes them all, and prints clang-tidy's
# arguments for it. Parsing Abseil and Catch2 for each input file would take
# longer than checking a whole folder of our code. The file is named after one of the sources, because
# clang-tidy uses the compile command of the closest name.
tidy_folder() {
  local file like=$1
  # Prefer a source whose compile command has the definitions that the folder needs.
  for file; do
    case $file in */main.cc | *_test.cc | tests/support/paths.cc) like=$file ;; esac
  done
  mkdir -p "build-clang/tidy/${1%/*}"
  tests/support/unity_source.sh "${@/#/$PWD/}" >"build-clang/tidy/$like"
  echo "--checks=-bugprone-suspicious-include --extra-arg=-Wno-shadow" \
    "--extra-arg=-iquote$PWD/${1%/*} build-clang/tidy/$like"
}

tidy_folders() {
  local folder
  [ $# -gt 0 ] || return 0
  mkdir -p build-clang/tidy/tests
  cp tests/.clang-tidy build-clang/tidy/tests
  for folder in $(dirname "$@" | sort -u); do
    tidy_folder $(printf '%s\n' "$@" | grep -x "$folder/[^/]*")
  done
}

# Passes on the sources that have changed in the last 20 commits or since, and those that belong to
# a changed header. Renames do not count. Without such a commit, it passes on all.
recently_changed() {
  local base
  base=$(git rev-parse -q --verify HEAD~20) || { cat && return; }
  grep -xFf <(git diff --numstat -z -M "$base" -- '*.cc' '*.h' | tr '\0\t' '\n\n' |
    awk '/^[0-9]+$/ { lines += $0; next }
         $0 == "" { getline; next }  # the old name of a renamed file follows
         { if (lines > 0) { sub(/\.h$/, ".cc"); print }; lines = 0 }') || true
}

# Passes on the sources, except those that CMake has omitted for lack of a server or of Python.
configured() {
  local file wanted
  while read -r file; do
    case $file in
      tests/components/*) wanted=$file ;;
      packages/python-library/*) wanted=packages/python-library/native/ ;;
      *) wanted= ;;
    esac
    if [ -z "$wanted" ] || grep -qF "$wanted" build-clang/compile_commands.json; then echo "$file"; fi
  done
}

# can_check <language> <minimum version> <command that prints the version>...
can_check() {
  tests/support/has_version.sh "${@:2}" && return
  echo "dev: $3 $2 or later is not installed; skipping the $1 checks"
  return 1
}

# Runs ruff, import-linter and mypy. pyproject.toml lists the files that they check.
tidy_python() {
  can_check Python 3.14 python3 --version || return 0
  need_python || { echo "dev: the Python checks need PyPI packages" >&2 && return 1; }
  local bin=build-python/bin
  if ! $bin/python -c 'import importlinter, prometheus_client, wasmtime; __import__("django-stubs")' 2>/dev/null; then
    # The other packages provide type information.
    $bin/pip install -q ruff==0.17.9 confluent-kafka==2.16.2 prometheus-client==0.27.0 wasmtime \
      types-protobuf django-stubs==6.1.4 import-linter==2.18
  fi
  $bin/ruff check --quiet --no-cache  # the cache misses a new module that changes the import order
  PYTHONPATH=packages/python-library quietly $bin/lint-imports --no-cache
  $bin/mypy --no-error-summary
  # Checked separately, because some module names collide with the others.
  $bin/mypy --no-error-summary packages/python-library/{build,eventlog,from_source} \
    {tests/system,examples}/python/*.py
  $bin/mypy --no-error-summary packages/cli/build
}

# Runs tsc and eslint on JavaScript and TypeScript.
tidy_javascript() {
  can_check JavaScript 26 node --version && can_check JavaScript 11 npm --version || return 0
  # typescript-eslint needs the JavaScript API of TypeScript 6. The package is compiled with 7.
  local packages=(eslint@10.17.0 @eslint/js@10 typescript-eslint@8.80.0 typescript@6.0.3
    typescript-7@npm:typescript@7.1.2 @types/node@26 @jest/globals@30 jest-environment-node@30
    jest-circus@30 vitest@5 kafkajs@2)
  if ! cmp -s node_modules/.requested <<<"${packages[*]}"; then
    rm -rf node_modules
    npm install --silent --no-save --no-package-lock --ignore-scripts "${packages[@]}"
    echo "${packages[*]}" >node_modules/.requested
  fi
  node_modules/typescript-7/bin/tsc --project packages/javascript/tsconfig.check.json
  node_modules/typescript-7/bin/tsc --project src/services/kafka/console/page
  node_modules/.bin/eslint --config packages/javascript/eslint.config.mjs packages/javascript/src \
    examples/clients tests/system/language_packages tests/system/conformance \
    src/services/kafka/console/page
}

# Compiles the Java code, with warnings as errors.
tidy_java() {
  can_check Java 25 javac --version && can_check Java 3.10 mvn --version || return 0
  need zip
  packages/wasm/empty build-java
  quietly packages/java/build build-java 0 build-java
  quietly tests/components/streams/judge/compile.sh build-java/judge
  local project out
  for project in benchmarks/logs/chronicle tests/system/conformance/java; do
    out=$PWD/build-java/$project
    quietly mvn -q -B -f $project/pom.xml dependency:copy-dependencies -DoutputDirectory="$out/jars"
    find $project -name '*.java' -exec \
      javac -Xlint:all,-path -Werror -proc:none -cp "$out/jars/*" -d "$out/classes" {} +
  done
  # With the libraries of the last project.
  javac -Xlint:all,-path -Werror -proc:none -cp "$out/jars/*" -d build-java/replica_set \
    tests/system/replica_set/applications/*.java
}

tidy_go() {
  can_check Go 1.27 go version || return 0
  local module
  for module in tests/core/multiprocess/linearizable benchmarks/logs/jetstream \
    tests/system/conformance/go examples/clients; do
    (cd $module && go vet ./... && ! gofmt -l . | grep .)
  done
  local application=$PWD/tests/system/replica_set/applications/franz.go
  (cd tests/system/conformance/go && go vet "$application" && ! gofmt -l "$application" | grep .)
}

tidy_rust() {
  can_check Rust 1.100 cargo --version || return 0
  local manifest=benchmarks/logs/rust/Cargo.toml
  cargo fmt --check --manifest-path $manifest
  cargo clippy --quiet --locked --manifest-path $manifest --target-dir build-rust -- -D warnings
}

tidy() {
  local select=cat
  if [ "${1:-}" = --recent ]; then select=recently_changed && shift; fi
  if [ $# = 0 ]; then
    tidy_python
    tidy_javascript
    tidy_java
    tidy_go
    tidy_rust
  fi
  need_base
  need git clang-19 clang-tidy-19 libclang-19-dev llvm-19-dev libmbedtls-dev
  # Configure with tests, whose compile commands are needed too. Nothing is built.
  with_pythons clang
  quietly cmake --preset clang -DEVENTLOG_BUILD_TESTS=ON -DEVENTLOG_UNITY=OFF
  CXX=clang++-19 quietly cmake -G Ninja -S tests/checks/tidy/plugin -B build-clang/plugin
  quietly cmake --build build-clang/plugin
  if [ $# -gt 0 ]; then
    printf '%s\n' "$@"
  else
    # The code in misuse/ is wrong on purpose, and each source in cmake_package/ is an executable.
    # The folders windows/ and the plugin need other headers; `./dev check layers` checks the former.
    tidy_folders $(find src tests packages/python-library -name '*.cc' -not -path '*/misuse/*' \
      -not -path 'tests/system/cmake_package/*' -not -path '*/windows/*' \
      -not -path 'tests/checks/tidy/plugin/*' -not -path 'tests/system/python/*' | sort | $select |
      configured)
    printf '%s\n' tests/system/python/*.cc | $select  # each has a main function
  fi | xargs -r -P "$jobs" -L 1 tests/checks/tidy/clang_tidy.sh build-clang
}
