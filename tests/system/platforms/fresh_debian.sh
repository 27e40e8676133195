# shellcheck shell=bash
# Sourced with `suite` set, such as trixie: bootstraps a fresh Debian in `root`, which is removed at
# exit. Needs root, debootstrap and a Debian mirror.
root=$(mktemp -d "/var/tmp/eventlog-$suite.XXXXXX")
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"  # other users read this system's files too
echo "$suite: making a fresh system"
debootstrap --variant=minbase "$suite" "$root" >"$root.log" || { tail "$root.log" >&2 && exit 1; }
rm "$root.log"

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
