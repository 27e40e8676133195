#include "connect/sqlite/write_lock.h"

#include <memory>

namespace eventlog::inline v1::sqlite {
namespace {

// Replaces the methods of one database file, until that is closed.
struct LockAvoider : sqlite3_io_methods {
  const sqlite3_io_methods* original = nullptr;
  mutable int refusals = 0;  // since the last read began
};

const LockAvoider* AvoiderOf(const sqlite3_file* file) {
  return static_cast<const LockAvoider*>(file->pMethods);
}

int LockUnlessToWrite(sqlite3_file* file, int lock, int count, int flags) {
  // See https://www.sqlite.org/walformat.html#wal_locks.
  constexpr int kWriteLock = 0;
  constexpr int kFirstReadLock = 3;
  constexpr int kMaxRefusals = 25;  // SQLite tries 100 times, with growing pauses
  const LockAvoider* const avoider = AvoiderOf(file);
  if (lock >= kFirstReadLock) avoider->refusals = 0;
  if (lock == kWriteLock && (flags & SQLITE_SHM_LOCK) != 0 && ++avoider->refusals <= kMaxRefusals) {
    return SQLITE_BUSY;
  }
  return avoider->original->xShmLock(file, lock, count, flags);
}

int CloseWithAvoider(sqlite3_file* file) {
  const std::unique_ptr<const LockAvoider> avoider(AvoiderOf(file));
  file->pMethods = avoider->original;
  return avoider->original->xClose(file);
}

}  // namespace

void AvoidWriteLock(sqlite3* reader) {
  sqlite3_file* file = nullptr;
  sqlite3_file_control(reader, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  auto avoider = std::make_unique<LockAvoider>(LockAvoider{*file->pMethods, file->pMethods});
  avoider->xShmLock = LockUnlessToWrite;
  avoider->xClose = CloseWithAvoider;
  file->pMethods = avoider.release();
}

}  // namespace eventlog::inline v1::sqlite
