// A connector's own handle to the log, which may outlive the application's handle.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "engine/connector_list.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/observer.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// A log handle with additional operations that are not in the public API. Despite its name, it is
// unrelated to logs that several processes share.
class SharedLog {
 public:
  // `log` must have been opened.
  explicit SharedLog(const Log& log) : log_(log.NewHandle()) {}

  Log& operator*() { return log_; }
  Log* operator->() { return &log_; }
  // Checks that connectors can use the log. Like Log::CheckWritable, but OK for a read-only log.
  absl::Status CheckUsable() {
    const absl::Status status = log_.CheckWritable();
    return ReasonOf(status) == ErrorReason::kReadOnly ? absl::OkStatus() : status;
  }
  // Whether the log is read-only, in which case it cannot store the connector's committed offsets.
  bool is_read_only() const { return log_.options().open_mode == OpenMode::kReadOnly; }
  bool is_replicated() const;
  // See TaskContext::leader_epoch.
  int32_t LeaderEpoch();
  // Returns the log's list of running connectors, which is used for metrics.
  ConnectorList* connectors();
  // Like Log::ListGroups, but without work queues.
  std::vector<std::string> ConsumerGroups();
  // Returns the unfinished records of each group that has a hold (see Log::HoldRecords).
  std::map<std::string, int64_t> CountUnfinishedOfHolders();
  // Checks whether an append would accept this record. Fails with InvalidArgument
  // (kInvalidTopicName, kRecordTooLarge, kInvalidOption).
  absl::Status Check(std::string_view topic, const ProducerRecord& record);
  // Sends an event to the observer. The caller must not hold a lock that the observer could need.
  void Report(LogEvent::Kind kind, std::string message);

 private:
  Log log_;
};

}  // namespace eventlog::inline v1::internal
