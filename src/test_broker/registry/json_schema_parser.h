// Parses JSON Schema (drafts 4 to 2020-12) into the form in which Confluent Schema Registry
// compares schemas.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::kafka {

// A node has one kind of constraint. A schema that mixes kinds, such as "type" and "enum", is an
// allOf of several nodes, and a list of types is an anyOf. Nodes refer to each other by index into
// JsonSchema::nodes, because "$ref" can form cycles.
struct JsonSchemaNode {
  enum class Kind {
    kUnknown,  // a form that the parser does not support, or an unresolved reference
    kReference,
    kEmpty,  // allows every value
    kFalse,  // allows no value
    kNull,
    kBoolean,
    kString,
    kNumber,
    kArray,
    kObject,
    kEnum,
    kConst,
    kNot,
    kConditional,
    kAllOf,
    kAnyOf,
    kOneOf,
  };
  using Children = std::map<std::string, std::size_t>;

  Kind kind = Kind::kUnknown;
  // Confluent's registry may structure this schema differently, so a difference proves nothing.
  bool is_approximate = false;
  bool has_default = false;
  bool is_connect_bytes = false;  // "connect.type" is "bytes"
  // The distinct subschemas of a combination, the items of a tuple, or the target of a reference or
  // negation.
  std::vector<std::size_t> parts = {};
  std::map<std::string_view, double> limits = {};  // by keyword, such as "maxLength"
  std::set<std::string> values = {};               // of an enum or const, as canonical JSON
  std::optional<std::string> pattern = {};
  bool is_integer = false;
  bool has_unique_items = false;
  std::optional<std::size_t> items = {};
  // "additionalProperties" of an object, or "additionalItems" of an array.
  bool allows_additional = true;
  std::optional<std::size_t> additional = {};
  Children properties = {};
  Children pattern_properties = {};
  std::set<std::string> required = {};
  Children dependent_schemas = {};
  std::map<std::string, std::set<std::string>> dependent_required = {};
};

struct JsonSchema {
  std::vector<JsonSchemaNode> nodes = {};  // the first is the root
};

// Parses a JSON Schema. `references` maps the name of each directly or indirectly referenced schema
// to its text. Fails with InvalidArgument if ParseShallowJson rejects `text`, or if it is neither
// an object nor a boolean. Fails with Unimplemented if a keyword has a value of an unexpected type,
// or if there are more than 100,000 subschemas: such a schema cannot be checked, but may be valid.
absl::StatusOr<JsonSchema> ParseJsonSchema(
    std::string_view text, const std::map<std::string_view, std::string_view>& references = {});

}  // namespace eventlog::inline v1::kafka
