// Converts requests to JSON, for tests that inspect what a client has sent.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/protocol/wire.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

// Returns all fields by name, with ids and other bytes in base64, and without records. Returns
// nullopt if the request is malformed.
std::optional<nlohmann::ordered_json> ToJson(const Exchange& exchange);
// Like ToJson, but takes a request body, returns text, and includes the records as strings.
std::optional<std::string> ToJsonText(const Api& api, int16_t version, std::string_view body);
// Parses a base64 topic id.
Uuid IdFromText(std::string_view text);

}  // namespace eventlog::inline v1::kafka
