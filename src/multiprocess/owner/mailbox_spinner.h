// The mailboxes on which one of the owner's threads spins, after it has responded on their lines.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "multiprocess/owner/served_line.h"

namespace eventlog::inline v1::internal::multiprocess {

// Belongs to one thread. Add and Collect require the GuestServer's lock.
class MailboxSpinner {
 public:
  // Returns how many guests can spin while the owner does: one for each other CPU.
  static int MaxMailboxes();

  // `room` is the number of further mailboxes that all threads together may open.
  explicit MailboxSpinner(int* room) : room_(room) {}

  bool empty() const { return open_.empty(); }
  // Opens the line's mailbox for `spin_ns`, if there is room and the line agrees.
  void Add(const std::shared_ptr<ServedLine>& line, int64_t spin_ns);
  // Returns when a mailbox is full or its time has expired. Returns the monotonic time.
  int64_t Spin();
  // Closes the mailboxes that made Spin return, or all. Calls `on_closed` for each, with whether
  // its line has received a request.
  void Collect(bool all,
               absl::FunctionRef<void(const std::shared_ptr<ServedLine>&, bool)> on_closed);

 private:
  struct OpenMailbox {
    std::shared_ptr<ServedLine> line;
    int64_t spin_ns = 0;
    int64_t until_ns = 0;
  };

  int* const room_;
  std::vector<OpenMailbox> open_;
  int64_t now_ns_ = 0;  // when Spin last returned
};

}  // namespace eventlog::inline v1::internal::multiprocess
