// An Avro, JSON or Protobuf schema in the Schema Registry.
//
// These differences do not make a new schema, with or without normalize=true:
// - Avro: whitespace, comments, attribute order, how namespaces are written, where a named type is
//   defined, {"type": "string"} for "string", and attributes that Avro ignores. Generated Java
//   classes define types inline; such a schema matches a version that imports the same types
//   through references.
// - JSON Schema: whitespace and key order.
// - Protobuf: whitespace and comments in .proto text.
//
// If several texts count as the same schema, a lookup by ID returns the text that was registered
// first. An Avro schema is returned in the form that avro_text.h describes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1::kafka {

struct AvroSchema;

inline constexpr int32_t kLatestVersion = -1;
inline constexpr std::size_t kGuidBytes = 16;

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
  using List = std::vector<std::shared_ptr<const Schema>>;

  // A UUID in lower case that identifies the schema, including its references. It is derived from
  // the canonical form, so it is the same in every broker.
  std::string guid = {};
  // Like `guid`, but independent of the subjects and versions that the references name. For Avro,
  // it is also independent of whether a type is referenced or defined inline.
  std::string resolved_guid = {};
  List referenced = {};                         // the schema of each element of `references`
  std::shared_ptr<const AvroSchema> avro = {};  // null for other types
  int reference_depth = 0;  // the length of the longest chain of references from this schema
};

// Returns the text form of a GUID, which has kGuidBytes bytes.
std::string FormatGuid(std::string_view bytes);

// Parses and validates `text`. `referenced` holds the schema of each of its references. Fails with
// InvalidArgument if the schema is invalid, or if its references are nested too deeply.
absl::StatusOr<std::shared_ptr<const Schema>> ParseSchema(SchemaText text, Schema::List referenced);

// Returns the schema's text in the form that the request parameter `format` selects. Ignores a
// format that does not apply to the schema's type, and fails if the conversion is not supported.
absl::StatusOr<std::string> FormatSchema(const Schema& schema, std::string_view format);

// Returns the reasons why `reader` cannot read data that was written with `writer`, or an empty
// list if it can. Both must have the same type. Fails if the pair cannot be checked.
absl::StatusOr<std::vector<std::string>> FindIncompatibilities(const Schema& reader,
                                                               const Schema& writer);

}  // namespace eventlog::inline v1::kafka
