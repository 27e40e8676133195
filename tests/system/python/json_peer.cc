// The C++ side of a test in with_cli.py: decodes the JSON events of the store `shop`, and appends
// each again with twice the price.
//
//   json_peer DIRECTORY
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "eventlog/aggregates.h"
#include "eventlog/json_serde.h"
#include "eventlog/status_macros.h"

namespace {

struct Listed {
  static constexpr std::string_view kType = "Listed";
  static constexpr int32_t kVersion = 2;
  std::string name;
  int64_t cents = 0;
  double weight = 0;
  bool is_new = false;
  std::map<std::string, std::vector<int>> sizes;
  NLOHMANN_DEFINE_TYPE_INTRUSIVE(Listed, name, cents, weight, is_new, sizes)
  using Serde = eventlog::JsonSerde<Listed>;
};

absl::Status DoublePrices(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto store, eventlog::EventStore::Open(log, "shop"));
  eventlog::EventPage page;
  EVENTLOG_RETURN_IF_ERROR(store.Read({}, {}, &page));
  for (const eventlog::EventView& event : page) {
    EVENTLOG_ASSIGN_OR_RETURN(auto listed, eventlog::DecodeEvent<Listed>(event));
    listed.cents *= 2;
    EVENTLOG_RETURN_IF_ERROR(store.Append({eventlog::EncodeEvent("cpp", listed)}).status());
  }
  return log.Close();
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status =
      argc == 2 ? DoublePrices(argv[1]) : absl::InvalidArgumentError("usage: json_peer DIRECTORY");
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
