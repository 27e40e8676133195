#include "inspect/arena_follower.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/types/span.h"
#include "base/bytes.h"
#include "eventlog/status_macros.h"
#include "format/arena_chunk.h"
#include "format/file_names.h"
#include "inspect/stored_file.h"

namespace eventlog::inline v1::inspect {
namespace {

using internal::kArenaSlotBytes;

}  // namespace

ArenaFollower::ArenaFollower(FileSystem* file_system, std::string log_directory)
    : file_system_(file_system), log_directory_(std::move(log_directory)) {}

absl::Status ArenaFollower::Refresh(const internal::Checkpoint& checkpoint) {
  if (generation_ != checkpoint.generation || log_id_ != checkpoint.log_id) files_.clear();
  generation_ = checkpoint.generation;
  log_id_ = checkpoint.log_id;
  const auto names = file_system_->List(internal::ArenaDirectory(log_directory_));
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(names);
  for (const std::string& name : *names) {
    if (const auto number = internal::ParseArenaName(name)) files_.try_emplace(*number);
  }
  return RefreshKnownFiles();
}

absl::Status ArenaFollower::RefreshKnownFiles() {
  for (auto& [number, chunks] : files_) {
    const auto file = file_system_->OpenFile(internal::ArenaPath(log_directory_, number),
                                             FileSystem::Open::kReadOnly);
    if (absl::IsNotFound(file.status())) continue;
    EVENTLOG_RETURN_IF_ERROR(file);
    EVENTLOG_RETURN_IF_ERROR(ReadFile(file->get(), &chunks));
  }
  return absl::OkStatus();
}

absl::Status ArenaFollower::ReadFile(File* file, std::vector<Chunk>* chunks) {
  chunks->resize(internal::kArenaSlots);
  scratch_.resize(internal::kArenaFileBytes);
  const absl::Span<char> table(scratch_.data(), internal::kArenaTableBytes);
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t table_bytes, file->ReadAt(0, table));
  if (table_bytes < table.size()) return absl::OkStatus();  // the file is still being created
  for (std::size_t i = 0; i < internal::kArenaSlots; ++i) {
    Chunk* const chunk = &(*chunks)[i];
    const std::string_view slot(&scratch_[i * kArenaSlotBytes], kArenaSlotBytes);
    if (chunk->slot == slot) continue;
    EVENTLOG_ASSIGN_OR_RETURN(chunk->records, ReadChunk(file, i));
    chunk->slot = slot;
  }
  return absl::OkStatus();
}

// Reads one chunk. The caller must have read the chunk's entry in the slot table into scratch_.
// Retries if the writer changes that entry during the read.
absl::StatusOr<std::optional<TailFrame>> ArenaFollower::ReadChunk(File* file, std::size_t index) {
  const absl::Span<char> slot(&scratch_[index * kArenaSlotBytes], kArenaSlotBytes);
  const std::size_t at = internal::kArenaTableBytes + index * internal::kArenaUnitBytes;
  for (int i = 0; i < kMaxReadAttempts; ++i) {
    // Try to decode without reading, because scratch_ may still hold this chunk's records from an
    // earlier read. If they are stale, the checksum fails.
    std::optional<internal::ArenaChunkHeader> header;
    auto frame = internal::DecodeArenaChunk(scratch_, index, generation_, log_id_, &header);
    if (!frame.ok() && header.has_value() && header->generation == generation_) {
      const std::size_t published = internal::PublishedBytes(
          internal::LoadLe<uint64_t>(slot.data() + internal::kPublishedAt));
      const absl::Span<char> records(&scratch_[at], std::min(published, scratch_.size() - at));
      EVENTLOG_RETURN_IF_ERROR(file->ReadAt(static_cast<int64_t>(at), records));
      frame = internal::DecodeArenaChunk(scratch_, index, generation_, log_id_, &header);
    }
    if (frame.ok()) return frame->has_value() ? std::optional(CopyOfFrame(**frame)) : std::nullopt;
    const bool is_newer = header.has_value() && header->generation > generation_;
    if (is_newer || !absl::IsDataLoss(frame.status())) return frame.status();
    const std::string before(slot.data(), slot.size());
    EVENTLOG_RETURN_IF_ERROR(file->ReadAt(static_cast<int64_t>(index * kArenaSlotBytes), slot));
    if (std::equal(slot.begin(), slot.end(), before.begin())) break;
  }
  return std::nullopt;
}

std::vector<const TailFrame*> ArenaFollower::Frames() const {
  std::vector<const TailFrame*> frames;
  for (const auto& [number, chunks] : files_) {
    for (const Chunk& chunk : chunks) {
      if (chunk.records.has_value()) frames.push_back(&*chunk.records);
    }
  }
  return frames;
}

}  // namespace eventlog::inline v1::inspect
