// A request as JSON, for tests that look at what a client has sent.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/protocol/wire.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

// All fields by their names, ids and other bytes in base64; records are left out. nullopt: the
// request is damaged.
std::optional<nlohmann::ordered_json> ToJson(const Exchange& exchange);
// The same as text, with records as texts, for the body of a request.
std::optional<std::string> ToJsonText(const Api& api, int16_t version, std::string_view body);
// The id that has this text.
Uuid IdFromText(std::string_view text);

}  // namespace eventlog::inline v1::kafka
