// Length-prefixed (u64) messages over a local socket. No call blocks, even in the middle of a
// message, so a stopped process cannot stall its peers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/bytes.h"
#include "io/local_socket.h"
#include "multiprocess/protocol/mailbox.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// Returns how many request lines a process may have: a quarter of its descriptor limit.
std::size_t MaxLines();

// Not thread-safe.
class Channel {
 public:
  explicit Channel(LocalSocket socket) : socket_(std::move(socket)) {}

  const LocalSocket& connection() const { return socket_; }
  // Returns whether the peer has disconnected. Messages received earlier can still be taken.
  bool has_ended() const { return has_ended_; }
  // Returns whether some output is still buffered because the socket was full.
  bool is_sending() const { return sent_ < out_.size(); }
  // Returns the events to poll for: kWrite while output is buffered, and kRead otherwise.
  Awaited ToPoll() const { return {socket_.fd(), is_sending() ? Awaited::kWrite : Awaited::kRead}; }

  // Sends a message, with `descriptor` attached unless it is -1. The descriptor must stay open
  // while is_sending() is true.
  template <typename Message>
  void Send(const Message& message, int descriptor = -1) {
    if (descriptor >= 0) to_send_ = descriptor;
    PostOrSend(message, nullptr);
  }
  // Posts the message to the mailbox, which may be null, and returns true. If the mailbox does not
  // accept it, sends it on the socket instead.
  template <typename Message>
  bool PostOrSend(const Message& message, Mailbox* mailbox) {
    const std::size_t at = out_.size();
    out_.append(kLengthBytes, '\0');
    Encode(message, &out_);
    const std::string_view encoded = std::string_view(out_).substr(at + kLengthBytes);
    if (mailbox != nullptr && mailbox->Post(encoded)) {
      out_.resize(at);
      return true;
    }
    StoreLe<uint64_t>(&out_[at], encoded.size());
    Flush();
    return false;
  }
  // Writes as much buffered output as the socket accepts.
  void Flush();

  // Sets the maximum size of a received message. The bytes of a longer message are discarded as
  // they are read, and Take returns an empty message in its place.
  void set_max_bytes(uint64_t bytes) { max_bytes_ = bytes; }
  // Returns the original length of the last message taken, even if its content was discarded.
  uint64_t last_bytes() const { return last_bytes_; }
  // Reads available input until a message is complete. Invalidates the views that Take returned.
  void Receive();
  // Returns the next complete message, if any.
  std::optional<std::string_view> Take();
  // Returns the file descriptor that the peer has sent since the last call, if any.
  std::optional<OwnedDescriptor> TakeDescriptor();
  // Closes all descriptors that the peer has sent or will send.
  void RejectDescriptors();

 private:
  static constexpr std::size_t kLengthBytes = sizeof(uint64_t);
  static constexpr std::size_t kFirstBytes = 4 << 10;

  // Returns a lower bound on the number of bytes needed to complete the next message.
  uint64_t Missing();

  LocalSocket socket_;
  bool has_ended_ = false;
  std::string out_;
  std::size_t sent_ = 0;
  int to_send_ = -1;

  // Input buffer. The bytes in [begin_, end_) have been received but not yet returned by Take.
  std::vector<char> in_ = std::vector<char>(kFirstBytes);
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  uint64_t max_bytes_ = std::numeric_limits<uint64_t>::max();
  uint64_t dropped_ = 0;  // bytes discarded so far from an oversized message
  uint64_t last_bytes_ = 0;
  bool takes_descriptor_ = true;
  std::optional<OwnedDescriptor> received_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
