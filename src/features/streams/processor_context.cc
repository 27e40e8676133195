#include "eventlog/streams/processor_context.h"

#include "base/error.h"

namespace eventlog::inline v1 {

absl::Status ProcessingContext::Tell(const void* key, const void* value,
                                     const ForwardOptions& options) const {
  streams_internal::Item item = {.key = key, .value = value, .timestamp = timestamp_};
  if (options.timestamp.has_value()) {
    item.timestamp = absl::ToUnixMillis(*options.timestamp);
    EVENTLOG_RETURN_IF_ERROR(task_->CheckTime(item.timestamp));
  }
  if (!options.headers.has_value()) return next_(item);
  return task_->WithHeaders(*options.headers, [&] { return next_(item); });
}

}  // namespace eventlog::inline v1
