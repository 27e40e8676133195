// An entry is one change to a replicated log, such as a journal group or a new topic. All replicas
// have the same entries in the same order, up to the newest committed entry. A replica may also
// have uncommitted entries after that one. A new leader may replace them with its own.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"

namespace eventlog::inline v1::internal {

// Identifies an entry. IDs are unique, and each entry has a greater ID than its predecessor. Two
// replicas that have the same entry therefore agree on all earlier entries. The ID (0, 0) stands
// for the empty log.
struct EntryId {
  int64_t epoch = 0;   // increases with each leader
  int64_t number = 0;  // consecutive within an epoch, starting at 0
  friend auto operator<=>(const EntryId&, const EntryId&) = default;
};

inline void AppendEntryId(std::string* bytes, const EntryId& name) {
  AppendLe(bytes, name.epoch);
  AppendLe(bytes, name.number);
}

inline EntryId ReadEntryId(ByteReader* reader) {
  const auto epoch = reader->Read<int64_t>();
  return {epoch, reader->Read<int64_t>()};
}

// An encoded change, which is opaque to the protocol. Copies share the bytes.
class EntryBody {
 public:
  EntryBody() = default;
  explicit EntryBody(std::string bytes)
      : owner_(std::make_shared<const std::string>(std::move(bytes))), bytes_(*owner_) {}

  std::string_view bytes() const { return bytes_; }
  std::size_t size() const { return bytes_.size(); }
  EntryBody Slice(std::size_t begin, std::size_t max_bytes) const {
    EntryBody slice = *this;
    slice.bytes_ = bytes_.substr(begin, max_bytes);
    return slice;
  }
  friend bool operator==(const EntryBody& a, const EntryBody& b) { return a.bytes_ == b.bytes_; }

 private:
  std::shared_ptr<const std::string> owner_;
  std::string_view bytes_;
};

struct ReplicatedEntry {
  EntryId name = {};
  EntryBody body = {};
  friend bool operator==(const ReplicatedEntry&, const ReplicatedEntry&) = default;
};

}  // namespace eventlog::inline v1::internal
