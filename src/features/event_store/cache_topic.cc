#include "event_store/cache_topic.h"

#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::event_store_internal {

absl::StatusOr<CacheTopic::Current> CacheTopic::Get() {
  absl::StatusOr<Topic> topic;
  {
    const internal::MutexLock lock(&mutex_);
    topic = topic_;
  }
  if (const auto watermarks = topic->GetWatermarks(0); watermarks.ok()) {
    return Current{*std::move(topic), *watermarks};
  }
  // The config prevents an application's own topic with this name from being adopted and cleared.
  topic = log_->OpenTopic(name_, {.partitions = 1,
                                  .configs = {{"kafka.eventlog.cache", "true"}},
                                  .cleanup_policy = CleanupPolicy::kCompact});
  if (!topic.ok()) return internal::Annotate(topic.status(), "cannot use topic " + name_);
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks watermarks, topic->GetWatermarks(0));
  const internal::MutexLock lock(&mutex_);
  topic_ = *std::move(topic);
  return Current{topic_, watermarks};
}

absl::Status CacheTopic::Clear() {
  const absl::Status deleted = log_->DeleteTopic(name_);
  return deleted.ok() || absl::IsNotFound(deleted) ? Get().status() : deleted;
}

}  // namespace eventlog::inline v1::event_store_internal
