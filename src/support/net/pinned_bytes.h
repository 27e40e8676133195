// Byte ranges with shared ownership, which are passed on without copying.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace eventlog::inline v1::net {

struct PinnedBytes {
  std::string_view bytes = {};
  std::shared_ptr<const void> pin = {};  // keeps the bytes alive
  // `pin` may keep much more memory alive, so a response that must wait for its client is copied.
  bool is_borrowed = false;
};

inline PinnedBytes Pinned(std::string text) {
  const auto owner = std::make_shared<const std::string>(std::move(text));
  return {*owner, owner};
}

// A response to a client. It consists of the bytes of `own`, with the `inserts` spliced in at their
// offsets, so that those need not be copied.
struct Answer {
  struct Insert {
    std::size_t at = 0;  // offset in `own` at which the bytes are inserted
    PinnedBytes what = {};
  };

  Answer(std::string text = {}) : own(std::move(text)) {}  // NOLINT(google-explicit-constructor)
  std::size_t size() const {
    std::size_t size = own.size();
    for (const Insert& insert : inserts) size += insert.what.bytes.size();
    return size;
  }

  std::string own;
  std::vector<Insert> inserts = {};  // ordered by offset
};

}  // namespace eventlog::inline v1::net
