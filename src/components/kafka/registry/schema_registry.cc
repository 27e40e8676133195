#include "kafka/registry/schema_registry.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/registry/avro_resolution.h"
#include "kafka/registry/schema_json.h"
#include "text/json_text.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr char kCodePayload[] = "eventlog/registry_code";
constexpr std::string_view kLevels[] = {
    "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};

// Parses the schema's text and fills in the derived fields.
absl::Status ParseSchema(Schema* schema) {
  // Strip any byte order mark, which clients could not parse.
  EVENTLOG_RETURN_IF_ERROR(text::TextDecoder().Decode(/*all=*/true, 0, &schema->text));
  if (schema->type == "AVRO") {
    std::vector<std::string_view> known;
    for (const auto& needed : schema->needs) known.push_back(needed->text);
    EVENTLOG_ASSIGN_OR_RETURN(schema->avro, ParseAvro(schema->text, known));
    schema->identity = std::move(schema->avro->identity);
    schema->text = text::CompactJson(schema->text);
  } else if (schema->type == "JSON") {
    EVENTLOG_ASSIGN_OR_RETURN(const auto rules, ParseShallowJson("the schema", schema->text));
    if (!rules.is_object() && !rules.is_boolean()) {
      return absl::InvalidArgumentError("a JSON Schema must be an object or a boolean");
    }
    schema->identity = rules.dump();
    schema->text = text::CompactJson(schema->text);
  } else if (schema->type == "PROTOBUF") {
    schema->identity = text::WithoutBlanks(schema->text);
    if (schema->identity.empty()) return absl::InvalidArgumentError("the schema is empty");
  } else {
    return absl::InvalidArgumentError("schemaType must be AVRO, JSON or PROTOBUF, not " +
                                      schema->type);
  }
  return absl::OkStatus();
}

// Checks the schema's compatibility with an older version. JSON and Protobuf schemas are not
// analyzed, and always pass if both versions have the same type.
absl::Status CheckFits(const Schema& schema, const SchemaVersion& older, std::string_view level) {
  const auto refuse = [&](std::string_view how, const absl::Status& why) {
    return RegistryError(
        RegistryCode::kIncompatible,
        fmt::format("the schema is incompatible with version {} of {} (compatibility {}): {}{}",
                    older.number, older.subject, level, how, internal::ToStd(why.message())));
  };
  if (level == "NONE") return absl::OkStatus();
  if (schema.type != older.schema->type)
    return refuse("that version has type " + older.schema->type, {});
  if (!schema.avro.has_value()) return absl::OkStatus();
  if (!level.starts_with("FORWARD")) {
    const absl::Status reads = CheckReads(*schema.avro, *older.schema->avro);
    if (!reads.ok()) return refuse("it cannot read old records: ", reads);
  }
  if (!level.starts_with("BACKWARD")) {
    const absl::Status is_read = CheckReads(*older.schema->avro, *schema.avro);
    if (!is_read.ok()) return refuse("old readers cannot read its records: ", is_read);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RegistryError(RegistryCode code, const std::string& why) {
  absl::Status error = absl::FailedPreconditionError(why);
  error.SetPayload(kCodePayload, absl::Cord(std::to_string(static_cast<int32_t>(code))));
  return error;
}

RegistryCode RegistryCodeOf(const absl::Status& error) {
  const std::string payload(error.GetPayload(kCodePayload).value_or(absl::Cord()));
  int32_t code = 0;
  return absl::SimpleAtoi(payload, &code) ? RegistryCode{code} : RegistryCode::kInvalidSchema;
}

SchemaRegistry::Versions SchemaRegistry::All(bool with_deleted) const {
  Versions all;
  for (const auto& [subject, versions] : subjects_) {
    for (const auto& [number, version] : versions) {
      if (with_deleted || !version.is_deleted) all.push_back(&version);
    }
  }
  return all;
}

absl::StatusOr<SchemaRegistry::Versions> SchemaRegistry::VersionsOf(const std::string& subject,
                                                                    bool with_deleted) const {
  Versions versions = All(with_deleted);
  std::erase_if(versions, [&](const SchemaVersion* each) { return each->subject != subject; });
  if (!versions.empty()) return versions;
  return RegistryError(RegistryCode::kNoSubject, "Subject '" + subject + "' not found.");
}

absl::StatusOr<const SchemaVersion*> SchemaRegistry::Find(const std::string& subject,
                                                          int32_t number, bool with_deleted) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Versions versions, VersionsOf(subject, with_deleted));
  if (number == kLatestVersion) return versions.back();
  for (const SchemaVersion* const version : versions) {
    if (version->number == number) return version;
  }
  return RegistryError(RegistryCode::kNoVersion, fmt::format("Version {} not found.", number));
}

absl::StatusOr<const SchemaVersion*> SchemaRegistry::Lookup(const std::string& subject,
                                                            SchemaText text,
                                                            bool with_deleted) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Versions versions, VersionsOf(subject, with_deleted));
  EVENTLOG_ASSIGN_OR_RETURN(const auto schema, Read(std::move(text)));
  for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
    if ((*version)->schema->identity == schema->identity) return *version;
  }
  return RegistryError(RegistryCode::kNoSchema, "Schema not found in subject '" + subject + "'");
}

