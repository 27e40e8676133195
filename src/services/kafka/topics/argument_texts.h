// Parses the repeatable arguments of `eventlog serve`, also for the WebAssembly broker.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::kafka {

// Parses texts of the form NAME or NAME:PARTITIONS, such as "orders:4". Fails with InvalidArgument
// for any other form.
inline absl::StatusOr<std::map<std::string, TopicOptions>> ParseTopics(
    const std::vector<std::string>& texts) {
  std::map<std::string, TopicOptions> topics;
  for (const std::string& text : texts) {
    const std::size_t colon = text.find(':');
    TopicOptions* const options = &topics[text.substr(0, colon)];
    if (colon == std::string::npos) continue;
    if (!absl::SimpleAtoi(text.substr(colon + 1), &options->partitions) ||
        options->partitions < 1) {
      return absl::InvalidArgumentError("invalid topic '" + text +
                                        "': expected NAME or NAME:PARTITIONS, such as orders:4");
    }
  }
  return topics;
}

// Splits each text at the first `separator`. The last value of a name counts.
inline absl::StatusOr<std::map<std::string, std::string>> ParsePairs(
    const std::vector<std::string>& texts, char separator, const std::string& expected) {
  std::map<std::string, std::string> pairs;
  for (const std::string& text : texts) {
    const std::size_t at = text.find(separator);
    if (at == std::string::npos || at == 0) {
      return absl::InvalidArgumentError(absl::StrCat("invalid '", text, "': expected ", expected));
    }
    pairs[text.substr(0, at)] = text.substr(at + 1);
  }
  return pairs;
}
inline auto ParseSettings(const std::vector<std::string>& texts) {
  return ParsePairs(texts, '=', "NAME=VALUE, such as num.partitions=4");
}
inline auto ParseUsers(const std::vector<std::string>& texts) {
  return ParsePairs(texts, ':', "NAME:PASSWORD");
}

}  // namespace eventlog::inline v1::kafka
