#!/usr/bin/env bash
# link_statically.sh only=[<name>,...] curl=[<libcurl.a>] <linker command>: runs the command with
# shared libraries replaced by their static archives, and libcurl by the given one. If names are
# given, replaces only the libraries whose name starts with one.
names=${1#only=} command=()
for word in "${@:3}"; do
  [[ $word =~ (^-l|/lib)(${names//,/|}) ]] || { command+=("$word") && continue; }
  case $word in
    */libcurl.*) command+=("${2#curl=}" -lssl -lcrypto) ;;
    -lre2)  # since 2023, RE2 needs parts of Abseil that eventlog does not link
      mapfile -t abseil < <(pkg-config --libs re2 | grep -o -- '-labsl_[^ ]*')
      command+=("-Wl,--push-state,-Bstatic,--start-group" "$word" "${abseil[@]}"
        "-Wl,--end-group,--pop-state")
      ;;
    -l*) command+=("-Wl,--push-state,-Bstatic,$word,--pop-state") ;;
    *) command+=("${word/%.so*/.a}") ;;
  esac
done
exec "${command[@]}"
