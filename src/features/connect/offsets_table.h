// The rows of one inbox in the table `eventlog_offsets`, in SQLite or PostgreSQL. The Python
// package uses the same table. The metadata of an offset is the ID of its topic.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "connect/claim.h"
#include "connect/sql_connection.h"
#include "eventlog/connector.h"

namespace eventlog::inline v1::internal {

class OffsetsTable {
 public:
  enum class Dialect { kSqlite, kPostgres };

  OffsetsTable(Dialect dialect, std::string name) : dialect_(dialect), name_(std::move(name)) {
    Initialize({});  // a check of the connection opens the task without a log
  }

  void Initialize(const TaskContext& context);
  const Claim& claim() const { return claim_; }

  // Claims the rows and returns them. Creates a missing table. Call it in a write transaction.
  absl::StatusOr<std::vector<TopicPartitionOffset>> Open(SqlConnection& database);
  // Stores offsets in the open transaction. An inbox that was suspended and replaced may still
  // finish its batch, so this fails with Aborted unless they have the values that it last saw.
  absl::Status Move(SqlConnection& database, absl::Span<const TopicPartitionOffset> next) const;
  // Call it when the transaction of Move has committed.
  void NoteStored(absl::Span<const TopicPartitionOffset> next);

 private:
  absl::StatusOr<std::vector<TopicPartitionOffset>> Read(SqlConnection& database) const;
  bool IsOurs(const TopicPartitionOffset& stored) const;

  const Dialect dialect_;
  const std::string name_;
  TaskContext context_;
  Claim claim_;
  std::map<TopicPartition, int64_t> expected_;
};

}  // namespace eventlog::inline v1::internal
