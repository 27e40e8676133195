// A file system that injects faults, for tests. Link eventlog::testing.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1 {

// Forwards every call, including those of its Files, to another file system, except for the calls
// that a test makes fail. A test identifies calls by the method name in FileSystem or File, for
// example "OpenFile", "WriteAt" or "SyncData". An unknown name aborts the process, because the test
// would otherwise pass without testing anything.
//
// Thread-safe. Blocks where the other file system blocks. Must outlive every Log that uses it.
class FaultFileSystem final : public FileSystem {
 public:
  // The error that a call returns instead of being forwarded.
  enum class Fault {
    kIoError,           // Internal: the device failed
    kDiskFull,          // ResourceExhausted with kDiskFull
    kTooManyOpenFiles,  // ResourceExhausted
  };

  // A call that is about to be forwarded.
  struct Call {
    std::string_view name;  // for example "WriteAt"
    // For a File, the path with which it was opened. For a call with two paths, the first.
    const std::string& path;
    int64_t number;  // counts all calls since the start or the last ResetCounts, from 1
  };

  // Decides the outcome of a call. OK forwards it; any other Status is returned instead.
  using Interceptor = std::function<absl::Status(const Call& call)>;
  // Returns the error of a call with this fault, for use in interceptors.
  static absl::Status ErrorOf(Fault fault, const Call& call);

  // Forwards to `inner`, which must outlive this object and every File that it has opened.
  explicit FaultFileSystem(FileSystem* inner);
  ~FaultFileSystem() override;

  // Makes the next call of this name fail, on whatever thread. After two calls of FailNext the next
  // two calls fail.
  void FailNext(std::string_view call, Fault fault);
  // Makes every call of this name fail until Heal.
  void FailAll(std::string_view call, Fault fault);
  // Calls the interceptor before every call that has no fault set, on the caller's thread and with
  // no lock held. It may use this object, and several threads may call it concurrently. Replaces
  // the previous interceptor; null removes it.
  void Intercept(Interceptor interceptor);
  // Removes all faults and the interceptor, so that every call is forwarded again.
  void Heal();

  // Returns the number of calls of this name since the start or the last ResetCounts, including
  // failed ones.
  int64_t Count(std::string_view call) const;
  // Returns the total number of calls.
  int64_t Count() const;
  // Sets all counts to zero.
  void ResetCounts();

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override;
  absl::Status CreateDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Link(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override;
  // Like File::StartWriteback, this call is neither counted nor intercepted.
  std::optional<int64_t> FreeBytes(const std::string& directory) override;

 private:
  struct State;
  class FaultFile;

  FileSystem* const inner_;
  const std::shared_ptr<State> state_;  // open files share it
};

}  // namespace eventlog::inline v1
