// Shows which processes are still there, whether they run or are stopped. Each has a number, and
// locks the byte with that number of a directory. The system ends the lock with its process.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

// Without a descriptor, or on a file system that does not lock directories, it shows nobody.
class Presence {
 public:
  static constexpr int64_t kMaxNumber = int64_t{1} << 62;

  explicit Presence(const std::string& directory);

  // Shows this number, 0 to kMaxNumber, as long as the object exists.
  void Show(int64_t number);
  // Whether another object shows a number that is none of these.
  bool HasOthersThan(const std::set<int64_t>& numbers) const;

 private:
  const OwnedDescriptor directory_;
};

}  // namespace eventlog::inline v1::internal
