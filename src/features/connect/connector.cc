#include "eventlog/connector.h"

#include <algorithm>
#include <utility>

#include "base/no_cancellation.h"
#include "base/own_log.h"
#include "base/validation_errors.h"
#include "connect/runner.h"
#include "connect/sink_transfer.h"
#include "connect/source_transfer.h"

namespace eventlog::inline v1 {
namespace {

using internal::ConnectorRunner;
using internal::ValidationErrors;

void CheckCommon(const ConnectorOptions& options, ValidationErrors* errors) {
  errors->Require(!options.name.empty(), "name must not be empty");
  errors->Require(
      options.retry_backoff >= absl::Milliseconds(1) && options.retry_backoff <= absl::Minutes(1),
      "retry_backoff must be 1 ms to 1 min");
}

absl::Status CheckSource(const ConnectorOptions& options) {
  ValidationErrors errors;
  CheckCommon(options, &errors);
  errors.Require(options.topics.empty(), "the option 'topics' applies only to sinks");
  return errors.Check("ConnectorOptions");
}

absl::Status CheckSink(const ConnectorOptions& options) {
  ValidationErrors errors;
  CheckCommon(options, &errors);
  const auto& topics = options.topics;
  errors.Require(!topics.empty(), "the option 'topics' must not be empty");
  errors.Require(std::find(topics.begin(), topics.end(), options.dead_letter_topic) == topics.end(),
                 "dead_letter_topic must not be listed in the option 'topics'");
  errors.Require(options.max_poll_records >= 1 && options.max_poll_records <= 100'000,
                 "max_poll_records must be 1 to 100000");
  return errors.Check("ConnectorOptions");
}

// Checks that a source can write to the log, now or later. A follower or a poisoned log passes,
// because it may become writable. Sinks skip this check: they need only read access if their target
// system stores the offsets.
absl::Status CheckAcceptsWrites(Log& log) {
  const absl::Status writable = log.CheckWritable();
  const bool follows = ReasonOf(writable) == ErrorReason::kNotLeader;
  return follows || ReasonOf(writable) == ErrorReason::kPoisoned ? absl::OkStatus() : writable;
}

// Validates the topic names. The topics need not exist yet.
absl::Status CheckTopics(const Log& log, const ConnectorOptions& options) {
  for (const std::string& topic : options.topics) {
    if (topic.find('*') != std::string::npos) continue;
    const absl::Status found = log.DescribeTopic(topic).status();
    if (!absl::IsNotFound(found)) EVENTLOG_RETURN_IF_ERROR(found);
  }
  if (options.dead_letter_topic.empty()) return absl::OkStatus();
  const auto dead_letters = log.DescribeTopic(options.dead_letter_topic);
  if (absl::IsNotFound(dead_letters.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(dead_letters.status());
  ValidationErrors errors;
  errors.Require(dead_letters->options.cleanup_policy == CleanupPolicy::kDelete,
                 "dead_letter_topic must not be a compacted topic, because compaction would delete "
                 "dead letters");
  return errors.Check("ConnectorOptions");
}

absl::StatusOr<std::unique_ptr<ConnectorRunner>> StartRunner(
    Log& log, ConnectorTask* task, std::unique_ptr<internal::Transfer> transfer,
    const ConnectorOptions& options) {
  auto runner = std::make_unique<ConnectorRunner>(log, task, std::move(transfer), options);
  EVENTLOG_RETURN_IF_ERROR(runner->Start());
  return runner;
}

}  // namespace

absl::StatusOr<Connector> Connector::Start(Log& log, std::unique_ptr<SourceTask> source,
                                           const ConnectorOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "a Connector"));
  EVENTLOG_RETURN_IF_ERROR(CheckSource(options));
  EVENTLOG_RETURN_IF_ERROR(source->CheckOptions());
  EVENTLOG_RETURN_IF_ERROR(CheckAcceptsWrites(log));
  EVENTLOG_RETURN_IF_ERROR(CheckTopics(log, options));
  ConnectorTask* const task = source.get();
  auto transfer = std::make_unique<internal::SourceTransfer>(log, std::move(source), options);
  Connector connector;
  EVENTLOG_ASSIGN_OR_RETURN(connector.runner_,
                            StartRunner(log, task, std::move(transfer), options));
  return connector;
}

absl::StatusOr<Connector> Connector::Start(Log& log, std::unique_ptr<SinkTask> sink,
                                           const ConnectorOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "a Connector"));
  EVENTLOG_RETURN_IF_ERROR(CheckSink(options));
  EVENTLOG_RETURN_IF_ERROR(sink->CheckOptions());
  EVENTLOG_RETURN_IF_ERROR(CheckTopics(log, options));
  ConnectorTask* const task = sink.get();
  auto transfer = std::make_unique<internal::SinkTransfer>(log, std::move(sink), options);
  const absl::Status readable = transfer->NewReader().status();
  if (!absl::IsNotFound(readable)) EVENTLOG_RETURN_IF_ERROR(readable);
  Connector connector;
  EVENTLOG_ASSIGN_OR_RETURN(connector.runner_,
                            StartRunner(log, task, std::move(transfer), options));
  return connector;
}

Connector::Connector() = default;

Connector::~Connector() {
  if (runner_ == nullptr) return;
  if (runner_->supervisor()->MustLeak()) {
    static_cast<void>(runner_.release());
    return;
  }
  const internal::NoCancellation no_cancellation;
  static_cast<void>(runner_->supervisor()->Close());
  runner_.reset();
}

Connector::Connector(Connector&&) noexcept = default;

Connector& Connector::operator=(Connector&& other) noexcept {
  Connector old(std::move(*this));
  runner_ = std::move(other.runner_);
  return *this;
}

ConnectorDescription Connector::Describe() const {
  return runner_ == nullptr ? ConnectorDescription() : runner_->Describe();
}

absl::Status Connector::CatchUp(absl::Duration timeout) {
  if (runner_ != nullptr) return runner_->supervisor()->CatchUp(timeout);
  return internal::MakeError(ErrorReason::kClosed, "the connector is closed");
}

absl::Status Connector::Close() {
  return runner_ == nullptr ? absl::OkStatus() : runner_->supervisor()->Close();
}

}  // namespace eventlog::inline v1
