#!/usr/bin/env bash
# release.sh BUILD SOURCE: checks that the packages/linux and packages/cli artifacts of this build are
# complete, and that their executable has no dependencies.
set -euo pipefail
build=$1 source=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# fails <message>
fails() {
  echo "$1" >&2
  exit 1
}

install -Dt "$work/programs/$(uname -m)" "$build"/static/eventlog{,-full}
export DPKG_DEB_COMPRESSOR_TYPE=none  # xz would take most of the time
"$source/packages/linux/build" "$work/programs" 1.2.3 "$work/out" >/dev/null

mkdir "$work/archive" "$work/debian"
tar -C "$work/archive" --strip-components 1 -xf "$work"/out/eventlog-1.2.3-linux-*.tar.gz
dpkg-deb -x "$work"/out/eventlog_1.2.3_*.deb "$work/debian"
cmp "$work/archive/eventlog" "$work/debian/usr/bin/eventlog"
grep -q 'OpenSSL' "$work/archive/LICENSE" || fails "the licenses of libraries are missing"

depends=$(dpkg-deb -f "$work"/out/eventlog-full_1.2.3_*.deb Depends)
[[ $depends == *libc6* && ! $depends =~ absl|re2 ]] || fails "eventlog-full depends on $depends"

if "$source/tests/support/has_version.sh" 3.14 python3 --version && python3 -m venv "$work/venv" >/dev/null 2>&1; then
  "$source/packages/cli/build" "$work/programs" 1.2.3 "$work/out"
  "$work/venv/bin/pip" install -q --no-index --find-links "$work/out" eventlog-cli
  "$work/venv/bin/eventlog" --version >/dev/null || fails "the wheel has not installed the command"
fi

[ -s "$work/archive/Dockerfile" ] || fails "there is no Dockerfile"

# systemd gives up permanently after five starts in ten seconds.
grep -q '^RestartPreventExitStatus=.*3' "$work/debian/lib/systemd/system/eventlog-backup@.service" ||
  fails "a fenced backup would be restarted"
pause=$(sed -n 's/^RestartSec=//p' "$work/debian/lib/systemd/system/eventlog@.service")
((pause > 2)) || fails "the service would not be restarted after a few quick failures"

# Run the executable in an empty root directory.
inside=(chroot "$work/archive" /eventlog)
[ "$(id -u)" = 0 ] || inside=(unshare --map-root-user "${inside[@]}")
if "${inside[@]}" --version >/dev/null; then
  printf 'a\nb\n' | "${inside[@]}" produce /shop lines
  [ "$("${inside[@]}" consume /shop lines)" = $'a\nb' ] || fails "the consumed records differ from the produced ones"
fi

# complete_words <words>: prints bash's completions for the last word.
complete_words() {
  bash -c 'source "$0" && COMP_WORDS=("$@") && COMP_CWORD=$(($# - 1)) && _eventlog &&
    echo "${COMPREPLY[*]}"' "$work/debian/usr/share/bash-completion/completions/eventlog" "$@"
}
[ "$(complete_words eventlog topi)" = topic ] || fails "commands are not completed"
[ "$(complete_words eventlog topic create shop --pa)" = --partitions ] || fails "options are not completed"
[ "$(complete_words eventlog recover --mode '')" = "refuse truncate skip" ] || fails "values are not completed"
[ -z "$(complete_words eventlog consume sh)" ] || fails "file names are not left to bash's default completion"

command -v man >/dev/null || exit 0
warnings=$(man --warnings -l "$work/debian/usr/share/man/man1/eventlog.1.gz" 2>&1 >"$work/page")
[ -z "$warnings" ] || fails "$warnings"
grep -q 'eventlog queue redrive \[OPTIONS\] DIR QUEUE' "$work/page" || fails "the man page is incomplete"
