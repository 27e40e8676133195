#include "text/text_decoder.h"

#include <string>
#include <vector>

#include "support/catch.h"

namespace eventlog::text {
namespace {

// Decodes `input` in chunks of `piece_bytes`, appending to a buffer that already contains decoded
// text.
absl::StatusOr<std::string> Decoded(std::string_view input, std::size_t piece_bytes) {
  TextDecoder decoder;
  std::string text = "old";
  for (bool all = false; !all; input.remove_prefix(std::min(piece_bytes, input.size()))) {
    all = input.empty();
    const std::size_t from = text.size();
    text.append(input.substr(0, piece_bytes));
    const absl::Status status = decoder.Decode(all, from, &text);
    if (!status.ok()) return status;
  }
  return text.substr(3);
}

TEST_CASE("TextDecoder follows the byte-order mark regardless of how the input is chunked",
          "[cli]") {
  using std::string_literals::operator""s;
  const std::vector<std::pair<std::string, std::string>> texts = {
      {"", ""},
      {"a\xff\xfe", "a\xff\xfe"},
      {"\xef\xbb", "\xef\xbb"},
      {"\xef\xbb\xbf\xff", "\xff"},
      {"\xff", "\xff"},
      {"\xff\xfe"s + "a\0\xe9\0\xac\x20\x3d\xd8\x00\xde"s, "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80"},
      {"\xfe\xff"s + "\0a\0\xe9\x20\xac\xd8\x3d\xde\x00"s,
       "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80"}};
  for (const auto& [bytes, text] : texts) {
    for (std::size_t piece_bytes = 1; piece_bytes <= bytes.size() + 1; ++piece_bytes) {
      INFO(bytes.size() << " bytes in chunks of " << piece_bytes);
      CHECK(Decoded(bytes, piece_bytes).value() == text);
    }
  }
}

TEST_CASE("TextDecoder immediately returns short input that cannot start a byte-order mark",
          "[cli]") {
  TextDecoder decoder;
  std::string text = "a\n";
  REQUIRE(decoder.Decode(false, 0, &text).ok());
  CHECK(text == "a\n");
}

TEST_CASE("TextDecoder rejects UTF-32 and names it in the error", "[cli]") {
  using std::string_literals::operator""s;
  for (const std::string& bytes : {"\xff\xfe\0\0a\0\0\0"s, "\0\0\xfe\xff\0\0\0a"s}) {
    for (std::size_t piece_bytes = 1; piece_bytes <= 8; ++piece_bytes) {
      const absl::Status status = Decoded(bytes, piece_bytes).status();
      CHECK(absl::IsInvalidArgument(status));
      CHECK(std::string(status.message()).find("UTF-32") != std::string::npos);
    }
  }
}

TEST_CASE("TextDecoder rejects truncated UTF-16 and unpaired surrogates", "[cli]") {
  using std::string_literals::operator""s;
  const std::vector<std::string> wrong = {"a"s,
                                          "\x3d\xd8"s,
                                          "\x00\xde"s,
                                          "\x3d\xd8"s + "a\0"s,
                                          "\x00\xde"s + "a\0b\0"s,
                                          "\x3d\xd8\x3d\xd8"s};
  for (const std::string& bytes : wrong) {
    for (std::size_t piece_bytes = 1; piece_bytes <= 8; ++piece_bytes) {
      CHECK(absl::IsInvalidArgument(Decoded("\xff\xfe" + bytes, piece_bytes).status()));
    }
  }
}

}  // namespace
}  // namespace eventlog::text
