#include "connect/mysql/events.h"

#include <algorithm>
#include <array>
#include <bit>
#include <initializer_list>

#include "base/bytes.h"
#include "connect/mysql/encodings.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

using internal::ByteReader;

// Event types from 160 on are MariaDB's.
constexpr int kLoadQuery = 18;
constexpr int kPartialUpdate = 39;
constexpr int kTaggedGtid = 42;
constexpr int kMariaDbGtid = 162;
constexpr int kCompressedQuery = 165;
// Each is followed by the types of an update and a deletion.
constexpr int kWriteRowsV1 = 23;
constexpr int kWriteRows = 30;
constexpr int kCompressedWriteRows = 166;

constexpr std::array<EventKind, 256> kEventKinds = [] {
  std::array<EventKind, 256> kinds = {};
  kinds.fill(EventKind::kUnknown);
  const auto set = [&kinds](EventKind kind, std::initializer_list<int> types) {
    for (const int type : types) kinds[static_cast<std::size_t>(type)] = kind;
  };
  // These accompany a statement, or describe the server.
  set(EventKind::kIrrelevant, {3, 5, 9, 11, 13, 14, 17, 28, 29, 36, 37, 160, 161, 163, 164});
  set(EventKind::kHeartbeat, {27, 41});
  set(EventKind::kRotate, {4});
  set(EventKind::kFormat, {15});
  set(EventKind::kFileStart, {35});
  set(EventKind::kGtid, {33, 34, kTaggedGtid, kMariaDbGtid});
  set(EventKind::kQuery, {2, kLoadQuery, kCompressedQuery});
  set(EventKind::kTableMap, {19});
  for (const int write : {kWriteRowsV1, kWriteRows, kCompressedWriteRows}) {
    set(EventKind::kRows, {write, write + 1, write + 2, kPartialUpdate});
  }
  set(EventKind::kCommit, {16});
  set(EventKind::kXaPrepare, {38});
  set(EventKind::kIncident, {26});
  set(EventKind::kPayload, {40});
  return kinds;
}();

absl::Status Truncated(const Event& event) {
  return absl::DataLossError(
      fmt::format("the binlog contains a truncated event of type {}", event.type));
}

GtidEvent ReadMariaDbGtid(const Event& event, ByteReader* reader) {
  constexpr unsigned kStandalone = 1;
  constexpr unsigned kDdl = 32;
  constexpr unsigned kPreparedXa = 64;
  constexpr unsigned kCompletedXa = 128;
  const auto sequence = reader->Read<uint64_t>();
  const auto domain = reader->Read<uint32_t>();
  const unsigned flags = reader->Read<uint8_t>();
  return {.id = MariaDbGtid{domain, event.server_id, sequence},
          .time_s = event.time_s,
          .is_standalone = (flags & (kStandalone | kCompletedXa)) != 0,
          .may_be_ddl = (flags & kDdl) != 0,
          .is_prepared_xa = (flags & kPreparedXa) != 0};
}

GtidEvent NewMysqlGtid(MysqlGtid id, uint64_t time_us, uint64_t bytes) {
  return {.id = std::move(id),
          .time_s = static_cast<int64_t>(time_us / 1'000'000),
          .bytes = bytes,
          .is_standalone = true};
}

//   u8 flags | UUID | u64 number | 17 bytes for parallel replicas | u56 commit time
//   u56 original commit time, if the top bit of that is set | packed size of the transaction
GtidEvent ReadMysqlGtid(ByteReader* reader) {
  reader->ReadBytes(1);
  const std::string_view uuid = reader->ReadBytes(16);
  const auto number = reader->Read<uint64_t>();
  reader->ReadBytes(17);
  uint64_t time_us = LittleEndian(reader->ReadBytes(7));
  if (time_us >> 55 != 0) time_us = LittleEndian(reader->ReadBytes(7));
  const uint64_t bytes = ReadPacked(reader);
  return reader->ok() ? NewMysqlGtid({UuidOf(uuid), number}, time_us, bytes) : GtidEvent();
}

// Each trailing 1 bit of the first byte announces one more byte.
uint64_t ReadSerialized(ByteReader* reader) {
  const auto first = reader->Read<uint8_t>();
  const int more = std::countr_one(first);
  const uint64_t rest = LittleEndian(reader->ReadBytes(static_cast<std::size_t>(more)));
  return more == 8 ? rest : (rest << 8 | first) >> (more + 1);
}

