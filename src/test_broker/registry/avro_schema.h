// Parses the Avro schemas that Java's Avro 1.12 accepts, including comments and forward references.
//
// Inside a namespace, a short name can also refer to an enclosing record that has no namespace.
// Avro 1.12.1 rejects such a name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::kafka {

// Types refer to each other by index into AvroSchema::types, because a record may contain itself.
struct AvroType {
  struct Field {
    std::string name = {};
    std::vector<std::string> aliases = {};
    std::size_t type = 0;
    bool has_default = false;
  };

  std::string kind = {};                  // "int", "record", "union"
  std::string name = {};                  // full name of a record, enum or fixed
  std::vector<std::string> aliases = {};  // full names
  std::vector<Field> fields = {};
  std::vector<std::string> symbols = {};
  bool has_default = false;             // the enum has a default symbol
  int64_t size = 0;                     // size in bytes of the type "fixed"
  std::vector<std::size_t> parts = {};  // union branches, or the array or map element type
};

struct AvroSchema {
  std::vector<AvroType> types = {};
  std::size_t root = 0;
  // Canonical form, independent of attribute order, of how namespaces are written, and of where
  // named types are defined.
  std::string identity = {};
  // The text that the registry returns. As a JSON value, it is what WriteAvro writes.
  std::string text = {};
  // Like `text`, but it also defines the types of other schemas that it uses.
  absl::StatusOr<std::string> resolved_text = std::string();
  // The first invalid default, namespace or type alias. Such a schema is still usable.
  absl::Status validation = {};
};

// Parses an Avro schema. `known` are other schemas whose named types `text` may use; each must be
// listed after the schemas that it depends on. Fails with InvalidArgument if a schema is invalid.
absl::StatusOr<AvroSchema> ParseAvro(std::string_view text,
                                     absl::Span<const std::string_view> known = {});

}  // namespace eventlog::inline v1::kafka
