# shellcheck shell=bash
# Common setup of the tests of each package. Each takes SOURCE TOOL VERSION, and needs `./dev wasm`.
set -euo pipefail
source=$1 tool=$2 version=$3
export LC_ALL=C.UTF-8
top=$(mktemp -d)
trap 'rm -rf "$top"' EXIT
work="$top/Jörg Müller"
programs=$work/programs
install -D "$tool" "$programs/$(uname -m)/eventlog"
cp "$source"/build-wasm/broker.{wasm,license} "$programs"

fail() { echo "$1" >&2 && exit 1; }

# offline COMMAND...: runs the command with only a loopback network, if the system allows that.
offline() {
  if unshare --map-root-user --net ip link set lo up 2>/dev/null; then
    unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
  else
    echo "cannot disable the network: unshare or ip is unavailable" >&2
    "$@"
  fi
}

# install_jar REPOSITORY: builds the JUnit package in $work, goes there, and installs it in that Maven repository.
install_jar() {
  mkdir -p "$1"
  [ ! -d ~/.m2/repository ] || cp -ru ~/.m2/repository/. "$1" # reuse what this machine has downloaded
  rm -rf "$1/eventlog"
  export MAVEN_OPTS="-Dmaven.repo.local=$1 -Dstyle.color=never"
  "$source/packages/java/build" "$programs" "$version" "$work"
  cd "$work" || exit
  mvn -q -B install:install-file "-Dfile=eventlog-junit-$version.jar" "-DpomFile=eventlog-junit-$version.pom"
}
