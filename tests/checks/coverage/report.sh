#!/usr/bin/env bash
# report.sh <build> <executable>...: reports the branch coverage of src/, from the profiles that the
# executables wrote to <build>/profiles. Prints a table by file, the total, and every uncovered branch
# in the sources of fully_covered.txt that unreached.txt does not explain. Fails on such a branch, on
# a stale entry in unreached.txt, and below 90 %.
#
# A branch is one outcome, true or false, of one condition. Conditions are numbered within a line as
# clang does: those of a macro by their column in the macro. A template's branches count once per
# instantiation. Assertions, which abort on failure, and defaulted comparisons are excluded.
set -euo pipefail
readonly build=$1
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."

# shellcheck disable=SC2046
complete=$(ls $(grep ^src/ tests/checks/coverage/fully_covered.txt) | paste -sd'|')

objects=()
for program in "${@:2}"; do objects+=(-object "$program"); done
llvm-profdata-19 merge -sparse "$build"/profiles/*.profraw -o "$build/merged.profdata"
llvm-cov-19 export -format=lcov -instr-profile "$build/merged.profdata" "${objects[@]:1}" \
  "$PWD/src" >"$build/coverage.lcov"

awk -F'[:,]' -v root="$PWD/" -v complete="$complete" '
  function text(file, line,   n, one) {
    if (!(file in read)) {
      read[file] = 1
      while ((getline one < (root file)) > 0) {
        gsub(/^ +/, "", one)
        source[file, ++n] = one
      }
    }
    return source[file, line]
  }
  FILENAME ~ /unreached.txt$/ {  # the branch, formatted as below, and the reason
    split($0, part, "`")
    if (!/^#/) explained[part[1] "`" part[2] "`"] = 1
    next
  }
  /^SF:/ { file = substr($2, length(root) + 1) }
  /^BRDA:/ && text(file, $2) !~ /EVENTLOG_ASSERT|= default;$/ {
    all[file]++
    if ($5 > 0) {
      taken[file]++
    } else if (file ~ complete) {
      branch = sprintf("%s %d %s `%s`", file, $3 + 1, $4 % 2 ? "false" : "true", text(file, $2))
      if (!(branch in explained)) print "not taken: " branch " in line " $2 | "sort"
      bad += !(branch in explained)
      used[branch] = 1
    }
  }
  END {
    for (file in all) {
      printf "%6.1f %% of %4d  %s\n", 100 * taken[file] / all[file], all[file], file | "sort -k5"
      total_taken += taken[file]
      total += all[file]
    }
    close("sort -k5")
    for (branch in explained) {
      if (!(branch in used)) print "stale entry in unreached.txt: " branch | "sort"
      bad += !(branch in used)
    }
    close("sort")
    printf "branch coverage of src/: %.1f %% of %d (at least 90 %% is required)\n",
           100 * total_taken / total, total
    exit bad || total_taken < 0.9 * total
  }' tests/checks/coverage/unreached.txt "$build/coverage.lcov"
