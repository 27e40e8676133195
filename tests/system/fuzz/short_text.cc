// Input: a short text, which is passed to the parsers of file names, times, addresses and other
// one-line values. Where the value has a formatter, formatting and parsing must agree.
#include <string>

#include "cli/duration_arg.h"
#include "cli/offset_arg.h"
#include "continuous_backup/object_format.h"
#include "format/file_names.h"
#include "format/replica_status.h"
#include "net/address.h"
#include "net/http_message.h"
#include "system/fuzz/target.h"
#include "text/time_text.h"

namespace eventlog::test {
namespace {

// Each of these functions returns whether the text is valid.
bool CheckFileName(const std::string& name) {
  std::string path;
  if (const auto number = internal::ParseJournalName(name)) {
    path = internal::JournalPath("log", *number);
  } else if (const auto arena = internal::ParseArenaName(name)) {
    path = internal::ArenaPath("log", *arena);
  } else if (const auto directory = internal::ParsePartitionDirectoryName(name)) {
    path = internal::PartitionDirectory("log", directory->topic_id, directory->partition);
  } else if (const auto segment = internal::ParseSegmentName(name)) {
    path = internal::SegmentPath("log", *segment);
  } else if (const auto point = internal::ParsePointName(name)) {
    path = "/" + internal::PointName(*point);
  } else {
    return false;
  }
  EVENTLOG_ASSERT(path.ends_with("/" + name));
  return true;
}

bool CheckTime(const std::string& input) {
  const auto time_ms = text::ParseTimeMs("--time", input);
  if (time_ms.ok()) EVENTLOG_ASSERT(text::ParseRfc3339(text::TimeText(*time_ms)) == *time_ms);
  const auto duration = cli::ParseDurationArg("--age", input, absl::Seconds(1));
  if (duration.ok()) EVENTLOG_ASSERT(*duration > absl::ZeroDuration());
  const auto offset = cli::ParseOffsetArg("--from", input);
  if (offset.ok()) EVENTLOG_ASSERT(offset->value >= 0);
  return time_ms.ok() || duration.ok() || offset.ok();
}

bool CheckAddress(const std::string& input) {
  const auto address = net::ParseAddress(input);
  if (!address.ok()) return false;
  EVENTLOG_ASSERT(!address->host.empty());
  EVENTLOG_ASSERT(net::ParseAddress(address->ToString()).value().port == address->port);
  net::CheckReachable(*address).IgnoreError();
  return true;
}

bool CheckReplicaStatus(const std::string& input) {
  const std::string formatted = ToText(internal::ParseReplicaStatus(input));
  EVENTLOG_ASSERT(ToText(internal::ParseReplicaStatus(formatted)) == formatted);
  return formatted != ToText(internal::ReplicaStatus{});
}

}  // namespace

FUZZ_TARGET(short_text) {
  const std::string value(input);
  bool is_valid = net::ParseBasic(input).has_value();
  for (const auto check : {CheckFileName, CheckTime, CheckAddress, CheckReplicaStatus}) {
    if (check(value)) is_valid = true;
  }
  return is_valid ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
