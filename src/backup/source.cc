#include "backup/source.h"

#include <utility>

#include "backup/replica_state.h"
#include "base/error.h"
#include "format/file_names.h"
#include "inspect/stored_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int kMostAttempts = 1000;

absl::Status CheckHasLog(FileSystem* file_system, const std::string& directory) {
  const auto has = [file_system](const std::string& path) {
    return !absl::IsNotFound(file_system->OpenFile(path, FileSystem::Open::kReadOnly).status());
  };
  const bool has_metadata = has(CatalogPath(directory)) || has(CheckpointPath(directory));
  // An unreadable file is reported when the metadata is read.
  if (has_metadata && inspect::IsLogCreated(file_system, directory).value_or(true)) {
    return absl::OkStatus();
  }
  const bool is_store =
      directory.starts_with("s3://") || file_system->List(directory + "/points").ok();
  return MakeError(ErrorReason::kDirectoryNotFound,
                   directory + (is_store ? " is the store of a continuous backup; restore it with "
                                           "`eventlog restore` (RestoreFromStore)"
                                         : ": the directory contains no log or backup"));
}

}  // namespace

absl::Status RetryWhileChanging(absl::FunctionRef<absl::Status()> attempt) {
  absl::Status status;
  for (int i = 0; i < kMostAttempts; ++i) {
    const absl::Status last = std::exchange(status, attempt());
    const bool may_pass = absl::IsNotFound(status) || absl::IsDataLoss(status);
    if (!absl::IsUnavailable(status) && !(may_pass && status != last)) break;
  }
  if (!absl::IsNotFound(status)) return status;
  return MakeError(ErrorReason::kDurableDataMissing, std::string(status.message()));
}

absl::StatusOr<LogMetadataFiles> ReadSourceMetadata(FileSystem* file_system,
                                                    const std::string& directory) {
  EVENTLOG_RETURN_IF_ERROR(CheckHasLog(file_system, directory));
  LogMetadataFiles metadata;
  const auto read = [&]() -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(metadata, ReadMetadataFiles(file_system, directory));
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(RetryWhileChanging(read));
  return metadata;
}

absl::StatusOr<LogCut> FindCutWithRetries(const CutSource& source) {
  absl::StatusOr<LogCut> cut;
  EVENTLOG_RETURN_IF_ERROR(RetryWhileChanging([&] { return (cut = FindCut(source)).status(); }));
  return cut;
}

bool IsTopicDeleted(const CutSource& source, int32_t topic_id) {
  const auto now = ReadMetadataFiles(source.file_system, source.log_directory);
  return now.ok() && FindCatalogTopic(now->catalog, topic_id) == nullptr;
}

absl::StatusOr<CutSource> OpenCutSource(FileSystem* file_system, const std::string& directory,
                                        LogMetadataFiles* metadata) {
  const bool is_replica = IsReplica(file_system, directory);
  if (is_replica) EVENTLOG_RETURN_IF_ERROR(ReadSettledMark(file_system, directory));
  EVENTLOG_ASSIGN_OR_RETURN(const auto read, ReadSourceMetadata(file_system, directory));
  if (metadata != nullptr) *metadata = read;
  return CutSource{.file_system = file_system,
                   .log_directory = directory,
                   .hold_metadata = [](const auto& run) { run(); },
                   .first_new_topic_id = read.catalog.next_topic_id,
                   .is_replica = is_replica};
}

}  // namespace eventlog::inline v1::internal