SchemaRegistry::Versions SchemaRegistry::UsersOf(const SchemaVersion& version) const {
  Versions users = All(/*with_deleted=*/false);
  std::erase_if(users, [&](const SchemaVersion* user) {
    const auto& references = user->schema->references;
    return std::none_of(references.begin(), references.end(), [&](const auto& reference) {
      return reference.subject == version.subject && reference.version == version.number;
    });
  });
  return users;
}

absl::StatusOr<int32_t> SchemaRegistry::Register(const std::string& subject, SchemaText text) {
  EVENTLOG_ASSIGN_OR_RETURN(auto schema, Read(std::move(text)));
  for (const SchemaVersion* const version : VersionsOf(subject, false).value_or(Versions())) {
    if (version->schema->identity == schema->identity) return version->id;
  }
  for (const SchemaVersion* const older : Predecessors(subject)) {
    EVENTLOG_RETURN_IF_ERROR(CheckFits(*schema, *older, LevelOf(subject)));
  }
  const int32_t id =
      ids_.emplace(schema->identity, static_cast<int32_t>(ids_.size()) + 1).first->second;
  auto& versions = subjects_[subject];
  const int32_t number = versions.empty() ? 1 : versions.rbegin()->first + 1;
  versions[number] = {subject, number, id, std::move(schema)};
  return id;
}

