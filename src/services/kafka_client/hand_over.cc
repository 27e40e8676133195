#include "engine/storage/hand_over.h"

#include <string>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "eventlog/file_system.h"
#include "eventlog/kafka_mirror.h"
#include "fmt/format.h"
#include "io/absolute_path.h"
#include "kafka_client/client.h"
#include "kafka_client/mirrored_topic.h"
#include "kafka_client/remote_retention.h"
#include "kafka_client/stranded.h"

namespace eventlog::inline v1 {
namespace {

using internal::HandOver;

// Fails if the Kafka cluster's retention would delete records that the log still keeps. Those
// records would be lost, because the log is no longer used after the hand-over.
absl::Status CheckTimes(const std::string& directory, const KafkaMirrorOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log,
                            Log::Open({.directory = directory, .open_mode = OpenMode::kReadOnly}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto client,
                            kafka_client::Client::Open(RD_KAFKA_PRODUCER, options.kafka, {}));
  EVENTLOG_RETURN_IF_ERROR(client.AwaitClusterId().status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, kafka_client::TopicsOf(log, options.topics));
  std::string all;
  for (const TopicDescription& topic : topics) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto limits, kafka_client::FetchLimits(client, topic));
    EVENTLOG_ASSIGN_OR_RETURN(const std::string deleted,
                              kafka_client::FindRemoteDeletion(log, topic.name, limits.retention));
    if (!deleted.empty()) all += (all.empty() ? "" : "; ") + deleted;
  }
  return all.empty() ? absl::OkStatus() : absl::FailedPreconditionError(all);
}

absl::Status CheckNothingStranded(const std::string& directory, const std::string& mirror) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log,
                            Log::Open({.directory = directory, .open_mode = OpenMode::kReadOnly}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto stranded, kafka_client::FindStranded(log, mirror));
  if (stranded.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("cannot hand over the log: " +
                                       absl::StrJoin(stranded, ". "));
}

// Mirrors the log until the cluster has all records and group offsets.
absl::Status Finish(const std::string& directory, KafkaMirrorOptions options,
                    absl::Duration timeout) {
  if (options.groups.empty()) options.groups = {"*"};
  EVENTLOG_ASSIGN_OR_RETURN(Log log,
                            Log::Open({.directory = directory, .open_mode = OpenMode::kReadOnly}));
  EVENTLOG_ASSIGN_OR_RETURN(KafkaMirror mirror, KafkaMirror::Start(log, options));
  EVENTLOG_RETURN_IF_ERROR(mirror.CatchUp(timeout));
  const KafkaMirrorDescription now = mirror.Describe();
  // CatchUp can succeed although the mirror has skipped a topic that has no new records, so check
  // for that error too.
  EVENTLOG_RETURN_IF_ERROR(now.connector.error);
  for (const auto& [group, why] : now.groups_left) {
    return absl::FailedPreconditionError(
        fmt::format("cannot move group {} to the cluster: {}", group, why));
  }
  return mirror.Close();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> KafkaMirror::FindHandOverObstacles(
    Log& log, const KafkaMirrorOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<std::string> obstacles, FindObstacles(log, options));
  EVENTLOG_ASSIGN_OR_RETURN(const auto stranded, kafka_client::FindStranded(log, options.name));
  obstacles.insert(obstacles.end(), stranded.begin(), stranded.end());
  return obstacles;
}

absl::Status KafkaMirror::HandOver(std::string_view directory, const KafkaMirrorOptions& options,
                                   absl::Duration timeout) {
  FileSystem* const files = FileSystem::Posix();
  const std::string path = internal::RealPath(std::string(directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto before, internal::ReadHandOver(files, path));
  if (before == HandOver::kDone) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(CheckTimes(path, options));
  if (before == HandOver::kNone) {
    EVENTLOG_RETURN_IF_ERROR(internal::SetHandOver(files, path, HandOver::kBegun));
  }
  // Check only now, when no process can add a job any more.
  if (absl::Status stranded = CheckNothingStranded(path, options.name); !stranded.ok()) {
    EVENTLOG_RETURN_IF_ERROR(internal::SetHandOver(files, path, HandOver::kNone));
    return stranded;
  }
  EVENTLOG_RETURN_IF_ERROR(Finish(path, options, timeout));
  return internal::SetHandOver(files, path, HandOver::kDone);
}

absl::Status KafkaMirror::CancelHandOver(std::string_view directory) {
  FileSystem* const files = FileSystem::Posix();
  const std::string path = internal::RealPath(std::string(directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto before, internal::ReadHandOver(files, path));
  if (before == HandOver::kNone) return absl::OkStatus();
  if (before == HandOver::kBegun) return internal::SetHandOver(files, path, HandOver::kNone);
  return absl::FailedPreconditionError(
      path +
      ": cannot cancel a completed hand-over, because the cluster may already have newer data");
}

}  // namespace eventlog::inline v1
