// Buffered output to a file descriptor, and diagnostics on standard error.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::cli {

// The size of a terminal, in characters.
struct Window {
  int rows = 24;
  int columns = 80;
};

// A buffered writer for `fd`, which it does not own. Writes block until `fd` is writable. The
// process must ignore SIGPIPE. The destructor does not flush.
//
// All methods can return Cancelled (EPIPE: the reader has closed the pipe, so the command should
// stop without failing) or Internal. After an error, nothing more is written.
class Output {
 public:
  static constexpr std::size_t kBufferBytes = 64 << 10;

  explicit Output(int fd);

  bool is_terminal() const { return is_terminal_; }
  // Returns the current terminal size, or nullopt if the output is not a terminal.
  std::optional<Window> window() const;
  // Buffers `text`, and flushes once the buffer reaches kBufferBytes. For a terminal, escapes
  // control characters with ShowControls, because names, keys and messages are untrusted.
  absl::Status Append(std::string_view text);
  // Like Append, but never escapes `text`.
  absl::Status AppendRaw(std::string_view text);
  // Writes the buffered text. Even if the buffer is empty, returns Cancelled if the reader has
  // closed the pipe.
  absl::Status Flush();

 private:
  const int fd_;
  const bool is_terminal_;
  std::string buffer_;
  absl::Status error_;
};

// Prints "eventlog: text" on standard error, as one line (see text::OnOneLine).
void Note(const std::string& text);

}  // namespace eventlog::inline v1::cli
