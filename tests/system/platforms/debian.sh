#!/usr/bin/env bash
# debian.sh <suite>: bootstraps a fresh Debian of this suite, such as trixie, and runs the commands
# of the README and the linters in a clone of the last commit. Needs root, debootstrap and a mirror.
#
# A run that fails or is interrupted keeps its system, and the next run reuses the builds in it.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."
. tests/system/platforms/fresh_debian.sh

suite=$1 unfinished=build/systems/$1
mkdir -p build/systems
if [ -d "$unfinished" ]; then
  root=$(readlink "$unfinished")
  echo "$suite: resuming in $root; delete it to start again"
  git -C "$root/root/eventlog" fetch -q origin HEAD
  git -C "$root/root/eventlog" reset -q --hard FETCH_HEAD
else
  make_system "$suite"
  git clone -q . "$root/root/eventlog"
  ln -sfn "$root" "$unfinished"
fi

for command in demo 'test core' test 'format --check' tidy; do
  log=build/systems/$suite-${command// /-}.log
  started=$SECONDS
  status=0
  in_system /root/eventlog/dev $command >"$log" 2>&1 </dev/null || status=$?
  echo "$suite: ./dev $command took $((SECONDS - started)) s and ended with:"
  tail -n 4 "$log" | sed 's/^/    /'
  if [ $status != 0 ]; then
    echo "$suite: the full output is in $log, and the system in $root" >&2 && exit 1
  fi
done
remove_system
rm "$unfinished"
