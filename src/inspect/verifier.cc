// Another process that has the log open may create and delete segments during verification. Two
// rules prevent false reports of corruption:
// - Each partition directory is listed before the checkpoint is read. So every segment that the
//   checkpoint requires is either in the listing, or was created after it.
// - If a listed file has disappeared, the directory is listed again to see whether compaction has
//   replaced the file. If not, the checkpoint is read again to see whether the file is now below
//   the log start offset, in which case it was deleted legitimately (R12).
#include "inspect/verifier.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/error.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "inspect/journal_verifier.h"
#include "inspect/segment_verifier.h"
#include "inspect/stored_file.h"
#include "segment/list_segments.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::inspect {
namespace {

using internal::PartitionCheckpoint;
using internal::PartitionIdentity;

// Maximum number of verification runs. A run is repeated if it assumed that the log was closed, but
// another process opened the log during the run.
constexpr int kVerifyAttempts = 10;

using Segments = std::vector<internal::SegmentName>;

class Verifier {
 public:
  Verifier(FileSystem* file_system, const std::string& directory, const std::string& holder,
           const OnBytes& on_bytes)
      : file_system_(file_system),
        directory_(directory),
        on_bytes_(on_bytes),
        in_use_(!holder.empty()) {
    report_.holder = holder;
  }

  absl::StatusOr<VerifyReport> Run();
  // Whether the checkpoint was replaced since it was read, which means that another process has
  // opened the log.
  bool CheckpointHasChanged() const;

 private:
  absl::Status FindLog();
  absl::Status ReadCatalog();
  absl::Status ReadCheckpoint();
  absl::Status ReadBothAgain();
  absl::Status CheckPartitions();
  absl::Status CheckPartition(const std::string& name, internal::PartitionDirectoryName parsed);
  absl::Status CheckPartitionFiles(const std::string& directory, Segments segments,
                                   PartitionKey key);
  absl::Status CheckReferencedSegments();
  absl::StatusOr<bool> ReferencedSegmentIsMissing(PartitionKey key);
  SegmentTask TaskFor(const std::string& directory, const Segments& segments, std::size_t i,
                      const PartitionCheckpoint& proven) const;
  absl::StatusOr<bool> WasReplaced(const std::string& directory, Segments* segments,
                                   std::size_t* i) const;
  absl::StatusOr<bool> WasDeleted(PartitionKey key, const Segments& segments, std::size_t i);
  std::optional<PartitionIdentity> IdentityOf(PartitionKey key) const;
  PartitionCheckpoint ProvenOf(PartitionKey key) const;
  void Damaged(Finding finding) { report_.damage.push_back(std::move(finding)); }

  FileSystem* const file_system_;
  const std::string& directory_;
  const OnBytes& on_bytes_;
  const bool in_use_;
  VerifyReport report_;
  std::optional<internal::CatalogFile> catalog_;
  std::optional<internal::Checkpoint> checkpoint_;
  std::string checkpoint_bytes_;
  std::map<PartitionKey, PartitionIdentity> identities_;
  std::map<PartitionKey, PartitionCheckpoint> proven_;
};

absl::Status Verifier::FindLog() {
  const auto names = file_system_->List(directory_);
  if (absl::IsNotFound(names.status())) {
    return internal::MakeError(ErrorReason::kDirectoryNotFound, directory_ + ": no such directory");
  }
  EVENTLOG_RETURN_IF_ERROR(names);
  // An unreadable file is reported when it is verified.
  if (IsLogCreated(file_system_, directory_).value_or(true)) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kDirectoryNotFound,
                             directory_ + ": the directory contains no log");
}

absl::Status Verifier::ReadCatalog() {
  const std::string path = internal::CatalogPath(directory_);
  EVENTLOG_ASSIGN_OR_RETURN(
      catalog_, DecodeOrReport(path, "the catalog", ReadReplacedFile(file_system_, path),
                               internal::DecodeCatalog, &report_));
  if (!catalog_.has_value()) return absl::OkStatus();
  for (const internal::CatalogTopic& topic : catalog_->topics) {
    for (int32_t partition = 0; partition < topic.partitions; ++partition) {
      identities_[{topic.id, partition}] = {topic.uuid, partition};
    }
  }
  return absl::OkStatus();
}

