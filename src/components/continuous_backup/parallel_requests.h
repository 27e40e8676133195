// Overlaps the downloads of a restore, most of whose time would be the latency of small requests.
#pragma once

#include <cstddef>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

// What remains to be done with a downloaded object.
using UseFetched = absl::AnyInvocable<absl::Status()>;

// Calls `fetch` for each index below `count`, on several threads. Calls the results on this thread,
// in order, until one fails. Only a few results wait at a time.
absl::Status FetchInOrder(std::size_t count, absl::FunctionRef<UseFetched(std::size_t)> fetch);

}  // namespace eventlog::inline v1::internal
