#include "test_broker/registry/schema_registry.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "test_broker/registry/avro_schema.h"
#include "test_broker/registry/registry_error.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::string_view kLevels[] = {
    "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
// Followed by a schema ID, this names the unlisted subject whose only version is that schema.
constexpr std::string_view kUnlistedPrefix = "__schema_id_";

// Returns the reasons why `schema` cannot follow the `others` at this compatibility level. Fails if
// there is no such reason, but a pair of schemas cannot be checked.
absl::StatusOr<std::vector<std::string>> CheckLevel(const Schema& schema,
                                                    const SchemaRegistry::Versions& others,
                                                    std::string_view level) {
  std::vector<std::string> messages;
  if (level == "NONE") return messages;
  absl::Status checked;
  for (auto older = others.rbegin(); older != others.rend() && messages.empty(); ++older) {
    const Schema& old = *(*older)->schema;
    const std::string which = fmt::format("version {} of {}", (*older)->number, (*older)->subject);
    const auto report = [&](std::string_view how,
                            const absl::StatusOr<std::vector<std::string>>& reasons) {
      if (!reasons.ok()) {
        return checked.Update(absl::InvalidArgumentError(
            fmt::format("cannot check the compatibility with {}: {}", which,
                        internal::ToStd(reasons.status().message()))));
      }
      for (const std::string& reason : *reasons) {
        messages.push_back(
            fmt::format("the schema is incompatible with {} (compatibility {}): {}{}", which, level,
                        how, reason));
      }
    };
    if (schema.type != old.type) {
      report("that version has type ", std::vector<std::string>{old.type});
      continue;
    }
    if (!level.starts_with("FORWARD")) {
      report("it cannot read old records: ", FindIncompatibilities(schema, old));
    }
    if (!level.starts_with("BACKWARD")) {
      report("old readers cannot read its records: ", FindIncompatibilities(old, schema));
    }
  }
  if (messages.empty() && !checked.ok()) return checked;
  return messages;
}

// Returns the latest of `versions` that is `schema`, or null. Failing that, a schema without
// references matches a version that references the types that it defines inline, and a schema whose
// references name unlisted subjects matches the version for which ReferencesOf returned them.
const SchemaVersion* MatchVersion(const SchemaRegistry::Versions& versions, const Schema& schema) {
  const bool by_content =
      schema.references.empty() ||
      std::any_of(schema.references.begin(), schema.references.end(),
                  [](const auto& each) { return each.subject.starts_with(kUnlistedPrefix); });
  const SchemaVersion* same = nullptr;
  const SchemaVersion* equivalent = nullptr;
  for (const SchemaVersion* const version : versions) {
    if (version->schema->guid == schema.guid) same = version;
    if (by_content && version->schema->resolved_guid == schema.resolved_guid) equivalent = version;
  }
  return same != nullptr ? same : equivalent;
}

absl::Status CheckSubjectName(const std::string& subject) {
  const bool has_control = std::any_of(subject.begin(), subject.end(), [](unsigned char letter) {
    return absl::ascii_iscntrl(letter);
  });
  if (subject.empty() || has_control || subject == "__GLOBAL" || subject == "__EMPTY" ||
      subject.starts_with(kUnlistedPrefix)) {
    return RegistryError(RegistryCode::kInvalidSubject,
                         "invalid subject '" + subject +
                             "': the name is empty or reserved, or contains a control character");
  }
  return absl::OkStatus();
}

void Override(const SubjectConfig& changes, SubjectConfig* config) {
  if (changes.level.has_value()) config->level = changes.level;
  if (changes.normalize.has_value()) config->normalize = changes.normalize;
  if (changes.validate_new_schemas.has_value()) {
    config->validate_new_schemas = changes.validate_new_schemas;
  }
}

}  // namespace

SchemaRegistry::Versions SchemaRegistry::All(bool with_deleted) const {
  Versions all;
  for (const auto& [subject, versions] : current_.subjects_) {
    for (const auto& [number, version] : versions) {
      if (with_deleted || !version.is_deleted) all.push_back(&version);
    }
  }
  return all;
}

absl::StatusOr<SchemaRegistry::Versions> SchemaRegistry::VersionsOf(const std::string& subject,
                                                                    bool with_deleted) const {
  Versions versions;
  if (const auto found = current_.subjects_.find(subject); found != current_.subjects_.end()) {
    for (const auto& [number, version] : found->second) {
      if (with_deleted || !version.is_deleted) versions.push_back(&version);
    }
  }
  if (!versions.empty()) return versions;
  return RegistryError(RegistryCode::kNoSubject, "Subject '" + subject + "' not found.");
}

