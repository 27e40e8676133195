# Converts the tutorial to a shell script: it writes the file blocks, runs the sh blocks in order,
# and compares their output with the following text block. The inputs before the tutorial install
# eventlog from $EVENTLOG_BUILD, which is already built. The project uses that installation instead
# of compiling the library again; tests/system/cmake_package tests add_subdirectory.
BEGIN {
  print "set -eu"
  print "exec 3>&1"
  print "trap 'status=$?; [ $status = 0 ] || cat \"$HOME/output\" >&3; exit $status' EXIT"
  print "exec >\"$HOME/output\" 2>&1"
}
FILENAME !~ /tutorial-cpp\.md$/ {
  if (sub(/^cmake --install build /, "cmake --install \"$EVENTLOG_BUILD\" ") || /^export /) {
    print
    ++installs
  }
  next
}
/^`[A-Za-z_.]+`:$/ { file = substr($0, 2, length($0) - 3) }
/^```$/ && kind != "" {
  if (kind == "sh") print "exec >&3 2>&3"
  if (kind == "text" || kind == "file") print "END_OF_BLOCK"
  kind = ""
  next
}
/^```/ && kind == "" {
  kind = substr($0, 4)
  if (kind == "sh") {
    print "exec >\"$HOME/output\" 2>&1"
  } else if (kind == "text") {
    print "diff -u - \"$HOME/output\" >&3 <<'END_OF_BLOCK'"
  } else if (file != "") {
    kind = "file"
    print "cat >" file " <<'END_OF_BLOCK'"
    file = ""
  } else {
    kind = "other"
  }
  next
}
kind == "sh" {
  print
  ++commands
}
kind == "file" { sub(/^add_subdirectory\(third_party\/eventlog\)$/, "find_package(eventlog REQUIRED)") }
kind == "text" || kind == "file" { print }
END { if (installs < 4 || commands < 14) exit 1 }
