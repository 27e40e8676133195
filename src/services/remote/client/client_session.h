// The client's side of one session (see protocol/envelopes.h): sends calls in pieces.
#pragma once

#include <array>
#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "remote/client/caller.h"
#include "remote/client/lease.h"

namespace eventlog::inline v1::remote {

// Thread-safe, but each slot is used by one thread at a time.
class ClientSession {
 public:
  struct Outcome {
    enum Kind { kDone, kNotStarted, kUnknown, kInterrupted, kRefused } kind = kDone;
    std::string result = {};
    absl::Status refusal = {};
  };

  // The pointers must outlive this object.
  ClientSession(Transport* transport, std::string address, SessionId id, Lease* lease)
      : transport_(transport), address_(std::move(address)), id_(id), lease_(lease) {}

  const std::string& address() const { return address_; }
  SessionId id() const { return id_; }
  // Waits until the call has a result, the session or the lease ends, or `gives_up` returns true.
  // That receives the transport's last error.
  Outcome Call(std::size_t slot, std::string_view call,
               absl::FunctionRef<bool(const absl::Status&)> gives_up);
  // Makes the running calls give up.
  void End();
  // For Watch::finished.
  std::vector<int64_t> Finished() const;

 private:
  struct Slot {
    Caller caller;
    int64_t sequence = 0;
    std::atomic<int64_t> finished = 0;
  };

  Outcome Transfer(uint32_t slot, std::string_view call,
                   absl::FunctionRef<bool(const absl::Status&)> gives_up);

  Transport* const transport_;
  const std::string address_;
  const SessionId id_;
  Lease* const lease_;
  std::atomic<bool> has_ended_ = false;
  std::array<Slot, kSlots> slots_;
};

}  // namespace eventlog::inline v1::remote
