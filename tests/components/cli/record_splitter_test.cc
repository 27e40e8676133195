#include "cli/record_splitter.h"

#include <string>
#include <vector>

#include "support/catch.h"

namespace eventlog::cli {
namespace {

// Splits `text` into records, feeding it in chunks of `piece_bytes`.
std::vector<std::string> Split(std::string_view text, bool json, std::size_t piece_bytes) {
  std::vector<std::string> records;
  RecordSplitter splitter(json);
  std::string input;
  for (bool all = false; !all;) {
    input += text.substr(0, piece_bytes);
    text.remove_prefix(std::min(piece_bytes, text.size()));
    all = text.empty();
    std::string_view left = input;
    while (const auto record = splitter.Next(all, &left).value()) records.emplace_back(*record);
    input.erase(0, input.size() - left.size());
  }
  return records;
}

TEST_CASE("RecordSplitter returns the same records regardless of how the input is chunked",
          "[cli]") {
  const std::string json = R"([ {"a":"\\\"],{"}, [1,{"b":[2]}] ,"\\"] {"c":3})"
                           "\n[]\n7";
  for (std::size_t piece_bytes = 1; piece_bytes <= json.size(); ++piece_bytes) {
    INFO(piece_bytes);
    CHECK(Split(json, true, piece_bytes) == std::vector<std::string>{R"({"a":"\\\"],{"})",
                                                                     R"([1,{"b":[2]}] )", R"("\\")",
                                                                     R"({"c":3})", "7"});
    CHECK(Split("a\n\nbc", false, piece_bytes) == std::vector<std::string>{"a", "", "bc"});
  }
}

// If every chunk caused a rescan of the whole input, this test would take hours.
TEST_CASE("RecordSplitter takes linear time for a long record", "[cli]") {
  constexpr std::size_t kBytes = 32 << 20;
  const std::string value(kBytes, 'a');
  CHECK(Split("[\"" + value + "\"]", true, 16).at(0).size() == kBytes + 2);
  CHECK(Split(value + "\n", false, 16).at(0).size() == kBytes);
}

}  // namespace
}  // namespace eventlog::cli
