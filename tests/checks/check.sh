# shellcheck shell=bash
# Sourced by ./dev. Runs the long checks, and keeps their results for each state of the sources.

# One line for each check: its name, and what it does. The function check_<name> runs it.
readonly checks="
format        the formatting
tidy          the linters, on all files
test          all tests, including the slowest
clang         a build with clang, without precompiled headers
torture       injected crashes, I/O errors and corruption
address       the tests with AddressSanitizer
thread        the tests with ThreadSanitizer
coverage      branch coverage
mutants       mutation testing
fuzz          every fuzz target
differential  2,000 random histories against Apache Kafka
bookworm      the README and the linters on a fresh Debian 12
trixie        the README and the linters on a fresh Debian 13
newest        the newest compiler and libraries of conda-forge
hosts         a table of host projects
released      the programs of the last release
packages      the packages for pytest, npm and JUnit
clients       those packages with the runtimes of conda-forge
conformance   resets and outages of the test broker under ten Kafka clients
wine          those packages under Wine
pip           installing the Python module from the last commit
versions      the Python module with the oldest and newest libraries
layers        compiling the platform layers of the ports
musl          the port to musl
armv7         the port to ARMv7
macos         the port to macOS
windows       the port to Windows
mingw         that port with MinGW-w64's GCC
artifacts     the release, used on a fresh Debian 12 and 13"

check_format() { format --check; }
check_tidy() { tidy; }
check_test() { test_ -C torture; }
check_clang() { need_base && need clang-19 && build_preset clang; }
check_torture() { torture; }
check_address() { sanitize address; }
check_thread() { sanitize thread; }
check_coverage() { coverage; }
check_mutants() { mutants --resume; }
check_fuzz() { fuzz --resume; }
check_differential() {
  setup servers && build_preset release eventlog_tool
  python3 -B tests/components/kafka/differential/compare.py build/bin/eventlog
}
check_bookworm() { need debootstrap && as_root tests/system/platforms/debian.sh bookworm; }
check_trixie() { need debootstrap && as_root tests/system/platforms/debian.sh trixie; }
check_newest() { tests/system/platforms/newest.sh; }
check_hosts() {
  need clang-19 && build && packages/dependency_sources build-sdk/sources &&
    run_ctest build -C systems -L hosts -j2
}
check_released() { build && JOBS=$jobs tests/system/platforms/released.sh; }
check_packages() { quietly cmake --preset release -DEVENTLOG_TEST_CLIENTS=ON && test_ -L wasm; }
check_clients() {
  setup servers && build_preset release eventlog_tool && wasm && tests/system/platforms/clients.sh
}
check_conformance() {
  need_python && build_preset release eventlog_tool && wasm &&
    tests/system/conformance/run.sh build/bin/eventlog build-wasm/broker.wasm build-conformance
}
check_wine() { . packages/cross.sh && need_wine && wasm && tests/system/platforms/wine.sh "$wine"; }
check_pip() {
  # shellcheck disable=SC2086
  need g++ git python3-dev python3-venv $core_libraries &&
    JOBS=$jobs tests/system/python/from_source.sh "git+file://${PWD// /%20}"
}
check_versions() { . tests/system/python/versions.sh && test_versions; }
for port in layers musl armv7 macos windows mingw; do
  eval "check_$port() { . tests/system/platforms/ports.sh; test_$port; }"
done
check_artifacts() {
  release
  need debootstrap
  as_root tests/system/platforms/artifacts.sh bookworm release
  as_root tests/system/platforms/artifacts.sh trixie release
}

# Prints a hash of all files that Git does not ignore.
tree_hash() {
  local index
  index=$(mktemp)
  cp "$(git rev-parse --git-path index)" "$index"
  GIT_INDEX_FILE=$index git add --all
  GIT_INDEX_FILE=$index git write-tree
  rm "$index"
}

# run_check <name> <file for the result>. An interrupted check leaves no result.
run_check() {
  local began=$SECONDS status
  rm -f "$2"
  # In a condition, bash would ignore `set -e` within the check.
  set +e
  (set -e && "check_$1") 2>&1 | tee "$2.log"
  status=$?
  set -e
  echo "$([ $status = 0 ] && echo passed || echo FAILED) $(((SECONDS - began + 59) / 60))" >"$2"
}

check() {
  local all name what results result minutes failed=0
  all=$(cut -d' ' -f1 <<<"$checks")
  results=build-check/$(tree_hash)
  mkdir -p "$results"
  for name in ${*:-$all}; do
    [ "$name" != --list ] || { passed=listed && continue; }
    grep -qxF -- "$name" <<<"$all" || { echo "dev: see ./dev check --list" >&2 && return 2; }
    # A check that is named runs again.
    if [ $# -gt 0 ] || ! grep -qs passed "$results/$name"; then run_check "$name" "$results/$name"; fi
    grep -q passed "$results/$name" || failed=1
  done
  printf '\n%-13s %-8s %7s\n' check result minutes
  while read -r name what; do
    [ $# = 0 ] || [[ " $* " == *" $name "* ]] || [ "$1" = --list ] || continue
    result='not run' minutes=
    [ ! -e "$results/$name" ] || read -r result minutes <"$results/$name"
    printf '%-13s %-8s %7s  %s\n' "$name" "$result" "$minutes" "$what"
  done < <(grep . <<<"$checks")
  [ $failed = 0 ] || echo "The output of each check is in $results."
  return $failed
}
