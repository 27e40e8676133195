// Reads text files that contain secrets.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "base/error.h"
#include "eventlog/status_macros.h"
#include "io/secret_file.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::internal {

// Returns the file as UTF-8, without a byte-order mark. DataLoss: it cannot be decoded.
inline absl::StatusOr<std::string> ReadSecretText(const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(std::string text, ReadSecretFile(path));
  const absl::Status decoded = text::TextDecoder().Decode(/*all=*/true, 0, &text);
  if (!decoded.ok()) return absl::DataLossError(Annotate(decoded, path).message());
  if (text.find('\0') != std::string::npos) {
    return absl::DataLossError(path + " contains NUL bytes; save it as UTF-8");
  }
  return text;
}

}  // namespace eventlog::inline v1::internal
