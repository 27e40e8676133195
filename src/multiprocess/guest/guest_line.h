// A guest's end of a request line.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "multiprocess/protocol/channel.h"
#include "multiprocess/protocol/mailbox.h"
#include "multiprocess/protocol/messages.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

// Used by one thread at a time.
class GuestLine {
 public:
  // With `has_mailboxes`, they are at the end of `memory`.
  GuestLine(std::unique_ptr<Channel> channel, std::shared_ptr<SharedMemory> memory,
            bool has_mailboxes, int64_t owner);

  int64_t owner() const { return owner_; }
  Channel* channel() { return channel_.get(); }
  ReceiptPage* page() { return &page_; }
  int64_t last_used_ns() const { return last_used_ns_; }

  // Sends the request. If the owner is spinning for it, this thread spins briefly too. Returns the
  // response if it arrives in that time; it is valid until the next call. Otherwise the response
  // will arrive on the channel, and the caller must call NoteResponse then.
  std::optional<std::string_view> Send(const Request& request);
  void NoteResponse();

 private:
  // What predicts the next response to one type of request. A worker alternates between fast
  // requests for jobs and slow, durable acknowledgements.
  struct History {
    SpinBackoff backoff;
    int64_t latency_ns = 0;  // of the last response
  };

  void SpinForResponse();

  const std::unique_ptr<Channel> channel_;
  Mailboxes* const mailboxes_;  // may be null; page_ keeps them mapped
  ReceiptPage page_;
  const int64_t owner_;
  std::string mail_;
  std::array<History, std::variant_size_v<Request>> histories_;
  std::size_t type_ = 0;  // of the last request
  int64_t last_used_ns_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
