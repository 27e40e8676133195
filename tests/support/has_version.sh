#!/usr/bin/env bash
# has_version.sh MINIMUM COMMAND...: succeeds if the command runs, and the first version that it
# prints is MINIMUM or later.
printed=$("${@:2}" 2>/dev/null) && [[ $printed =~ [0-9]+(\.[0-9]+)+|[0-9]+$ ]] &&
  printf '%s\n' "$1" "${BASH_REMATCH[0]}" | sort --check=quiet --version-sort
