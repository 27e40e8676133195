// The owner's end of a request line. A line has at most one request at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "eventlog/options.h"
#include "multiprocess/owner/polled_channel.h"
#include "multiprocess/protocol/mailbox.h"
#include "multiprocess/protocol/messages.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

// Guarded by the GuestServer's lock, except that the thread that executes the request uses
// request() and page() without it, and any thread may call has_mail.
class ServedLine {
 public:
  // `memory` must be large enough for a ReceiptPage and, if the hello says so, the Mailboxes.
  ServedLine(PolledChannel channel, const LineHello& hello, std::shared_ptr<SharedMemory> memory,
             const LogOptions& options);

  uint64_t id() const { return channel_.id(); }
  int64_t guest() const { return guest_; }
  ReceiptPage* page() { return &page_; }
  // Returns the request that has been received and not responded to, or null.
  Request* request() { return request_.has_value() ? &*request_ : nullptr; }
  // Returns whether the line can be dropped, because its connection has ended and it has no
  // request.
  bool has_ended() const { return has_ended_ && !request_.has_value(); }
  int64_t last_used_ns() const { return last_used_ns_; }
  // Returns whether the line has no request, and is not about to receive its first one.
  bool is_idle() const;

  // Reads from the socket after the poller has reported it. Returns true if a request has arrived.
  bool Read();
  void Respond(const Response& response);
  void End() { has_ended_ = true; }

  // Opens the mailbox for the next request, unless spinning for it is unlikely to pay. Call it
  // before Respond. If it returns true, spin on has_mail and then call CloseMailbox.
  bool OpenMailbox();
  bool has_mail() const { return mailboxes_->requests.is_full(); }
  // Returns true if a request has arrived. `has_expired` tells whether the spin took its full time.
  bool CloseMailbox(bool has_expired);

 private:
  bool Accept(std::string_view message, bool is_too_large);

  PolledChannel channel_;
  const int64_t guest_;
  const int64_t max_write_bytes_;
  Mailboxes* const mailboxes_;  // null if the guest has none; page_ keeps them mapped
  ReceiptPage page_;
  std::string mail_;  // the bytes of a request from the mailbox
  std::optional<Request> request_;
  bool is_used_ = false;
  bool has_ended_ = false;
  bool is_mailbox_open_ = false;
  SpinBackoff backoff_;
  int64_t last_used_ns_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
