// The output format of `consume`, which uses kcat-style format strings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "text/record_json.h"

namespace eventlog::inline v1::cli {

// Returns the character that a backslash followed by `letter` stands for, such as a newline for
// 'n'. Returns '\0' if that is not a valid escape sequence.
char Unescaped(char letter);

// A parsed format string. Fields: %t topic, %p partition, %o offset, %k key, %s value, %T timestamp
// in milliseconds since 1970, %R timestamp in RFC 3339, %h headers ("name=value,name=value"; a null
// value prints as NULL), %K key size and %S value size in bytes (-1: null), %J the whole record as
// JSON, %% a percent sign. Escapes: \n, \t and \\. A null key or value prints nothing. The format
// "json" is short for %J\n. Immutable and thread-safe.
class RecordFormat {
 public:
  // Returns InvalidArgument for an unknown field or escape, and names it in the message.
  static absl::StatusOr<RecordFormat> Parse(std::string_view text);

  // Appends the formatted record to *to. For a terminal, the fields are escaped with ShowControls,
  // but the literal text of the format is not.
  void Append(const text::RecordFields& record, bool for_terminal, std::string* to) const;

 private:
  struct Piece {
    // The format letter that follows %, or '\0' if this piece is the literal string `text`.
    char field = '\0';
    std::string text = {};
  };
  std::vector<Piece> pieces_;
};

}  // namespace eventlog::inline v1::cli
