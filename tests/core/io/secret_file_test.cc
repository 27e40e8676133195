#include "io/secret_file.h"

#include <string>

#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

TEST_CASE("ReadSecret strips a BOM and line endings, and requires one line of UTF-8", "[io]") {
  const test::TempDir directory;
  const std::string file = directory / "password";
  const auto read = [&file](const std::string& text) {
    test::WriteFileText(file, text);
    const auto secret = ReadSecret(file);
    return secret.ok() ? *secret : "refused: " + std::string(secret.status().message());
  };
  for (const std::string text : {"a b", "a b\n", "a b\r\n",
                                 "\xef\xbb\xbf"
                                 "a b\r\n"}) {
    CHECK(read(text) == "a b");
  }
  using namespace std::string_literals;
  for (const std::string& text : {""s, "\n"s, "a\nb\n"s,
                                  "\xff\xfe"
                                  "a\0b\0"s}) {
    CHECK(read(text) ==
          "refused: " + file + " must contain only the password, as one line of UTF-8 text");
  }
}

}  // namespace
}  // namespace eventlog::internal
