#include "text/small_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/error.h"
#include "fmt/format.h"
#include "io/owned_descriptor.h"
#include "os/posix/descriptor.h"
#include "os/posix/retry_on_eintr.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::text {

absl::StatusOr<std::string> ReadSmallFile(const std::string& path) {
  constexpr std::size_t kMaxBytes = 1 << 20;
  std::string text(kMaxBytes + 1, '\0');
  const auto unreadable = [&path] {
    return absl::NotFoundError(
        fmt::format("cannot read {}: {}", path, std::generic_category().message(errno)));
  };
  const int fd = internal::OpenDescriptor(AT_FDCWD, path, O_RDONLY);
  if (fd < 0) return unreadable();
  const internal::OwnedDescriptor file(fd);
  std::size_t size = 0;
  while (size < text.size()) {
    const ssize_t got =
        internal::RetryOnEintr([&] { return read(fd, text.data() + size, text.size() - size); });
    if (got < 0) return unreadable();
    if (got == 0) break;
    size += static_cast<std::size_t>(got);
  }
  text.resize(size);
  if (text.size() > kMaxBytes) {
    return absl::InvalidArgumentError(path + " exceeds the limit of 1 MiB");
  }
  const absl::Status decoded = TextDecoder().Decode(/*all=*/true, 0, &text);
  if (!decoded.ok()) return internal::Annotate(decoded, path);
  return text;
}

}  // namespace eventlog::inline v1::text
