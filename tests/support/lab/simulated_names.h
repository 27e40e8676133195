// The directories of the simulated disk: their current entries and their durable entries.
// Invariants:
// - Applying changes_ in order to a directory's durable entries yields its current entries. Syncing
//   one of the two directories of a rename removes that half of the change.
// - A directory is dropped when neither a durable entry nor a pending change refers to it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "support/lab/survivors.h"

namespace eventlog::test {

// A set of the numbers of files and directories. A disk with limited space computes one for every
// write, so a tree or a hash table would dominate the time of some tests.
class NodeSet {
 public:
  bool contains(int64_t node) const {
    return node < std::ssize(members_) && members_[static_cast<std::size_t>(node)];
  }
  // Returns whether the node is new.
  bool insert(int64_t node) {
    if (contains(node)) return false;
    if (node >= std::ssize(members_)) members_.resize(2 * static_cast<std::size_t>(node) + 64);
    members_[static_cast<std::size_t>(node)] = true;
    ++size_;
    return true;
  }
  int64_t size() const { return size_; }

 private:
  std::vector<bool> members_;
  int64_t size_ = 0;
};

// Files and directories are identified by numbers that are never reused. Methods return the same
// errors as FileSystem. Copyable. Not thread-safe.
class SimulatedNames {
 public:
  static constexpr int64_t kRoot = 0;
  using Names = std::map<std::string, int64_t>;

  // A directory entry. A Change adds one for a file, removes one, or both.
  struct Entry {
    int64_t directory = -1;  // -1 if there is no entry
    std::string name;
  };
  struct Change {
    int64_t sequence;
    int64_t node;
    Entry removed;
    Entry added;
  };

  bool IsDirectory(int64_t node) const { return directories_.contains(node); }
  // These two fail with NotFound if the path does not exist.
  absl::StatusOr<int64_t> FindFile(const std::string& path) const;
  absl::StatusOr<int64_t> FindDirectory(const std::string& path) const;
  const Names& In(int64_t directory) const { return directories_.at(directory).names; }
  const std::vector<Change>& changes() const { return changes_; }

  absl::StatusOr<int64_t> CreateFile(const std::string& path, int64_t sequence);
  absl::Status CreateDirectory(const std::string& path, int64_t sequence);
  absl::Status Rename(const std::string& from, const std::string& to, int64_t sequence);
  absl::Status Link(const std::string& from, const std::string& to, int64_t sequence);
  absl::Status Remove(const std::string& path, int64_t sequence);
  absl::Status Sync(const std::string& path);

  // Returns the files and directories that currently have a name. ReachableEver also includes those
  // that could have one after a power loss.
  NodeSet Reachable() const { return Reach(false); }
  NodeSet ReachableEver() const { return Reach(true); }

  // Returns the durable names after a power loss. A surviving change is applied only if it does not
  // depend on a lost one.
  SimulatedNames After(const Survivors& survivors) const;

 private:
  struct Directory {
    Names names;
    Names durable_names;
  };
  // The result of looking up a path: the entry for its last component, which may not exist. The
  // root has no parent and an empty name.
  struct Place {
    Entry entry;
    int64_t node;
  };

  absl::StatusOr<Place> Find(const std::string& path) const;
  absl::StatusOr<Place> FindFree(const std::string& path) const;
  absl::Status CheckRename(const Place& source, const Place& target, const std::string& from,
                           const std::string& to) const;
  void Make(Change change);
  NodeSet Reach(bool ever) const;

  std::map<int64_t, Directory> directories_ = {{kRoot, {}}};
  std::vector<Change> changes_;
  int64_t last_node_ = kRoot;
};

}  // namespace eventlog::test
