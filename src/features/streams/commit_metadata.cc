#include "streams/commit_metadata.h"

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1::streams_internal {
namespace {

constexpr char kVersion = 2;

// Consumes a number from the front of *bytes. Returns false if too few bytes remain.
template <typename T>
bool TakeNumber(std::string_view* bytes, T* number) {
  const auto taken = Serde<T>::Deserialize(bytes->substr(0, sizeof(T)));
  if (!taken.ok()) return false;
  *number = *taken;
  bytes->remove_prefix(sizeof(T));
  return true;
}

}  // namespace

std::string EncodeCommitMetadata(const CommitMetadata& metadata) {
  std::string bytes(1, kVersion);
  Serde<int64_t>::Serialize(metadata.stream_time, &bytes);
  if (!metadata.times.empty() || !metadata.shapes.empty()) {
    Serde<int32_t>::Serialize(static_cast<int32_t>(metadata.times.size()), &bytes);
    for (const auto& [name, time] : metadata.times) {
      serde_internal::AppendMember(name, &bytes);
      Serde<int64_t>::Serialize(time, &bytes);
    }
  }
  for (const auto& [store, shape] : metadata.shapes) {
    serde_internal::AppendMember(store, &bytes);
    serde_internal::AppendMember(shape, &bytes);
  }
  return absl::Base64Escape(internal::ToAbsl(bytes));
}

CommitMetadata DecodeCommitMetadata(std::string_view text) {
  CommitMetadata metadata;
  std::string decoded;
  if (!absl::Base64Unescape(internal::ToAbsl(text), &decoded)) return metadata;
  std::string_view bytes = decoded;
  if (bytes.empty() || bytes.front() != kVersion) return metadata;
  bytes.remove_prefix(1);
  int32_t count = 0;
  if (!TakeNumber(&bytes, &metadata.stream_time) || !TakeNumber(&bytes, &count)) return metadata;
  for (; count > 0; --count) {
    const auto name = serde_internal::TakeMember(&bytes);
    int64_t time = 0;
    if (!name.ok() || !name->has_value() || !TakeNumber(&bytes, &time)) return metadata;
    metadata.times[std::string(**name)] = time;
  }
  for (;;) {
    const auto store = serde_internal::TakeMember(&bytes);
    if (!store.ok() || !store->has_value()) return metadata;
    const auto shape = serde_internal::TakeMember(&bytes);
    if (!shape.ok() || !shape->has_value()) return metadata;
    metadata.shapes[std::string(**store)] = **shape;
  }
}

}  // namespace eventlog::inline v1::streams_internal
