#!/usr/bin/env bash
# debian.sh <suite>: bootstraps a fresh Debian of this suite, such as trixie, and runs the commands
# of the README in a clone of the last commit. Needs root, debootstrap and a Debian mirror.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."

suite=$1
root=$(mktemp -d "/var/tmp/eventlog-$suite.XXXXXX")
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"  # other users read this system's files too
echo "$suite: making a fresh system"
debootstrap --variant=minbase "$suite" "$root" >"$root.log" || { tail "$root.log" >&2 && exit 1; }
rm "$root.log"
git clone -q . "$root/root/eventlog"

# Runs a command in its own namespaces, so that its mounts and processes end with it.
in_system() {
  unshare --mount --pid --fork --kill-child bash -c '
    cd "$0"
    mount -t proc proc proc
    mount --rbind /dev dev
    mount --rbind /sys sys
    cp -L /etc/resolv.conf /etc/hosts etc
    exec chroot . env -i HOME=/root TERM=dumb PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"' \
    "$root" "$@"
}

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
