#include "test_broker/registry/registry_routes.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "eventlog/status_macros.h"
#include "kafka/http/json.h"
#include "test_broker/registry/registry_error.h"
#include "test_broker/registry/registry_request.h"

namespace eventlog::inline v1::kafka {
namespace {

using nlohmann::json;
using JsonResult = absl::StatusOr<json>;
using Versions = SchemaRegistry::Versions;

constexpr std::size_t kMaxSchemaBytes = 1 << 20;
constexpr char kRegistryContentType[] = "application/vnd.schemaregistry.v1+json";

// Handles one request. Each public method is the handler of one or more routes.
class RegistryHandler {
 public:
  RegistryHandler(SchemaRegistry* registry, const net::HttpRequest& request)
      : registry_(registry), request_(request), name_(request_.Name()) {}

  JsonResult Subjects() const {
    std::set<std::string> subjects;
    for (const SchemaVersion* const version : WithPrefix(WithDeleted() || DeletedOnly())) {
      subjects.insert(version->subject);
    }
    if (DeletedOnly()) {
      for (const SchemaVersion* const live : WithPrefix(false)) subjects.erase(live->subject);
    }
    return request_.Page(subjects);
  }
  JsonResult Schemas() const {
    json all = json::array();
    if (!request_.Parameter("ruleType").empty()) return all;  // no schema has rules
    const Versions versions = WithPrefix(WithDeleted());
    for (std::size_t i = 0; i < versions.size(); ++i) {
      const bool is_latest =
          i + 1 == versions.size() || versions[i + 1]->subject != versions[i]->subject;
      if (!is_latest && request_.IsSet("latestOnly")) continue;
      EVENTLOG_ASSIGN_OR_RETURN(all.emplace_back(), Describe(*versions[i]));
    }
    return request_.Page(all);
  }
  JsonResult Numbers() const {
    EVENTLOG_ASSIGN_OR_RETURN(const auto all,
                              registry_->VersionsOf(name_, WithDeleted() || DeletedOnly()));
    json numbers = json::array();
    for (const SchemaVersion* const version : all) {
      if (version->is_deleted || !DeletedOnly()) numbers.push_back(version->number);
    }
    return request_.Page(numbers);
  }
  JsonResult Version() const {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const version, FindVersion(WithDeleted()));
    return Describe(*version);
  }
  JsonResult Users() const {
    // "latest" is the latest version that is not deleted, if there is one.
    const bool with_deleted = !FindVersion(/*with_deleted=*/false).ok();
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const version, FindVersion(with_deleted));
    std::set<int32_t> ids;
    for (const SchemaVersion* const user : registry_->UsersOf(*version)) ids.insert(user->id);
    return request_.Page(ids);
  }
  JsonResult Lookup() const {
    EVENTLOG_ASSIGN_OR_RETURN(SchemaText text, request_.ReadSchema());
    EVENTLOG_ASSIGN_OR_RETURN(
        const SchemaVersion* const version,
        registry_->Lookup(name_, std::move(text), WithDeleted(), Normalize()));
    return Describe(*version);
  }
  JsonResult Register() const {
    std::optional<int32_t> number;
    EVENTLOG_ASSIGN_OR_RETURN(SchemaText text, request_.ReadSchema(&number));
    EVENTLOG_ASSIGN_OR_RETURN(const auto added,
                              registry_->Register(name_, std::move(text), Normalize(), number));
    return json({{"id", added.id}, {"version", added.number}, {"guid", added.schema->guid}});
  }
  JsonResult Check() const {
    EVENTLOG_ASSIGN_OR_RETURN(SchemaText text, request_.ReadSchema());
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int32_t> number, request_.Number());
    EVENTLOG_ASSIGN_OR_RETURN(
        const auto messages,
        registry_->CheckCompatible(name_, std::move(text), number, Normalize()));
    json response = {{"is_compatible", messages.empty()}};
    if (request_.IsSet("verbose")) response["messages"] = messages;
    return response;
  }
  JsonResult Delete() const {
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int32_t> number, request_.Number());
    EVENTLOG_ASSIGN_OR_RETURN(const auto numbers,
                              registry_->Delete(name_, number, request_.IsSet("permanent")));
    return number.has_value() ? json(numbers.front()) : json(numbers);
  }

  JsonResult ById() const {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const version, Found(FindById()));
    EVENTLOG_ASSIGN_OR_RETURN(json fields, Describe(*version->schema));
    if (request_.IsSet("fetchMaxId")) fields["maxId"] = registry_->MaxId();
    return fields;
  }
  JsonResult ByGuid() const {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const version, Found(FindByGuid()));
    return Describe(*version->schema);
  }
  JsonResult IdsByGuid() const {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const version, Found(FindByGuid()));
    return json::array({{{"context", "."}, {"id", version->id}}});
  }
  JsonResult VersionsById() const {
    EVENTLOG_ASSIGN_OR_RETURN(const Versions versions, WithId());
    json all = json::array();
    for (const SchemaVersion* const version : versions) {
      all.push_back({{"subject", version->subject}, {"version", version->number}});
    }
    return request_.Page(all);
  }
  JsonResult SubjectsById() const {
    EVENTLOG_ASSIGN_OR_RETURN(const Versions versions, WithId());
    std::set<std::string> subjects;
    for (const SchemaVersion* const version : versions) subjects.insert(version->subject);
    return request_.Page(subjects);
  }

  JsonResult Config() const {
    const SubjectConfig inherited = registry_->ConfigOf(name_);
    if (name_.empty() || request_.IsSet("defaultToGlobal")) {
      return Describe(inherited, "compatibilityLevel");
    }
    if (registry_->OwnConfigOf(name_) == nullptr) {
      return RegistryError(RegistryCode::kNoLevel, name_ + " has no subject-level configuration");
    }
    SubjectConfig own = *registry_->OwnConfigOf(name_);
    own.level = inherited.level;  // clients require this field
    return Describe(own, "compatibilityLevel");
  }
  JsonResult UpdateConfig() const {
    EVENTLOG_ASSIGN_OR_RETURN(const SubjectConfig changes, request_.ReadConfig());
    EVENTLOG_RETURN_IF_ERROR(registry_->UpdateConfig(name_, changes));
    return Describe(changes, "compatibility");
  }
  JsonResult DeleteConfig() const {
    const JsonResult config = Config();
    if (!config.ok()) {
      return RegistryError(RegistryCode::kNoSubject, std::string(config.status().message()));
    }
    registry_->DeleteConfig(name_);
    return config;
  }
  JsonResult Mode() const {
    if (name_.empty() || request_.IsSet("defaultToGlobal")) return json({{"mode", "READWRITE"}});
    return RegistryError(RegistryCode::kNoMode, name_ + " has no subject-level mode");
  }
  JsonResult Contexts() const { return request_.Page(json::array({"."})); }
  JsonResult Types() const { return json::array({"AVRO", "JSON", "PROTOBUF"}); }
  // Serializers query this endpoint to find out whether a topic is associated with a non-default
  // subject. They tolerate this error.
  JsonResult Associations() const {
    return RegistryError(RegistryCode::kNoSubject, "this registry has no associations");
  }

 private:
  JsonResult Describe(const Schema& schema) const {
    if (!request_.Parameter("findTags").empty()) {
      return RegistryError(RegistryCode::kNotPermitted, "this registry does not support findTags");
    }
    EVENTLOG_ASSIGN_OR_RETURN(const std::string text,
                              FormatSchema(schema, request_.Parameter("format")));
    json fields = {{"schema", text}, {"guid", schema.guid}};
    if (schema.type != "AVRO") fields["schemaType"] = schema.type;
    for (const auto& [name, subject, version] : registry_->ReferencesOf(schema)) {
      fields["references"].push_back({{"name", name}, {"subject", subject}, {"version", version}});
    }
    return fields;
  }
  JsonResult Describe(const SchemaVersion& version) const {
    EVENTLOG_ASSIGN_OR_RETURN(json fields, Describe(*version.schema));
    fields.update({{"subject", version.subject}, {"version", version.number}, {"id", version.id}});
    return fields;
  }
  static json Describe(const SubjectConfig& config, const char* level_field) {
    json fields = json::object();
    if (config.level.has_value()) fields[level_field] = *config.level;
    if (config.normalize.has_value()) fields["normalize"] = *config.normalize;
    if (config.validate_new_schemas.has_value()) {
      fields["validateNewSchemas"] = *config.validate_new_schemas;
    }
    return fields;
  }

  bool Normalize() const { return request_.IsSet("normalize"); }
  bool WithDeleted() const { return request_.IsSet("deleted"); }
  // Python's client sends the second spelling.
  bool DeletedOnly() const {
    return request_.IsSet("deletedOnly") || request_.IsSet("deleted_only");
  }

  Versions WithPrefix(bool with_deleted) const {
    std::string prefix = request_.Parameter("subjectPrefix");
    // These qualifiers select all contexts and the default context.
    if (prefix.starts_with(":*:") || prefix.starts_with(":.:")) prefix.erase(0, 3);
    Versions versions = registry_->All(with_deleted);
    std::erase_if(versions, [&](const auto* each) { return !each->subject.starts_with(prefix); });
    return versions;
  }
  // Returns the current versions that have the schema ID in the path.
  absl::StatusOr<Versions> WithId() const {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const version, Found(FindById()));
    Versions versions = registry_->All(WithDeleted());
    std::erase_if(versions, [&](const SchemaVersion* each) { return each->id != version->id; });
    return versions;
  }
  const SchemaVersion* FindById() const {
    int32_t id = 0;
    return absl::SimpleAtoi(name_, &id) ? registry_->FindById(id) : nullptr;
  }
  const SchemaVersion* FindByGuid() const { return registry_->FindByGuid(name_); }
  absl::StatusOr<const SchemaVersion*> Found(const SchemaVersion* version) const {
    if (version != nullptr) return version;
    return RegistryError(RegistryCode::kNoSchema, "Schema " + name_ + " not found");
  }
  absl::StatusOr<const SchemaVersion*> FindVersion(bool with_deleted) const {
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<int32_t> number, request_.Number());
    return registry_->Find(name_, number.value_or(kLatestVersion), with_deleted);
  }

  SchemaRegistry* const registry_;
  const RegistryRequest request_;
  const std::string name_;  // the subject, schema ID or GUID in the path
};

