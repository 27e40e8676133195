// Parses topic arguments of a command line.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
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

}  // namespace eventlog::inline v1::kafka
