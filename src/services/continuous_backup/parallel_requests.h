// Overlaps requests to a store, most of whose time would otherwise be latency.
#pragma once

#include <cstddef>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

inline constexpr std::size_t kMaxRequests = 10;

// What remains to be done with a response.
using UseResponse = absl::AnyInvocable<absl::Status()>;

// Calls `request` for each index below `count`, at most `parallelism` at a time. Calls the results
// on this thread, in order, until one fails. Only a few results wait at a time. With a parallelism
// of 1, it starts no thread.
absl::Status RequestInOrder(std::size_t count, std::size_t parallelism,
                            absl::FunctionRef<UseResponse(std::size_t)> request);
// Like RequestInOrder, for requests whose result is only a status.
absl::Status RequestAll(std::size_t count, std::size_t parallelism,
                        absl::FunctionRef<absl::Status(std::size_t)> request);

}  // namespace eventlog::inline v1::internal
