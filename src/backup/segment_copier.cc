#include "backup/segment_copier.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/types/span.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/segment_header.h"
#include "io/durable_file.h"
#include "segment/segment_end.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kComparedBytes = 1 << 20;  // bytes per read in HaveSameBytes

using PathOfFile = std::string (*)(const std::string&, const SegmentName&);
constexpr PathOfFile kIndexPaths[] = {OffsetIndexPath, TimeIndexPath, KeyIndexPath};

class SegmentCopier {
 public:
  SegmentCopier(FileSystem* file_system, const SegmentCopy& copy, const CopyPolicy& policy)
      : file_system_(file_system),
        copy_(copy),
        policy_(policy),
        name_(copy.segment.name),
        source_path_(SegmentPath(copy.source, name_)),
        target_path_(SegmentPath(copy.target, name_)) {}

  absl::StatusOr<bool> Run();

 private:
  bool is_finished() const { return copy_.segment.bytes == SegmentExtent::kWholeFile; }
  bool LinkFrom(const std::string& directory) const {
    return file_system_->Link(SegmentPath(directory, name_), target_path_).ok();
  }
  std::unique_ptr<File> OpenPrevious() const;
  bool HasSameEnds(File* previous) const;
  absl::Status Verify() const;
  absl::Status CopyIndexes(const std::string* link_from) const;

  FileSystem* const file_system_;
  const SegmentCopy& copy_;
  const CopyPolicy& policy_;
  const SegmentName& name_;
  const std::string source_path_;
  const std::string target_path_;
  int64_t bytes_ = 0;
};

// Opens this segment in the previous backup. Returns null unless that backup has a file with the
// same name and size.
std::unique_ptr<File> SegmentCopier::OpenPrevious() const {
  if (copy_.previous.empty()) return nullptr;
  auto file =
      file_system_->OpenFile(SegmentPath(copy_.previous, name_), FileSystem::Open::kReadOnly);
  return file.ok() && (*file)->Size().value_or(-1) == bytes_ ? *std::move(file) : nullptr;
}

// Whether the previous backup's file has the same header and the same last batches as the source.
// That is enough to identify a rolled segment, because batch headers contain offsets, checksums and
// the leader epoch, which never decreases.
bool SegmentCopier::HasSameEnds(File* previous) const {
  const std::optional<int64_t> last =
      LastIndexedPosition(file_system_, copy_.previous, name_, bytes_);
  return last.has_value() &&
         ReadEndOffset(previous, copy_.identity.Seed(), *last, bytes_) ==
             copy_.segment.end_offset &&
         HaveSameBytes(copy_.file.get(), previous, 0, kSegmentHeaderBytes) &&
         HaveSameBytes(copy_.file.get(), previous, *last, bytes_);
}

// Verifies the segment by reading the target file, so that corruption during copying is detected
// too. Error messages contain the path of the source file.
absl::Status SegmentCopier::Verify() const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                            file_system_->OpenFile(target_path_, FileSystem::Open::kReadOnly));
  const auto header = ReadSegmentHeader(file.get());
  if (!header.ok()) return Annotate(header.status(), source_path_);
  if (header->identity != copy_.identity || header->base_offset != name_.base_offset) {
    return MakeError(ErrorReason::kCorruptData,
                     source_path_ + ": the header belongs to another segment");
  }
  const auto report = [this](const StoredBatch& batch) {
    return policy_.on_copied(batch.header.batch_bytes());
  };
  EVENTLOG_ASSIGN_OR_RETURN(
      const ScanResult scan,
      ScanSegment(file.get(), source_path_, copy_.identity.Seed(), kSegmentHeaderBytes,
                  name_.base_offset, copy_.max_epoch, /*allow_gaps=*/false, report,
                  /*needs_records=*/false));
  EVENTLOG_RETURN_IF_ERROR(scan.stopped);
  const int64_t expected = copy_.segment.end_offset;
  if (scan.next_offset == expected) return absl::OkStatus();
  if (scan.next_offset > expected) {
    return MakeError(ErrorReason::kCorruptData,
                     fmt::format("{}: ends at offset {}, but the next segment begins at {}",
                                 source_path_, scan.next_offset, expected));
  }
  return MakeError(ErrorReason::kDurableDataMissing,
                   fmt::format("{}: offsets {} to {} are missing after its last batch",
                               source_path_, scan.next_offset, expected - 1));
}

