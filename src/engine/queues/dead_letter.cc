#include "eventlog/dead_letter.h"

#include <algorithm>
#include <cstddef>
#include <string>

namespace eventlog::inline v1 {
namespace {

constexpr std::size_t kMaxReasonBytes = 4096;
constexpr std::size_t kMaxDetailsBytes = 16 << 10;
constexpr std::string_view kOfQueues = "__dlq.errors.";
constexpr std::string_view kOfStreams = "__streams.errors.";

}  // namespace

std::string DeadLetter::TopicOf(std::string_view group) {
  return std::string(group) + ".dead-letters";
}

DeadLetter::DeadLetter(const RecordView& original, std::string_view group, int32_t deliveries,
                       std::string_view why)
    : headers_(original.headers()), record_(original) {
  headers_.Add(kTopic, original.topic());
  headers_.Add(kPartition, std::to_string(original.partition()));
  headers_.Add(kOffset, std::to_string(original.offset()));
  headers_.Add(kGroup, group);
  headers_.Add(kDeliveryCount, std::to_string(deliveries));
  headers_.Add(kMessage, why.substr(0, kMaxReasonBytes));
  record_.headers = headers_.view();
  // A Kafka client may have written a timestamp before 1970, which Append rejects.
  if (original.timestamp() < absl::UnixEpoch()) record_.timestamp.reset();
}

void DeadLetter::Add(std::string_view key, std::string_view value) {
  headers_.Add(key, value.substr(0, key == kDetails ? kMaxDetailsBytes : kMaxReasonBytes));
  record_.headers = headers_.view();
}

bool DeadLetter::HasAdded(std::string_view header) {
  return header.starts_with(kOfQueues) || header.starts_with(kOfStreams);
}

// A record can be dead-lettered several times. Each time, a set of error headers that starts with
// kTopic is appended. This function removes only the last set.
std::vector<Header> DeadLetter::HeadersBefore(const HeadersView& headers) {
  std::vector<Header> before;
  std::size_t death = 0;
  for (const Header& header : headers) {
    if (header.key == kTopic) death = before.size();
    before.push_back(header);
  }
  const auto begin = before.begin() + static_cast<std::ptrdiff_t>(death);
  before.erase(std::remove_if(begin, before.end(),
                              [](const Header& header) { return HasAdded(header.key); }),
               before.end());
  return before;
}

}  // namespace eventlog::inline v1
