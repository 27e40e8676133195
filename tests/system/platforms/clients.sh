#!/usr/bin/env bash
# Runs the package tests with conda-forge's builds of the supported Node, Python and Java versions.
# Needs micromamba, Maven 3.10, build/bin/eventlog and `./dev wasm`. Downloads are cached in build-clients/.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."
version=$(build/bin/eventlog --version)
mkdir -p build-clients

for each in javascript:nodejs=26 python:python=3.14 python:python=3.15 java:openjdk=25; do
  language=${each%:*} program=${each#*:}
  [ $# = 0 ] || [[ " $* " = *" $program "* ]] || continue
  environment=$PWD/build-clients/${program/=/-}
  [ -d "$environment/conda-meta" ] || micromamba create -y -q -p "$environment" -c conda-forge "$program"
  PATH=$environment/bin:$PATH JAVA_HOME=$environment/lib/jvm "tests/system/language_packages/$language.sh" "$PWD" \
    "$PWD/build/bin/eventlog" "${version#eventlog }" "$PWD/build/tests/system/language_packages/java" \
    >"$environment.log" 2>&1 ||
    { tail -n 40 "$environment.log" && echo "$program: FAILED, see $environment.log" && exit 1; }
  echo "$program: passed"
done