absl::Status Verifier::ReadCheckpoint() {
  const std::string path = internal::CheckpointPath(directory_);
  const auto bytes = ReadReplacedFile(file_system_, path);
  if (bytes.ok()) checkpoint_bytes_ = *bytes;
  EVENTLOG_ASSIGN_OR_RETURN(checkpoint_, DecodeOrReport(path, "the checkpoint", bytes,
                                                        internal::DecodeCheckpoint, &report_));
  if (!checkpoint_.has_value()) return absl::OkStatus();
  if (catalog_.has_value() && catalog_->log_id != checkpoint_->log_id) {
    Damaged({.file = path, .what = "the checkpoint and the catalog belong to different logs"});
  }
  for (const PartitionCheckpoint& entry : checkpoint_->partitions) {
    proven_[{entry.topic_id, entry.partition}] = entry;
  }
  return absl::OkStatus();
}

absl::Status Verifier::ReadBothAgain() {
  catalog_.reset();
  checkpoint_.reset();
  identities_.clear();
  proven_.clear();
  EVENTLOG_RETURN_IF_ERROR(ReadCatalog());
  return ReadCheckpoint();
}

bool Verifier::CheckpointHasChanged() const {
  const auto now = ReadReplacedFile(file_system_, internal::CheckpointPath(directory_));
  return now.ok() && *now != checkpoint_bytes_;
}

std::optional<PartitionIdentity> Verifier::IdentityOf(PartitionKey key) const {
  const auto known = identities_.find(key);
  return known == identities_.end() ? std::nullopt : std::optional(known->second);
}

PartitionCheckpoint Verifier::ProvenOf(PartitionKey key) const {
  const auto known = proven_.find(key);
  return known == proven_.end() ? PartitionCheckpoint() : known->second;
}

SegmentTask Verifier::TaskFor(const std::string& directory, const Segments& segments, std::size_t i,
                              const PartitionCheckpoint& proven) const {
  SegmentTask task;
  task.partition_directory = directory;
  task.segment = segments[i];
  task.max_epoch =
      checkpoint_.has_value() && !in_use_ ? checkpoint_->leader_epoch : internal::kAnyEpoch;
  // Segments before the checkpointed one must be complete. If the checkpoint is unreadable, assume
  // that all segments except the last are complete.
  const int64_t active =
      checkpoint_.has_value() ? proven.segment_base_offset : segments.back().base_offset;
  const bool last = i + 1 == segments.size();
  if (segments[i].base_offset < active) {
    if (last && in_use_) return task;  // the next file was created after the directory was listed
    task.sealed = true;
    task.proven_bytes = internal::kSegmentHeaderBytes;
    task.proven_end_offset = last ? proven.end_offset : segments[i + 1].base_offset;
  } else if (segments[i].base_offset == active) {
    task.proven_bytes = std::max(proven.position, internal::kSegmentHeaderBytes);
    task.proven_end_offset = proven.end_offset;
  }
  return task;
}

// Whether compaction has replaced segment *i since the directory was listed. If so, updates
// *segments and sets *i to the replacement.
absl::StatusOr<bool> Verifier::WasReplaced(const std::string& directory, Segments* segments,
                                           std::size_t* i) const {
  if (!in_use_) return false;
  const internal::SegmentName gone = (*segments)[*i];
  EVENTLOG_ASSIGN_OR_RETURN(Segments now, internal::ListSegments(file_system_, directory));
  const auto replacement = std::find_if(
      now.begin(), now.end(), [&](const auto& segment) { return segment.Replaces(gone); });
  if (replacement == now.end()) return false;
  *i = static_cast<std::size_t>(replacement - now.begin());
  *segments = std::move(now);
  return true;
}

