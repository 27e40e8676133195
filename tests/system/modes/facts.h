// What the processes of one run record outside the log, in shared memory. It needs no locks,
// because a process can be killed or suspended at any instruction.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "system/modes/table.h"

namespace eventlog::test::modes {

inline constexpr std::size_t kMaxMembers = 4;

inline void RaiseTo(std::atomic<int64_t>* value, int64_t least) {
  for (int64_t seen = *value; seen < least && !value->compare_exchange_weak(seen, least);) {
  }
}

// A message for humans. A read during a write may mix two messages.
class SharedText {
 public:
  void Set(std::string_view text) {
    for (std::size_t i = 0; i < bytes_.size() && i <= text.size(); ++i) {
      bytes_[i] = i < text.size() ? text[i] : '\0';
    }
  }
  std::string Get() const {
    std::string text;
    while (text.size() < bytes_.size() && bytes_[text.size()] != '\0') text += bytes_[text.size()];
    return text;
  }

 private:
  std::array<std::atomic<char>, 1024> bytes_;
};

// A series consists of lanes. Each lane has one writer, which numbers its items from 0.
struct SeriesFacts {
  std::atomic<int64_t> lanes;
  std::atomic<int64_t> lanes_before_restore;
  std::array<std::atomic<int64_t>, 8192> acknowledged;  // the number of items, for each lane
};

// The facts of one workload. A restore resets them to their state before the backup.
struct WorkloadFacts {
  std::array<SeriesFacts, 2> series;
};

// The state of one workload in one process.
struct WorkloadReport {
  // The last round in which a change has had the result that the table requires.
  std::atomic<int64_t> round;
  std::atomic<Mode> mode;        // during that change
  std::atomic<bool> is_standby;  // another process had the workload's name then
  std::atomic<int64_t> checked;  // the last result of Workload::Check
  SharedText last_error;
};

struct MemberFacts {
  std::atomic<bool> is_writer;    // it has the log open, and is neither a guest nor a follower
  std::atomic<bool> must_close;   // asks it to close the log and exit
  std::atomic<bool> must_serve;   // asks it to start and close a Kafka server; cleared when done
  std::atomic<bool> holds_fsync;  // blocks its calls of fdatasync
  std::atomic<bool> is_in_fsync;  // a call is blocked
  std::atomic<int> kafka_port;    // of a replica's last server, or 0
  std::array<WorkloadReport, kMaxFeatures> reports;
};

// The values that a Coordinator has stored. Each is immutable once it is current.
struct CoordinatorFacts {
  struct Value {
    std::atomic<int64_t> version;
    std::size_t size;
    std::array<char, 1024> bytes;
  };
  std::atomic<std::size_t> current;
  std::atomic<std::size_t> last_used;
  std::array<Value, 1 << 16> values;
};

// The external system of a sink.
struct TargetFacts {
  std::atomic<int64_t> next_offset;
  std::atomic<int64_t> repeated_puts;
};

// The progress of one reader that the fault "stopped readers" stops.
struct ReaderFacts {
  std::atomic<bool> is_known;      // the log has stored its position or its hold
  std::atomic<int64_t> next;       // the offset after the last record that it has received
  std::atomic<int64_t> tombstone;  // the offset of a tombstone whose value it has received
  // An error is lost with the process whose poll was about to return it.
  std::array<std::atomic<bool>, kMaxMembers> is_polling;
  std::atomic<int64_t> killed_polls;
};

// The disk of the logs (see full_disk.h).
struct DiskFacts {
  std::atomic<bool> is_full;
  std::atomic<bool> was_full;       // at any time, including now
  std::atomic<int64_t> free_bytes;  // while it is full: what the logs have released by truncation
  std::atomic<int64_t> rejections;  // how often a workload has received kDiskFull
};

struct Facts {
  std::atomic<int64_t> round;  // increases before and after each fault
  std::atomic<int64_t> restores;
  std::atomic<int64_t> clock_offset_seconds;
  std::atomic<int64_t> forward_clock_jumps;
  std::atomic<bool> are_readers_stopped;
  std::atomic<bool> has_violation;
  SharedText violation;
  SharedText cluster_address;  // the Kafka cluster to which the log is mirrored
  std::array<MemberFacts, kMaxMembers> members;
  std::array<WorkloadFacts, kMaxFeatures> workloads;
  std::array<std::array<ReaderFacts, 8>, 16> readers;  // by number of restores
  std::array<TargetFacts, 2> targets;                  // of writable logs, and of the read-only log
  CoordinatorFacts coordinator;
  DiskFacts disk;
};

}  // namespace eventlog::test::modes
