// Checks the arguments of the public methods. Errors are InvalidArgument (kInvalidOption).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "eventlog/event_store/event.h"

namespace eventlog::inline v1::event_store_internal {

// Returns a name in quotes, with control characters escaped, for a message.
std::string Quoted(std::string_view name);
absl::Status Invalid(std::string_view message);

// `what` names the argument in the message.
absl::Status CheckName(std::string_view what, std::string_view name);
absl::Status CheckOptionalName(std::string_view what, std::string_view name);
absl::Status CheckAtLeast(std::string_view what, int64_t value, int64_t minimum);
absl::Status CheckEvent(const NewEvent& event);
absl::Status CheckQuery(const EventQuery& query);

}  // namespace eventlog::inline v1::event_store_internal
