// A TCP or TLS connection with blocking calls.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "net/address.h"
#include "net/asio.h"
#include "net/stream.h"

namespace eventlog::inline v1::mqtt {

// One thread at a time may call the methods, except for Wakeup. They fail with Unavailable if the
// connection is lost or the peer is unresponsive for 10 s, and with Cancelled after Wakeup.
class Connection {
 public:
  bool is_open() const { return stream_.has_value(); }
  // Connects to the server. `tls` is null for plain TCP.
  absl::Status Open(const net::Address& server, std::shared_ptr<asio::ssl::context> tls);
  absl::Status Send(std::string_view bytes);
  // Blocks until more bytes arrive.
  absl::Status Receive();
  // Like Receive, but returns OK if nothing arrives within `timeout`.
  absl::Status AwaitData(absl::Duration timeout);
  // Returns the receive buffer. The caller erases the bytes that it has processed.
  std::string* received() { return &received_; }
  void Close();

  // Makes AwaitData return OK immediately. Other blocked calls are interrupted only by a second
  // Wakeup. They normally finish soon, so a caller that only wants new data need not interrupt
  // them. A caller that wants to close the connection calls Wakeup again. Thread-safe.
  void Wakeup();

 private:
  // State of an asynchronous Asio operation.
  struct Operation {
    bool is_pending = false;
    std::error_code error = {};
  };

  // Marks the operation as pending and returns its completion handler.
  static auto Begin(Operation* operation) {
    operation->is_pending = true;
    return
        [operation](const std::error_code& error, const auto&...) { *operation = {false, error}; };
  }
  absl::Status Connect(const net::Address& server, std::shared_ptr<asio::ssl::context> tls);
  void BeginReading();
  // Waits for `operation` to complete. Returns false on timeout, or after more than `max_wakeups`
  // calls of Wakeup.
  bool Await(const Operation& operation, absl::Duration timeout, int max_wakeups);
  absl::Status Finish(const Operation& operation);

  asio::io_context context_{1};
  std::optional<net::Stream> stream_;  // set while the connection is open
  Operation reading_;
  Operation writing_;  // also used for connecting
  std::array<char, 16 << 10> piece_ = {};
  std::string received_;
  int wakeups_ = 0;
};

}  // namespace eventlog::inline v1::mqtt