// Copies or hard-links the indexes of a rolled segment. A missing index is skipped, because the
// restored log rebuilds it.
absl::Status SegmentCopier::CopyIndexes(const std::string* link_from) const {
  if (!is_finished()) return absl::OkStatus();
  for (const PathOfFile path_of : kIndexPaths) {
    const std::string index = path_of(copy_.target, name_);
    if (link_from != nullptr && file_system_->Link(path_of(*link_from, name_), index).ok())
      continue;
    const auto contents = ReadWholeFile(file_system_, path_of(copy_.source, name_), kMaxListBytes);
    if (contents.ok()) EVENTLOG_RETURN_IF_ERROR(ReplaceFile(file_system_, index, *contents));
  }
  return absl::OkStatus();
}

// For a rolled segment, a hard link to the previous backup's file is preferred. That file was
// verified when it was copied, and is unaffected if the source has become corrupt since. The active
// segment is never hard-linked to the source, because both the log and a restored copy would append
// to the same file.
absl::StatusOr<bool> SegmentCopier::Run() {
  EVENTLOG_ASSIGN_OR_RETURN(bytes_, is_finished() ? copy_.file->Size() : copy_.segment.bytes);
  const std::unique_ptr<File> previous = OpenPrevious();
  if (previous != nullptr && is_finished() && !policy_.verify_all && HasSameEnds(previous.get()) &&
      LinkFrom(copy_.previous)) {
    EVENTLOG_RETURN_IF_ERROR(policy_.on_copied(bytes_));
    EVENTLOG_RETURN_IF_ERROR(CopyIndexes(&copy_.previous));
    return true;
  }
  const bool is_linked = is_finished() && policy_.may_link && LinkFrom(copy_.source);
  const bool is_reused = !is_linked && previous != nullptr &&
                         HaveSameBytes(copy_.file.get(), previous.get(), 0, bytes_) &&
                         LinkFrom(copy_.previous);
  if (!is_linked && !is_reused) {
    EVENTLOG_RETURN_IF_ERROR(WriteNewFile(file_system_, target_path_, [this](File* target) {
      return CopyBytes(copy_.file.get(), source_path_, target, bytes_,
                       [this] { return policy_.on_copied(0); });
    }));
  }
  EVENTLOG_RETURN_IF_ERROR(Verify());
  EVENTLOG_RETURN_IF_ERROR(CopyIndexes(is_linked ? &copy_.source : nullptr));
  return is_reused;
}

}  // namespace

absl::StatusOr<bool> CopySegment(FileSystem* file_system, const SegmentCopy& copy,
                                 const CopyPolicy& policy) {
  return SegmentCopier(file_system, copy, policy).Run();
}

absl::Status RemoveCopiedSegment(FileSystem* file_system, const std::string& partition_directory,
                                 const SegmentName& segment) {
  for (const PathOfFile path_of : kIndexPaths) {
    EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, path_of(partition_directory, segment)));
  }
  return RemoveIfExists(file_system, SegmentPath(partition_directory, segment));
}

bool HaveSameBytes(File* one, File* other, int64_t begin, int64_t end) {
  const auto read = [end](File* file, int64_t at, std::string* bytes) {
    bytes->resize(static_cast<std::size_t>(std::min(kComparedBytes, end - at)));
    return file->ReadAt(at, absl::MakeSpan(*bytes)).value_or(0) == bytes->size();
  };
  std::string ones;
  std::string others;
  for (int64_t at = begin; at < end; at += std::ssize(ones)) {
    if (!read(one, at, &ones) || !read(other, at, &others) || ones != others) return false;
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
