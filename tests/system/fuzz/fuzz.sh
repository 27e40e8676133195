# shellcheck shell=bash
# Sourced by ./dev. Runs the fuzz targets and saves the inputs that increase coverage.

# fuzz_target <target> <libFuzzer's limit>: runs the target from its corpus, and prints its edge
# coverage after 70 % of the limit and at the end.
fuzz_target() {
  local target=$1 limit=$2 corpus=build-fuzz/corpus/$1 log=build-fuzz/$1.log edges=() runs=0
  mkdir -p build-fuzz/findings
  local part status=0
  for part in 7 3; do
    local some=$((${limit#*=} * part / 10))
    build-fuzz/fuzz/"$target" "${limit%=*}=$((some > 0 ? some : 1))" -max_len=1024 -timeout=20 \
      -entropic=0 -malloc_limit_mb=64 -rss_limit_mb=512 -print_final_stats=1 \
      -artifact_prefix="build-fuzz/findings/$target-" "$corpus" >"$log" 2>&1 </dev/null || status=$?
    edges+=("$(grep -o 'cov: [0-9]*' "$log" | tail -n 1 | cut -c6-)")
    runs=$((runs + $(awk '/number_of_executed_units/ { print $2 }' "$log")))
    [ "$status" = 0 ] || break
  done
  printf '%-20s %12d %12s %12s %9s  %s\n' "$target" "$runs" "${edges[0]:-0}" "${edges[-1]:-0}" \
    "$(awk '/peak_rss_mb/ { print $2 }' "$log")" "$([ "$status" = 0 ] && echo none || echo FOUND)"
  [ "$status" = 0 ] && return
  grep -E 'the log does not match|assertion|ERROR|runtime error|written to' "$log" >&2
  return 1
}

# pack_target <target>: saves an input for each edge that the seeds do not cover, one per line.
pack_target() {
  local corpus=build-fuzz/corpus/$1 packed=build-fuzz/packed/$1 input
  rm -rf "$packed"
  mkdir -p "$packed"
  cp "$corpus"/seed-* "$packed"
  quietly build-fuzz/fuzz/"$1" -merge=1 -use_counters=0 "$packed" "$corpus"
  rm "$packed"/seed-*
  for input in "$packed"/*; do
    [ ! -f "$input" ] || { od -An -v -tx1 "$input" | tr -d ' \n' && echo; }
  done | sort >"tests/system/fuzz/corpus/$1.txt"
  echo "$1: $(wc -l <"tests/system/fuzz/corpus/$1.txt") inputs beside the seeds"
}

# fuzz_in_parallel <libFuzzer's limit> <targets>: runs one target per core. The row of each target
# that passes is kept in build-fuzz/passed, and such a target is not run again.
fuzz_in_parallel() {
  local limit=$1 target running=0 failed=0
  shift
  mkdir -p build-fuzz/passed
  for target; do
    local passed=build-fuzz/passed/$target$limit
    [ ! -f "$passed" ] || { cat "$passed" && continue; }
    [ "$running" -lt "$jobs" ] || { wait -n || failed=1; running=$((running - 1)); }
    (fuzz_target "$target" "$limit" | tee "$passed.new" && mv "$passed.new" "$passed") &
    running=$((running + 1))
  done
  for (( ; running > 0; --running)); do wait -n || failed=1; done
  [ "$failed" = 0 ]
}

fuzz() {
  local limit=-max_total_time number=60 target
  if [ "${1:-}" = --resume ]; then shift; else rm -rf build-fuzz/passed; fi
  case "${1:-}" in
    --pack) limit='' && shift ;;
    --seconds | --runs)
      [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || { echo "dev fuzz: $1 takes a number" >&2 && exit 2; }
      [ "$1" = --seconds ] || limit=-runs
      number=$2
      shift 2
      ;;
  esac
  need_base
  need clang-19 libclang-rt-19-dev
  build_preset fuzz fuzz_corpus
  build-fuzz/fuzz/fuzz_corpus build-fuzz/corpus
  for target in "$@"; do
    [ -d "build-fuzz/corpus/$target" ] && continue
    echo "dev fuzz: unknown target $target; the targets are:" $(ls build-fuzz/corpus) >&2 && exit 2
  done
  [ $# -gt 0 ] || set -- $(ls build-fuzz/corpus)
  build_preset fuzz "${@/#/fuzz_}"
  export ASAN_OPTIONS=${ASAN_OPTIONS:-quarantine_size_mb=8:malloc_context_size=10}
  export UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1}
  if [ -z "$limit" ]; then
    for target in "$@"; do pack_target "$target"; done
    return
  fi
  [ "$limit" = -runs ] || number=$(((number + $# - 1) / $#))
  printf '%-20s %12s %12s %12s %9s  %s\n' target runs 'edges, 70 %' 'at the end' 'peak MiB' findings
  fuzz_in_parallel "$limit=$number" "$@"
}