absl::Status SchemaRegistry::CheckCompatible(const std::string& subject, SchemaText text,
                                             std::optional<int32_t> number) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto schema, Read(std::move(text)));
  Versions others = Predecessors(subject);
  // As in Confluent's registry, the first schema of a subject is always compatible.
  if (number.has_value() && !(number == kLatestVersion && others.empty())) {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const one, Find(subject, *number, false));
    others = {one};
  }
  for (const SchemaVersion* const other : others) {
    EVENTLOG_RETURN_IF_ERROR(CheckFits(*schema, *other, LevelOf(subject)));
    const bool is_known = schema->avro.has_value() || LevelOf(subject) == "NONE" ||
                          schema->identity == other->schema->identity;
    if (is_known) continue;
    return absl::InvalidArgumentError(
        "this registry can check compatibility only for AVRO schemas, not for " + schema->type);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<int32_t>> SchemaRegistry::Delete(const std::string& subject,
                                                            std::optional<int32_t> number,
                                                            bool permanent) {
  EVENTLOG_ASSIGN_OR_RETURN(Versions versions, VersionsOf(subject, /*with_deleted=*/true));
  if (number.has_value()) {
    const bool with_deleted = permanent || number != kLatestVersion;
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const one, Find(subject, *number, with_deleted));
    versions = {one};
  }
  std::vector<int32_t> numbers;
  for (const SchemaVersion* const version : versions) {
    const std::string which = fmt::format("version {} of {}", version->number, subject);
    if (permanent && !version->is_deleted) {
      return RegistryError(
          number.has_value() ? RegistryCode::kVersionNotDeleted : RegistryCode::kSubjectNotDeleted,
          which + " must be soft-deleted (without permanent=true) first");
    }
    if (const Versions users = UsersOf(*version); !users.empty()) {
      return RegistryError(RegistryCode::kReferenced, "cannot delete " + which + ": subject " +
                                                          users[0]->subject + " refers to it");
    }
    if (permanent || !version->is_deleted) numbers.push_back(version->number);
  }
  if (numbers.empty()) {
    return RegistryError(
        number.has_value() ? RegistryCode::kVersionDeleted : RegistryCode::kSubjectDeleted,
        "the subject or version is already soft-deleted; use permanent=true to delete it "
        "permanently");
  }
  for (const int32_t each : numbers) {
    subjects_[subject][each].is_deleted = true;
    if (permanent) subjects_[subject].erase(each);
  }
  if (!VersionsOf(subject, /*with_deleted=*/false).ok()) ForgetLevel(subject);
  return numbers;
}

const std::string& SchemaRegistry::LevelOf(const std::string& subject) const {
  static const std::string* const standard = new std::string("BACKWARD");
  auto found = levels_.find(subject);
  if (found == levels_.end()) found = levels_.find("");
  return found == levels_.end() ? *standard : found->second;
}

absl::Status SchemaRegistry::SetLevel(const std::string& subject, const std::string& level) {
  if (std::find(std::begin(kLevels), std::end(kLevels), level) == std::end(kLevels)) {
    return RegistryError(RegistryCode::kInvalidLevel,
                         "compatibility must be NONE, BACKWARD, FORWARD or FULL, the last three "
                         "optionally with _TRANSITIVE");
  }
  levels_[subject] = level;
  return absl::OkStatus();
}

void SchemaRegistry::Reset() {
  subjects_.clear();
  levels_.clear();
}

absl::StatusOr<std::shared_ptr<const Schema>> SchemaRegistry::Read(SchemaText text) const {
  const auto schema = std::make_shared<Schema>(Schema{std::move(text)});
  const auto need = [&needs = schema->needs](const std::shared_ptr<const Schema>& other) {
    const auto is_same = [&](const auto& each) { return each->identity == other->identity; };
    if (std::none_of(needs.begin(), needs.end(), is_same)) needs.push_back(other);
  };
  std::string references;
  for (SchemaText::Reference& reference : schema->references) {
    const auto found = Find(reference.subject, reference.version, /*with_deleted=*/false);
    if (!found.ok()) {
      return absl::InvalidArgumentError(fmt::format("cannot resolve the reference {}: {}",
                                                    reference.name,
                                                    internal::ToStd(found.status().message())));
    }
    reference.version = (*found)->number;
    for (const auto& deeper : (*found)->schema->needs) need(deeper);
    need((*found)->schema);
    references +=
        nlohmann::json({reference.name, reference.subject, reference.version, (*found)->id}).dump();
  }
  EVENTLOG_RETURN_IF_ERROR(ParseSchema(schema.get()));
  schema->identity = schema->type + references + "\n" + schema->identity;
  return schema;
}

SchemaRegistry::Versions SchemaRegistry::Predecessors(const std::string& subject) const {
  const Versions versions = VersionsOf(subject, /*with_deleted=*/false).value_or(Versions());
  if (versions.empty() || LevelOf(subject).ends_with("_TRANSITIVE")) return versions;
  return {versions.back()};
}

}  // namespace eventlog::inline v1::kafka
