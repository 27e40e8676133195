// The console's view of a log that this process has open, possibly read-only. All functions block
// and are thread-safe.
#pragma once

#include <cstdint>
#include <map>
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
#include "eventlog/job_queue.h"
#include "eventlog/log.h"
#include "text/record_json.h"

namespace eventlog::inline v1::kafka {

class ConsoleLog {
 public:
  struct Partition {
    int64_t start = 0;  // first readable offset
    int64_t end = 0;    // offset after the last readable record
  };
  struct Topic {
    std::string name = {};
    int32_t id = 0;  // changes if the topic is deleted and recreated
    std::vector<Partition> partitions = {};
    bool is_event_store = false;
  };
  struct Group {
    GroupDescription description = {};
    // Whether the group has consumers, even if `description` does not list them. It is nullopt in a
    // read-only log, because only the process that writes the log tracks consumers.
    std::optional<bool> is_active = {};
    bool is_queue = false;  // whether it is a share group
    // The offsets that were deleted before the group read them. Its lag does not include them.
    std::map<TopicPartition, int64_t> lost = {};
  };

  explicit ConsoleLog(std::shared_ptr<internal::Engine> engine) : engine_(std::move(engine)) {}

  // Returns the directory, or an empty string for a memory log.
  std::string Name() const;
  // Returns the log's unique id. It contains no spaces.
  std::string Id() const;
  // Returns the topics sorted by name, without internal topics.
  absl::StatusOr<std::vector<Topic>> Topics();
  // Returns whether some offsets of the topic may have no record, because of compaction or
  // transaction markers. Partitions do not track the markers of committed transactions, so this is
  // true for all topics once any producer uses transactions. Offsets that a repair has skipped are
  // not detected, because that would require a scan of all batch headers.
  bool MayHaveGaps(const std::string& topic);
  // Returns the groups sorted by name.
  absl::StatusOr<std::vector<Group>> Groups();
  // Returns the offset of the first record with a timestamp of at least `time_ms`, or the end
  // offset if there is none. Fails with NotFound (kUnknownTopic, kUnknownPartition).
  absl::StatusOr<int64_t> FindTime(const TopicPartition& partition, int64_t time_ms);
  // Calls `take` for each committed record with an offset in [begin, end), until `take` returns
  // false. Fails with NotFound (kUnknownTopic, kUnknownPartition).
  absl::Status Read(const TopicPartition& partition, int64_t begin, int64_t end,
                    absl::FunctionRef<bool(const text::RecordFields& record)> take);
  // Sets the group's committed offsets, like Log::AlterOffsets. Fails with PermissionDenied if the
  // log is read-only.
  absl::Status Move(const std::string& group, absl::Span<const TopicPartitionOffset> offsets);
  // Opens the jobs of a share group in a topic. Fails like JobQueue::Open, or with NotFound
  // (kUnknownTopic).
  absl::StatusOr<JobQueue> Jobs(const std::string& group, const std::string& topic);
  // Returns a handle whose destructor does not close the log.
  Log Handle() const;
  // Returns false for a read-only log and for a follower.
  bool IsWritable() const;

 private:
  const std::shared_ptr<internal::Engine> engine_;
};

}  // namespace eventlog::inline v1::kafka
