// The server side of one connection. The servers use sockets only through this interface, so they
// also run in WebAssembly, where the host program owns the sockets (../wasm).
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::net {

// Use only on the loop thread. At most one read and one write may be pending. Their buffers and
// this object must remain valid until `done` is called. `done` is always called asynchronously,
// after the method has returned.
class Link {
 public:
  // `is_open` is false if the connection closed before the operation completed.
  using Done = absl::AnyInvocable<void(bool is_open, std::size_t bytes)>;
  // Called whenever some bytes have been transferred. May be null.
  using Progress = std::function<void()>;
  using Pieces = absl::Span<const std::string_view>;

  virtual ~Link() = default;

  // Returns false after Close.
  virtual bool is_open() const = 0;
  // Performs the TLS handshake, if TLS is enabled. Must be called before any other I/O.
  virtual void Greet(Done done) = 0;
  // Reads until `to` is full.
  virtual void Read(absl::Span<char> to, Done done, Progress progress) = 0;
  // Waits for input, and reads the bytes that are available. After EndWriting, the bytes that it
  // reads are meaningless and must be discarded.
  virtual void ReadSome(absl::Span<char> to, Done done) = 0;
  virtual void Write(Pieces pieces, Done done, Progress progress) = 0;
  // TryRead and TryWrite transfer as much as possible without blocking, and return the byte count.
  // Errors are reported by the next Read or Write.
  virtual std::size_t TryRead(absl::Span<char> to) = 0;
  virtual std::size_t TryWrite(Pieces pieces) = 0;
  // Shuts down the sending direction, so that the client sees the end of the stream.
  virtual void EndWriting() = 0;
  // Closes the connection and cancels any pending read or write.
  virtual void Close() = 0;
  // Like Close, but the client receives a TCP reset instead of the end of the stream.
  virtual void Reset() = 0;
};

}  // namespace eventlog::inline v1::net
