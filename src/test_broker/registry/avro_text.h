// Converts between the text of an Avro schema and the form that the parser works with.
//
// Like Confluent's registry, the broker returns a schema in the form that Java's Avro writes,
// except that attributes may stay in the order in which they were registered:
// - {"type": "string"} becomes "string".
// - "name": "shop.Order" becomes "name": "Order", "namespace": "shop".
// - A definition, reference or alias omits a namespace that the enclosing type already has.
// - A forward reference or a repeated definition becomes one definition, at the first use.
// - Comments, "order": "ascending", "aliases": [] and "doc": null are omitted, as is a standard
//   attribute that does not apply to the type, such as doc or size on an int.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::kafka {

// The definitions of named types, by full name. They refer to named types by full name only.
using AvroDefinitions = std::map<std::string, nlohmann::json>;

// Replaces // and /* */ comments with spaces, so byte positions are preserved. A comment that is
// unterminated or follows the schema is left in place, because Java's Avro rejects it.
std::string WithoutComments(std::string_view text);

// Returns the part of a full name before its last dot, or an empty string.
std::string AvroNamespaceOf(const std::string& full_name);

// Returns the text of the type `root` as Java's Avro writes it: each named type that is not in
// `defined` is defined where it is first used, and names are relative to the enclosing namespace.
// Fails with InvalidArgument if the result would be nested too deeply.
absl::StatusOr<std::string> WriteAvro(const nlohmann::json& root,
                                      const AvroDefinitions& definitions,
                                      std::set<std::string> defined);

}  // namespace eventlog::inline v1::kafka
