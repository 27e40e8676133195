// The request lines of all guests. Each line costs the owner a file descriptor, and the descriptors
// belong to the application, so their number is limited. A guest whose line is closed or rejected
// shares its remaining lines among its threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

#include "absl/status/status.h"
#include "multiprocess/owner/served_line.h"

namespace eventlog::inline v1::internal::multiprocess {

// Guarded by the GuestServer's lock.
class ServedLines {
 public:
  // Makes room for a new line of the guest, by closing an idle one if necessary. The `sessions`
  // count toward the limit. Fails with ResourceExhausted. A guest's first line is rejected only if
  // `reserve`, the check of the owner's free descriptors, has failed recently. The guests that keep
  // retrying then receive a line in the order of their first attempts.
  absl::Status MakeRoom(int64_t guest, int64_t sessions, const absl::Status& reserve);
  // Closes the line that has been idle longest, even if it is its guest's only one. Returns false
  // if all are busy.
  bool CloseIdleLine();
  // Like CloseIdleLine, but if all are busy, the oldest is closed after its response. A guest that
  // writes continuously leaves its line idle only for microseconds.
  bool CloseLine();
  int size() const { return static_cast<int>(lines_.size()); }
  void Add(std::shared_ptr<ServedLine> line);
  // Returns null if no line has this ID.
  std::shared_ptr<ServedLine> Find(uint64_t id) const;
  void DropIfEnded(const ServedLine& line);
  void Clear();

 private:
  // A guest without a line.
  struct Waiter {
    int64_t guest = 0;
    int64_t asked_ns = 0;  // its last attempt
  };

  // Returns how many waiters before `end` have retried recently. The others keep their places,
  // because they may only be slow, but delay no other guest.
  int64_t CountRetrying(std::vector<Waiter>::const_iterator end) const;
  // Returns whether the guest may have its first line now. Otherwise it becomes a waiter.
  bool TakeTurn(int64_t guest, bool has_room);
  // Prefers the lines of guests that have several. Returns null if all are busy.
  ServedLine* OldestIdleLine() const;
  void Close(ServedLine* line);

  std::unordered_map<uint64_t, std::shared_ptr<ServedLine>> lines_;  // by ID
  std::map<int64_t, int> counts_;                                    // by guest
  std::vector<Waiter> waiters_;                                      // oldest first
};

}  // namespace eventlog::inline v1::internal::multiprocess
