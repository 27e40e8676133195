// The test broker's schema store, which follows the rules of the Confluent Schema Registry.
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

// The "error_code" sent to clients. Its first three digits are the HTTP status.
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
// Returns the code of a RegistryError, or kInvalidSchema for any other error.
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
  std::string identity = {};  // canonical form; equal for equivalent schemas
  std::optional<AvroSchema> avro = {};
  // All directly and indirectly referenced schemas. Each is listed after the schemas that it
  // depends on.
  std::vector<std::shared_ptr<const Schema>> needs = {};
};

struct SchemaVersion {
  std::string subject = {};
  int32_t number = 0;
  int32_t id = 0;
  std::shared_ptr<const Schema> schema = {};
  bool is_deleted = false;  // soft-deleted: records with its id can still be read
};

// Not thread-safe. Errors are created with RegistryError. Returned pointers are valid until the
// registry is next modified.
class SchemaRegistry {
 public:
  using Versions = std::vector<const SchemaVersion*>;

  // Returns the versions of all subjects, sorted by subject and version number.
  Versions All(bool with_deleted) const;
  // Returns the subject's versions, oldest first, or an error if it has none.
  absl::StatusOr<Versions> VersionsOf(const std::string& subject, bool with_deleted) const;
  absl::StatusOr<const SchemaVersion*> Find(const std::string& subject, int32_t number,
                                            bool with_deleted) const;
  absl::StatusOr<const SchemaVersion*> Lookup(const std::string& subject, SchemaText text,
                                              bool with_deleted) const;
  // Returns the versions that reference `version`.
  Versions UsersOf(const SchemaVersion& version) const;

  // Returns the schema's id, which is the same in all subjects. Changes nothing if the subject
  // already has the schema.
  absl::StatusOr<int32_t> Register(const std::string& subject, SchemaText text);
  // Checks the schema against version `number` or, if that is nullopt, against the versions that
  // Register would check. Returns kIncompatible if it is incompatible. Only Avro schemas can be
  // analyzed: for other types, returns kInvalidSchema if the result would depend on such an
  // analysis.
  absl::Status CheckCompatible(const std::string& subject, SchemaText text,
                               std::optional<int32_t> number) const;
  // Deletes version `number`, or all versions, and returns their numbers. A version must be
  // soft-deleted before it can be deleted permanently.
  absl::StatusOr<std::vector<int32_t>> Delete(const std::string& subject,
                                              std::optional<int32_t> number, bool permanent);

  // Returns the subject's compatibility level, such as "BACKWARD". The subject "" holds the global
  // default.
  const std::string& LevelOf(const std::string& subject) const;
  bool HasLevel(const std::string& subject) const { return levels_.contains(subject); }
  absl::Status SetLevel(const std::string& subject, const std::string& level);
  void ForgetLevel(const std::string& subject) { levels_.erase(subject); }

  // Deletes all subjects, schemas and compatibility levels. Schema ids are never reused for another
  // schema, because a client that has cached an id would silently misread records.
  void Reset();

 private:
  absl::StatusOr<std::shared_ptr<const Schema>> Read(SchemaText text) const;
  // Returns the versions that a new version must be compatible with.
  Versions Predecessors(const std::string& subject) const;

  std::map<std::string, std::map<int32_t, SchemaVersion>> subjects_;
  std::map<std::string, std::string> levels_;
  std::map<std::string, int32_t> ids_;  // schema ids, keyed by Schema::identity
};

}  // namespace eventlog::inline v1::kafka
