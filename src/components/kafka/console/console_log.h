// What the console asks of a log, which this process has open, perhaps only to read it. All
// functions block, and may be called from any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/engine.h"
#include "eventlog/log.h"
#include "text/record_json.h"

namespace eventlog::inline v1::kafka {

class ConsoleLog {
 public:
  struct Partition {
    int64_t start = 0;  // the first offset that can be read
    int64_t end = 0;    // behind the last one
  };
  struct Topic {
    std::string name = {};
    int32_t id = 0;  // a new topic of the same name has another one
    std::vector<Partition> partitions = {};
  };
  struct Group {
    GroupDescription description = {};
    // Whether it has consumers, though `description` need not know who they are. nullopt: only the
    // process that writes the log knows.
    std::optional<bool> is_active = {};
  };

  explicit ConsoleLog(std::shared_ptr<internal::Engine> engine) : engine_(std::move(engine)) {}

  // The directory. Empty: it is in memory.
  std::string Name() const;
  // No other log has this text, which has no blanks.
  std::string Id() const;
  // Sorted by name, without the log's own.
  absl::StatusOr<std::vector<Topic>> Topics();
  // Whether some offsets of the topic may have no record, because a segment was compacted or the
  // log is used for transactions. Partitions do not track the markers of committed transactions, so
  // one transactional producer makes this true for all topics. Offsets that a repair has skipped
  // are not detected: that would take a scan of all batch headers.
  bool MayHaveGaps(const std::string& topic);
  // Sorted by name.
  absl::StatusOr<std::vector<Group>> Groups();
  // The offset of the first record of this time or later; the end when there is none. NotFound
  // (kUnknownTopic, kUnknownPartition).
  absl::StatusOr<int64_t> FindTime(const TopicPartition& partition, int64_t time_ms);
  // Calls `take` with the committed records of the offsets `begin` to `end` - 1, until it returns
  // false. NotFound as above.
  absl::Status Read(const TopicPartition& partition, int64_t begin, int64_t end,
                    absl::FunctionRef<bool(const text::RecordFields& record)> take);
  // As Log::AlterOffsets. PermissionDenied: the log is only read.
  absl::Status Move(const std::string& group, absl::Span<const TopicPartitionOffset> offsets);

 private:
  const std::shared_ptr<internal::Engine> engine_;
};

}  // namespace eventlog::inline v1::kafka