absl::StatusOr<const SchemaVersion*> SchemaRegistry::Find(const std::string& subject,
                                                          int32_t number, bool with_deleted) const {
  int32_t id = 0;
  if (subject.starts_with(kUnlistedPrefix) && number == 1 &&
      absl::SimpleAtoi(subject.substr(kUnlistedPrefix.size()), &id) && known_.contains(id)) {
    return &known_.at(id).unlisted;
  }
  const SchemaVersion* version = FindCurrent(subject, number);
  if (version == nullptr && with_deleted) version = FindRemoved(subject, number);
  if (version != nullptr && (with_deleted || !version->is_deleted)) return version;
  EVENTLOG_ASSIGN_OR_RETURN(const Versions versions, VersionsOf(subject, with_deleted));
  if (number == kLatestVersion) return versions.back();
  return RegistryError(RegistryCode::kNoVersion, fmt::format("Version {} not found.", number));
}

absl::StatusOr<const SchemaVersion*> SchemaRegistry::Lookup(const std::string& subject,
                                                            SchemaText text, bool with_deleted,
                                                            bool normalize) const {
  const absl::StatusOr<Versions> versions = VersionsOf(subject, with_deleted);
  Versions removed;
  if (const auto found = removed_.find(subject); with_deleted && found != removed_.end()) {
    for (const SchemaVersion& version : found->second) removed.push_back(&version);
  }
  const auto schema = Read(std::move(text));
  if (schema.ok()) {
    const SchemaVersion* match = MatchVersion(versions.value_or(Versions()), **schema);
    if (match == nullptr) match = MatchVersion(removed, **schema);
    if (match != nullptr) return match;
  }
  EVENTLOG_RETURN_IF_ERROR(versions.status());
  EVENTLOG_RETURN_IF_ERROR(schema.status());
  if (normalize) EVENTLOG_RETURN_IF_ERROR(ValidateNew(subject, **schema, normalize));
  return RegistryError(RegistryCode::kNoSchema, "Schema not found in subject '" + subject + "'");
}

const SchemaVersion* SchemaRegistry::FindById(int32_t id) const {
  const SchemaVersion* found = nullptr;
  for (const SchemaVersion* const version : All(/*with_deleted=*/true)) {
    if (version->id == id && (found == nullptr || found->is_deleted)) found = version;
  }
  if (found != nullptr || erased_.contains(id) || !known_.contains(id)) return found;
  return &known_.at(id).last;
}

const SchemaVersion* SchemaRegistry::FindByGuid(std::string_view guid) const {
  const auto found = ids_.find(absl::AsciiStrToLower(internal::ToAbsl(guid)));
  return found == ids_.end() ? nullptr : FindById(found->second);
}

int32_t SchemaRegistry::MaxId() const { return known_.empty() ? 0 : known_.rbegin()->first; }

