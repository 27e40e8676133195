#include "kafka_client/positions.h"

#include <iterator>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka_client {
namespace {

using internal::ToAbsl;

std::string KeyOf(std::string_view kind, const TopicPartition& partition) {
  return fmt::format("{} {} {}", kind, partition.topic, partition.partition);
}

// Parses a non-negative number. Accepts at most half of the type's maximum, so that the sum of two
// parsed numbers cannot overflow.
template <typename Number>
bool Parse(absl::string_view text, Number* number) {
  return absl::SimpleAtoi(text, number) && *number >= 0 &&
         *number <= std::numeric_limits<Number>::max() / 2;
}

bool ParseMapping(std::string_view text, OffsetMapping* mapping) {
  const std::vector<absl::string_view> parts = absl::StrSplit(ToAbsl(text), ' ');
  if (parts.size() != 5 || !absl::SimpleAtoi(parts[1], &mapping->leader_epoch)) return false;
  mapping->topic_id = std::string(parts[4]);
  return Parse(parts[0], &mapping->next) && Parse(parts[2], &mapping->remote_next) &&
         Parse(parts[3], &mapping->first);
}

bool ParseRange(std::string_view text, OffsetMapping::OffsetRange* range) {
  const std::vector<absl::string_view> parts = absl::StrSplit(ToAbsl(text), ' ');
  return parts.size() == 2 && Parse(parts[0], &range->remote) && Parse(parts[1], &range->count);
}

}  // namespace

std::optional<int64_t> OffsetMapping::Find(int64_t offset) const {
  // An operator has set the mirror's position manually, so there is no offset mapping yet.
  if (remote_next == 0) return std::nullopt;
  if (offset >= next) return remote_next;
  if (offset < first) return std::nullopt;
  const auto above = ranges.upper_bound(offset);
  if (above != ranges.begin()) {
    const auto& [from, range] = *std::prev(above);
    if (offset < from + range.count) return range.remote + offset - from;
  }
  return above == ranges.end() ? remote_next : above->second.remote;
}

absl::Status Positions::Read(std::string_view key, std::optional<std::string_view> value) {
  const absl::Status bad = internal::Corrupt(
      "the mirror's positions", fmt::format("unrecognized record with key \"{}\"", key));
  const std::vector<std::string> words =
      absl::StrSplit(ToAbsl(key), absl::MaxSplits(' ', 3));  // a group name may contain spaces
  const std::string_view text = value.value_or("");
  if (key == "log") {
    log_ = text;
    return absl::OkStatus();
  }
  if (words.size() < 3) return bad;
  TopicPartition partition = {.topic = words[1]};
  if (!Parse(words[2], &partition.partition)) return bad;
  if (words[0] == "next" && words.size() == 3) {
    return ParseMapping(text, &mappings_[partition]) ? absl::OkStatus() : bad;
  }
  int64_t number = 0;
  if (words[0] == "stretch" && words.size() == 4 && Parse(words[3], &number)) {
    auto& ranges = mappings_[partition].ranges;
    if (!value.has_value()) {
      ranges.erase(number);
      return absl::OkStatus();
    }
    return ParseRange(text, &ranges[number]) ? absl::OkStatus() : bad;
  }
  if (words[0] != "group" || words.size() != 4 || !Parse(ToAbsl(text), &number)) return bad;
  groups_[{words[3], std::move(partition)}] = number;
  return absl::OkStatus();
}

void Positions::SetLog(std::string_view id) {
  log_ = id;
  changes_.emplace_back("log", log_);
}

void Positions::Add(const TopicPartition& partition, int64_t offset, int64_t remote) {
  OffsetMapping& mapping = mappings_[partition];
  mapping.remote_next = remote + 1;
  if (!mapping.ranges.empty()) {
    auto& [from, last] = *mapping.ranges.rbegin();
    const bool is_new = from >= mapping.next;  // the range is not in the positions topic yet
    if (is_new && from + last.count == offset && last.remote + last.count == remote) {
      ++last.count;
      return;
    }
  }
  mapping.ranges[offset] = {remote, 1};
}

void Positions::SetNext(const TopicPartitionOffset& next, int64_t needed) {
  const TopicPartition partition = {next.topic, next.partition};
  OffsetMapping& mapping = mappings_[partition];
  const auto key_of = [&](int64_t from) {
    return fmt::format("{} {}", KeyOf("stretch", partition), from);
  };
  while (!mapping.ranges.empty()) {
    const auto& [from, range] = *mapping.ranges.begin();
    if (from + range.count > needed) break;
    if (from < mapping.next) changes_.emplace_back(key_of(from), std::nullopt);
    mapping.first = from + range.count;
    mapping.ranges.erase(mapping.ranges.begin());
  }
  for (auto each = mapping.ranges.lower_bound(mapping.next); each != mapping.ranges.end(); ++each) {
    const OffsetMapping::OffsetRange& range = each->second;
    changes_.emplace_back(key_of(each->first), fmt::format("{} {}", range.remote, range.count));
  }
  mapping.next = next.offset;
  mapping.leader_epoch = next.leader_epoch;
  mapping.topic_id = next.metadata;
  changes_.emplace_back(KeyOf("next", partition),
                        fmt::format("{} {} {} {} {}", mapping.next, mapping.leader_epoch,
                                    mapping.remote_next, mapping.first, mapping.topic_id));
}

void Positions::SetGroup(const std::string& group, const TopicPartition& partition,
                         int64_t remote) {
  groups_[{group, partition}] = remote;
  changes_.emplace_back(KeyOf("group", partition) + " " + group, fmt::format("{}", remote));
}

const int64_t* Positions::FindGroup(const std::string& group,
                                    const TopicPartition& partition) const {
  const auto found = groups_.find({group, partition});
  return found == groups_.end() ? nullptr : &found->second;
}

}  // namespace eventlog::inline v1::kafka_client
