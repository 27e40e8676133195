// The topic through which Redrive passes dead letters to a sink.
#pragma once

#include <string>
#include <string_view>

namespace eventlog::inline v1::internal {

// Its records are unchanged copies of those in `dead_letter_topic`.
inline std::string RedriveTopicOf(std::string_view dead_letter_topic) {
  return std::string(dead_letter_topic) + ".eventlog-redrive";
}

}  // namespace eventlog::inline v1::internal
