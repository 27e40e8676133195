// Reads the path, query parameters and body of a Schema Registry request.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "net/http_message.h"
#include "test_broker/registry/schema_registry.h"

namespace eventlog::inline v1::kafka {

// Errors are created with RegistryError. Body fields that the registry does not support, such as
// rules and metadata, are rejected, so that a test that relies on them cannot pass silently.
class RegistryRequest {
 public:
  explicit RegistryRequest(const net::HttpRequest& request) : request_(request) {}

  // Returns the subject, schema ID or GUID in the path, or "" if it has none.
  std::string Name() const;
  // Returns the version number in the path, or nullopt if it has none.
  absl::StatusOr<std::optional<int32_t>> Number() const;

  // Returns the value of a query parameter, or "" if it is missing.
  std::string Parameter(std::string_view name) const;
  bool IsSet(std::string_view name) const;
  // Returns the elements of the array `all` that the parameters `offset` and `limit` select.
  absl::StatusOr<nlohmann::json> Page(const nlohmann::json& all) const;

  // If `number` is null, a body that requests a version number is rejected.
  absl::StatusOr<SchemaText> ReadSchema(std::optional<int32_t>* number = nullptr) const;
  absl::StatusOr<SubjectConfig> ReadConfig() const;

 private:
  absl::StatusOr<int32_t> IntegerParameter(std::string_view name) const;
  absl::StatusOr<nlohmann::json> ReadBody() const;

  const net::HttpRequest& request_;
};

}  // namespace eventlog::inline v1::kafka
