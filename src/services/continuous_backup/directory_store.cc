// An object is written to a temporary file, which is then hard-linked under the object's name.
// Unlike a rename, that fails if the name exists, also on NFS.
#include <algorithm>
#include <utility>

#include "backup/backup_directory.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/uuid.h"
#include "continuous_backup/object_format.h"
#include "eventlog/object_store.h"
#include "eventlog/random.h"
#include "fmt/format.h"
#include "io/durable_file.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

constexpr char kTemporaryFolder[] = "tmp";

class FileStore final : public ObjectStore {
 public:
  FileStore(std::string directory, FileSystem* file_system)
      : file_system_(file_system), directory_(ResolveTarget(file_system, std::move(directory))) {}

  std::string location() const override { return directory_; }

  absl::Status PutIfAbsent(const std::string& name, std::string_view bytes) override
      EVENTLOG_LOCKS(mutex_) {
    EVENTLOG_RETURN_IF_ERROR(Prepare());
    const std::string temporary =
        fmt::format("{}/{}", PathOf(kTemporaryFolder), Uuid::Generate(Random::System()).ToString());
    absl::Status stored = Write(temporary, bytes);
    if (stored.ok()) stored = file_system_->Link(temporary, PathOf(name));
    file_system_->Remove(temporary).IgnoreError();
    // The process that created an existing object may have been killed before this fsync.
    if (stored.ok() || absl::IsAlreadyExists(stored)) {
      EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(ParentDirectory(PathOf(name))));
    }
    return absl::IsNotFound(stored) ? absl::UnavailableError(stored.message()) : stored;
  }

  absl::StatusOr<std::string> Get(const std::string& name, int64_t max_bytes) override {
    EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                              file_system_->OpenFile(PathOf(name), FileSystem::Open::kReadOnly));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, file->Size());
    std::string bytes(static_cast<std::size_t>(std::min(size, max_bytes)), '\0');
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read, file->ReadAt(0, absl::MakeSpan(bytes)));
    bytes.resize(read);
    return bytes;
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder, const std::string& after,
                                                int64_t limit) override EVENTLOG_LOCKS(mutex_) {
    auto names = file_system_->List(PathOf(folder));
    if (absl::IsNotFound(names.status()) && !is_prepared()) return std::vector<std::string>();
    EVENTLOG_RETURN_IF_ERROR(names);
    for (std::string& name : *names) name.insert(0, folder + "/");
    std::erase_if(*names, [&after](const std::string& name) { return name <= after; });
    const auto end = names->begin() + std::min<int64_t>(limit, std::ssize(*names));
    std::partial_sort(names->begin(), end, names->end());
    names->erase(end, names->end());
    return names;
  }

  absl::StatusOr<std::vector<ListedObject>> ListWithSizes(const std::string& folder,
                                                          const std::string& after,
                                                          int64_t limit) override
      EVENTLOG_LOCKS(mutex_) {
    EVENTLOG_ASSIGN_OR_RETURN(auto names, List(folder, after, limit));
    std::vector<ListedObject> objects;
    for (std::string& name : names) {
      // The size stays unknown if the file was just deleted, or is not an object.
      const auto file = file_system_->OpenFile(PathOf(name), FileSystem::Open::kReadOnly);
      objects.push_back({std::move(name), file.ok() ? (*file)->Size().value_or(-1) : -1});
    }
    return objects;
  }

  absl::Status Delete(const std::string& name) override {
    return RemoveIfExists(file_system_, PathOf(name));
  }

 private:
  std::string PathOf(const std::string& name) const { return directory_ + "/" + name; }
  bool is_prepared() EVENTLOG_LOCKS(mutex_) {
    MutexLock lock(&mutex_);
    return is_prepared_;
  }

  absl::Status Write(const std::string& path, std::string_view bytes) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                              file_system_->OpenFile(path, FileSystem::Open::kCreateNew));
    EVENTLOG_RETURN_IF_ERROR(file->WriteAt(0, {&bytes, 1}));
    return file->SyncData();
  }

  absl::Status CheckIsStore() const {
    const auto names = ListWithoutOsMetadata(file_system_, directory_);
    if (absl::IsNotFound(names.status())) {
      const absl::Status path = CheckTargetPath(file_system_, directory_);
      if (absl::IsAlreadyExists(path)) return absl::FailedPreconditionError(path.message());
      EVENTLOG_RETURN_IF_ERROR(path);
      return file_system_->List(ParentDirectory(directory_)).status();
    }
    EVENTLOG_RETURN_IF_ERROR(names);
    if (std::count(names->begin(), names->end(), kPointsFolder) > 0) return absl::OkStatus();
    for (const std::string& name : *names) {
      if (name == kChunksFolder || name == kTemporaryFolder || name == "lost+found") continue;
      return absl::FailedPreconditionError(fmt::format(
          "{} cannot hold a continuous backup, because it contains {}", directory_, name));
    }
    return absl::OkStatus();
  }

  // Creates the folders only once. If they disappear later, the disk has probably been unmounted.
  absl::Status Prepare() EVENTLOG_LOCKS(mutex_) {
    MutexLock lock(&mutex_);
    if (is_prepared_) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(CheckIsStore());
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(file_system_, directory_));
    for (const char* const folder : {kPointsFolder, kChunksFolder, kTemporaryFolder}) {
      EVENTLOG_RETURN_IF_ERROR(CreateDirectories(file_system_, PathOf(folder)));
    }
    // If another process is still writing one of these, it retries.
    EVENTLOG_ASSIGN_OR_RETURN(const auto leftovers, file_system_->List(PathOf(kTemporaryFolder)));
    for (const std::string& name : leftovers) {
      if (name.size() != Uuid().ToString().size()) continue;
      file_system_->Remove(PathOf(kTemporaryFolder) + "/" + name).IgnoreError();
    }
    is_prepared_ = true;
    return absl::OkStatus();
  }

  FileSystem* const file_system_;
  const std::string directory_;
  Mutex mutex_;
  bool is_prepared_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace
}  // namespace internal

std::shared_ptr<ObjectStore> DirectoryStore(std::string directory, FileSystem* file_system) {
  if (file_system == nullptr) file_system = FileSystem::Posix();
  return std::make_shared<internal::FileStore>(std::move(directory), file_system);
}

}  // namespace eventlog::inline v1
