#include "eventlog/streams.h"

#include <string>
#include <vector>

#include "base/error.h"
#include "base/own_log.h"
#include "streams/plan.h"
#include "streams/runner.h"

namespace eventlog::inline v1 {

using streams_internal::Runner;

StreamsBuilder::StreamsBuilder() : topology_(std::make_shared<streams_internal::Topology>()) {}

absl::StatusOr<Streams> Streams::Start(Log& log, const StreamsBuilder& program,
                                       const StreamsOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "Streams"));
  auto runner = std::make_unique<Runner>(log, program.topology_, options);
  absl::Status started = runner->Start();
  if (!started.ok()) {
    static_cast<void>(runner->Close());
    return started;
  }
  Streams streams;
  streams.runner_ = std::move(runner);
  return streams;
}

Streams::Streams() = default;

Streams::~Streams() {
  if (runner_ == nullptr) return;
  if (runner_->supervisor()->MustLeak()) {
    static_cast<void>(runner_.release());
    return;
  }
  static_cast<void>(runner_->Close());
}

Streams::Streams(Streams&&) noexcept = default;

Streams& Streams::operator=(Streams&& other) noexcept {
  Streams old(std::move(*this));
  runner_ = std::move(other.runner_);
  return *this;
}

absl::Status Streams::CatchUp(absl::Duration timeout) {
  if (runner_ != nullptr) return runner_->supervisor()->CatchUp(timeout);
  return internal::MakeError(ErrorReason::kClosed, "the streams application is closed");
}

absl::StatusOr<std::shared_ptr<const streams_internal::StoreView>> Streams::View(
    const streams_internal::Topology* topology, int store) const {
  if (runner_ != nullptr) return runner_->View(topology, store);
  return internal::MakeError(ErrorReason::kClosed, "the streams application is closed");
}

StreamsDescription Streams::Describe() const {
  return runner_ == nullptr ? StreamsDescription() : runner_->Describe();
}

absl::Status Streams::Close() { return runner_ == nullptr ? absl::OkStatus() : runner_->Close(); }

absl::Status Streams::Reset(Log& log, const StreamsBuilder& program,
                            std::string_view application_id) {
  const std::string id(application_id);
  // This consumer holds the application's consumer group exclusively, so the application cannot
  // start during the reset.
  EVENTLOG_ASSIGN_OR_RETURN(Consumer guard, log.NewConsumer({.group = id}));
  // List the internal topics by exact name instead of matching the application ID as a prefix.
  // Resetting the application "shop" must not delete the topics of "shop-eu".
  std::vector<std::string> own;
  const std::string staging = streams_internal::StagingTopicOf(id);
  if (log.DescribeTopic(staging).ok()) own.push_back(staging);
  for (const auto& store : program.topology_->stores) {
    if (store.global_topic < 0) own.push_back(streams_internal::ChangelogOf(store, id));
  }
  for (const auto& topic : program.topology_->topics) {
    if (topic.is_repartition) own.push_back(streams_internal::NameOf(topic, id));
  }
  bool has_run = false;
  for (const std::string& name : own) {
    const absl::Status deleted = log.DeleteTopic(name);
    if (ReasonOf(deleted) == ErrorReason::kUnknownTopic) continue;
    EVENTLOG_RETURN_IF_ERROR(deleted);
    has_run = true;
  }
  EVENTLOG_RETURN_IF_ERROR(guard.Close());
  const absl::Status deleted = log.DeleteGroup(id);
  // A missing consumer group is not an error if internal topics were found: the application has
  // run, but never committed an offset.
  return has_run && ReasonOf(deleted) == ErrorReason::kUnknownGroup ? absl::OkStatus() : deleted;
}

}  // namespace eventlog::inline v1
