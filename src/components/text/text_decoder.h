// Turns text as programs save it into UTF-8, while it is being read.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"

namespace eventlog::inline v1::text {

// Removes the byte-order mark of one input, and converts UTF-16, which such a mark announces. Other
// input stays as it is, whatever its bytes mean.
class TextDecoder {
 public:
  // Replaces what was just read, the end of *input from `from` on, by its text. It keeps a last
  // letter that is not whole back, unless this is `all`. InvalidArgument: it is no valid UTF-16, or
  // UTF-32.
  absl::Status Decode(bool all, std::size_t from, std::string* input);
  // The encoding, as iconv calls it, that input without a mark seems to have by its first bytes.
  // Empty: none in which letters have NULs. Tells it once.
  std::string_view TakeGuess() { return std::exchange(guess_, {}); }

 private:
  enum class Encoding { kUnknown, kAsItIs, kUtf16Le, kUtf16Be, kUtf32 };

  // How many of the first bytes are the mark. Sets encoding_, unless the rest of a mark may follow.
  std::size_t FindMark(bool all, std::string_view bytes);
  unsigned UnitAt(std::string_view bytes, std::size_t at) const;

  Encoding encoding_ = Encoding::kUnknown;
  std::string kept_;
  std::string_view guess_;
};

}  // namespace eventlog::inline v1::text
