#include "journal/arena.h"

#include <algorithm>
#include <bit>
#include <thread>
#include <utility>

#include "base/assert.h"
#include "base/error.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "io/zeros.h"
#include "journal/arena_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kLargeUnits = Arena::kLargeChunkBytes / kArenaUnitBytes;
constexpr uint64_t kLargeMask = (uint64_t{1} << kLargeUnits) - 1;

// Returns the index of the first `units` consecutive free units that is a multiple of `units`, or
// kArenaSlots if there is none. Low indexes are preferred because they are reused most often, and
// so tend to be in the CPU cache.
std::size_t FindFree(uint64_t free, std::size_t units) {
  const uint64_t mask = (uint64_t{1} << units) - 1;
  for (std::size_t at = 0; at < kArenaSlots; at += units) {
    if ((free >> at & mask) == mask) return at;
  }
  return kArenaSlots;
}

// Finds a free unit for a small chunk within an aligned group of four units that is already partly
// used. This keeps completely free groups available for large chunks.
std::size_t FindRemainder(uint64_t free) {
  for (std::size_t at = 0; at < kArenaSlots; at += kLargeUnits) {
    const uint64_t four = free >> at & kLargeMask;
    if (four != 0 && four != kLargeMask) return at + FindFree(four, 1);
  }
  return kArenaSlots;
}

}  // namespace

class Arena::Chunk final : public ArenaChunk {
 public:
  Chunk(Arena* arena, const ArenaFile* mapped, std::size_t its_file, std::size_t its_slot,
        std::size_t units)
      : ArenaChunk(mapped->CopyOf(its_slot), units * kArenaUnitBytes),
        file(its_file),
        slot(its_slot),
        arena_(arena),
        mapped_(mapped) {}
  ~Chunk() override { arena_->ReleaseChunk(*this); }

  void Begin(ArenaChunkHeader header) override {
    header.generation = arena_->generation_;
    header.chunk_bytes = static_cast<uint32_t>(capacity());
    StartChain(StoreArenaChunkHeader(bytes(), header, arena_->log_id_));
    has_header_ = mapped_->StoreHeader(slot);
  }
  bool Publish(std::size_t end) override {
    EVENTLOG_ASSERT(end <= capacity());
    return has_header_ &&
           mapped_->Publish(slot, std::exchange(published_, end), end, PublishedWord(end, chain()));
  }
  void Prefetch(std::size_t position) const override { mapped_->Prefetch(slot, position); }

  const std::size_t file;
  const std::size_t slot;
  Users::iterator user;

 private:
  Arena* const arena_;
  const ArenaFile* const mapped_;
  bool has_header_ = false;
  std::size_t published_ = 0;
};

Arena::Arena(FileSystem* file_system, std::string log_directory, bool accept_sigbus)
    : file_system_(file_system),
      log_directory_(std::move(log_directory)),
      accept_sigbus_(accept_sigbus) {}

Arena::~Arena() = default;

void Arena::Start(const Uuid& log_id, uint64_t generation) {
  MutexLock lock(&mutex_);
  log_id_ = log_id;
  generation_ = generation;
  why_off_.clear();
  are_unmapped_erased_ = false;
  off_.store(false, std::memory_order_relaxed);
}

void Arena::Close() {
  MutexLock lock(&mutex_);
  if (users_.empty()) files_.clear();
}

std::unique_ptr<ArenaChunk> Arena::Take(std::weak_ptr<ArenaUser> user) {
  MutexLock lock(&mutex_);
  std::unique_ptr<Chunk> chunk;
  const bool scarce = is_scarce();
  while (chunk == nullptr) {
    chunk = TakeUnits(scarce ? 1 : kLargeUnits);
    if (chunk == nullptr && !Grow()) break;
  }
  if (chunk == nullptr && !scarce) chunk = TakeUnits(1);
  if (chunk == nullptr) return nullptr;
  chunk->user = users_.insert(users_.end(), std::move(user));
  return chunk;
}

std::unique_ptr<Arena::Chunk> Arena::TakeUnits(std::size_t units) {
  for (const bool remainder : {true, false}) {
    if (remainder && units != 1) continue;
    for (std::size_t number = 0; number < files_.size(); ++number) {
      MappedFile& file = files_[number];
      const std::size_t slot = remainder ? FindRemainder(file.free) : FindFree(file.free, units);
      if (slot == kArenaSlots) continue;
      const uint64_t taken = ((uint64_t{1} << units) - 1) << slot;
      if (!EraseUnits(&file, taken).ok()) continue;
      file.free &= ~taken;
      CountTaken(static_cast<std::ptrdiff_t>(units));
      return std::make_unique<Chunk>(this, file.file.get(), number, slot, units);
    }
  }
  return nullptr;
}

void Arena::CountTaken(std::ptrdiff_t units) {
  taken_units_ += static_cast<std::size_t>(units);
  scarce_.store(taken_units_ * 2 > kMaxFiles * kArenaSlots, std::memory_order_relaxed);
}

