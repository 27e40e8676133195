// A test oracle for the stress tests. Each value encodes where it was written. The oracle tracks
// the record at each offset and what a reader may receive next. Each creation of a topic with the
// same name is a new incarnation.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/eventlog.h"

namespace eventlog::test {

// A value's writer and sequence number. A writer's numbers increase within each partition.
struct Origin {
  int32_t writer = 0;
  int64_t number = 0;
  bool operator==(const Origin&) const = default;
};

// The observed origin of each offset of one partition. Thread-safe.
class Ledger {
 public:
  // Records the offset's origin. Returns false if a different origin was observed before.
  bool Agrees(int64_t offset, const Origin& origin);
  // Returns the offset after the last observed one.
  int64_t end() const;

 private:
  mutable std::mutex mutex_;
  std::deque<std::optional<Origin>> origins_;
};

struct Incarnation {
  static constexpr std::size_t kMostPartitions = 6;

  // Returns the value that this writer writes to the partition, at least `bytes` long.
  std::string ValueOf(int32_t partition, const Origin& origin, std::size_t bytes) const;
  Ledger* ledger(int32_t partition) { return &ledgers[static_cast<std::size_t>(partition)]; }

  Topic handle;
  std::string topic;
  int number = 0;
  std::array<Ledger, kMostPartitions> ledgers;
};

// Thread-safe.
class Witness {
 public:
  void Add(std::shared_ptr<Incarnation> incarnation);
  // Returns null for an unknown incarnation.
  std::shared_ptr<Incarnation> Find(std::string_view topic, int number) const;

  void Report(const std::string& problem);
  // Reports `status` as a problem if it is an error that is not in `allowed`.
  void Expect(const char* call, const absl::Status& status,
              std::initializer_list<ErrorReason> allowed);
  // Records an acknowledged append and checks it against earlier observations.
  void Acknowledged(Incarnation* incarnation, int32_t partition, int64_t offset,
                    const Origin& origin);
  // Returns the first reported problems.
  std::vector<std::string> problems() const;

 private:
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<Incarnation>> incarnations_;
  std::vector<std::string> problems_;
};

// Verifies the records that one consumer receives. Not thread-safe.
class ReadCheck {
 public:
  explicit ReadCheck(Witness* witness) : witness_(witness) {}

  // Expects the partition's next record at `offset`, or at the log start if that is later.
  void MoveTo(const TopicPartition& place, int64_t offset);
  // Allows any next record in every partition.
  void Forget() { partitions_.clear(); }
  // Verifies the records that a poll returned.
  void Check(const ConsumerRecords& records);
  // Verifies that previously returned records are still intact.
  void CheckAgain(const ConsumerRecords& records);
  int64_t records_checked() const { return records_checked_; }

 private:
  struct Partition {
    std::optional<int64_t> next;
    std::shared_ptr<Incarnation> incarnation;  // null: nothing was read yet
    std::map<int32_t, int64_t> last_numbers;   // by writer
  };
  // Verifies the value and sets `*origin`. Returns its incarnation, or null if the value is wrong.
  std::shared_ptr<Incarnation> CheckValue(const RecordView& record, Origin* origin);
  void CheckOffset(const RecordView& record, const Partition& partition);
  void Report(const RecordView& record, const std::string& problem);

  Witness* const witness_;
  std::map<TopicPartition, Partition> partitions_;
  int64_t records_checked_ = 0;
};

}  // namespace eventlog::test
