// Checks whether one JSON Schema is backward compatible with another.
#pragma once

#include "absl/status/status.h"
#include "test_broker/registry/json_schema_parser.h"

namespace eventlog::inline v1::kafka {

// Applies the rules of Confluent Schema Registry to the change from `writer` to `reader`. Fails
// with FailedPrecondition if they classify it as incompatible; the message has the path, the change
// and Confluent's name for the first such difference. Fails with Unimplemented if no difference is
// incompatible, but a part of the schemas could not be checked. These are unchecked:
// - "$ref" to an unknown document or anchor, "$dynamicRef" and "$recursiveRef";
// - differences below a chain of references and, since draft 2019-09, below an embedded "$id", a
//   nested "allOf", or keywords without their "type";
// - properties that match several "patternProperties", or that need an unsupported pattern;
// - a widening between "const" and "enum";
// - keywords with a value of the wrong type;
// - schemas that exceed the limits on depth and work.
// Changes to "format", "if", "contains", "propertyNames" and "unevaluated*" count as compatible.
absl::Status CheckReads(const JsonSchema& reader, const JsonSchema& writer);

}  // namespace eventlog::inline v1::kafka
