// Reads a schema of Avro, as its specification 1.12 has it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::kafka {

// Types name each other by their places in AvroSchema::types, because a record may contain itself.
struct AvroType {
  struct Field {
    std::string name = {};
    std::vector<std::string> aliases = {};
    std::size_t type = 0;
    bool has_default = false;
  };

  std::string kind = {};                  // "int", "record", "union"
  std::string name = {};                  // with its namespace: of a record, an enum and a fixed
  std::vector<std::string> aliases = {};  // likewise
  std::vector<Field> fields = {};
  std::vector<std::string> symbols = {};
  bool has_default = false;             // symbol
  int64_t size = 0;                     // of a fixed
  std::vector<std::size_t> parts = {};  // the branches of a union, or what an array or a map holds
};

struct AvroSchema {
  std::vector<AvroType> types = {};
  std::size_t root = 0;
  // The same for all ways to write it: attributes in any order, names with or without a namespace.
  std::string identity = {};
};

// `known`: schemas whose names it may use, each behind those that it needs itself. InvalidArgument
// says what is wrong.
absl::StatusOr<AvroSchema> ParseAvro(std::string_view text,
                                     absl::Span<const std::string_view> known = {});

}  // namespace eventlog::inline v1::kafka
