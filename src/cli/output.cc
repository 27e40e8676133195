#include "cli/output.h"

#include <errno.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <system_error>

#include "cli/ready.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

absl::Status NoReader() { return absl::CancelledError("the reader closed the output pipe"); }

}  // namespace

Output::Output(int fd) : fd_(fd), is_terminal_(isatty(fd) != 0) {}

std::optional<Window> Output::window() const {
  if (!is_terminal_) return std::nullopt;
  winsize size = {};
  const bool is_known = ioctl(fd_, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0;
  return is_known ? Window{size.ws_row, size.ws_col} : Window();
}

absl::Status Output::Append(std::string_view text) {
  if (!is_terminal_) return AppendRaw(text);
  std::string shown(text);
  text::ShowControls(0, &shown);
  return AppendRaw(shown);
}

absl::Status Output::AppendRaw(std::string_view text) {
  if (!error_.ok()) return error_;
  buffer_.append(text);
  return buffer_.size() < kBufferBytes ? absl::OkStatus() : Flush();
}

absl::Status Output::Flush() {
  std::string_view left = buffer_;
  if (error_.ok() && left.empty() && IsReaderGone(fd_)) error_ = NoReader();
  while (error_.ok() && !left.empty()) {
    const ssize_t written_bytes = write(fd_, left.data(), left.size());
    if (written_bytes >= 0) {
      left.remove_prefix(static_cast<std::size_t>(written_bytes));
    } else if (errno == EPIPE) {
      error_ = NoReader();
    } else if (errno == EAGAIN) {
      WaitUntilReady(fd_, POLLOUT);
    } else if (errno != EINTR) {
      error_ = absl::InternalError(std::string("cannot write the output: ") +
                                   std::generic_category().message(errno));
    }
  }
  buffer_.clear();
  return error_;
}

void Note(const std::string& text) {
  Output output(STDERR_FILENO);
  // Ignore write errors, because there is nowhere else to report them.
  if (output.Append("eventlog: " + text::OnOneLine(text) + "\n").ok()) output.Flush().IgnoreError();
}

}  // namespace eventlog::inline v1::cli
