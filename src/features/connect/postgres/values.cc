#include "connect/postgres/values.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/text.h"

namespace eventlog::inline v1::postgres {

std::vector<const char*> PointersTo(const Parameters& parameters) {
  std::vector<const char*> pointers;
  for (const auto& parameter : parameters) {
    pointers.push_back(parameter.has_value() ? parameter->c_str() : nullptr);
  }
  return pointers;
}

void Array::Separate() {
  if (!elements_.empty()) elements_ += ',';
}

void Array::Add(std::string_view element) {
  Separate();
  elements_ += '"';
  for (const char letter : element) {
    if (letter == '"' || letter == '\\') elements_ += '\\';
    elements_ += letter;
  }
  elements_ += '"';
}

void Array::Add(int64_t element) {
  Separate();
  absl::StrAppend(&elements_, element);
}

void Array::AddNull() {
  Separate();
  elements_ += "NULL";
}

std::string Bytes(std::string_view bytes) {
  return absl::StrCat("\\x", absl::BytesToHexString(internal::ToAbsl(bytes)));
}

std::string NamesAndValues(HeadersView headers) {
  Array parts;
  for (const Header& header : headers) {
    parts.Add(Bytes(header.key));
    if (header.value.is_null()) {
      parts.AddNull();
    } else {
      parts.Add(Bytes(header.value.view()));
    }
  }
  return parts.text();
}

bool IsPlainName(std::string_view name) {
  const std::size_t dot = name.find('.');
  const std::string_view table = dot == std::string_view::npos ? name : name.substr(dot + 1);
  const auto is_plain = [](std::string_view word) {
    return !word.empty() && !absl::ascii_isdigit(static_cast<unsigned char>(word[0])) &&
           std::all_of(word.begin(), word.end(), [](char c) {
             return absl::ascii_islower(static_cast<unsigned char>(c)) ||
                    absl::ascii_isdigit(static_cast<unsigned char>(c)) || c == '_';
           });
  };
  return is_plain(table) && (dot == std::string_view::npos || is_plain(name.substr(0, dot)));
}

}  // namespace eventlog::inline v1::postgres
