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
using internal::kPublishedAt;

std::size_t PositionOfUnit(std::size_t index) {
  return internal::kArenaTableBytes + index * internal::kArenaUnitBytes;
}

uint64_t PublishedIn(std::string_view slot) {
  return internal::LoadLe<uint64_t>(slot.data() + kPublishedAt);
}

}  // namespace

ArenaFollower::ArenaFollower(FileSystem* file_system, std::string log_directory)
    : file_system_(file_system), log_directory_(std::move(log_directory)) {}

absl::Status ArenaFollower::Refresh(const internal::Checkpoint& checkpoint) {
  if (generation_ != checkpoint.generation || log_id_ != checkpoint.log_id) files_.clear();
  CloseFile();  // the file may have been replaced
  generation_ = checkpoint.generation;
  log_id_ = checkpoint.log_id;
  const auto names = file_system_->List(internal::ArenaDirectory(log_directory_));
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(names);
  for (const std::string& name : *names) {
    if (const auto number = internal::ParseArenaName(name)) files_.try_emplace(*number);
  }
  absl::Status refreshed = RefreshKnownFiles();
  CloseFile();
  return refreshed;
}

absl::Status ArenaFollower::RefreshKnownFiles() {
  for (auto& [number, chunks] : files_) {
    if (changed_ != nullptr && number == changed_number_) {
      EVENTLOG_RETURN_IF_ERROR(ReadFile(changed_.get(), &chunks));
      continue;
    }
    auto file = file_system_->OpenFile(internal::ArenaPath(log_directory_, number),
                                       FileSystem::Open::kReadOnly);
    if (absl::IsNotFound(file.status())) continue;
    EVENTLOG_RETURN_IF_ERROR(file);
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_changed, ReadFile(file->get(), &chunks));
    if (!has_changed) continue;
    changed_ = *std::move(file);
    changed_number_ = number;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ArenaFollower::ReadFile(File* file, std::vector<Chunk>* chunks) {
  chunks->resize(internal::kArenaSlots);
  scratch_.resize(internal::kArenaFileBytes);
  const absl::Span<char> table(scratch_.data(), internal::kArenaTableBytes);
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t table_bytes, file->ReadAt(0, table));
  if (table_bytes < table.size()) return false;  // the file is still being created
  bool has_changed = false;
  for (std::size_t i = 0; i < internal::kArenaSlots; ++i) {
    Chunk* const chunk = &(*chunks)[i];
    const std::string_view slot(&scratch_[i * kArenaSlotBytes], kArenaSlotBytes);
    if (chunk->slot == slot) continue;
    if (!ReadAdded(file, i, slot, chunk)) EVENTLOG_RETURN_IF_ERROR(ReadChunk(file, i, chunk));
    chunk->slot = slot;
    has_changed = true;
  }
  return has_changed;
}

bool ArenaFollower::ReadAdded(File* file, std::size_t index, std::string_view slot, Chunk* chunk) {
  if (!chunk->records.has_value() || !chunk->slot.starts_with(slot.substr(0, kPublishedAt))) {
    return false;
  }
  internal::JournalFrame& known = chunk->records->frame;
  const std::size_t begin = known.records.size();
  const std::size_t end = internal::PublishedBytes(PublishedIn(slot));
  if (end <= begin || end > chunk->bytes->size()) return false;
  const absl::Span<char> added(chunk->bytes->data() + begin, end - begin);
  if (!file->ReadAt(static_cast<int64_t>(PositionOfUnit(index) + begin), added).ok()) return false;
  const auto newest = internal::DecodeAddedRecords(known, {added.data(), added.size()},
                                                   PublishedIn(slot), &chunk->chain);
  if (!newest.ok()) return false;
  chunk->newest = {*newest, chunk->bytes};
  known.record_count += newest->record_count;
  known.records = {chunk->bytes->data(), end};
  return true;
}

// Reads one chunk. The caller must have read the chunk's entry in the slot table into scratch_.
// Retries if the writer changes that entry during the read.
absl::Status ArenaFollower::ReadChunk(File* file, std::size_t index, Chunk* chunk) {
  const absl::Span<char> slot(&scratch_[index * kArenaSlotBytes], kArenaSlotBytes);
  const std::size_t at = PositionOfUnit(index);
  *chunk = {};
  for (int i = 0; i < kMaxReadAttempts; ++i) {
    const std::size_t published = internal::PublishedBytes(PublishedIn({slot.data(), slot.size()}));
    // Try to decode without reading, because the chunk may be empty or from an earlier generation.
    std::optional<internal::ArenaChunkHeader> header;
    const auto decode = [&] {
      return internal::DecodeArenaChunk(scratch_, index, generation_, log_id_, &header,
                                        &chunk->chain);
    };
    auto frame = decode();
    if (!frame.ok() && header.has_value() && header->generation == generation_) {
      const absl::Span<char> records(&scratch_[at], std::min(published, scratch_.size() - at));
      EVENTLOG_RETURN_IF_ERROR(file->ReadAt(static_cast<int64_t>(at), records));
      frame = decode();
    }
    if (frame.ok() && frame->has_value()) {
      chunk->bytes = std::make_shared<std::string>((*frame)->records);
      chunk->bytes->resize(std::min<std::size_t>(2 * published, header->chunk_bytes));
      chunk->records = {**frame, chunk->bytes};
      chunk->records->frame.records = {chunk->bytes->data(), published};
    }
    if (frame.ok()) return absl::OkStatus();
    const bool is_newer = header.has_value() && header->generation > generation_;
    if (is_newer || !absl::IsDataLoss(frame.status())) return frame.status();
    const std::string before(slot.data(), slot.size());
    EVENTLOG_RETURN_IF_ERROR(file->ReadAt(static_cast<int64_t>(index * kArenaSlotBytes), slot));
    if (std::equal(slot.begin(), slot.end(), before.begin())) break;
  }
  return absl::OkStatus();
}

std::vector<const TailFrame*> ArenaFollower::Frames() const {
  std::vector<const TailFrame*> frames;
  for (const auto& [number, chunks] : files_) {
    for (const Chunk& chunk : chunks) {
      if (chunk.newest.has_value()) frames.push_back(&*chunk.newest);
      if (chunk.records.has_value()) frames.push_back(&*chunk.records);
    }
  }
  return frames;
}

}  // namespace eventlog::inline v1::inspect
