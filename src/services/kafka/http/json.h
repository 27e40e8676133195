// Helpers for HTTP handlers that read and return JSON.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "net/http_message.h"

namespace eventlog::inline v1::kafka {

// Returns a 200 response with this JSON body.
net::HttpResponse Done(const nlohmann::json& answer = nlohmann::json::object());
// Returns an error response with this status and message.
net::HttpResponse Refuse(int status, const std::string& why);
// Returns an error response for a library error, with the matching HTTP status.
net::HttpResponse Refuse(const absl::Status& error);

// Whether the JSON value has type T and is within its range.
template <typename T>
bool Fits(const nlohmann::json& json) {
  if constexpr (std::is_same_v<T, std::string>) {
    return json.is_string();
  } else if constexpr (std::is_same_v<T, bool>) {
    return json.is_boolean();
  } else if (json.is_number_unsigned()) {
    return std::in_range<T>(json.get<uint64_t>());
  } else {
    return json.is_number_integer() && std::in_range<T>(json.get<int64_t>());
  }
}

// If the object has the field `name`, moves it into `*to` and removes it. Returns false, with the
// name in `*wrong`, if the field has the wrong type.
template <typename T>
bool Take(nlohmann::json* fields, const char* name, T* to, std::string* wrong) {
  const auto found = fields->find(name);
  if (found == fields->end()) return true;
  const bool fits = Fits<T>(*found);
  if (fits) *to = found->template get<T>();
  fields->erase(found);
  if (!fits) *wrong = name;
  return fits;
}

}  // namespace eventlog::inline v1::kafka
