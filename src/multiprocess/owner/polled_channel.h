// A connection from a guest that the owner watches with a Poller.
#pragma once

#include <cstdint>
#include <utility>

#include "io/poller.h"
#include "multiprocess/protocol/channel.h"

namespace eventlog::inline v1::internal::multiprocess {

// Not thread-safe.
class PolledChannel {
 public:
  // The poller must outlive this object.
  PolledChannel(Channel channel, Poller* poller, uint64_t id)
      : channel_(std::move(channel)), poller_(poller), id_(id) {}

  uint64_t id() const { return id_; }
  Channel* operator->() { return &channel_; }

  // Makes the poller report id() when the channel can make progress. Returns false if that is
  // impossible; the caller must then close the connection.
  bool Arm() {
    const Awaited wanted = channel_.ToPoll();
    return std::exchange(armed_, wanted.events) == wanted.events || poller_->Arm(wanted, id_);
  }
  // Call it when the poller has reported id().
  void NoteReady() { armed_ = 0; }
  // Sends buffered output, and then reads input. Reads nothing while output remains, so a guest
  // that does not read its messages cannot make the buffers grow without bound.
  void Transfer() {
    channel_.Flush();
    if (!channel_.is_sending()) channel_.Receive();
  }

 private:
  Channel channel_;
  Poller* const poller_;
  const uint64_t id_;
  int armed_ = 0;  // the events that the poller waits for
};

}  // namespace eventlog::inline v1::internal::multiprocess
