// Input: a binlog event of MySQL or MariaDB. The same bytes serve as the other texts and values
// that such a server sends.
#include <string>

#include "connect/mysql/binary_json.h"
#include "connect/mysql/binlog_table.h"
#include "connect/mysql/events.h"
#include "connect/mysql/payload.h"
#include "connect/mysql/position.h"
#include "connect/mysql/statement.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

absl::Status ParseBinlogBody(const mysql::Event& event) {
  std::string buffer;
  if (event.kind == mysql::EventKind::kGtid) return mysql::ParseGtid(event).status();
  if (event.kind == mysql::EventKind::kRows) return mysql::ParseRows(event, &buffer).status();
  if (event.kind == mysql::EventKind::kQuery) return mysql::ParseQuery(event, &buffer).status();
  if (event.kind == mysql::EventKind::kTableMap) mysql::NameOfTable(event.body);
  if (event.kind != mysql::EventKind::kPayload) return absl::OkStatus();
  mysql::Payload payload;
  absl::Status status = payload.Open(event.body);
  for (int i = 0; i < 100 && status.ok(); ++i) status = payload.Next().status();
  return status;
}

}  // namespace

FUZZ_TARGET(binlog_event) {
  mysql::BinaryJsonToText(input).IgnoreError();
  mysql::ReadStatement(input, "shop");
  mysql::Position::FromText(input).IgnoreError();
  if (const auto state = mysql::BinlogState::FromText(input); state.ok()) {
    const auto again = mysql::BinlogState::FromText(state->ToText());
    EVENTLOG_ASSERT(again.ok() && again->Covers(*state) && state->Covers(*again));
  }
  const absl::StatusOr<mysql::Event> event = mysql::ParseEvent(input);
  const absl::Status status = event.ok() ? ParseBinlogBody(*event) : event.status();
  EVENTLOG_ASSERT(status.ok() || absl::IsDataLoss(status));
  return status.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
