// A file system that blocks certain calls, so that a test can check what continues without them.
#pragma once

#include <atomic>
#include <string>
#include <thread>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"

namespace eventlog::test {

class HeldCalls {
 public:
  FaultFileSystem* files() { return &files_; }

  // Blocks the calls of this name whose path contains `where`, until Release.
  void Hold(const std::string& name, const std::string& where) {
    is_held_ = true;
    files_.Intercept([=, this](const FaultFileSystem::Call& call) {
      if (call.name != name || call.path.find(where) == std::string::npos) return absl::OkStatus();
      ++calls_;
      while (is_held_) std::this_thread::sleep_for(std::chrono::milliseconds(1));
      return absl::OkStatus();
    });
  }
  void AwaitCall() const {
    while (calls_ == 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  void Release() { is_held_ = false; }
  // Counts the matching calls, also after Release.
  int calls() const { return calls_; }

 private:
  MemoryFileSystem memory_;
  FaultFileSystem files_{&memory_};
  std::atomic<bool> is_held_ = false;
  std::atomic<int> calls_ = 0;
};

}  // namespace eventlog::test
