#include "engine/storage/log_storage.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "base/process.h"
#include "engine/replicas/replicas.h"
#include "format/change.h"
#include "format/file_names.h"
#include "io/monitored_files.h"
#include "io/posix_file_system.h"
#include "journal/arena.h"
#include "journal/journal.h"
#include "segment/batch_cache.h"
#include "segment/key_index_cache.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kDirtyFilesFactor = 5;
constexpr int64_t kKeyIndexCacheBytes = 32 << 20;
constexpr int64_t kKeyRecordsPart = 4;  // the key lookup cache gets an extra cache_bytes / 4

}  // namespace

LogStorage::LogStorage(StorageEnvironment environment)
    : environment_(std::move(environment)),
      errors_(environment_.options->clock, environment_.notifier->events()) {}

LogStorage::~LogStorage() = default;

void LogStorage::Open(std::unique_ptr<FileSystem> own_file_system) {
  const LogOptions& options = *environment_.options;
  own_file_system_ = std::move(own_file_system);
  file_system_ = own_file_system_ != nullptr ? own_file_system_.get() : options.file_system;
  reserve_ = std::make_unique<DiskReserve>(
      file_system_,
      DiskReserve::Paths{JournalReservePath(options.directory),
                         SegmentsDirectory(options.directory), ArenaDirectory(options.directory)},
      &errors_);
  monitored_files_ = MonitorFiles(file_system_, &errors_, reserve_.get());
  FileSystem* const monitored = monitored_files_.get();
  const auto max_open_files = static_cast<std::size_t>(options.tuning.max_open_files);
  // Use at most half of the process's file descriptor limit for cached files. The rest is left for
  // the application, the journal and files that are being replaced.
  const std::size_t available = DescriptorLimit() / 2;
  files_ = std::make_unique<FileCache>(monitored, std::min(max_open_files, available),
                                       std::min(kDirtyFilesFactor * max_open_files, available),
                                       options.memory ? nullptr : environment_.schedule_writeback);
  batches_ = std::make_unique<BatchCache>(options.tuning.cache_bytes);
  key_indexes_ = std::make_unique<KeyIndexCache>(kKeyIndexCacheBytes);
  key_records_ = std::make_unique<KeyRecordCache>(options.tuning.cache_bytes / kKeyRecordsPart);
  journal_ = std::make_unique<Journal>(monitored, options.directory, options.tuning.journal_bytes,
                                       environment_.health,
                                       [this](int64_t bytes) { reserve_->SetJournalBytes(bytes); });
  if (environment_.replicas != nullptr) {
    journal_->ReplicateBy([this](std::string_view frames, absl::FunctionRef<void()> write) {
      return environment_.replicas->Commit(EncodeRecordsChange(frames), [&] {
        write();  // an error poisons the log
        return absl::OkStatus();
      });
    });
  }
  arena_ = std::make_unique<Arena>(monitored, options.directory, options.tuning.accept_sigbus);
  catalog_ =
      std::make_unique<TopicCatalog>(options.memory ? nullptr : monitored, options.directory);
}

// A manual clock makes the log deterministic.
Overlap LogStorage::overlap() const {
  const LogOptions& options = *environment_.options;
  const bool is_serial = options.memory || !*options.background_thread || options.clock->IsManual();
  return is_serial ? Overlap::kNever : Overlap::kIfSlow;
}

void LogStorage::AnnounceIn(Announcements announcements) {
  journal_->ProveIn(announcements.proof);
  catalog_->AnnounceIn(announcements.changes.get());
  changes_ = std::move(announcements.changes);
}

void LogStorage::CloseFiles() {
  files_->ForgetAll();
  journal_->Close();
  arena_->Close();
}

void LogStorage::ReleaseDirectory() {
  lock_.reset();
  ClosePosixDirectory(own_file_system_.get());
}

PartitionEnvironment LogStorage::MakePartitionEnvironment() {
  return {.files = files_.get(),
          .batches = batches_.get(),
          .journal = journal_.get(),
          .arena = arena_.get(),
          .health = environment_.health,
          .events = environment_.notifier->events(),
          .time = environment_.time,
          .pending_events = environment_.notifier->partition_events(),
          .key_indexes = key_indexes_.get(),
          .key_records = key_records_.get(),
          .writer = &external_writer_,
          .errors = &errors_,
          .changes = &changes_,
          .schedule_key_indexing = environment_.schedule_key_indexing};
}

absl::Status LogStorage::WithReserve(absl::FunctionRef<absl::Status()> work) const {
  absl::Status done = work();
  if (!IsDiskFull(done)) return done;
  const DiskReserve::Use use(reserve_.get());
  return work();
}

}  // namespace eventlog::inline v1::internal