std::vector<SchemaText::Reference> SchemaRegistry::ReferencesOf(const Schema& schema) const {
  std::vector<SchemaText::Reference> references = schema.references;
  for (std::size_t i = 0; i < references.size(); ++i) {
    const std::string& guid = schema.referenced[i]->guid;
    const SchemaVersion* const now = FindCurrent(references[i].subject, references[i].version);
    if (now != nullptr && now->schema->guid == guid) continue;
    const SchemaVersion& unlisted = known_.at(ids_.at(guid)).unlisted;
    references[i].subject = unlisted.subject;
    references[i].version = unlisted.number;
  }
  return references;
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

absl::StatusOr<SchemaVersion> SchemaRegistry::Register(const std::string& subject, SchemaText text,
                                                       bool normalize,
                                                       std::optional<int32_t> number) {
  EVENTLOG_RETURN_IF_ERROR(CheckSubjectName(subject));
  EVENTLOG_ASSIGN_OR_RETURN(auto schema, Read(std::move(text)));
  const SchemaVersion* const match =
      MatchVersion(VersionsOf(subject, /*with_deleted=*/false).value_or(Versions()), *schema);
  if (match != nullptr && number.value_or(match->number) == match->number) return *match;
  EVENTLOG_RETURN_IF_ERROR(ValidateNew(subject, *schema, normalize));
  const auto messages = CheckLevel(*schema, Predecessors(subject), *ConfigOf(subject).level);
  if (!messages.ok()) {
    return absl::InvalidArgumentError(fmt::format(
        R"({}; to register the schema without a check, send {{"compatibility": "NONE"}} to PUT )"
        "/config/{}",
        internal::ToStd(messages.status().message()), subject));
  }
  if (!messages->empty()) {
    return RegistryError(RegistryCode::kIncompatible, absl::StrJoin(*messages, "; "));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const int32_t next, NextNumber(subject));
  if (number.value_or(next) != next) {
    return absl::InvalidArgumentError(
        fmt::format("the next version of {} is {}, not {}", subject, next, *number));
  }
  return Add(subject, next, std::move(schema), /*preferred_id=*/0);
}

absl::StatusOr<SchemaVersion> SchemaRegistry::Import(const std::string& subject, int32_t number,
                                                     SchemaText text, int32_t preferred_id,
                                                     const Snapshot& before) {
  EVENTLOG_RETURN_IF_ERROR(CheckSubjectName(subject));
  EVENTLOG_ASSIGN_OR_RETURN(auto schema, Read(std::move(text)));
  const SchemaVersion* const occupant = FindCurrent(subject, number);
  if (occupant != nullptr && occupant->schema->guid == schema->guid) {
    return Add(subject, number, std::move(schema), preferred_id);  // undoes a soft deletion
  }
  const bool is_free = occupant == nullptr && number > 0;
  const auto& reusable = is_free ? before.subjects_ : current_.subjects_;
  if (const auto versions = reusable.find(subject); versions != reusable.end()) {
    for (const auto& [other, version] : versions->second) {
      if (!version.is_deleted && version.schema->guid == schema->guid) return version;
    }
  }
  if (!is_free) {
    EVENTLOG_ASSIGN_OR_RETURN(number, NextNumber(subject));
  }
  return Add(subject, number, std::move(schema), preferred_id);
}

absl::StatusOr<std::vector<std::string>> SchemaRegistry::CheckCompatible(
    const std::string& subject, SchemaText text, std::optional<int32_t> number,
    bool normalize) const {
  Versions others = Predecessors(subject);
  // As in Confluent's registry, the first schema of a subject is always compatible.
  if (number.has_value() && !(number == kLatestVersion && others.empty())) {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const one, Find(subject, *number, false));
    others = {one};
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto schema, Read(std::move(text)));
  EVENTLOG_RETURN_IF_ERROR(ValidateNew(subject, *schema, normalize));
  return CheckLevel(*schema, others, *ConfigOf(subject).level);
}

