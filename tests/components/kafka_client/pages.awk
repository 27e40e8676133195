# Converts the cpp blocks of Markdown pages to runnable functions. `want` lists the blocks, such as
# "outbox_rules:2" for the second block of outbox-rules.md. A block with an #include is a whole file,
# and its functions go into the namespace outbox_rules2. Any other block becomes the body of
# outbox_rules2::Piece, where `log`, `orders` and `producer` are in scope. Only the line that opens
# the log directory is replaced.
FNR == 1 {
  page = FILENAME
  gsub(/.*\/|\.md$/, "", page)
  gsub(/-/, "_", page)
  count = 0
}
/^```cpp$/ {
  inside = index(" " want " ", " " page ":" ++count " ") > 0
  block = "\n#line " FNR + 1 " \"" FILENAME "\"\n"
  whole = 0
  next
}
/^```$/ && inside {
  inside = 0
  ++found
  if (!whole) {
    block = "inline absl::Status Piece([[maybe_unused]] eventlog::Log& log," \
      " [[maybe_unused]] eventlog::Topic& orders,\n" \
      " [[maybe_unused]] eventlog::Producer& producer) {" block "return absl::OkStatus();\n}\n"
  }
  blocks = blocks "\nnamespace " page count " {" block "}  // namespace\n"
}
inside && /^#include/ {
  whole = 1
  includes = includes $0 "\n"
  $0 = ""
}
inside {
  sub(/^int main\(/, "[[maybe_unused]] inline int Main(")
  sub(/^absl::Status /, "inline absl::Status ")
  sub(/eventlog::Log::Open\(\{\.directory = "shop"\}\)/, "OpenShop()")
  block = block $0 "\n"
}
END {
  if (found != split(want, unused, " ")) exit 1
  print "#pragma once\n" includes "absl::StatusOr<eventlog::Log> OpenShop();" blocks
}
