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
    if (ReasonOf(topic.status()) == ErrorReason::kUnknownTopic) continue;  // deleted meanwhile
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
    if (!description.ok()) continue;  // deleted meanwhile
    for (const auto& [committed, lag] : description->partitions) {
      if (lag < 0) continue;  // a relay commits offsets of other sources
      counts->groups[group][{committed.topic, committed.partition}] = {committed.offset, lag};
    }
  }
  return absl::OkStatus();
}

// The files also say which jobs a queue has done behind the oldest one that is left.
absl::Status AddQueues(const inspect::StoredLog& files, const PartitionEnds& ends,
                       LogCounts* counts) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto queues, files.ReadQueues());
  for (const auto& [queue, states] : queues) {
    for (const inspect::StoredLog::QueueState& state : states) {
      const auto end = ends.find({state.topic, state.partition});
      if (end == ends.end()) continue;  // it is newer than this look
      const int64_t behind = state.waiting + state.held + state.failed;
      counts->groups[queue][end->first] = {end->second - behind, behind};
    }
  }
  return absl::OkStatus();
}

bool HasCompactedSegment(const std::string& directory, const inspect::StoredLog& files,
                         const PartitionEnds& ends) {
  for (const internal::CatalogTopic* const topic : files.Topics()) {
    for (int32_t number = 0; number < topic->partitions; ++number) {
      const auto end = ends.find({topic->name, number});
      if (end == ends.end() || end->second == 0) continue;
      const auto names =
          FileSystem::Posix()->List(internal::PartitionDirectory(directory, topic->id, number));
      if (!names.ok()) continue;
      for (const internal::SegmentName& segment : internal::FindSegments(*names).names) {
        if (segment.is_replacement()) return true;
      }
    }
  }
  return false;
}

absl::StatusOr<LogCounts> Look(const Log& log, inspect::StoredLog* files) {
  LogCounts counts = {.time = Clock::System()->Monotonic()};
  PartitionEnds ends;
  EVENTLOG_RETURN_IF_ERROR(files->Refresh());
  EVENTLOG_RETURN_IF_ERROR(AddTopics(log, &counts, &ends));
  EVENTLOG_RETURN_IF_ERROR(AddGroups(log, &counts));
  EVENTLOG_RETURN_IF_ERROR(AddQueues(*files, ends, &counts));
  counts.may_have_gaps =
      HasTransactions(*files) || HasCompactedSegment(log.options().directory, *files, ends);
  return counts;
}

absl::Status Draw(const std::string& text, Output* output) {
  // Writes over what is there. That flickers less than to erase it first.
  const std::string lines = absl::StrReplaceAll(text, {{"\n", "\033[K\n"}});
  return output->AppendAsItIs("\033[H" + lines + "\033[J");
}

// Ends early when a signal or the reader of the output ends the command.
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
  RecentMoments moments;
  const absl::Duration delay = absl::Seconds(command.delay_seconds);
  // A rate takes two looks. The first table does not wait long for the second one.
  absl::Duration pause = std::min(delay, absl::Seconds(1));
  for (int64_t tables = 0; !StopRequested(); ++tables) {
    EVENTLOG_ASSIGN_OR_RETURN(LogCounts counts, Look(log, &files));
    moments.Add(std::move(counts));
    if (tables > 0) {
      const std::string text = TopText(command.directory, moments.Rates(), output->window());
      EVENTLOG_RETURN_IF_ERROR(output->is_terminal()
                                   ? Draw(text, output)
                                   : output->Append((tables > 1 ? "\n" : "") + text));
      if (tables == command.most_tables) break;
      pause = delay;
    }
    EVENTLOG_RETURN_IF_ERROR(WaitFor(pause, output));
  }
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
