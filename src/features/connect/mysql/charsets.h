// Converts binlog text from the character set of its column to UTF-8. The server performs the
// conversion, so the result matches that of a query.
#pragma once

#include <mysql.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::mysql {

inline constexpr uint32_t kBinaryCollation = 63;

class Charsets {
 public:
  // `session` must outlive this object.
  explicit Charsets(MYSQL* session) : session_(session) {}

  absl::StatusOr<std::string> ToUtf8(uint32_t collation, std::string_view text);

 private:
  struct Charset {
    std::string name;
    bool is_utf8 = false;
    std::vector<std::string> letters = {};  // UTF-8 for each byte; empty for multi-byte charsets
  };

  absl::StatusOr<const Charset*> Find(uint32_t collation);

  MYSQL* const session_;
  std::map<uint32_t, Charset> charsets_;  // by collation ID
};

}  // namespace eventlog::inline v1::mysql