void Arena::ReleaseChunk(const Chunk& chunk) {
  MutexLock lock(&mutex_);
  const std::size_t units = chunk.capacity() / kArenaUnitBytes;
  files_[chunk.file].free |= ((uint64_t{1} << units) - 1) << chunk.slot;
  users_.erase(chunk.user);
  CountTaken(-static_cast<std::ptrdiff_t>(units));
}

std::shared_ptr<ArenaUser> Arena::LongestUser() const {
  MutexLock lock(&mutex_);
  for (const auto& weak : users_) {
    if (auto user = weak.lock(); user != nullptr) return user;
  }
  return nullptr;
}

std::string Arena::WhyOff() const {
  MutexLock lock(&mutex_);
  return why_off_;
}

// Erases in ascending order. A chunk's header is in the slot of its first unit, so the chunk is
// unpublished before any of its bytes change.
absl::Status Arena::EraseUnits(MappedFile* file, uint64_t units) {
  for (units &= file->stale; units != 0; units &= units - 1) {
    const int unit = std::countr_zero(units);
    const absl::StatusOr<bool> has_written = file->file->Erase(static_cast<std::size_t>(unit));
    if (has_written.value_or(true)) file->has_unsynced_zeros = true;
    EVENTLOG_RETURN_IF_ERROR(has_written);
    file->stale &= ~(uint64_t{1} << unit);
  }
  return absl::OkStatus();
}

absl::Status Arena::MarkStale() {
  MutexLock lock(&mutex_);
  for (MappedFile& file : files_) file.stale = ~uint64_t{0};
  if (are_unmapped_erased_) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(EraseUnmappedFiles());
  are_unmapped_erased_ = true;
  return absl::OkStatus();
}

// Erases the arena files that this process has not mapped. That is safe because their chunks belong
// to earlier generations, which recovery ignores (R18).
absl::Status Arena::EraseUnmappedFiles() {
  const auto names = file_system_->List(ArenaDirectory(log_directory_));
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(names);
  for (const std::string& name : *names) {
    const auto number = ParseArenaName(name);
    if (!number.has_value() || *number < files_.size()) continue;
    EVENTLOG_ASSIGN_OR_RETURN(
        const auto file,
        file_system_->OpenFile(ArenaPath(log_directory_, *number), FileSystem::Open::kExisting));
    EVENTLOG_RETURN_IF_ERROR(EraseContents(file.get(), static_cast<int64_t>(kArenaFileBytes)));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Arena::EraseFreeUnits() {
  bool is_in_use = false;
  for (MappedFile& file : files_) {
    EVENTLOG_RETURN_IF_ERROR(EraseUnits(&file, file.free));
    is_in_use = is_in_use || file.stale != 0;
  }
  return is_in_use;
}

absl::Status Arena::EraseStale() {
  for (;;) {
    {
      MutexLock lock(&mutex_);
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_in_use, EraseFreeUnits());
      if (!is_in_use) break;
    }
    // Chunks marked for erasure are older than all others, so spill the oldest chunk's user.
    if (const auto user = LongestUser(); user != nullptr) {
      EVENTLOG_RETURN_IF_ERROR(user->SpillChunks());
    }
    std::this_thread::yield();  // a reader may still be copying from a chunk
  }
  return SyncErased();
}

// Fsyncs the arena files in which units were zeroed. Releases the lock during each fsync, so that
// appends can continue.
absl::Status Arena::SyncErased() {
  for (std::size_t number = 0;; ++number) {
    const ArenaFile* file = nullptr;
    {
      MutexLock lock(&mutex_);
      if (number >= files_.size()) return absl::OkStatus();
      if (!files_[number].has_unsynced_zeros) continue;
      file = files_[number].file.get();
    }
    EVENTLOG_RETURN_IF_ERROR(file->Sync());
    MutexLock lock(&mutex_);
    files_[number].has_unsynced_zeros = false;
  }
}

bool Arena::Grow() {
  if (is_off() || files_.size() == kMaxFiles) return false;
  auto mapped = Map(files_.size());
  if (!mapped.ok()) {
    // A lack of disk space or file descriptors may be temporary. Any other failure to map the first
    // file disables the arena.
    if (!absl::IsResourceExhausted(mapped.status()) && files_.empty()) {
      why_off_ = std::string(mapped.status().message());
      off_.store(true, std::memory_order_relaxed);
    }
    return false;
  }
  files_.push_back({*std::move(mapped)});
  return true;
}

absl::StatusOr<std::unique_ptr<ArenaFile>> Arena::Map(uint64_t number) const {
  const absl::Status made = file_system_->CreateDirectory(ArenaDirectory(log_directory_));
  if (!made.ok() && !absl::IsAlreadyExists(made)) return made;
  const std::string path = ArenaPath(log_directory_, number);
  auto file = file_system_->OpenFile(path, FileSystem::Open::kExisting);
  if (absl::IsNotFound(file.status())) {
    file = file_system_->OpenFile(path, FileSystem::Open::kCreateNew);
  }
  EVENTLOG_RETURN_IF_ERROR(file);
  auto mapped = ArenaFile::Map(*std::move(file), accept_sigbus_);
  if (!mapped.ok()) RemoveIfExists(file_system_, path).IgnoreError();  // it is unusable
  return mapped;
}

}  // namespace eventlog::inline v1::internal
