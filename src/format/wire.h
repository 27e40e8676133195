// Serializes message fields: numbers, strings, lists, and structs that have a FieldsOf overload.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/time/time.h"
#include "base/bytes.h"
#include "base/text.h"
#include "base/uuid.h"
#include "eventlog/record.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

template <typename T>
concept WireNumber = std::is_integral_v<T> || std::is_enum_v<T>;

// `auto FieldsOf(Wire, T&)` returns a tuple of references to the fields. The tag argument enables
// argument-dependent lookup in this namespace.
struct Wire {};
template <typename T>
concept WireStruct = requires(T& value) { FieldsOf(Wire(), value); };

// Returns references to all members of an aggregate. It fails to compile once a member is added,
// which would otherwise silently not be sent.
template <int kCount, typename T>
auto AllFields(T& value) {
  if constexpr (kCount == 1) {
    auto& [a] = value;
    return std::tie(a);
  } else if constexpr (kCount == 2) {
    auto& [a, b] = value;
    return std::tie(a, b);
  } else if constexpr (kCount == 3) {
    auto& [a, b, c] = value;
    return std::tie(a, b, c);
  } else if constexpr (kCount == 4) {
    auto& [a, b, c, d] = value;
    return std::tie(a, b, c, d);
  } else if constexpr (kCount == 5) {
    auto& [a, b, c, d, e] = value;
    return std::tie(a, b, c, d, e);
  } else if constexpr (kCount == 6) {
    auto& [a, b, c, d, e, f] = value;
    return std::tie(a, b, c, d, e, f);
  } else if constexpr (kCount == 7) {
    auto& [a, b, c, d, e, f, g] = value;
    return std::tie(a, b, c, d, e, f, g);
  } else if constexpr (kCount == 8) {
    auto& [a, b, c, d, e, f, g, h] = value;
    return std::tie(a, b, c, d, e, f, g, h);
  } else if constexpr (kCount == 9) {
    auto& [a, b, c, d, e, f, g, h, i] = value;
    return std::tie(a, b, c, d, e, f, g, h, i);
  } else if constexpr (kCount == 10) {
    auto& [a, b, c, d, e, f, g, h, i, j] = value;
    return std::tie(a, b, c, d, e, f, g, h, i, j);
  } else if constexpr (kCount == 11) {
    auto& [a, b, c, d, e, f, g, h, i, j, k] = value;
    return std::tie(a, b, c, d, e, f, g, h, i, j, k);
  } else {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l] = value;
    return std::tie(a, b, c, d, e, f, g, h, i, j, k, l);
  }
}

using StatusPayloads = std::vector<std::pair<std::string, std::string>>;

class WireWriter {
 public:
  explicit WireWriter(std::string* to) : to_(to) {}

  template <typename... Fields>
  void PutAll(const Fields&... fields) {
    (Put(fields), ...);
  }
  template <WireNumber T>
  void Put(T number) {
    char bytes[kMaxVarintBytes];
    to_->append(bytes, StoreVarint(bytes, static_cast<int64_t>(number)));
  }
  template <WireStruct T>
  void Put(const T& value) {
    std::apply([this](const auto&... fields) { this->PutAll(fields...); },
               FieldsOf(Wire(), const_cast<T&>(value)));
  }
  template <typename T>
  void Put(const std::vector<T>& list) {
    Put(list.size());
    for (const T& each : list) Put(each);
  }
  template <typename T>
  void Put(const std::optional<T>& value) {
    Put(value.has_value());
    if (value.has_value()) Put(*value);
  }
  template <typename... Kinds>
  void Put(const std::variant<Kinds...>& value) {
    Put(value.index());
    std::visit([this](const auto& kind) { this->Put(kind); }, value);
  }
  template <typename Key, typename Value>
  void Put(const std::map<Key, Value>& map) {
    Put(map.size());
    for (const auto& entry : map) Put(entry);
  }
  template <typename First, typename Second>
  void Put(const std::pair<First, Second>& pair) {
    PutAll(pair.first, pair.second);
  }
  template <typename T>
  void Put(const absl::StatusOr<T>& result) {
    Put(result.status());
    if (result.ok()) Put(*result);
  }
  void Put(const std::string& text) { Put(BytesView(text)); }
  void Put(std::string_view text) { Put(BytesView(text)); }
  void Put(const Header& header) { PutAll(header.key, header.value); }
  void Put(const Headers& headers) {
    Put(headers.view().size());
    for (const Header& header : headers.view()) Put(header);
  }
  void Put(BytesView bytes) {
    Put(bytes.is_null() ? -1 : std::ssize(bytes.view()));
    to_->append(bytes.view());
  }
  void Put(const Uuid& uuid) { to_->append(uuid.view()); }
  void Put(absl::Duration duration) {
    const int64_t seconds = absl::ToInt64Seconds(duration);
    PutAll(seconds, absl::ToInt64Nanoseconds(duration - absl::Seconds(seconds)));
  }
  void Put(absl::Time time) { Put(time - absl::UnixEpoch()); }
  void Put(const absl::Status& status) {
    Put(status.code());
    if (status.ok()) return;
    StatusPayloads payloads;
    status.ForEachPayload([&](absl::string_view url, const absl::Cord& payload) {
      payloads.emplace_back(url, payload);
    });
    PutAll(BytesView(status.message()), payloads);
  }
  void Put(const ProducerRecord& record) {
    PutAll(record.timestamp, record.partition, record.expected_version, record.expected_offset);
    const std::size_t at = to_->size();
    to_->resize(at + EncodedRecordBytes(record, 0, 0));
    EncodeRecord(to_->data() + at, record, 0, 0);
  }

