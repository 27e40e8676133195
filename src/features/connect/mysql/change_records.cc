#include "connect/mysql/change_records.h"

#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_join.h"

namespace eventlog::inline v1::mysql {
namespace {

Record NewRecord(std::string topic, std::optional<std::string> key,
                 std::optional<std::string> value, std::string_view op) {
  Record record = {.topic = std::move(topic), .key = std::move(key), .value = std::move(value)};
  record.headers.Add("op", op);
  return record;
}

std::vector<Record> RowRecords(const std::string& topic, const BinlogEvent& change) {
  const Table& table = *change.table;
  const auto& [before, after] = std::tie(change.before, change.after);
  const auto old_key = before.has_value() ? KeyToJson(table, *before) : std::nullopt;
  const auto key = after.has_value() ? KeyToJson(table, *after) : std::nullopt;
  const bool is_update = before.has_value() && after.has_value() && key == old_key;
  std::vector<Record> records;
  if (before.has_value() && !is_update) {
    records.push_back(NewRecord(topic, old_key, std::nullopt, "d"));
  }
  if (after.has_value()) {
    records.push_back(NewRecord(topic, key, RowToJson(table, *after), is_update ? "u" : "c"));
  }
  return records;
}

}  // namespace

Record SnapshotRecord(const std::string& topic_prefix, const Table& table, const Row& row) {
  return NewRecord(topic_prefix + table.name, KeyToJson(table, row), RowToJson(table, row), "r");
}

std::vector<Record> ChangeRecords(const std::string& topic_prefix, const BinlogEvent& change,
                                  const PartOfTransaction& transaction) {
  std::vector<Record> records;
  if (change.kind == BinlogEvent::Kind::kTruncate) {
    // A compacted topic needs a key, and would remove a tombstone.
    records.push_back(NewRecord(topic_prefix + change.name, "{}", "{}", "t"));
  } else {
    records = RowRecords(topic_prefix + change.table->name, change);
  }
  for (Record& record : records) {
    record.timestamp = absl::FromUnixSeconds(transaction.time_s);
    record.headers.Add("gtid", IdToText(transaction.id));
    if (!change.untyped.empty()) record.headers.Add("untyped", absl::StrJoin(change.untyped, ","));
  }
  if (change.before.has_value()) {
    records.front().headers.Add("before", RowToJson(*change.table, *change.before));
  }
  return records;
}

}  // namespace eventlog::inline v1::mysql
