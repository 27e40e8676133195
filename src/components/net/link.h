// A server's end of one connection. The servers know no more of sockets than this, so they also run
// where another program has these (../wasm).
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::net {

// For the loop's thread. There is at most one read and one write at a time. Their bytes and this
// object have to stay until `done` is called, which is never before the function returns.
class Link {
 public:
  // `is_open`: false if the connection has ended before all was done.
  using Done = absl::AnyInvocable<void(bool is_open, std::size_t bytes)>;
  // Called whenever some of the bytes have moved. May be null.
  using Progress = std::function<void()>;
  using Pieces = absl::Span<const std::string_view>;

  virtual ~Link() = default;

  // False after Close.
  virtual bool is_open() const = 0;
  // Before all else: shakes hands, where there is TLS.
  virtual void Greet(Done done) = 0;
  // Fills `to`.
  virtual void Read(absl::Span<char> to, Done done, Progress progress) = 0;
  // Reads what there is, at least one byte. After EndWriting the bytes mean nothing any more.
  virtual void ReadSome(absl::Span<char> to, Done done) = 0;
  virtual void Write(Pieces pieces, Done done, Progress progress) = 0;
  // These two move what they can without waiting, and return how much that was. An error is left to
  // the next Read or Write.
  virtual std::size_t TryRead(absl::Span<char> to) = 0;
  virtual std::size_t TryWrite(Pieces pieces) = 0;
  // Tells the client that nothing more comes.
  virtual void EndWriting() = 0;
  // Also ends a read or write that is under way.
  virtual void Close() = 0;
};

}  // namespace eventlog::inline v1::net
