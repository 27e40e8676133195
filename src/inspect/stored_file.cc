#include "inspect/stored_file.h"

#include "base/error.h"
#include "fmt/format.h"
#include "io/directory_lock.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::inspect {
namespace {

template <typename Contents>
absl::StatusOr<Contents> ReadAndDecode(FileSystem* file_system, const std::string& path,
                                       absl::StatusOr<Contents> (*decode)(std::string_view)) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes, ReadReplacedFile(file_system, path));
  absl::StatusOr<Contents> contents = decode(bytes);
  if (!contents.ok()) return internal::Annotate(contents.status(), path);
  return contents;
}

}  // namespace

absl::StatusOr<std::string> ReadReplacedFile(FileSystem* file_system, const std::string& path) {
  return internal::ReadReplacedFile(file_system, path, kMaxListBytes);
}

absl::StatusOr<internal::CatalogFile> ReadCatalog(FileSystem* file_system,
                                                  const std::string& path) {
  return ReadAndDecode(file_system, path, internal::DecodeCatalog);
}

absl::StatusOr<internal::Checkpoint> ReadCheckpoint(FileSystem* file_system,
                                                    const std::string& path) {
  return ReadAndDecode(file_system, path, internal::DecodeCheckpoint);
}

absl::StatusOr<bool> IsLogCreated(FileSystem* file_system, const std::string& log_directory) {
  // The creation ends by writing the checkpoint, and no topic exists before that.
  const auto checkpoint =
      file_system->OpenFile(internal::CheckpointPath(log_directory), FileSystem::Open::kReadOnly);
  if (checkpoint.ok()) return true;
  if (!absl::IsNotFound(checkpoint.status())) return checkpoint.status();
  const auto catalog = ReadCatalog(file_system, internal::CatalogPath(log_directory));
  if (catalog.ok()) return catalog->next_topic_id > 1;
  if (!absl::IsNotFound(catalog.status())) return catalog.status();
  // Segments without a catalog belong to a log that has lost files.
  const auto segments = file_system->List(internal::SegmentsDirectory(log_directory));
  if (absl::IsNotFound(segments.status())) return false;
  EVENTLOG_RETURN_IF_ERROR(segments);
  return !segments->empty();
}

absl::Status CheckSameLog(const std::string& log_directory, const internal::CatalogFile& catalog,
                          const internal::Checkpoint& checkpoint) {
  if (catalog.log_id == checkpoint.log_id) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kCorruptData,
      fmt::format("{} and {} belong to different logs", internal::CatalogPath(log_directory),
                  internal::CheckpointPath(log_directory)));
}

std::string FindHolder(const std::string& log_directory) {
  const auto holder = internal::FindPosixLockHolder(log_directory);
  return holder.ok() ? holder->value_or("") : "";
}

}  // namespace eventlog::inline v1::inspect
