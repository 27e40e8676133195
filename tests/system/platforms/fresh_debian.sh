# shellcheck shell=bash
# Sourced by the checks that run on a fresh Debian. Needs root, debootstrap and a Debian mirror.

# make_system <suite>: bootstraps a Debian, such as trixie, and sets `root` to its directory.
make_system() {
  root=$(mktemp -d "/var/tmp/eventlog-$1.XXXXXX")
  chmod 755 "$root"  # other users read this system's files too
  echo "$1: making a fresh system"
  debootstrap --variant=minbase "$1" "$root" >"$root.log" ||
    { tail "$root.log" >&2 && remove_system && exit 1; }
  rm "$root.log"
  # The system uses the host's network, so it needs the certificates of the host's proxy, if any.
  local certificates=/usr/local/share/ca-certificates
  [ ! -d $certificates ] || cp -rL $certificates "$root$certificates"
}

remove_system() { rm -rf --one-file-system "$root"; }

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
