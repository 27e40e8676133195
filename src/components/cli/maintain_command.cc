#include <algorithm>
#include <map>
#include <string>

#include "absl/time/clock.h"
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

Observer NoteFreed(Freed* freed) {
  return [freed](const LogEvent& event) {
    if (event.kind != LogEvent::Kind::kRetained && event.kind != LogEvent::Kind::kCompacted) return;
    (*freed)[{std::string(event.topic), event.partition}] += event.bytes;
  };
}

// Runs maintenance until no task is due. One RunMaintenance call is not enough, because compaction
// works in steps and pauses between them to limit its I/O.
absl::Status RunDue(Log* log) {
  constexpr absl::Duration kLongestPause = absl::Seconds(1);
  for (;;) {
    EVENTLOG_RETURN_IF_ERROR(log->RunMaintenance());
    const absl::Duration pause = log->UntilMaintenance();
    if (pause > kLongestPause) return absl::OkStatus();
    absl::SleepFor(pause);
  }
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
  Freed freed;
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenLog({.directory = command.directory,
                                              .open_mode = OpenMode::kExisting,
                                              .background_thread = false,
                                              .observer = NoteFreed(&freed)}));
  const LinkedSegments linked(command.directory);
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
