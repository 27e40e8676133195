# shellcheck shell=bash
# Sourced by ./dev. Runs the tests in a build that counts branches, and reports the coverage.

# coverage [ctest args]: with arguments, adds to the counts of the previous run.
coverage() {
  local program programs status=0
  need_base
  need clang-19 libclang-rt-19-dev llvm-19
  with_pythons coverage
  build_preset coverage
  [ $# -gt 0 ] || rm -rf build-coverage/profiles
  # %c: counters live in the file, so killed processes count too. %m: one file per executable,
  # shared by all its processes.
  export LLVM_PROFILE_FILE=$PWD/build-coverage/profiles/%c%m.profraw
  # Create the files first. If two processes create one simultaneously, one may lose its counts.
  programs=(build-coverage/tests/*_tests build-coverage/bin/eventlog)
  for program in "${programs[@]}"; do quietly "$program" --help; done
  # The docs tests compile their own code, which is not measured.
  EVENTLOG_DISCONNECT_EVERY=1 run_ctest build-coverage -LE docs "$@" || status=$?
  tests/checks/coverage/report.sh build-coverage "${programs[@]}"
  return $status
}