// Whether a listed segment that no longer exists was deleted on purpose: it is below the log start
// offset, or its topic was deleted.
absl::StatusOr<bool> Verifier::WasDeleted(PartitionKey key, const Segments& segments,
                                          std::size_t i) {
  if (!in_use_) return false;
  EVENTLOG_RETURN_IF_ERROR(ReadBothAgain());
  if (!IdentityOf(key).has_value()) return true;  // the topic was deleted
  const PartitionCheckpoint proven = ProvenOf(key);
  if (i + 1 < segments.size()) return segments[i + 1].base_offset <= proven.log_start_offset;
  const int64_t base_offset = segments[i].base_offset;
  return base_offset < proven.log_start_offset && base_offset != proven.segment_base_offset;
}

absl::Status Verifier::CheckPartitionFiles(const std::string& directory, Segments segments,
                                           PartitionKey key) {
  const std::optional<PartitionIdentity> identity = IdentityOf(key);
  const PartitionCheckpoint proven = ProvenOf(key);
  int64_t expected = proven.log_start_offset;
  bool first = true;
  int32_t epoch = 0;
  for (std::size_t i = internal::CountBelowLogStart(proven, segments); i < segments.size(); ++i) {
    SegmentTask task = TaskFor(directory, segments, i, proven);
    const int64_t base_offset = task.segment.base_offset;
    if (first && base_offset < expected) expected = base_offset;
    if (base_offset > expected && !first && !task.sealed && task.proven_bytes == 0) {
      report_.unproven_tails.push_back({.file = internal::SegmentPath(directory, task.segment),
                                        .position = 0,
                                        .first_offset = base_offset,
                                        .what = "it does not start where the file before it ends"});
      continue;
    }
    if (first && base_offset > expected && expected < proven.end_offset) {
      Damaged({.file = internal::SegmentPath(directory, expected),
               .first_offset = expected,
               .end_offset = base_offset,
               .what = "the segment is missing"});
    }
    first = false;
    task.min_epoch = epoch;
    SegmentVerifier verifier(file_system_, task, on_bytes_, &report_);
    auto end = verifier.Run(identity);
    epoch = verifier.last_epoch();
    while (absl::IsNotFound(end.status())) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool replaced, WasReplaced(directory, &segments, &i));
      if (!replaced) break;
      task = TaskFor(directory, segments, i, proven);
      end = SegmentVerifier(file_system_, task, on_bytes_, &report_).Run(identity);
    }
    const std::string path = internal::SegmentPath(directory, task.segment);
    const bool last = i + 1 == segments.size();
    if (absl::IsNotFound(end.status())) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool deleted, WasDeleted(key, segments, i));
      if (!deleted) Damaged({.file = path, .what = "the segment has disappeared"});
      if (!last) expected = segments[i + 1].base_offset;
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(end);
    expected = *end;
    if (!last && expected > segments[i + 1].base_offset) {
      Damaged({.file = path,
               .first_offset = segments[i + 1].base_offset,
               .end_offset = expected,
               .what = "its offsets overlap with the next file's"});
    }
  }
  return absl::OkStatus();
}

absl::Status Verifier::CheckPartition(const std::string& name,
                                      internal::PartitionDirectoryName parsed) {
  const PartitionKey key{parsed.topic_id, parsed.partition};
  const std::string directory = internal::SegmentsDirectory(directory_) + "/" + name;
  EVENTLOG_ASSIGN_OR_RETURN(Segments segments, internal::ListSegments(file_system_, directory));
  if (in_use_) EVENTLOG_RETURN_IF_ERROR(ReadBothAgain());
  if (catalog_.has_value() && !IdentityOf(key).has_value()) {
    const bool has_topic = IdentityOf({parsed.topic_id, 0}).has_value();
    const bool is_deleted = !has_topic && parsed.topic_id < catalog_->next_topic_id;
    if (is_deleted) return absl::OkStatus();
    Damaged({.file = directory, .what = "the catalog has never contained this partition"});
  }
  if (!segments.empty()) ++report_.partitions;
  return CheckPartitionFiles(directory, std::move(segments), key);
}

