#include "cli/small_file.h"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

#include "base/error.h"
#include "fmt/format.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<std::string> ReadSmallFile(const std::string& path) {
  constexpr std::size_t kMaxBytes = 1 << 20;
  std::string contents(kMaxBytes + 1, '\0');
  const auto close = [](std::FILE* file) { static_cast<void>(std::fclose(file)); };
  const std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(path.c_str(), "rb"));
  if (file != nullptr) contents.resize(std::fread(contents.data(), 1, contents.size(), file.get()));
  if (file == nullptr || std::ferror(file.get()) != 0) {
    return absl::NotFoundError(
        fmt::format("cannot read {}: {}", path, std::generic_category().message(errno)));
  }
  if (contents.size() > kMaxBytes) {
    return absl::InvalidArgumentError(path + " exceeds the limit of 1 MiB");
  }
  const absl::Status decoded = text::TextDecoder().Decode(/*all=*/true, 0, &contents);
  if (!decoded.ok()) return internal::Annotate(decoded, path);
  return contents;
}

}  // namespace eventlog::inline v1::cli
