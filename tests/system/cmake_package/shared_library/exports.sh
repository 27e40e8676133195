# exports.sh <shared library> <archives>...: checks that the shared library exports none of the
# symbols that eventlog and its private dependencies define in the archives.
set -euo pipefail
plugin=$1
shift
private='eventlog|fmt::|XXH|LZ4'

exported=$(nm --dynamic --defined-only --demangle "$plugin")
grep -q ' PluginWorks$' <<<"$exported"
grep -q ' t eventlog::v1::Log::OpenToWrite(' <<<"$(nm --defined-only --demangle "$plugin")"
# fmt 10 exports its exception type, so that other libraries can catch it.
visible=$(readelf --symbols --wide --demangle "$@" |
  awk '($5 == "GLOBAL" || $5 == "WEAK") && $6 == "DEFAULT" && $7 != "UND"' |
  grep -E "$private" | grep -v ' for fmt::v[0-9]*::format_error$' || true)
# Templates that the plugin's own files instantiate belong to the plugin, and are weak symbols.
strong=$(grep -vE ' [WVu] ' <<<"$exported" | grep -E "$private" || true)
printf '%s' "$visible$strong" | head -20
[ -z "$visible$strong" ]
