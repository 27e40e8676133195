#include "test_broker/registry/registry_request.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/http/json.h"
#include "test_broker/registry/registry_error.h"
#include "test_broker/registry/schema_json.h"

namespace eventlog::inline v1::kafka {
namespace {

using nlohmann::json;

// Clients send the fields that they do not use with empty values.
absl::Status RejectUnsupportedFields(const json& fields) {
  for (const auto& [name, value] : fields.items()) {
    for (const json& leaf : value.flatten()) {
      if (leaf.is_null() || leaf == false || leaf == 0 || leaf == -1) continue;
      return RegistryError(RegistryCode::kNotPermitted, "this registry does not support " + name);
    }
  }
  return absl::OkStatus();
}

absl::Status WrongBodyFieldType(const std::string& name) {
  return RegistryError(RegistryCode::kBadRequest, "the field " + name + " has the wrong type");
}

template <typename T>
absl::Status TakeOptional(json* fields, const char* name, std::optional<T>* to) {
  std::string wrong;
  if (!fields->contains(name) || Take(fields, name, &to->emplace(), &wrong)) {
    return absl::OkStatus();
  }
  return WrongBodyFieldType(wrong);
}

}  // namespace

std::string RegistryRequest::Name() const {
  return request_.names.empty() ? "" : request_.names.front();
}

absl::StatusOr<std::optional<int32_t>> RegistryRequest::Number() const {
  if (request_.names.size() < 2) return std::nullopt;
  const std::string text = absl::AsciiStrToLower(request_.names[1]);
  int32_t number = kLatestVersion;
  if (text == "latest" || text == "-1" || (absl::SimpleAtoi(text, &number) && number > 0)) {
    return number;
  }
  return RegistryError(RegistryCode::kInvalidVersion,
                       "the version must be 1 or more, or \"latest\"");
}

std::string RegistryRequest::Parameter(std::string_view name) const {
  for (const auto& [each, value] : request_.parameters) {
    if (each == name) return value;
  }
  return "";
}

bool RegistryRequest::IsSet(std::string_view name) const {
  return absl::AsciiStrToLower(Parameter(name)) == "true";
}

absl::StatusOr<json> RegistryRequest::Page(const json& all) const {
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t offset, IntegerParameter("offset"));
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t limit, IntegerParameter("limit"));
  if (offset < 0) return RegistryError(RegistryCode::kBadRequest, "offset must not be negative");
  const std::size_t most = limit > 0 ? static_cast<std::size_t>(limit) : all.size();
  json page = json::array();
  for (auto at = static_cast<std::size_t>(offset); at < all.size() && page.size() < most; ++at) {
    page.push_back(all[at]);
  }
  return page;
}

absl::StatusOr<SchemaText> RegistryRequest::ReadSchema(std::optional<int32_t>* number) const {
  EVENTLOG_ASSIGN_OR_RETURN(json fields, ReadBody());
  SchemaText schema;
  std::string wrong = "references";
  json references = fields.value("references", json::array());
  bool good = references.is_array() && Take(&fields, "schema", &schema.text, &wrong) &&
              Take(&fields, "schemaType", &schema.type, &wrong);
  for (json& each : references) {
    SchemaText::Reference& reference = schema.references.emplace_back();
    good = good && each.is_object() && Take(&each, "name", &reference.name, &wrong) &&
           Take(&each, "subject", &reference.subject, &wrong) &&
           Take(&each, "version", &reference.version, &wrong);
  }
  if (!good) return WrongBodyFieldType(wrong);
  if (schema.type.empty()) schema.type = "AVRO";
  if (number != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(TakeOptional(&fields, "version", number));
    if (number->value_or(0) <= 0) number->reset();
  }
  // A client may send back the subject and GUID of a response.
  for (const char* const name : {"references", "subject", "guid"}) fields.erase(name);
  EVENTLOG_RETURN_IF_ERROR(RejectUnsupportedFields(fields));
  return schema;
}

absl::StatusOr<SubjectConfig> RegistryRequest::ReadConfig() const {
  EVENTLOG_ASSIGN_OR_RETURN(json fields, ReadBody());
  SubjectConfig config;
  EVENTLOG_RETURN_IF_ERROR(TakeOptional(&fields, "compatibilityLevel", &config.level));
  EVENTLOG_RETURN_IF_ERROR(TakeOptional(&fields, "compatibility", &config.level));
  EVENTLOG_RETURN_IF_ERROR(TakeOptional(&fields, "normalize", &config.normalize));
  EVENTLOG_RETURN_IF_ERROR(
      TakeOptional(&fields, "validateNewSchemas", &config.validate_new_schemas));
  EVENTLOG_RETURN_IF_ERROR(RejectUnsupportedFields(fields));
  if (config.level.has_value()) absl::AsciiStrToUpper(&*config.level);
  return config;
}

// Returns 0 if the parameter is missing.
absl::StatusOr<int32_t> RegistryRequest::IntegerParameter(std::string_view name) const {
  const std::string text = Parameter(name);
  int32_t value = 0;
  if (text.empty() || absl::SimpleAtoi(text, &value)) return value;
  return RegistryError(RegistryCode::kBadRequest,
                       fmt::format("{} must be a 32-bit integer, not \"{}\"", name, text));
}

// Parses the body as a JSON object and drops null fields.
absl::StatusOr<json> RegistryRequest::ReadBody() const {
  if (request_.body.empty()) return absl::InvalidArgumentError("the request body is empty");
  const absl::StatusOr<json> body = ParseShallowJson("the request", request_.body);
  if (!body.ok()) {
    return RegistryError(RegistryCode::kBadRequest, std::string(body.status().message()));
  }
  if (!body->is_object()) {
    return RegistryError(RegistryCode::kBadRequest, "the request body must be a JSON object");
  }
  json fields = json::object();
  fields.merge_patch(*body);
  return fields;
}

}  // namespace eventlog::inline v1::kafka
