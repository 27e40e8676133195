// A real ext4 file system on a loop device, with simulated power loss: the kernel discards all data
// that it has not written to the device. Requires root.
#pragma once

#include <atomic>
#include <string>

namespace eventlog::test {

// Use it in a separate process, after Isolate has created a private mount namespace. The mount, the
// loop device and the image then disappear however the process exits. Not thread-safe, except for
// LosePower.
class Ext4Disk {
 public:
  // Moves this process into a private mount namespace. Returns an error message, or an empty
  // string.
  static std::string Isolate();

  // `path` is a directory. The image is created in it, and the file system is mounted there.
  explicit Ext4Disk(std::string path) : path_(std::move(path)) {}
  ~Ext4Disk();
  Ext4Disk(const Ext4Disk&) = delete;
  Ext4Disk& operator=(const Ext4Disk&) = delete;

  // Creates and mounts the file system. Returns an error message, or an empty string.
  std::string Make();
  // Simulates a power loss: all later calls fail, and no more data reaches the device. May be
  // called from any thread at any time.
  void LosePower();
  bool has_lost_power() const { return has_lost_power_; }
  // Remounts the file system from the data on the device. No file may be open.
  void MountAgain();
  // Returns whether the kernel has found the file system corrupt. A power loss should not cause
  // that, and results on a corrupt file system are meaningless.
  bool is_damaged() const;

 private:
  std::string Mount();
  std::string AttachLoop(int* loop);

  const std::string path_;
  int image_ = -1;
  std::string device_;  // such as "loop0", while it is mounted
  int root_ = -1;       // descriptor of the mounted root directory
  std::atomic<bool> has_lost_power_ = false;
};

}  // namespace eventlog::test
