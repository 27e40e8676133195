#!/usr/bin/env bash
# compile.sh WORK [-o]: compiles the Java files in this folder and in ../handover into WORK/classes,
# and writes the full class path to WORK/classpath. With -o, Maven runs offline. Exits with 77 if
# Java, Maven or Kafka Streams is missing.
set -euo pipefail
work=$(realpath -m "$1")  # Maven resolves relative paths from its pom
here=$(dirname "$(readlink -f "$0")")
skip() {
  echo "skipped: $1"
  exit 77
}
command -v javac >/dev/null || skip "javac is not installed"
command -v mvn >/dev/null || skip "Maven is not installed"
mkdir -p "$work/classes"
mvn -q -B "${@:2}" -f "$here/pom.xml" dependency:build-classpath \
  "-Dmdep.outputFile=$work/libraries" >"$work/maven.log" 2>&1 ||
  skip "fetch Kafka Streams with: mvn -f tests/components/streams/judge/pom.xml dependency:go-offline"
javac -Xlint:all -Werror -cp "$(cat "$work/libraries")" -d "$work/classes" \
  "$here"/*.java "$here"/../handover/*.java
echo "$work/classes:$(cat "$work/libraries")" >"$work/classpath"
