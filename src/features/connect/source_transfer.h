// Transfers records from a SourceTask to the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/shared_log.h"
#include "connect/transfer.h"
#include "eventlog/connector.h"

namespace eventlog::inline v1::internal {

// Returns the position that the log stores for the named source, or an empty string if it has none.
absl::StatusOr<std::string> StoredPosition(SharedLog* log, std::string_view name);

// The source position is stored in the consumer group with the connector's name, as the offset
// metadata of a pseudo-topic.
class SourceTransfer : public Transfer {
 public:
  SourceTransfer(Log& log, std::unique_ptr<SourceTask> task, ConnectorOptions options);

  absl::Status Open(const Consumer* member) override;
  absl::Status Move(absl::Duration timeout, MoveResult* moved) override;
  void Stop() override;
  void WakeReader() override { task_->Wakeup(); }
  void Wakeup() override { task_->Wakeup(); }

 private:
  void Transform(SourceRecords* read) const;
  // Stores the records, or their dead letters, and the position.
  absl::Status Store(SourceRecords* read, MoveResult* moved);
  // Adds an error to `read` for each record that the log would reject.
  absl::Status FindRejected(SourceRecords* read);
  absl::Status Write(const SourceRecords& read);
  absl::Status Reject(const Record& record, const absl::Status& why);
  absl::Status AddDeadLetter(Record record, const absl::Status& why, WriteBatch* batch);
  absl::StatusOr<const Topic*> FindTopic(const std::string& name);

  SharedLog log_;
  const std::unique_ptr<SourceTask> task_;
  const ConnectorOptions options_;
  const Consumer* member_ = nullptr;
  std::string position_;                   // as stored in the log
  std::optional<FailingRecord> rejected_;  // by the last Write
  std::map<std::string, Topic> topics_;
};

}  // namespace eventlog::inline v1::internal
