#!/bin/bash
# Runs benchmarks on ext4, XFS, btrfs and overlayfs, each in a new loop image with the defaults of
# its mkfs. The mounts are private to this script, and end with it. Needs root.
# usage: benchmarks/file_systems.sh BENCH ARGUMENT..., where BENCH is the benchmarks' executable
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin

# run_on <file system> <empty directory> <command...>
run_on() {
  local kind=$1 work=$2 format=$1 directory=$2/mount
  [ "$kind" != overlayfs ] || format=ext4
  truncate -s 8G "$work/image"
  "mkfs.$format" -q "$work/image" >/dev/null
  mkdir "$directory"
  mount -o loop "$work/image" "$directory"
  if [ "$kind" = overlayfs ]; then
    mkdir "$directory"/{lower,upper,work,merged}
    mount -t overlay overlay "$directory/merged" \
      -o "lowerdir=$directory/lower,upperdir=$directory/upper,workdir=$directory/work"
    directory=$directory/merged
  fi
  "${@:3}" --directory "$directory"
}

if [ "${1:-}" = --in-namespace ]; then
  run_on "${@:2}"
  exit
fi
if [ $# = 0 ] || [ "$(id -u)" != 0 ]; then
  echo "usage, as root: $0 BENCH ARGUMENT..." >&2
  exit 2
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for kind in ext4 xfs btrfs overlayfs; do
  mkdir "$work/$kind"
  unshare --mount --propagation private "$0" --in-namespace $kind "$work/$kind" "$@"
  rm -r "${work:?}/$kind"
  echo
done
