#!/usr/bin/env bash
# clang_tidy.sh <build directory> [<argument>...] <source>: runs clang-tidy, unless the same input has
# passed before. Passes are cached by a hash of all inputs: the source, its headers including system
# headers, the compiler arguments and the checks. The clone's path is excluded, so that a second clone
# has the same hashes.
set -euo pipefail
readonly build=$1 source=${!#}
shift
readonly like=$PWD/${source#"$build"/tidy/}  # for a generated source, the file it is named after
readonly passed=${XDG_CACHE_HOME:-$HOME/.cache}/eventlog-tidy

# Prints the compiler arguments, one per line.
compile_command() {
  local command
  command=$(grep -F -B1 "\"file\": \"$like\"" "$build/compile_commands.json" |
    sed -n '1s/^ *"command": "\(.*\) -o .*",$/\1/p' | sed 's/\\\(.\)/\1/g')
  eval "printf '%s\n' $command"
}

# Fails if an input cannot be found or read, in which case nothing is cached.
hash_of_all() {
  local command files
  mapfile -t command < <(compile_command)
  mapfile -t files < <("${command[@]}" "-iquote${like%/*}" -M -MT '' "$source" |
    sed 's/^: //; s/ \\$//' | xargs -n 1)
  [ ${#files[@]} -gt 1 ] || return 1
  {
    clang-tidy-19 --version
    printf '%s\n' "$@" "${command[@]}" "${files[@]}"
    cat "$0" "${0%/*}"/plugin/*.cc .clang-tidy tests/.clang-tidy "${files[@]}"
  } | sed "s|$PWD/||g" | sha256sum | cut -d' ' -f1
}

hash=$(hash_of_all "$@" 2>/dev/null) || hash=
if [ -n "$hash" ] && [ -e "$passed/$hash" ]; then
  touch "$passed/$hash"
  exit
fi
clang-tidy-19 --quiet --load="$build/plugin/libskip_system_headers.so" -p "$build" "$@"
# A file may have changed while it was read.
if [ -n "$hash" ] && [ "$(hash_of_all "$@" 2>/dev/null)" = "$hash" ]; then
  mkdir -p "$passed"
  touch "$passed/$hash"
  find "$passed" -type f -mtime +30 -delete  # entries unused for a month
fi
