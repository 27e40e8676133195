// The JSON form of the reports about an event store, for the CLI and the console.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "eventlog/event_store.h"
#include "text/json_bytes.h"

namespace eventlog::inline v1::text {

inline nlohmann::ordered_json JsonOfBytes(const BytesView& bytes) {
  std::string text;
  AppendBytes(bytes, &text);
  return nlohmann::ordered_json::parse(text);
}

inline const char* NameOf(ErasureSummary::State state) {
  if (state == ErasureSummary::State::kFinished) return "finished";
  return state == ErasureSummary::State::kOverdue ? "overdue" : "hidden";
}

inline nlohmann::ordered_json JsonOfStore(const EventStoreDescription& store,
                                          const std::vector<SubscriptionSummary>& subscriptions) {
  nlohmann::ordered_json json = {{"head", store.head},
                                 {"unfinished_erasures", store.unfinished_erasures.size()},
                                 {"overdue_erasures", store.overdue_erasures.size()},
                                 {"subscriptions", nlohmann::ordered_json::array()}};
  for (const SubscriptionSummary& each : subscriptions) {
    json["subscriptions"].push_back(
        {{"name", each.name}, {"checkpoint", each.checkpoint}, {"lag", each.lag}});
  }
  return json;
}

inline nlohmann::ordered_json JsonOfNames(const std::vector<NameSummary>& names) {
  nlohmann::ordered_json json = nlohmann::ordered_json::array();
  for (const NameSummary& each : names) {
    json.push_back({{"name", JsonOfBytes(each.name)},
                    {"events", each.events},
                    {"last_position", each.last_position}});
  }
  return json;
}

inline nlohmann::ordered_json JsonOfErasures(const std::vector<ErasureSummary>& erasures) {
  nlohmann::ordered_json json = nlohmann::ordered_json::array();
  for (const ErasureSummary& each : erasures) {
    const auto& [stream, tag] = each.erasure;
    json.push_back({{tag.empty() ? "stream" : "tag", JsonOfBytes(tag.empty() ? stream : tag)},
                    {"position", each.position},
                    {"time_ms", absl::ToUnixMillis(each.time)},
                    {"deadline_ms", absl::ToUnixMillis(each.deadline)},
                    {"state", NameOf(each.state)}});
  }
  return json;
}

}  // namespace eventlog::inline v1::text
