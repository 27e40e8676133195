#include <algorithm>
#include <map>
#include <memory>
#include <string>

#include "absl/time/clock.h"
#include "base/mutex.h"
#include "cli/commands.h"
#include "cli/linked_segments.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::cli {
namespace {

// Number of bytes by which each partition has shrunk.
using Freed = std::map<TopicPartition, int64_t>;

// `freed` may be read once the log is closed.
Observer NoteFreed(Freed* freed) {
  return [freed, mutex = std::make_shared<internal::Mutex>()](const LogEvent& event) {
    if (event.kind == LogEvent::Kind::kUnreadDeleted ||
        event.kind == LogEvent::Kind::kRetentionHeld) {
      Note(std::string(event.message));
    }
    if (event.kind != LogEvent::Kind::kRetained && event.kind != LogEvent::Kind::kCompacted) return;
    const internal::MutexLock lock(mutex.get());
    (*freed)[{std::string(event.topic), event.partition}] += event.bytes;
  };
}

// Runs maintenance until no task is due. One RunMaintenance call is not enough, because compaction
// works in steps and pauses between them to limit its I/O. UntilMaintenance does not count a step
// that the background thread is running, so a second round must confirm that nothing is due.
absl::Status RunDue(Log* log) {
  constexpr absl::Duration kLongestPause = absl::Seconds(1);
  for (int idle_rounds = 0; idle_rounds < 2;) {
    EVENTLOG_RETURN_IF_ERROR(log->RunMaintenance());
    const absl::Duration pause = log->UntilMaintenance();
    idle_rounds = pause > kLongestPause ? idle_rounds + 1 : 0;
    if (idle_rounds == 0) absl::SleepFor(pause);
  }
  return absl::OkStatus();
}

absl::Status CompactAll(Log* log) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> names, log->ListTopics());
  for (const std::string& name : names) {
    EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription topic, log->DescribeTopic(name));
    if (topic.options.cleanup_policy == CleanupPolicy::kDelete) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const Topic compacted, log->OpenTopic(name));
    EVENTLOG_RETURN_IF_ERROR(compacted.Compact());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> RunMaintain(const MaintainCommand& command, Output* output) {
  // List the segments first, because the background thread starts to delete them when the log
  // opens.
  const LinkedSegments linked(command.directory);
  Freed freed;
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenLog({.directory = command.directory,
                                              .open_mode = OpenMode::kExisting,
                                              .observer = NoteFreed(&freed),
                                              .tuning = {.trust_clock = command.trust_clock}}));
  EVENTLOG_RETURN_IF_ERROR(RunDue(&log));
  if (command.compact) EVENTLOG_RETURN_IF_ERROR(CompactAll(&log));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  std::string text;
  int64_t total = 0;
  std::map<TopicPartition, int64_t> held = linked.HeldBytes();
  for (const auto& [partition, shrunk] : freed) {
    // Hard-linked segments were not really freed, so subtract them. The result is negative if
    // compaction rewrote such segments, because the disk then stores both the old and the new
    // files.
    const int64_t bytes = shrunk - held[partition];
    text += fmt::format("{}-{}: {} bytes freed\n", partition.topic, partition.partition,
                        std::max<int64_t>(bytes, 0));
    total += bytes;
  }
  text += fmt::format("{} bytes freed\n", std::max<int64_t>(total, 0));
  EVENTLOG_RETURN_IF_ERROR(output->Append(text));
  EVENTLOG_RETURN_IF_ERROR(output->Flush());
  linked.PrintWarning();
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
