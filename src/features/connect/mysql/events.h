// Parses the events in the binlogs of MySQL and MariaDB. Each function fails with DataLoss if its
// event is malformed. Views in a result point into the event.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "connect/mysql/binlog_state.h"

namespace eventlog::inline v1::mysql {

enum class EventKind {
  kIrrelevant,
  kUnknown,  // it may contain changes
  kHeartbeat,
  kRotate,     // names the file of the next events
  kFormat,     // the first event of a file
  kFileStart,  // the last one of MySQL before a file's transactions
  kGtid,
  kQuery,
  kTableMap,
  kRows,
  kCommit,
  kXaPrepare,
  kIncident,
  kPayload,  // the compressed events of a MySQL transaction
};

//   u32 time | u8 type | u32 server ID | u32 size | u32 end in the file | u16 flags | body
struct Event {
  static constexpr std::size_t kHeaderBytes = 19;

  EventKind kind = EventKind::kUnknown;
  int type = 0;
  uint32_t time_s = 0;
  uint32_t server_id = 0;
  uint32_t size = 0;
  uint32_t end = 0;
  std::string_view body = {};
};
// Needs only the header, and takes the rest of `bytes` as the body.
absl::StatusOr<Event> ParseEvent(std::string_view bytes);

struct GtidEvent {
  TransactionId id = {};  // never a FileOffset
  int64_t time_s = 0;     // of the commit on the original server
  uint64_t bytes = 0;     // MySQL only: the size of the transaction in the file
  // Whether one statement follows, without a commit. True for MySQL, where BEGIN says otherwise.
  bool is_standalone = false;
  bool may_be_ddl = false;
  bool is_prepared_xa = false;
};
absl::StatusOr<GtidEvent> ParseGtid(const Event& event);

// In these two, `buffer` receives data that was compressed.
struct QueryEvent {
  std::string_view database = {};
  std::string_view statement = {};
};
absl::StatusOr<QueryEvent> ParseQuery(const Event& event, std::string* buffer);

struct RowsEvent {
  uint64_t columns = 0;
  // Bitmaps of the columns in each image. Empty: the rows have no such image.
  std::string_view before = {};
  std::string_view after = {};
  std::string_view rows = {};
  bool has_partial_json = false;
};
absl::StatusOr<RowsEvent> ParseRows(const Event& event, std::string* buffer);
// For kTableMap and kRows.
uint64_t TableIdOf(const Event& event);

}  // namespace eventlog::inline v1::mysql
