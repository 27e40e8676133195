#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/count_note.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "cli/top_rates.h"
#include "cli/top_text.h"
#include "eventlog/clock.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "format/file_names.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::cli {
namespace {

using PartitionEnds = std::map<TopicPartition, int64_t>;

absl::Status AddTopics(const Log& log, LogCounts* counts, PartitionEnds* ends) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> names, log.ListTopics());
  for (const std::string& name : names) {
    const auto topic = log.DescribeTopic(name);
    // Skip a topic that another process has just deleted.
    if (ReasonOf(topic.status()) == ErrorReason::kUnknownTopic) continue;
    EVENTLOG_RETURN_IF_ERROR(topic);
    LogCounts::Topic& found = counts->topics[topic->topic_id];
    found.name = name;
    for (const TopicDescription::Partition& partition : topic->partitions) {
      const int64_t end = partition.watermarks.high_watermark;
      (*ends)[{name, found.partitions++}] = end;
      found.records += end - partition.watermarks.log_start_offset;
      found.appended += end;
    }
  }
  return absl::OkStatus();
}

absl::Status AddGroups(const Log& log, LogCounts* counts) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> groups, log.ListGroups());
  for (const std::string& group : groups) {
    const auto description = log.DescribeGroup(group);
    // Skip a group that another process has just deleted.
    if (ReasonOf(description.status()) == ErrorReason::kUnknownGroup) continue;
    EVENTLOG_RETURN_IF_ERROR(description);
    for (const auto& [committed, lag] : description->partitions) {
      // Skip partitions that do not exist in this log. Source connectors commit such offsets to
      // store their position in an external system.
      if (lag < 0) continue;
      counts->groups[group][{committed.topic, committed.partition}] = {committed.offset, lag};
    }
  }
  return absl::OkStatus();
}

// Adds the progress of each work queue to *counts. Reads the queue state from the log's files,
// because jobs finish out of order, and the files also record the finished jobs at higher offsets
// than the oldest unfinished one.
absl::Status AddQueues(const inspect::StoredLog& files, const PartitionEnds& ends,
                       LogCounts* counts) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, files.ReadQueues());
  for (const auto& [queue, states] : queues) {
    for (const inspect::StoredLog::QueueState& state : states) {
      const auto end = ends.find({state.topic, state.partition});
      // Skip a partition that was created after the end offsets were read.
      if (end == ends.end()) continue;
      const int64_t behind = state.waiting + state.held + state.failed;
      counts->groups[queue][end->first] = {end->second - behind, behind};
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> HasCompactedSegment(const std::string& directory,
                                         const inspect::StoredLog& files,
                                         const PartitionEnds& ends) {
  for (const internal::CatalogTopic* const topic : files.Topics()) {
    for (int32_t number = 0; number < topic->partitions; ++number) {
      const auto end = ends.find({topic->name, number});
      if (end == ends.end() || end->second == 0) continue;
      const auto names =
          FileSystem::Posix()->List(internal::PartitionDirectory(directory, topic->id, number));
      // Skip a topic that another process has just deleted.
      if (absl::IsNotFound(names.status())) continue;
      EVENTLOG_RETURN_IF_ERROR(names);
      for (const internal::SegmentName& segment : internal::FindSegments(*names).names) {
        if (segment.is_replacement()) return true;
      }
    }
  }
  return false;
}

absl::StatusOr<LogCounts> TakeSample(const Log& log, inspect::StoredLog* files) {
  LogCounts counts = {.time = Clock::System()->Monotonic()};
  PartitionEnds ends;
  EVENTLOG_RETURN_IF_ERROR(files->Refresh());
  EVENTLOG_RETURN_IF_ERROR(AddTopics(log, &counts, &ends));
  EVENTLOG_RETURN_IF_ERROR(AddGroups(log, &counts));
  EVENTLOG_RETURN_IF_ERROR(AddQueues(*files, ends, &counts));
  EVENTLOG_ASSIGN_OR_RETURN(
      counts.may_have_gaps,
      HasTransactions(*files) ? true : HasCompactedSegment(log.options().directory, *files, ends));
  return counts;
}

absl::Status Draw(const std::string& text, Output* output) {
  // Overwrite the previous screen, which flickers less than clearing it first.
  const std::string lines = absl::StrReplaceAll(text, {{"\n", "\033[K\n"}});
  return output->AppendRaw("\033[H" + lines + "\033[J");
}

// Sleeps for `delay`. Returns early on a stop signal or if the output pipe is closed.
absl::Status WaitFor(absl::Duration delay, Output* output) {
  constexpr absl::Duration kSignalTimeout = absl::Milliseconds(200);
  const absl::Duration end = Clock::System()->Monotonic() + delay;
  while (!StopRequested()) {
    EVENTLOG_RETURN_IF_ERROR(output->Flush());
    const absl::Duration left = end - Clock::System()->Monotonic();
    if (left <= absl::ZeroDuration()) break;
    absl::SleepFor(std::min(left, kSignalTimeout));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> RunTop(const TopCommand& command, Output* output) {
  StopOnSignals();
  EVENTLOG_ASSIGN_OR_RETURN(const Log log, OpenToRead(command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(inspect::StoredLog files,
                            inspect::StoredLog::Read(FileSystem::Posix(), command.directory));
  RateTracker samples;
  const absl::Duration delay = absl::Seconds(command.delay_seconds);
  // Computing a rate needs two samples. Take the second sample after at most one second, even if
  // --delay is longer, so that the first table appears quickly.
  absl::Duration pause = std::min(delay, absl::Seconds(1));
  for (int64_t tables = 0; !StopRequested(); ++tables) {
    EVENTLOG_ASSIGN_OR_RETURN(LogCounts counts, TakeSample(log, &files));
    samples.Add(std::move(counts));
    if (tables > 0) {
      const std::string text = TopText(command.directory, samples.Rates(), output->window());
      EVENTLOG_RETURN_IF_ERROR(output->is_terminal()
                                   ? Draw(text, output)
                                   : output->Append((tables > 1 ? "\n" : "") + text));
      if (tables == command.max_tables) break;
      pause = delay;
    }
    EVENTLOG_RETURN_IF_ERROR(WaitFor(pause, output));
  }
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
