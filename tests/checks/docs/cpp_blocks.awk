# Builds one translation unit from the cpp blocks of Markdown pages and from the header comments
# that are indented by four spaces. A block with an #include is a whole file: it goes into its own
# namespace, after its includes. Any other block is a function body, in which `log`, `orders`,
# `consumer`, `producer`, `records` and `store` are in scope.
function begin(line) {
  inside = 1
  block = "\n#line " line " \"" FILENAME "\"\n"
  whole = 0
}
function end() {
  inside = 0
  ++count
  if (whole) {
    units = units "\nnamespace unit" count " {" block "}  // namespace\n"
  } else {
    units = units "\n[[maybe_unused]] absl::Status Piece" count "(eventlog::Log& log," \
      " eventlog::Topic& orders, eventlog::Consumer& consumer, eventlog::Producer& producer," \
      " eventlog::ConsumerRecords& records, eventlog::EventStore& store) {{" \
      block "}\nreturn absl::OkStatus();\n}\n"
  }
}
FILENAME ~ /[.]h$/ {
  if (/^\/\/     / && (inside || previous == "//")) {
    if (!inside) begin(FNR)
    block = block substr($0, 8) "\n"
  } else if (inside) {
    end()
  }
  previous = $0
  next
}
/^```cpp$/ {
  begin(FNR + 1)
  next
}
/^```$/ && inside {
  end()
  next
}
inside && /^#include/ {
  whole = 1
  includes[$0] = 1
  $0 = ""
}
inside {
  sub(/^int main\(/, "[[maybe_unused]] int Main(")
  block = block $0 "\n"
}
END {
  if (count == 0) exit 1
  print "// " count " blocks"
  print "#include \"eventlog/event_store.h\""
  print "#include \"eventlog/eventlog.h\""
  print "#include \"eventlog/status_macros.h\""
  for (include in includes) print include
  print units
}
