// Incrementally converts text input to UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::text {

bool IsUtf8(std::string_view text);

// Decodes one input stream: strips its byte-order mark (BOM), and converts it to UTF-8 if the BOM
// indicates UTF-16. Any other input passes through unchanged.
class TextDecoder {
 public:
  // Converts the newly read bytes of *input, from position `from` to the end, to UTF-8 in place. An
  // incomplete last character is held back for the next call, unless `all` is true, which marks the
  // end of the input. Returns InvalidArgument for invalid UTF-16 and for UTF-32.
  absl::Status Decode(bool all, std::size_t from, std::string* input);

 private:
  enum class Encoding { kUnknown, kPassThrough, kUtf16Le, kUtf16Be, kUtf32 };

  // Returns the length of the BOM at the start of `bytes`, or 0, and sets encoding_. Leaves
  // encoding_ unknown if more input is needed to decide whether there is a BOM.
  std::size_t FindMark(bool all, std::string_view bytes);

  Encoding encoding_ = Encoding::kUnknown;
  std::string kept_;
};

}  // namespace eventlog::inline v1::text
