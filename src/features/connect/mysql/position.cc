#include "connect/mysql/position.h"

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/hex.h"

namespace eventlog::inline v1::mysql {
namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t kMaxTypesBytes = 8 << 10;

// Serializes JSON whose names may contain invalid UTF-8.
std::string DumpOf(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// Returns the column types stored in a position. Malformed entries are ignored.
std::optional<TableTypes> TypesOf(const Json& position) {
  const auto tables = position.find("types");
  if (tables == position.end() || !tables->is_object()) return std::nullopt;
  TableTypes types = {.is_current = position.value("altered", Json()) == false};
  for (const auto& [table, columns] : tables->items()) {
    for (const auto& [column, type] : columns.items()) {
      if (type.is_string()) types.tables[table][column] = type.get<std::string>();
    }
  }
  return types;
}

absl::Status InvalidPosition(std::string_view text) {
  return absl::DataLossError(fmt::format("invalid binlog position: {}", text));
}

}  // namespace

std::string Position::ToText() const {
  Json json = {{"state", state.ToText()}};
  if (transaction.has_value()) {
    json["gtid"] = IdToText(transaction->id);
    json["time"] = transaction->time_s;
    if (transaction->changes != kAllChanges) json["changes"] = transaction->changes;
  }
  if (snapshot.has_value()) {
    json["table"] = absl::BytesToHexString(snapshot->table);
    if (!snapshot->order.empty()) json["order"] = snapshot->order;
    json["key"] = Json::array();
    for (const std::string& value : snapshot->key) {
      json["key"].push_back(absl::BytesToHexString(value));
    }
  }
  if (types.has_value()) {
    const Json tables = types->tables;
    if (DumpOf(tables).size() <= kMaxTypesBytes) {
      json["types"] = tables;
      json["altered"] = !types->is_current;
    }
  }
  return DumpOf(json);
}

absl::StatusOr<Position> Position::FromText(std::string_view text) {
  const Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) return InvalidPosition(text);
  const auto text_of = [](const Json& value) {
    return value.is_string() ? value.get<std::string>() : std::string();
  };
  const auto number_of = [&json](const char* name, int64_t otherwise) {
    const auto found = json.find(name);
    return found != json.end() && found->is_number() ? found->get<int64_t>() : otherwise;
  };
  Position position;
  EVENTLOG_ASSIGN_OR_RETURN(position.state,
                            BinlogState::FromText(text_of(json.value("state", Json()))));
  if (json.contains("gtid")) {
    EVENTLOG_ASSIGN_OR_RETURN(const TransactionId id, IdFromText(text_of(json["gtid"])));
    position.transaction =
        PartOfTransaction{id, number_of("time", 0), number_of("changes", kAllChanges)};
  }
  if (json.contains("table")) {
    SnapshotPosition& place = position.snapshot.emplace();
    const std::optional<std::string> table = text::BytesFromHex(text_of(json["table"]));
    if (!table.has_value()) return InvalidPosition(text);
    place.table = *table;
    place.order = text_of(json.value("order", Json()));
    for (const Json& value : json.value("key", Json::array())) {
      const std::optional<std::string> column = text::BytesFromHex(text_of(value));
      if (!column.has_value()) return InvalidPosition(text);
      place.key.push_back(*column);
    }
  }
  position.types = TypesOf(json);
  return position;
}

}  // namespace eventlog::inline v1::mysql
