// Messages over a socket, each behind its length as a u64. Nothing here waits, also not within a
// message: a process that is stopped holds up nobody.
#pragma once

#include <poll.h>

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
#include "shared/messages.h"

namespace eventlog::inline v1::internal::shared {

// One thread at a time.
class Channel {
 public:
  explicit Channel(LocalSocket socket) : socket_(std::move(socket)) {}

  const LocalSocket& connection() const { return socket_; }
  // Whether the other side has gone. Messages that came before can still be taken.
  bool has_ended() const { return has_ended_; }
  // Whether the socket has not taken all that was sent.
  bool is_sending() const { return sent_ < out_.size(); }
  // What to wait for, if the other side is to be heard only after it has heard this one.
  pollfd ToPoll() const {
    return {socket_.fd(), static_cast<short>(is_sending() ? POLLOUT : POLLIN), 0};
  }

  // `descriptor` goes along, unless it is -1. It must stay open while is_sending.
  template <typename Message>
  void Send(const Message& message, int descriptor = -1) {
    const std::size_t at = out_.size();
    out_.append(kLengthBytes, '\0');
    Encode(message, &out_);
    StoreLe<uint64_t>(&out_[at], out_.size() - at - kLengthBytes);
    if (descriptor >= 0) to_send_ = descriptor;
    Flush();
  }
  // Gives the socket as much of that as it takes.
  void Flush();

  // The bytes of a longer message are dropped as they come, and it is taken as an empty one.
  void set_max_bytes(uint64_t bytes) { max_bytes_ = bytes; }
  // The length of the last message that was taken, also if it was dropped.
  uint64_t last_bytes() const { return last_bytes_; }
  // Reads what has come, up to the end of a message at least. Ends the life of earlier messages.
  void Receive();
  // The next message that has come whole.
  std::optional<std::string_view> Take();
  // Returns the descriptor that has come with the first messages. Later ones are closed.
  std::optional<OwnedDescriptor> TakeDescriptor();

 private:
  static constexpr std::size_t kLengthBytes = sizeof(uint64_t);
  static constexpr std::size_t kFirstBytes = 4 << 10;

  // How many bytes the next message lacks, as far as is known.
  uint64_t Missing();

  LocalSocket socket_;
  bool has_ended_ = false;
  std::string out_;
  std::size_t sent_ = 0;
  int to_send_ = -1;

  // From begin_ to end_ it has what is not taken yet.
  std::vector<char> in_ = std::vector<char>(kFirstBytes);
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  uint64_t max_bytes_ = std::numeric_limits<uint64_t>::max();
  uint64_t dropped_ = 0;  // bytes of the next message
  uint64_t last_bytes_ = 0;
  bool takes_descriptor_ = true;
  std::optional<OwnedDescriptor> received_;
};

}  // namespace eventlog::inline v1::internal::shared
