// Formats values and names as PostgreSQL text, for parameters and statements.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/record.h"

namespace eventlog::inline v1::postgres {

using Parameters = std::vector<std::optional<std::string>>;
// Returns the parameters as the array of C strings that libpq takes. The pointers are valid as long
// as `parameters` is.
std::vector<const char*> PointersTo(const Parameters& parameters);

// Builds an array literal element by element.
class Array {
 public:
  void Add(std::string_view element);
  void Add(int64_t element);
  void AddNull();
  std::string text() const { return "{" + elements_ + "}"; }

 private:
  void Separate();
  std::string elements_;
};

// Formats a parameter of type bytea.
std::string Bytes(std::string_view bytes);
// Formats headers as a parameter of type bytea[], with alternating names and values.
std::string NamesAndValues(HeadersView headers);

// Whether `name` is a table name that needs no quotes, such as "outbox" or "shop.outbox".
bool IsPlainName(std::string_view name);

}  // namespace eventlog::inline v1::postgres