absl::StatusOr<std::vector<int32_t>> SchemaRegistry::Delete(const std::string& subject,
                                                            std::optional<int32_t> number,
                                                            bool permanent) {
  EVENTLOG_ASSIGN_OR_RETURN(Versions versions, VersionsOf(subject, /*with_deleted=*/true));
  if (number == kLatestVersion) {
    EVENTLOG_ASSIGN_OR_RETURN(const SchemaVersion* const last, Find(subject, *number, permanent));
    versions = {last};
  } else if (number.has_value()) {
    versions = {FindCurrent(subject, *number)};
    if (versions[0] == nullptr) {
      return RegistryError(RegistryCode::kNoVersion, fmt::format("Version {} not found.", *number));
    }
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
  auto& stored = current_.subjects_[subject];
  for (const int32_t each : numbers) {
    stored[each].is_deleted = true;
    if (!permanent) continue;
    erased_.insert(stored[each].id);
    stored.erase(each);
  }
  if (permanent) removed_.erase(subject);
  if (!VersionsOf(subject, /*with_deleted=*/false).ok()) DeleteConfig(subject);
  return numbers;
}

SubjectConfig SchemaRegistry::ConfigOf(const std::string& subject) const {
  SubjectConfig config = {.level = "BACKWARD"};
  for (const SubjectConfig* const layer : {OwnConfigOf(""), OwnConfigOf(subject)}) {
    if (layer != nullptr) Override(*layer, &config);
  }
  return config;
}

const SubjectConfig* SchemaRegistry::OwnConfigOf(const std::string& subject) const {
  const auto found = current_.configs_.find(subject);
  return found == current_.configs_.end() ? nullptr : &found->second;
}

absl::Status SchemaRegistry::UpdateConfig(const std::string& subject,
                                          const SubjectConfig& changes) {
  if (!subject.empty()) EVENTLOG_RETURN_IF_ERROR(CheckSubjectName(subject));
  if (changes.level.has_value() &&
      std::find(std::begin(kLevels), std::end(kLevels), *changes.level) == std::end(kLevels)) {
    return RegistryError(RegistryCode::kInvalidLevel,
                         "compatibility must be NONE, BACKWARD, FORWARD or FULL, the last three "
                         "optionally with _TRANSITIVE");
  }
  Override(changes, &current_.configs_[subject]);
  return absl::OkStatus();
}

void SchemaRegistry::Reset(const Snapshot& to) {
  for (const SchemaVersion* const version : All(/*with_deleted=*/true)) {
    std::vector<SchemaVersion>& removed = removed_[version->subject];
    std::erase_if(removed, [&](const SchemaVersion& each) { return each.id == version->id; });
    removed.push_back(*version);
  }
  current_ = to;
  erased_.clear();
}

absl::StatusOr<std::shared_ptr<const Schema>> SchemaRegistry::Read(SchemaText text) const {
  Schema::List referenced;
  for (SchemaText::Reference& reference : text.references) {
    const auto found = Find(reference.subject, reference.version, /*with_deleted=*/false);
    if (!found.ok()) {
      return absl::InvalidArgumentError(fmt::format("cannot resolve the reference {}: {}",
                                                    reference.name,
                                                    internal::ToStd(found.status().message())));
    }
    reference.version = (*found)->number;
    referenced.push_back((*found)->schema);
  }
  return ParseSchema(std::move(text), std::move(referenced));
}

absl::Status SchemaRegistry::ValidateNew(const std::string& subject, const Schema& schema,
                                         bool normalize) const {
  if (schema.avro == nullptr || schema.avro->validation.ok()) return absl::OkStatus();
  const SubjectConfig config = ConfigOf(subject);
  if (normalize || config.normalize.value_or(false)) return schema.avro->validation;
  if (!config.validate_new_schemas.value_or(true)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("{} (to accept such schemas, set validateNewSchemas to false with PUT /config)",
                  internal::ToStd(schema.avro->validation.message())));
}

const SchemaVersion* SchemaRegistry::FindCurrent(const std::string& subject, int32_t number) const {
  const auto versions = current_.subjects_.find(subject);
  if (versions == current_.subjects_.end()) return nullptr;
  const auto found = versions->second.find(number);
  return found == versions->second.end() ? nullptr : &found->second;
}

// A deserializer can fetch a schema before a reset and its references afterwards. Versions that no
// schema references stay hidden, so that they do not affect later tests.
const SchemaVersion* SchemaRegistry::FindRemoved(const std::string& subject, int32_t number) const {
  const auto removed = removed_.find(subject);
  if (removed == removed_.end()) return nullptr;
  const auto found = std::find_if(removed->second.rbegin(), removed->second.rend(),
                                  [number](const auto& each) { return each.number == number; });
  if (found == removed->second.rend()) return nullptr;
  for (const auto& [id, known] : known_) {
    for (const SchemaText::Reference& reference : known.last.schema->references) {
      if (reference.subject == subject && reference.version == number) return &*found;
    }
  }
  return nullptr;
}

SchemaRegistry::Versions SchemaRegistry::Predecessors(const std::string& subject) const {
  const Versions versions = VersionsOf(subject, /*with_deleted=*/false).value_or(Versions());
  if (versions.empty() || ConfigOf(subject).level->ends_with("_TRANSITIVE")) return versions;
  return {versions.back()};
}

absl::StatusOr<int32_t> SchemaRegistry::NextNumber(const std::string& subject) const {
  const absl::StatusOr<Versions> versions = VersionsOf(subject, /*with_deleted=*/true);
  const int32_t last = versions.ok() ? versions->back()->number : 0;
  if (last < std::numeric_limits<int32_t>::max()) return last + 1;
  return RegistryError(RegistryCode::kInvalidVersion,
                       subject + " already has the highest possible version number");
}

SchemaVersion SchemaRegistry::Add(const std::string& subject, int32_t number,
                                  std::shared_ptr<const Schema> schema, int32_t preferred_id) {
  while (known_.contains(next_id_)) ++next_id_;
  const bool is_free = preferred_id > 0 && !known_.contains(preferred_id);
  const int32_t id = ids_.emplace(schema->guid, is_free ? preferred_id : next_id_).first->second;
  // An ID always returns the text that was registered first.
  if (const auto found = known_.find(id); found != known_.end()) schema = found->second.last.schema;
  const SchemaVersion version = {subject, number, id, schema};
  known_[id] = {version, {fmt::format("{}{}", kUnlistedPrefix, id), 1, id, std::move(schema)}};
  return current_.subjects_[subject][number] = version;
}

}  // namespace eventlog::inline v1::kafka
