#include "text/small_file.h"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

#include "base/error.h"
#include "fmt/format.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::text {

absl::StatusOr<std::string> ReadSmallFile(const std::string& path) {
  constexpr std::size_t kMaxBytes = 1 << 20;
  std::string text(kMaxBytes + 1, '\0');
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "rbe"), std::fclose);
  if (file != nullptr) text.resize(std::fread(text.data(), 1, text.size(), file.get()));
  if (file == nullptr || std::ferror(file.get()) != 0) {
    return absl::NotFoundError(
        fmt::format("cannot read {}: {}", path, std::generic_category().message(errno)));
  }
  if (text.size() > kMaxBytes) {
    return absl::InvalidArgumentError(path + " exceeds the limit of 1 MiB");
  }
  const absl::Status decoded = TextDecoder().Decode(/*all=*/true, 0, &text);
  if (!decoded.ok()) return internal::Annotate(decoded, path);
  return text;
}

}  // namespace eventlog::inline v1::text
