#include <algorithm>
#include <atomic>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/thread.h"
#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/progress.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr absl::Duration kRefreshInterval = absl::Milliseconds(100);

absl::StatusOr<KafkaMirrorOptions> OptionsOf(const MirrorCommand& command) {
  KafkaMirrorOptions options = command.options;
  if (options.topics.empty()) options.topics = {"*"};
  if (options.name.empty()) {
    const std::filesystem::path directory = std::filesystem::absolute(command.directory);
    options.name = (directory / "").parent_path().filename().string();
  }
  for (const std::string& config : command.configs) {
    const std::size_t equals = config.find('=');
    if (equals == std::string::npos) {
      return absl::InvalidArgumentError("invalid --kafka-config " + config +
                                        ": expected KEY=VALUE");
    }
    options.kafka.configs.emplace_back(config.substr(0, equals), config.substr(equals + 1));
  }
  return options;
}

absl::StatusOr<int> ListObstacles(const std::vector<std::string>& obstacles, Output* output) {
  for (const std::string& obstacle : obstacles) {
    EVENTLOG_RETURN_IF_ERROR(output->Append(text::OnOneLine(obstacle) + "\n"));
  }
  if (!obstacles.empty()) return kExitFailed;
  return PrintReport("the cluster takes everything\n", output);
}

// Returns the mirror's current warnings, one line each.
std::vector<std::string> TextsOf(const KafkaMirrorDescription& description) {
  std::vector<std::string> texts;
  if (description.connector.state == ConnectorDescription::State::kRetrying) {
    texts.push_back("retrying: " + std::string(description.connector.error.message()));
  }
  for (const auto& [group, why] : description.groups_left) {
    texts.push_back(fmt::format("cannot copy the offsets of group {}: {}", group, why));
  }
  for (const auto& [topic, what] : description.deleted_there) texts.push_back(what);
  for (const TopicPartition& partition : description.expiring) {
    texts.push_back(fmt::format(
        "retention will soon delete records of {}-{} that are not yet copied to the cluster",
        partition.topic, partition.partition));
  }
  return texts;
}

// Prints each warning in `texts` to standard error, unless it is already in *reported. Then
// replaces *reported with `texts`.
void ReportNew(std::vector<std::string> texts, std::vector<std::string>* reported) {
  for (const std::string& text : texts) {
    if (std::find(reported->begin(), reported->end(), text) == reported->end()) Note(text);
  }
  *reported = std::move(texts);
}

}  // namespace

absl::StatusOr<int> RunMirror(const MirrorCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const KafkaMirrorOptions options, OptionsOf(command));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenForCopies(command.directory, OpenMode::kReadOnly));
  if (command.dry_run) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto obstacles, KafkaMirror::FindObstacles(log, options));
    return ListObstacles(obstacles, output);
  }
  StopOnSignals();
  EVENTLOG_ASSIGN_OR_RETURN(KafkaMirror mirror, KafkaMirror::Start(log, options));
  absl::Status caught_up = absl::UnavailableError("");
  std::atomic<bool> has_ended = false;
  internal::Thread waiting;
  if (command.until_end) {
    EVENTLOG_RETURN_IF_ERROR(waiting.Start("eventlog-cli", [&] {
      caught_up = mirror.CatchUp(absl::InfiniteDuration());
      has_ended = true;
    }));
  }
  std::vector<std::string> reported;
  std::optional<Progress> progress;
  int64_t records = 0;
  while (!StopRequested() && !has_ended) {
    const KafkaMirrorDescription now = mirror.Describe();
    ReportNew(TextsOf(now), &reported);
    const int64_t done = now.connector.records;
    if (command.until_end && done > 0) {
      // Create the progress bar only after the first records are copied. The total is unknown until
      // the mirror has found the position from which it resumes.
      if (!progress.has_value()) {
        progress.emplace(Progress::Work{.what = "copying " + command.directory,
                                        .total = done + now.connector.lag,
                                        .unit = "records"},
                         command.progress);
      }
      progress->Add(done - std::exchange(records, done));
    }
    absl::SleepFor(kRefreshInterval);
  }
  progress.reset();
  records = mirror.Describe().connector.records;
  const absl::Status closed = mirror.Close();
  if (waiting.joinable()) waiting.Join();
  EVENTLOG_RETURN_IF_ERROR(closed);
  EVENTLOG_RETURN_IF_ERROR(output->Append(fmt::format("copied {} records\n", records)));
  return !command.until_end || caught_up.ok() ? kExitGood : kExitFailed;
}

absl::StatusOr<int> RunHandOver(const HandOverCommand& command, Output* output) {
  const std::string& directory = command.mirror.directory;
  if (command.cancel) {
    EVENTLOG_RETURN_IF_ERROR(KafkaMirror::CancelHandOver(directory));
    return PrintReport(directory + " can be written again\n", output);
  }
  MirrorCommand mirror = command.mirror;
  if (mirror.options.kafka.bootstrap_servers.empty()) {
    return absl::InvalidArgumentError("hand-over requires --to or --cancel");
  }
  if (mirror.options.groups.empty()) mirror.options.groups = {"*"};
  EVENTLOG_ASSIGN_OR_RETURN(const KafkaMirrorOptions options, OptionsOf(mirror));
  if (mirror.dry_run) {
    EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenForCopies(directory, OpenMode::kReadOnly));
    EVENTLOG_ASSIGN_OR_RETURN(const auto obstacles,
                              KafkaMirror::FindHandOverObstacles(log, options));
    return ListObstacles(obstacles, output);
  }
  mirror.until_end = true;
  EVENTLOG_ASSIGN_OR_RETURN(const int copied, RunMirror(mirror, output));
  if (copied != kExitGood) return copied;
  EVENTLOG_RETURN_IF_ERROR(
      KafkaMirror::HandOver(directory, options, absl::Seconds(command.timeout_seconds)));
  return PrintReport(fmt::format("{} has everything, and {} can only be read from now on\n",
                                 options.kafka.bootstrap_servers, directory),
                     output);
}

}  // namespace eventlog::inline v1::cli
