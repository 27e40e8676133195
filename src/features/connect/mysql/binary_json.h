// Decodes the value of a MySQL JSON column in the binlog.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::mysql {

// Returns the same text as a query does. DataLoss: `bytes` are malformed.
absl::StatusOr<std::string> BinaryJsonToText(std::string_view bytes);

}  // namespace eventlog::inline v1::mysql
