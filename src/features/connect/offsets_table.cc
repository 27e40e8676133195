#include "connect/offsets_table.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr char kOffsetsTable[] = "eventlog_offsets";

constexpr char kCreateOffsets[] = R"(CREATE TABLE {} (
  connector text, topic text, partition int, next_offset bigint NOT NULL,
  leader_epoch int NOT NULL, metadata text NOT NULL, PRIMARY KEY (connector, topic, partition)
))";

constexpr char kReadOffsets[] = R"(
SELECT topic, CAST(partition AS text), CAST(next_offset AS text), CAST(leader_epoch AS text),
       metadata
FROM {} WHERE connector = $1 {})";

// `previous` is the expected offset, or -1. SQLite needs a WHERE clause to parse ON CONFLICT.
constexpr char kMoveOffsets[] = R"(
WITH next(topic, partition, next_offset, leader_epoch, metadata, previous) AS (VALUES {1})
INSERT INTO {0} AS stored
SELECT $1, topic, partition, next_offset, leader_epoch, metadata FROM next WHERE true
ON CONFLICT (connector, topic, partition) DO UPDATE
SET next_offset = excluded.next_offset, leader_epoch = excluded.leader_epoch,
    metadata = excluded.metadata
WHERE (stored.topic, stored.partition, stored.next_offset)
   IN (SELECT topic, partition, previous FROM next) {2})";

}  // namespace

void OffsetsTable::Initialize(const TaskContext& context) {
  context_ = context;
  claim_.Request(RequestOf(context, "inbox", name_, kOffsetsTable));
}

absl::StatusOr<std::vector<TopicPartitionOffset>> OffsetsTable::Open(SqlConnection& database) {
  using Action = ClaimDecision::Action;
  const std::string table = database.FullName(kOffsetsTable);
  EVENTLOG_RETURN_IF_ERROR(database.LockClaims());
  EVENTLOG_ASSIGN_OR_RETURN(const bool exists, database.HasTable(kOffsetsTable));
  std::vector<TopicPartitionOffset> offsets;
  if (exists) {
    EVENTLOG_ASSIGN_OR_RETURN(offsets, Read(database));
  }
  const bool has_ours = std::any_of(offsets.begin(), offsets.end(),
                                    [this](const auto& stored) { return IsOurs(stored); });
  const TableState state = {exists, !offsets.empty(), !offsets.empty() && !has_ours};
  EVENTLOG_ASSIGN_OR_RETURN(const ClaimDecision decision, claim_.Take(database, state));
  if (!exists) {
    EVENTLOG_RETURN_IF_ERROR(database.Run(fmt::format(kCreateOffsets, table), {}));
  }
  expected_.clear();
  if (decision.action == Action::kDiscard || decision.action == Action::kAdopt) {
    EVENTLOG_RETURN_IF_ERROR(
        database.Run(fmt::format("DELETE FROM {} WHERE connector = $1", table), {name_}));
    offsets.clear();
    for (TopicPartitionOffset offset : context_.offsets) {
      offset.metadata = context_.topic_id(offset.topic);
      if (!offset.metadata.empty()) offsets.push_back(std::move(offset));
    }
    EVENTLOG_RETURN_IF_ERROR(Move(database, offsets));
  }
  NoteStored(offsets);
  return offsets;
}

absl::Status OffsetsTable::Move(SqlConnection& database,
                                absl::Span<const TopicPartitionOffset> next) const {
  EVENTLOG_RETURN_IF_ERROR(claim_.Fence(database));
  if (next.empty()) return absl::OkStatus();
  std::vector<std::string> parameters = {name_};
  std::string rows;
  for (const TopicPartitionOffset& to : next) {
    if (parameters.size() == 1 || parameters[parameters.size() - 2] != to.topic) {
      parameters.insert(parameters.end(), {to.topic, to.metadata});
    }
    const auto from = expected_.find({to.topic, to.partition});
    rows += fmt::format("{}(${}, {}, {}, {}, ${}, {})", rows.empty() ? "" : ", ",
                        parameters.size() - 1, to.partition, to.offset, to.leader_epoch,
                        parameters.size(), from == expected_.end() ? -1 : from->second);
  }
  const bool returns = dialect_ == Dialect::kPostgres;  // SQLite has RETURNING only since 3.35
  const std::string move = fmt::format(kMoveOffsets, database.FullName(kOffsetsTable), rows,
                                       returns ? "RETURNING topic" : "");
  EVENTLOG_ASSIGN_OR_RETURN(SqlConnection::Rows moved, database.Run(move, parameters));
  if (!returns) {
    EVENTLOG_ASSIGN_OR_RETURN(moved, database.Run("SELECT changes()", {}));
  }
  if (returns ? moved.size() == next.size() : moved[0][0] == std::to_string(next.size())) {
    return absl::OkStatus();
  }
  return absl::AbortedError("another client has changed the stored offsets of " + name_);
}

void OffsetsTable::NoteStored(absl::Span<const TopicPartitionOffset> next) {
  for (const TopicPartitionOffset& to : next) expected_[{to.topic, to.partition}] = to.offset;
}

absl::StatusOr<std::vector<TopicPartitionOffset>> OffsetsTable::Read(
    SqlConnection& database) const {
  // PostgreSQL may still be completing the COMMIT of a killed predecessor, which the lock awaits.
  const std::string select =
      fmt::format(kReadOffsets, database.FullName(kOffsetsTable), database.ShareLockClause());
  EVENTLOG_ASSIGN_OR_RETURN(const SqlConnection::Rows rows, database.Run(select, {name_}));
  std::vector<TopicPartitionOffset> offsets;
  for (const std::vector<std::string>& row : rows) {
    TopicPartitionOffset offset = {.topic = row[0], .metadata = row[4]};
    if (!absl::SimpleAtoi(row[1], &offset.partition) || !absl::SimpleAtoi(row[2], &offset.offset) ||
        !absl::SimpleAtoi(row[3], &offset.leader_epoch)) {
      return absl::DataLossError(
          fmt::format("a stored offset of {} in topic {} is not an integer", name_, row[0]));
    }
    offsets.push_back(std::move(offset));
  }
  return offsets;
}

bool OffsetsTable::IsOurs(const TopicPartitionOffset& stored) const {
  return stored.metadata.empty() || context_.topic_id == nullptr ||
         stored.metadata == context_.topic_id(stored.topic);
}

}  // namespace eventlog::inline v1::internal
