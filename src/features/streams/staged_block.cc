#include "streams/staged_block.h"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "base/error.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1::streams_internal {
namespace {

constexpr int32_t kNullLength = -1;
constexpr int64_t kNoTimestamp = -1;

void AppendNullable(BytesView bytes, std::string* block) {
  if (bytes.is_null()) return Serde<int32_t>::Serialize(kNullLength, block);
  serde_internal::AppendMember(bytes.view(), block);
}

// Consumes the fields of a block. After the first invalid field, ok() is false and the results are
// meaningless.
class BlockReader {
 public:
  explicit BlockReader(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  bool has_more() const { return ok_ && !rest_.empty(); }

  template <typename T>
  T Number() {
    return Serde<T>::Deserialize(Bytes(sizeof(T))).value_or(0);
  }
  std::optional<std::string> Nullable() {
    const auto length = Number<int32_t>();
    if (length == kNullLength) return std::nullopt;
    return std::string(Bytes(static_cast<std::size_t>(length)));
  }
  std::string Text() { return std::string(Bytes(static_cast<std::size_t>(Number<int32_t>()))); }

 private:
  std::string_view Bytes(std::size_t count) {
    ok_ = ok_ && count <= rest_.size();
    if (!ok_) return {};
    const std::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return bytes;
  }

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace

std::string BeginStagedBlock(std::string_view topic, std::string_view topic_id) {
  std::string block;
  serde_internal::AppendMember(topic, &block);
  serde_internal::AppendMember(topic_id, &block);
  return block;
}

void AppendToStagedBlock(const ProducerRecord& record, std::string* block) {
  Serde<int32_t>::Serialize(record.partition, block);
  Serde<int64_t>::Serialize(
      record.timestamp.has_value() ? absl::ToUnixMillis(*record.timestamp) : kNoTimestamp, block);
  AppendNullable(record.key, block);
  AppendNullable(record.value, block);
  Serde<int32_t>::Serialize(static_cast<int32_t>(record.headers.size()), block);
  for (const Header& header : record.headers) {
    serde_internal::AppendMember(header.key, block);
    AppendNullable(header.value, block);
  }
}

absl::StatusOr<StagedBlock> DecodeStagedBlock(std::string_view bytes) {
  BlockReader reader(bytes);
  StagedBlock block;
  block.topic = reader.Text();
  block.topic_id = reader.Text();
  while (reader.has_more()) {
    Record& record = block.records.emplace_back();
    record.partition = reader.Number<int32_t>();
    if (const auto time = reader.Number<int64_t>(); time >= 0) {
      record.timestamp = absl::FromUnixMillis(time);
    }
    record.key = reader.Nullable();
    record.value = reader.Nullable();
    for (auto left = static_cast<uint32_t>(reader.Number<int32_t>()); left > 0 && reader.ok();
         --left) {
      const std::string key = reader.Text();
      const std::optional<std::string> value = reader.Nullable();
      record.headers.Add(key, value.has_value() ? BytesView(*value) : BytesView());
    }
  }
  if (reader.ok()) return block;
  return internal::Corrupt("block of staged records", "a field is truncated or has a bad length");
}

}  // namespace eventlog::inline v1::streams_internal