// Whether the segment that the checkpoint references is missing. The log never deletes that
// segment, so its absence is corruption.
absl::StatusOr<bool> Verifier::ReferencedSegmentIsMissing(PartitionKey key) {
  for (;;) {
    const PartitionCheckpoint proven = ProvenOf(key);
    if (proven.segment_base_offset < 0) return false;
    if (catalog_.has_value() && !IdentityOf(key).has_value()) return false;  // topic deleted
    const std::string directory = internal::PartitionDirectory(directory_, key.first, key.second);
    const auto opened = file_system_->OpenFile(
        internal::SegmentPath(directory, proven.segment_base_offset), FileSystem::Open::kReadOnly);
    if (opened.ok()) return false;
    if (!absl::IsNotFound(opened.status())) return opened.status();
    if (!in_use_) return true;
    EVENTLOG_RETURN_IF_ERROR(ReadBothAgain());
    const bool deleted = catalog_.has_value() && !IdentityOf(key).has_value();
    if (!deleted && ProvenOf(key) == proven) return true;
  }
}

absl::Status Verifier::CheckReferencedSegments() {
  std::vector<PartitionKey> keys;
  for (const auto& [key, proven] : proven_) keys.push_back(key);
  for (const PartitionKey& key : keys) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool missing, ReferencedSegmentIsMissing(key));
    if (!missing) continue;
    const PartitionCheckpoint proven = ProvenOf(key);
    const std::string directory = internal::PartitionDirectory(directory_, key.first, key.second);
    Damaged({.file = internal::SegmentPath(directory, proven.segment_base_offset),
             .position = 0,
             .end_position = proven.position,
             .first_offset = proven.segment_base_offset,
             .end_offset = proven.end_offset,
             .what = "the segment that the checkpoint references is missing"});
  }
  return absl::OkStatus();
}

absl::Status Verifier::CheckPartitions() {
  auto names = file_system_->List(internal::SegmentsDirectory(directory_));
  if (absl::IsNotFound(names.status())) {
    Damaged({.file = internal::SegmentsDirectory(directory_), .what = "the directory is missing"});
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(names);
  std::sort(names->begin(), names->end());
  for (const std::string& name : *names) {
    const auto parsed = internal::ParsePartitionDirectoryName(name);
    if (parsed.has_value()) EVENTLOG_RETURN_IF_ERROR(CheckPartition(name, *parsed));
  }
  return CheckReferencedSegments();
}

absl::StatusOr<VerifyReport> Verifier::Run() {
  EVENTLOG_RETURN_IF_ERROR(FindLog());
  EVENTLOG_RETURN_IF_ERROR(ReadCatalog());
  EVENTLOG_RETURN_IF_ERROR(ReadCheckpoint());
  if (!in_use_) {
    EVENTLOG_RETURN_IF_ERROR(VerifyJournal(file_system_, directory_, checkpoint_, &report_));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckPartitions());
  if (in_use_) report_.unproven_tails.clear();
  return std::move(report_);
}

}  // namespace

absl::StatusOr<VerifyReport> Verify(const std::string& directory, const OnBytes& on_bytes) {
  for (int attempt = 1;; ++attempt) {
    Verifier verifier(FileSystem::Posix(), directory, FindHolder(directory), on_bytes);
    absl::StatusOr<VerifyReport> report = verifier.Run();
    if (!report.ok() || report->damage.empty() || !report->holder.empty()) return report;
    // The corruption may be spurious if another process opened the log during the run. Verify again
    // in that case.
    const bool undisturbed = FindHolder(directory).empty() && !verifier.CheckpointHasChanged();
    if (undisturbed || attempt == kVerifyAttempts) return report;
  }
}

absl::StatusOr<VerifyReport> VerifyUnused(FileSystem* file_system, const std::string& directory) {
  return Verifier(file_system, directory, /*holder=*/"", /*on_bytes=*/nullptr).Run();
}

}  // namespace eventlog::inline v1::inspect
