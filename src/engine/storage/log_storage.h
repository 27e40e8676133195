// Owns what the partitions of a log share: the file system, the directory lock, the caches, the
// disk reserve, the journal, the arena and the catalog.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/health.h"
#include "base/log_time.h"
#include "base/storage_errors.h"
#include "catalog/topic_catalog.h"
#include "engine/notifier.h"
#include "eventlog/options.h"
#include "io/concurrent_tasks.h"
#include "io/disk_reserve.h"
#include "io/file_cache.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class Replicas;
class SyncProof;

// The parts of the log that the LogStorage uses. They must outlive it.
struct StorageEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  Health* health = nullptr;
  Notifier* notifier = nullptr;
  Replicas* replicas = nullptr;  // null unless the log is replicated
  std::function<void()> schedule_key_indexing = {};
  std::function<void()> schedule_writeback = {};
};

// The shared memory through which the owner of a shared log informs its guests.
struct Announcements {
  SyncProof* proof = nullptr;
  std::shared_ptr<ChangeTable> changes = {};  // may be null even in the owner
};

// Thread-safe, except for Open, SetLock, SetExternalWriter, AnnounceIn, CloseFiles and
// ReleaseDirectory, which only the thread that opens or closes the log may call.
class LogStorage {
 public:
  explicit LogStorage(StorageEnvironment environment);
  ~LogStorage();

  // Creates the parts, without reading or writing any file. The accessors return null before. If
  // `own_file_system` is null, uses LogOptions::file_system.
  void Open(std::unique_ptr<FileSystem> own_file_system);
  // Keeps the lock on the log's directory.
  void SetLock(std::unique_ptr<File> lock) { lock_ = std::move(lock); }
  // Makes PartitionEnvironment::writer forward to `writer`.
  void SetExternalWriter(ExternalWriterView* writer) { external_writer_.target = writer; }
  // Makes the owner of a shared log announce its changes to the guests. Call it before the
  // recovery, and with a default argument when this process is no longer the owner.
  void AnnounceIn(Announcements announcements = {});
  // Closes everything that could still write to the log's files. Keeps the lock.
  void CloseFiles();
  // Unlocks and closes the log's directory. Afterwards no file may be opened.
  void ReleaseDirectory();

  LogKind kind() const {
    if (environment_.replicas != nullptr) return LogKind::kReplicated;
    return environment_.options->memory ? LogKind::kMemory : LogKind::kDisk;
  }
  // Whether the disk I/O of different partitions may run on temporary threads.
  Overlap overlap() const;
  FileSystem* file_system() const { return file_system_; }
  // Wraps file_system(), counts its I/O errors in errors(), and connects it to reserve().
  FileSystem* monitored_files() const { return monitored_files_.get(); }
  const StorageErrors& errors() const { return errors_; }
  DiskReserve* reserve() const { return reserve_.get(); }
  FileCache* files() const { return files_.get(); }
  Journal* journal() const { return journal_.get(); }
  Arena* arena() const { return arena_.get(); }
  TopicCatalog* catalog() const { return catalog_.get(); }
  ChangeTable* changes() const { return changes_.get(); }  // may be null
  PartitionEnvironment MakePartitionEnvironment();

  // Runs `work`. If it fails because the disk is full, runs it again with access to the
  // disk reserve.
  absl::Status WithReserve(absl::FunctionRef<absl::Status()> work) const;

 private:
  struct ForwardingWriter final : ExternalWriterView {
    void Reload(const PartitionIdentity& partition) override {
      if (target != nullptr) target->Reload(partition);
    }
    ExternalWriterView* target = nullptr;
  };

  const StorageEnvironment environment_;
  std::unique_ptr<FileSystem> own_file_system_;  // in-memory files, or the locked directory's files
  FileSystem* file_system_ = nullptr;
  StorageErrors errors_;
  std::unique_ptr<DiskReserve> reserve_;
  std::unique_ptr<FileSystem> monitored_files_;
  std::unique_ptr<File> lock_;
  std::unique_ptr<FileCache> files_;
  std::unique_ptr<BatchCache> batches_;
  std::unique_ptr<KeyIndexCache> key_indexes_;
  std::unique_ptr<KeyRecordCache> key_records_;
  std::unique_ptr<Journal> journal_;
  std::unique_ptr<Arena> arena_;
  std::unique_ptr<TopicCatalog> catalog_;
  ForwardingWriter external_writer_;
  std::shared_ptr<ChangeTable> changes_;
};

}  // namespace eventlog::inline v1::internal
