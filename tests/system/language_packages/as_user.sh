# shellcheck shell=bash
# Common setup of python.sh, javascript.sh and java.sh. Each takes SOURCE TOOL VERSION, and needs `./dev wasm`.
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
