#!/usr/bin/env bash
# symbols.sh FOLDER: checks that no archive in FOLDER defines a symbol that could interfere with a host.
set -euo pipefail
symbols=$(nm --defined-only --demangle "$1"/libeventlog*.a)
grep -q 'eventlog::v1::Log::OpenTopic' <<<"$symbols"
# The loader never unloads a shared library that has a unique symbol. The host may have its own Asio.
! grep -E -m 20 '^[0-9a-f]+ u |^[0-9a-f]+ [A-Z] (.*[ (<])?asio[:_]' <<<"$symbols"