// `code` is an HTTP status or a RegistryCode.
net::HttpResponse RegistryErrorResponse(int code, std::string_view why) {
  return {code < 1000 ? code : code / 100,
          Done({{"error_code", code}, {"message", std::string(why)}}).body, kRegistryContentType};
}

// If `only_schema` is set, the body is just the schema text.
net::HttpResponse RegistryResponse(const JsonResult& result, bool only_schema) {
  if (!result.ok()) {
    return RegistryErrorResponse(static_cast<int>(RegistryCodeOf(result.status())),
                                 std::string(result.status().message()));
  }
  return {200, only_schema ? result->value("schema", "") : Done(*result).body,
          kRegistryContentType};
}

}  // namespace

std::vector<net::HttpRoute> RegistryRoutes(SchemaRegistry* registry) {
  std::vector<net::HttpRoute> routes;
  const auto add = [&](const char* method, const std::string& path,
                       JsonResult (RegistryHandler::*handler)() const) {
    const auto handle = [registry, handler, only_schema = path.ends_with("/schema")](
                            const net::HttpRequest& request, net::HttpReply reply) {
      reply(RegistryResponse((RegistryHandler(registry, request).*handler)(), only_schema));
    };
    routes.push_back({.method = method,
                      .path = path,
                      .handler = handle,
                      .max_body_bytes = kMaxSchemaBytes,
                      .allows_trailing_slash = true,
                      .error_format = RegistryErrorResponse});
  };
  add("GET", "/subjects", &RegistryHandler::Subjects);
  add("POST", "/subjects/*", &RegistryHandler::Lookup);
  add("DELETE", "/subjects/*", &RegistryHandler::Delete);
  add("GET", "/subjects/*/versions", &RegistryHandler::Numbers);
  add("POST", "/subjects/*/versions", &RegistryHandler::Register);
  add("GET", "/subjects/*/versions/*", &RegistryHandler::Version);
  add("DELETE", "/subjects/*/versions/*", &RegistryHandler::Delete);
  add("GET", "/subjects/*/versions/*/schema", &RegistryHandler::Version);
  add("GET", "/subjects/*/versions/*/referencedby", &RegistryHandler::Users);
  add("GET", "/schemas", &RegistryHandler::Schemas);
  add("GET", "/schemas/types", &RegistryHandler::Types);
  add("GET", "/schemas/ids/*", &RegistryHandler::ById);
  add("GET", "/schemas/ids/*/schema", &RegistryHandler::ById);
  add("GET", "/schemas/ids/*/subjects", &RegistryHandler::SubjectsById);
  add("GET", "/schemas/ids/*/versions", &RegistryHandler::VersionsById);
  add("GET", "/schemas/guids/*", &RegistryHandler::ByGuid);
  add("GET", "/schemas/guids/*/ids", &RegistryHandler::IdsByGuid);
  add("POST", "/compatibility/subjects/*/versions", &RegistryHandler::Check);
  add("POST", "/compatibility/subjects/*/versions/*", &RegistryHandler::Check);
  for (const char* const path : {"/config", "/config/*"}) {
    add("GET", path, &RegistryHandler::Config);
    add("PUT", path, &RegistryHandler::UpdateConfig);
    add("DELETE", path, &RegistryHandler::DeleteConfig);
  }
  add("GET", "/mode", &RegistryHandler::Mode);
  add("GET", "/mode/*", &RegistryHandler::Mode);
  add("GET", "/contexts", &RegistryHandler::Contexts);
  add("GET", "/associations/resources/*/*", &RegistryHandler::Associations);
  // The registry implements nothing below these paths of Confluent's API.
  for (const char* const path : {"/dek-registry", "/exporters", "/v1"}) {
    routes.push_back({.path = path, .error_format = RegistryErrorResponse});
  }
  return routes;
}

}  // namespace eventlog::inline v1::kafka
