// Finds foreign key actions, such as ON DELETE CASCADE, whose changes a server does not log.
#pragma once

#include <mysql.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "group/subscription.h"

namespace eventlog::inline v1::mysql {

// Whether the server writes these changes to its binlog, as MySQL does since 9.6.
absl::StatusOr<bool> LogsCascades(MYSQL* session);
// Returns the captured tables whose rows such an action can change.
absl::StatusOr<std::vector<std::string>> FindCascades(MYSQL* session,
                                                      const internal::Subscription& tables);
std::string CascadeMessage(const std::vector<std::string>& tables);

}  // namespace eventlog::inline v1::mysql
