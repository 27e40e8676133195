// The schemas of a test broker, kept by the rules of Confluent's Schema Registry.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kafka/registry/avro_schema.h"

namespace eventlog::inline v1::kafka {

// What clients get as "error_code". Its first three digits are the status of HTTP.
enum class RegistryCode : int32_t {
  kNoSubject = 40401,
  kNoVersion = 40402,
  kNoSchema = 40403,
  kSubjectDeleted = 40404,
  kSubjectNotDeleted = 40405,
  kVersionDeleted = 40406,
  kVersionNotDeleted = 40407,
  kNoLevel = 40408,
  kIncompatible = 409,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidLevel = 42203,
  kNotPermitted = 42205,
  kReferenced = 42206,
};
absl::Status RegistryError(RegistryCode code, const std::string& why);
// kInvalidSchema for any other error.
RegistryCode RegistryCodeOf(const absl::Status& error);

inline constexpr int32_t kLatestVersion = -1;

// A schema as a client sends it.
struct SchemaText {
  struct Reference {
    std::string name = {};
    std::string subject = {};
    int32_t version = kLatestVersion;
  };
  std::string type = "AVRO";  // or "JSON", "PROTOBUF"
  std::string text = {};
  std::vector<Reference> references = {};
};

struct Schema : SchemaText {
  std::string identity = {};  // equal for schemas that mean the same
  std::optional<AvroSchema> avro = {};
  // All that it refers to, also by way of others; each behind those that it needs itself.
  std::vector<std::shared_ptr<const Schema>> needs = {};
};

struct SchemaVersion {
  std::string subject = {};
  int32_t number = 0;
  int32_t id = 0;
  std::shared_ptr<const Schema> schema = {};
  bool is_deleted = false;  // softly: records that have its id can still be read
};

// Not thread-safe. Errors are those of RegistryError. Pointers are valid until the next change.
class SchemaRegistry {
 public:
  using Versions = std::vector<const SchemaVersion*>;

  // Of all subjects, by their names and numbers.
  Versions All(bool with_deleted) const;
  // Oldest first, and at least one.
  absl::StatusOr<Versions> VersionsOf(const std::string& subject, bool with_deleted) const;
  absl::StatusOr<const SchemaVersion*> Find(const std::string& subject, int32_t number,
                                            bool with_deleted) const;
  absl::StatusOr<const SchemaVersion*> Lookup(const std::string& subject, SchemaText text,
                                              bool with_deleted) const;
  // Those that refer to this one.
  Versions UsersOf(const SchemaVersion& version) const;

  // Returns its id, which it has in all subjects. A subject that has it stays as it is.
  absl::StatusOr<int32_t> Register(const std::string& subject, SchemaText text);
  // kIncompatible: it may not follow this version, or without one those that Register would check.
  // Only Avro can be checked: kInvalidSchema where the answer would be a guess.
  absl::Status CheckCompatible(const std::string& subject, SchemaText text,
                               std::optional<int32_t> number) const;
  // This version, or all. Only what was deleted softly can be deleted for good. Returns the
  // numbers.
  absl::StatusOr<std::vector<int32_t>> Delete(const std::string& subject,
                                              std::optional<int32_t> number, bool for_good);

  // "BACKWARD", "FULL_TRANSITIVE". The subject "" stands for all that have none of their own.
  const std::string& LevelOf(const std::string& subject) const;
  bool HasLevel(const std::string& subject) const { return levels_.contains(subject); }
  absl::Status SetLevel(const std::string& subject, const std::string& level);
  void ForgetLevel(const std::string& subject) { levels_.erase(subject); }

  // Forgets subjects, schemas and levels. An id is never given to another schema: a client that has
  // kept it would read records wrongly, and nobody would be told.
  void Reset();

 private:
  absl::StatusOr<std::shared_ptr<const Schema>> Read(SchemaText text) const;
  // The versions that a new one has to fit.
  Versions Predecessors(const std::string& subject) const;

  std::map<std::string, std::map<int32_t, SchemaVersion>> subjects_;
  std::map<std::string, std::string> levels_;
  std::map<std::string, int32_t> ids_;  // by identities
};

}  // namespace eventlog::inline v1::kafka
