#include "streams/operator_state.h"

#include "base/bytes.h"
#include "base/error.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/grouped_table.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// The first byte of a list in Kafka's ListSerde format. It means that each element is prefixed with
// its size.
constexpr char kMembersHaveSizes = 1;

// The last byte of an encoded table change. It specifies whether the change contains the old
// (removed) value, the new (added) value or both.
constexpr char kOnlyRemoved = 0;
constexpr char kOnlyAdded = 1;
// With both values, the encoding starts with the size of the added value as a varint.
constexpr char kAddedAndRemoved = 2;

absl::StatusOr<std::vector<std::string_view>> MembersOf(std::string_view bytes) {
  std::vector<std::string_view> members;
  while (!bytes.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto member, serde_internal::TakeMember(&bytes));
    members.push_back(member.value_or(""));
  }
  return members;
}

}  // namespace

std::string EncodeNullable(std::optional<std::string_view> value) {
  return value.has_value() ? std::string(1, '\1').append(*value) : std::string();
}

std::optional<std::string> DecodeNullable(std::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  return std::string(bytes.substr(1));
}

std::string EncodeHeld(const Held& held, HeadersView headers) {
  std::string bytes;
  serde_internal::AppendMember(held.key, &bytes);
  serde_internal::AppendMember(ToBytes(held.window_end), &bytes);
  serde_internal::AppendMember(EncodeNullable(held.value), &bytes);
  serde_internal::AppendMember(EncodeNullable(held.old_value), &bytes);
  serde_internal::AppendMember(ToBytes(held.timestamp), &bytes);
  for (const Header& header : headers) {
    serde_internal::AppendMember(header.key, &bytes);
    serde_internal::AppendMember(header.value.is_null() ? "" : EncodeNullable(header.value.view()),
                                 &bytes);
  }
  return bytes;
}

absl::StatusOr<HeldItem> DecodeHeld(std::string_view bytes) {
  constexpr std::size_t kMembers = 5;
  EVENTLOG_ASSIGN_OR_RETURN(const auto members, MembersOf(bytes));
  if (members.size() < kMembers || (members.size() - kMembers) % 2 != 0) {
    return absl::InvalidArgumentError(
        "cannot decode a buffered record in a state store: a field is missing");
  }
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t window_end, Serde<int64_t>::Deserialize(members[1]));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t time, Serde<int64_t>::Deserialize(members[4]));
  if (time < 0 || time > kLatestTime) {
    return absl::InvalidArgumentError(
        "cannot decode a buffered record in a state store: its timestamp is out of range");
  }
  HeldItem item = {{std::string(members[0]), window_end, DecodeNullable(members[2]),
                    DecodeNullable(members[3]), time}};
  for (std::size_t i = kMembers; i < members.size(); i += 2) {
    const std::optional<std::string> value = DecodeNullable(members[i + 1]);
    item.headers.Add(members[i], value.has_value() ? BytesView(*value) : BytesView());
  }
  return item;
}

std::string EncodeUnjoined(bool is_left, const std::vector<std::string_view>& values) {
  std::string bytes = kMembersHaveSizes + ToBytes(static_cast<int32_t>(values.size()));
  for (const std::string_view value : values)
    serde_internal::AppendMember(ToBytes(is_left).append(value), &bytes);
  return bytes;
}

absl::StatusOr<std::vector<std::string_view>> DecodeUnjoined(std::string_view bytes) {
  constexpr std::size_t kHead = 1 + sizeof(int32_t);
  const auto no_list = [] {
    return absl::InvalidArgumentError(
        "cannot decode the unmatched records in the state store of a join: the list of values is "
        "malformed");
  };
  if (bytes.size() < kHead || bytes.front() != kMembersHaveSizes) return no_list();
  EVENTLOG_ASSIGN_OR_RETURN(auto values, MembersOf(bytes.substr(kHead)));
  if (bytes.substr(1, kHead - 1) != ToBytes(static_cast<int32_t>(values.size()))) return no_list();
  for (std::string_view& value : values) {
    if (value.empty()) return no_list();
    value.remove_prefix(1);
  }
  return values;
}

void EncodeChange(const Change<std::string>& change, std::string* out) {
  const bool has_both = change.added.has_value() && change.removed.has_value();
  if (has_both) {
    char size[internal::kMaxVarintBytes];
    out->append(size, internal::StoreVarintSize(size, change.added->size()));
  }
  if (change.added.has_value()) out->append(*change.added);
  if (change.removed.has_value()) out->append(*change.removed);
  const char only = change.added.has_value() ? kOnlyAdded : kOnlyRemoved;
  out->push_back(has_both ? kAddedAndRemoved : only);
}

absl::StatusOr<Change<std::string_view>> DecodeChange(std::string_view bytes) {
  const auto no_change = [] {
    return absl::InvalidArgumentError(
        "cannot decode the old and new value of a table update: the data is malformed");
  };
  if (bytes.empty()) return no_change();
  const std::string_view values = bytes.substr(0, bytes.size() - 1);
  if (bytes.back() == kOnlyAdded) return Change<std::string_view>{.added = values};
  if (bytes.back() == kOnlyRemoved) return Change<std::string_view>{.removed = values};
  internal::ByteReader reader(values);
  const int32_t size = reader.ReadVarint32();
  if (bytes.back() != kAddedAndRemoved || !reader.ok() || size < 0 ||
      static_cast<std::size_t>(size) > reader.remaining()) {
    return no_change();
  }
  const std::string_view both = values.substr(values.size() - reader.remaining());
  return Change<std::string_view>{both.substr(0, static_cast<std::size_t>(size)),
                                  both.substr(static_cast<std::size_t>(size))};
}

}  // namespace eventlog::inline v1::streams_internal
