// The test broker's schema store, which follows the rules of the Confluent Schema Registry.
//
// If a reset removes a version that another schema references, the reference points to the subject
// __schema_id_<ID> instead, which holds the referenced schema and is not listed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "test_broker/registry/schema.h"

namespace eventlog::inline v1::kafka {

struct SchemaVersion {
  std::string subject = {};
  int32_t number = 0;
  int32_t id = 0;
  std::shared_ptr<const Schema> schema = {};
  bool is_deleted = false;  // soft-deleted: records with its ID can still be read
};

// The settings of a subject, or the global defaults. Unset values are inherited.
struct SubjectConfig {
  std::optional<std::string> level = {};  // compatibility level, such as "BACKWARD"
  std::optional<bool> normalize = {};
  std::optional<bool> validate_new_schemas = {};
};

// Not thread-safe. Errors are created with RegistryError (registry_error.h). Returned pointers are
// valid until the registry is next modified. `normalize` is the request parameter of that name.
class SchemaRegistry {
 public:
  using Versions = std::vector<const SchemaVersion*>;

  // The subjects, versions and settings of a registry at one time.
  class Snapshot {
    friend class SchemaRegistry;
    std::map<std::string, std::map<int32_t, SchemaVersion>> subjects_;
    std::map<std::string, SubjectConfig> configs_;
  };

  // Returns the versions of all subjects, sorted by subject and version number.
  Versions All(bool with_deleted) const;
  // Returns the subject's versions, oldest first, or an error if it has none.
  absl::StatusOr<Versions> VersionsOf(const std::string& subject, bool with_deleted) const;
  // Also finds the versions that ReferencesOf names and, if `with_deleted` is set, referenced
  // versions that a reset removed.
  absl::StatusOr<const SchemaVersion*> Find(const std::string& subject, int32_t number,
                                            bool with_deleted) const;
  // If `with_deleted` is set, also finds versions that a reset removed.
  absl::StatusOr<const SchemaVersion*> Lookup(const std::string& subject, SchemaText text,
                                              bool with_deleted, bool normalize = false) const;
  // Return a version of the schema: a current one if there is one, otherwise the last one that it
  // had before a reset. Return null if the schema is unknown or was permanently deleted since the
  // last reset.
  const SchemaVersion* FindById(int32_t id) const;
  const SchemaVersion* FindByGuid(std::string_view guid) const;
  // Returns the highest schema ID that was ever assigned, or 0.
  int32_t MaxId() const;
  // Returns the references that a client needs to read the schema. If a reset has removed or
  // replaced a referenced version, the result names an unlisted subject that holds its schema.
  std::vector<SchemaText::Reference> ReferencesOf(const Schema& schema) const;
  // Returns the versions that reference `version`.
  Versions UsersOf(const SchemaVersion& version) const;

  // Adds the schema to the subject, unless the subject already has it. A schema has the same ID in
  // all subjects. If a version is added and `number` is set, it must be the next version number.
  absl::StatusOr<SchemaVersion> Register(const std::string& subject, SchemaText text,
                                         bool normalize = false,
                                         std::optional<int32_t> number = {});
  // Like Register, but without a compatibility check. The result has version `number` and ID
  // `preferred_id`, unless the schema already has another one, or the value is not positive or
  // belongs to another schema. `before` is the state before a series of imports: a schema can get
  // several versions within one series, as it can have in the registry that it comes from. Import
  // referenced schemas first, and use their resulting version numbers in the references.
  absl::StatusOr<SchemaVersion> Import(const std::string& subject, int32_t number, SchemaText text,
                                       int32_t preferred_id, const Snapshot& before);
  // Checks the schema against version `number` or, if that is nullopt, against the versions that
  // Register would check. Returns the incompatibilities, or an empty list.
  absl::StatusOr<std::vector<std::string>> CheckCompatible(const std::string& subject,
                                                           SchemaText text,
                                                           std::optional<int32_t> number,
                                                           bool normalize = false) const;
  // Deletes version `number`, or all versions, and returns their numbers. A version must be
  // soft-deleted before it can be deleted permanently.
  absl::StatusOr<std::vector<int32_t>> Delete(const std::string& subject,
                                              std::optional<int32_t> number, bool permanent);

  // Returns the subject's settings, including inherited ones; `level` is always set. The subject ""
  // holds the global defaults.
  SubjectConfig ConfigOf(const std::string& subject) const;
  // Returns the settings that were made for this subject, or null if there are none.
  const SubjectConfig* OwnConfigOf(const std::string& subject) const;
  // Changes the settings that are set in `changes`.
  absl::Status UpdateConfig(const std::string& subject, const SubjectConfig& changes);
  void DeleteConfig(const std::string& subject) { current_.configs_.erase(subject); }

  Snapshot Save() const { return current_; }
  // Replaces all subjects, versions and settings with those of `to`, which must be empty or come
  // from this registry. Every schema stays readable by its ID and GUID, and IDs are never reused,
  // because a serializer that outlives the reset has cached them.
  void Reset(const Snapshot& to = {});

 private:
  absl::StatusOr<std::shared_ptr<const Schema>> Read(SchemaText text) const;
  absl::Status ValidateNew(const std::string& subject, const Schema& schema, bool normalize) const;
  const SchemaVersion* FindCurrent(const std::string& subject, int32_t number) const;
  const SchemaVersion* FindRemoved(const std::string& subject, int32_t number) const;
  // Returns the versions that a new version must be compatible with.
  Versions Predecessors(const std::string& subject) const;
  absl::StatusOr<int32_t> NextNumber(const std::string& subject) const;
  SchemaVersion Add(const std::string& subject, int32_t number,
                    std::shared_ptr<const Schema> schema, int32_t preferred_id);

  struct KnownSchema {
    SchemaVersion last;      // the version that was added last
    SchemaVersion unlisted;  // see ReferencesOf
  };

  Snapshot current_;
  // The following members survive a reset.
  std::map<int32_t, KnownSchema> known_;             // by ID
  std::map<std::string, int32_t, std::less<>> ids_;  // by GUID
  int32_t next_id_ = 1;                              // all lower IDs are in use
  // Versions that a reset removed, by subject, oldest first. A subject lists each schema once.
  std::map<std::string, std::vector<SchemaVersion>> removed_;
  std::set<int32_t> erased_;  // IDs whose last version was permanently deleted since the last reset
};

}  // namespace eventlog::inline v1::kafka
