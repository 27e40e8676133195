// A guest's request lines to its current owner. It adds lines, a few at a time, while all are in
// use, and closes those that stay idle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "multiprocess/guest/guest_line.h"

namespace eventlog::inline v1::internal::multiprocess {

// Guarded by the OwnerLink's lock.
class LinePool {
 public:
  using Line = std::unique_ptr<GuestLine>;

  bool empty() const { return in_use_ == 0 && idle_.empty(); }
  // Returns whether the last attempt to add a line has reached a limit, so that calls take turns.
  bool is_limited() const { return is_limited_; }
  // Returns an idle line whose receipt has room for `parts` parts, or null. Call Return afterwards.
  Line TakeIdle(std::size_t parts);
  // `line` is null if it cannot be used again.
  void Return(Line line);

  // Returns whether the caller may open a line now. It must then call one of the next two methods.
  bool BeginConnect();
  // The new line counts as taken.
  void NoteConnected();
  // `is_scarce` tells whether a process has run out of descriptors. If so, this closes a line that
  // has no room for `parts` parts, to make room for a larger one.
  void NoteConnectFailed(bool is_scarce, std::size_t parts);

  // Closes the lines that have been idle for `age`, but keeps one.
  void Trim(absl::Duration age);
  void CloseIdle() { idle_.clear(); }

 private:
  std::vector<Line> idle_;  // the last one was used most recently
  std::size_t in_use_ = 0;
  std::size_t connecting_ = 0;
  bool is_limited_ = false;
  int64_t next_connect_ns_ = 0;
};

}  // namespace eventlog::inline v1::internal::multiprocess
