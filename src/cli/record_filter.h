// The --key and --header filters of `consume`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "text/record_json.h"

namespace eventlog::inline v1::cli {

// Matches records that have the given key, if any, and all the given headers.
class RecordFilter {
 public:
  // Each entry of `headers` is either "name=value", which requires the record's last header of that
  // name to have that value, or "name", which requires only that the header exists.
  RecordFilter(std::optional<std::string> key, const std::vector<std::string>& headers);

  bool Matches(const text::RecordFields& record) const;

 private:
  std::optional<std::string> key_;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers_;
};

}  // namespace eventlog::inline v1::cli