 private:
  std::string* const to_;
};

// Decodes untrusted input. After an error it reads nothing more, so the caller needs to check
// has_read_all() only once, at the end.
class WireReader {
 public:
  explicit WireReader(std::string_view bytes) : from_(bytes) {}

  bool ok() const { return from_.ok(); }
  bool has_read_all() const { return from_.ok() && from_.remaining() == 0; }

  template <typename... Fields>
  void GetAll(Fields&... fields) {
    (Get(fields), ...);
  }
  template <WireNumber T>
  void Get(T& number) {
    const int64_t read = from_.ReadVarint();
    number = static_cast<T>(read);
    if (static_cast<int64_t>(number) != read) Fail();
  }
  template <WireStruct T>
  void Get(T& value) {
    std::apply([this](auto&... fields) { this->GetAll(fields...); }, FieldsOf(Wire(), value));
  }
  // Each element consumes at least one byte, so memory use is bounded by the input size.
  template <typename T>
  void Get(std::vector<T>& list) {
    for (auto left = Read<uint64_t>(); left > 0 && from_.ok(); --left) Get(list.emplace_back());
  }
  template <typename T>
  void Get(std::optional<T>& value) {
    if (Read<bool>()) Get(value.emplace(T()));
  }
  template <typename... Kinds>
  void Get(std::variant<Kinds...>& value) {
    const auto index = Read<uint64_t>();
    if (index >= sizeof...(Kinds)) return Fail();
    uint64_t kind = 0;
    ((kind++ == index ? Get(value.template emplace<Kinds>(Kinds())) : void()), ...);
  }
  template <typename Key, typename Value>
  void Get(std::map<Key, Value>& map) {
    for (auto& entry : Read<std::vector<std::pair<Key, Value>>>()) map.insert(std::move(entry));
  }
  template <typename First, typename Second>
  void Get(std::pair<First, Second>& pair) {
    GetAll(pair.first, pair.second);
  }
  template <typename T>
  void Get(absl::StatusOr<T>& result) {
    if (auto status = Read<absl::Status>(); !status.ok()) {
      result = std::move(status);
    } else {
      result = Read<T>();
    }
  }
  void Get(std::string& text) { text = Read<std::string_view>(); }
  void Get(std::string_view& text) { text = from_.ReadBytes(Read<uint64_t>()); }
  void Get(Header& header) { GetAll(header.key, header.value); }
  void Get(Headers& headers) {
    for (const Header& header : Read<std::vector<Header>>()) headers.Add(header.key, header.value);
  }
  void Get(BytesView& bytes) {
    const auto size = Read<int64_t>();
    if (size == -1) return;
    const std::string_view read = from_.ReadBytes(static_cast<std::size_t>(size));
    bytes = read;
  }
  void Get(Uuid& uuid) {
    from_.ReadBytes(uuid.bytes.size()).copy(uuid.bytes.data(), uuid.bytes.size());
  }
  void Get(absl::Duration& duration) {
    const auto seconds = Read<int64_t>();
    duration = absl::Seconds(seconds) + absl::Nanoseconds(Read<int64_t>());
    if (seconds == std::numeric_limits<int64_t>::max()) duration = absl::InfiniteDuration();
    if (seconds == std::numeric_limits<int64_t>::min()) duration = -absl::InfiniteDuration();
  }
  void Get(absl::Time& time) { time = absl::UnixEpoch() + Read<absl::Duration>(); }
  void Get(absl::Status& status) {
    const auto code = Read<absl::StatusCode>();
    if (code < absl::StatusCode::kOk || code > absl::StatusCode::kUnauthenticated) return Fail();
    if (code == absl::StatusCode::kOk) return;
    status = absl::Status(code, Read<std::string>());
    for (const auto& [url, payload] : Read<StatusPayloads>()) {
      status.SetPayload(url, absl::Cord(payload));
    }
  }
  void Get(ProducerRecord& record) {
    GetAll(record.timestamp, record.partition, record.expected_version, record.expected_offset);
    std::string_view rest(from_.position(), from_.remaining());
    EncodedRecord encoded;
    if (!DecodeRecord(&rest, &encoded).ok()) return Fail();
    from_.ReadBytes(from_.remaining() - rest.size());
    const ProducerRecord bytes = ToProducerRecord(encoded);
    record.key = bytes.key;
    record.value = bytes.value;
    record.headers = bytes.headers;
  }

 private:
  template <typename T>
  T Read() {
    T value = {};
    Get(value);
    return value;
  }
  void Fail() { from_.ReadBytes(from_.remaining() + 1); }

  ByteReader from_;
};

}  // namespace eventlog::inline v1::internal
