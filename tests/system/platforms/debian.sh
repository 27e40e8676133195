#!/usr/bin/env bash
# debian.sh <suite>: bootstraps a fresh Debian of this suite, such as trixie, and runs the commands
# of the README in a clone of the last commit. Needs root, debootstrap and a Debian mirror.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."

suite=$1
. tests/system/platforms/fresh_debian.sh
git clone -q . "$root/root/eventlog"

for command in 'test core' demo test; do
  log=build/systems/$suite-${command// /-}.log
  mkdir -p build/systems
  started=$SECONDS
  status=0
  in_system /root/eventlog/dev $command >"$log" 2>&1 </dev/null || status=$?
  echo "$suite: ./dev $command took $((SECONDS - started)) s and ended with:"
  tail -n 4 "$log" | sed 's/^/    /'
  [ $status = 0 ] || { echo "$suite: the full output is in $log" >&2 && exit 1; }
done