// After three numbers, each field is its index and its value.
GtidEvent ReadTaggedGtid(ByteReader* reader) {
  enum Field : uint8_t { kUuid = 1, kNumber, kTag, kTime = 6, kOriginalTime, kBytes };
  for (int i = 0; i < 3; ++i) ReadSerialized(reader);
  std::string uuid(16, '\0');
  std::string_view tag;
  std::array<uint64_t, kBytes + 1> numbers = {};
  for (uint64_t field = 0; field < kBytes && reader->ok();) {
    field = ReadSerialized(reader);
    if (field == kUuid) {
      for (char& byte : uuid) byte = static_cast<char>(ReadSerialized(reader));
    } else if (field == kTag) {
      tag = reader->ReadBytes(ReadSerialized(reader));
    } else if (field <= kBytes) {
      numbers[field] = ReadSerialized(reader);
    }
  }
  return NewMysqlGtid({fmt::format("{}{}{}", UuidOf(uuid), tag.empty() ? "" : ":", tag),
                       numbers[kNumber] / 2},  // the lowest bit is a sign
                      numbers[numbers[kOriginalTime] != 0 ? kOriginalTime : kTime],
                      numbers[kBytes]);
}

absl::StatusOr<std::string_view> Rest(ByteReader* reader, bool is_compressed, std::string* buffer) {
  const std::string_view rest = reader->ReadBytes(reader->remaining());
  if (!is_compressed) return rest;
  EVENTLOG_ASSIGN_OR_RETURN(*buffer, Uncompress(rest));
  return *buffer;
}

}  // namespace

absl::StatusOr<Event> ParseEvent(std::string_view bytes) {
  constexpr unsigned kIgnorable = 0x80;
  ByteReader reader(bytes);
  Event event;
  event.time_s = reader.Read<uint32_t>();
  event.type = reader.Read<uint8_t>();
  event.server_id = reader.Read<uint32_t>();
  event.size = reader.Read<uint32_t>();
  event.end = reader.Read<uint32_t>();
  const bool is_ignorable = (reader.Read<uint16_t>() & kIgnorable) != 0;
  event.kind = kEventKinds[static_cast<std::size_t>(event.type)];
  if (event.kind == EventKind::kUnknown && is_ignorable) event.kind = EventKind::kIrrelevant;
  event.body = reader.ReadBytes(reader.remaining());
  if (!reader.ok()) return Truncated(event);
  return event;
}

absl::StatusOr<GtidEvent> ParseGtid(const Event& event) {
  ByteReader reader(event.body);
  GtidEvent gtid = event.type == kMariaDbGtid  ? ReadMariaDbGtid(event, &reader)
                   : event.type == kTaggedGtid ? ReadTaggedGtid(&reader)
                                               : ReadMysqlGtid(&reader);
  if (!reader.ok()) return Truncated(event);
  return gtid;
}

absl::StatusOr<QueryEvent> ParseQuery(const Event& event, std::string* buffer) {
  ByteReader reader(event.body);
  reader.ReadBytes(8);
  const std::size_t database_bytes = reader.Read<uint8_t>();
  reader.ReadBytes(2);
  const std::size_t settings_bytes = reader.Read<uint16_t>();
  reader.ReadBytes((event.type == kLoadQuery ? 13 : 0) + settings_bytes);
  QueryEvent query = {.database = reader.ReadBytes(database_bytes)};
  reader.ReadBytes(1);
  if (!reader.ok()) return Truncated(event);
  EVENTLOG_ASSIGN_OR_RETURN(query.statement, Rest(&reader, event.type == kCompressedQuery, buffer));
  return query;
}

absl::StatusOr<RowsEvent> ParseRows(const Event& event, std::string* buffer) {
  const bool is_compressed = event.type >= kCompressedWriteRows;
  const int write = is_compressed              ? kCompressedWriteRows
                    : event.type >= kWriteRows ? kWriteRows
                                               : kWriteRowsV1;
  ByteReader reader(event.body);
  reader.ReadBytes(8);
  if (write == kWriteRows) reader.ReadBytes(std::max<std::size_t>(reader.Read<uint16_t>(), 2) - 2);
  RowsEvent rows = {.columns = ReadPacked(&reader),
                    .has_partial_json = event.type == kPartialUpdate};
  if (event.type != write) rows.before = reader.ReadBytes((rows.columns + 7) / 8);
  if (event.type != write + 2) rows.after = reader.ReadBytes((rows.columns + 7) / 8);
  if (!reader.ok() || (rows.before.empty() && rows.after.empty())) return Truncated(event);
  EVENTLOG_ASSIGN_OR_RETURN(rows.rows, Rest(&reader, is_compressed, buffer));
  return rows;
}

uint64_t TableIdOf(const Event& event) { return LittleEndian(event.body.substr(0, 6)); }

}  // namespace eventlog::inline v1::mysql
